/*
 * Grants: a table lets a named cell read it, or read and write it. Pure.
 *
 * They are entries of `dropped`, as those of former.h are. An older database takes them for
 * names of columns, and so grants nothing.
 */
#pragma once

#include "table.cell.h"

#include <cell/call.h>
#include <cell/internal/text.h>

#define GRANT_READER "reader "
#define GRANT_WRITER "writer "

enum grant { GRANT_NONE, GRANT_READ, GRANT_WRITE };

/* What ENTRY of `dropped` grants. *ret_cell is set unless that is nothing. */
static inline enum grant grant_parse(const char *entry, const char **ret_cell)
{
	if ((*ret_cell = text_after(entry, GRANT_WRITER)))
		return GRANT_WRITE;
	return (*ret_cell = text_after(entry, GRANT_READER)) ? GRANT_READ : GRANT_NONE;
}

static inline enum grant grant_of(const struct table_table *table, const char *cell)
{
	enum grant most = GRANT_NONE;

	for (size_t i = 0; *cell && i < table->n_dropped; i++) {
		const char *named;
		enum grant grant = grant_parse(table->dropped[i], &named);

		if (grant > most && strcmp(named, cell) == 0)
			most = grant;
	}
	return most;
}

/* Whether the grants that name the caller of CALL are meant for a shipped cell, and it is not. */
bool grants_exclude_caller(const struct cell_call *call);

/* As grant_of(), but a shipped CELL also reads the own tables that its facts list. */
enum grant grant_of_cell(const struct table_table *table, const char *cell);

/* What TABLE grants to the caller of the handler CALL. */
enum grant grant_of_caller(const struct table_table *table, const struct cell_call *call);

/* Whether TABLE grants something that OTHER, which may be NULL, does not. */
static inline bool grants_exceed(const struct table_table *table,
				 const struct table_table *other)
{
	for (size_t i = 0; i < table->n_dropped; i++) {
		const char *cell;
		enum grant grant = grant_parse(table->dropped[i], &cell);

		if (grant && (!other || grant > grant_of(other, cell)))
			return true;
	}
	return false;
}

#define GRANT_ONLY_READ_TEXT "'%s' may only read table '%s' of store '%s'"
