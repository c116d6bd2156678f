/*
 * The former name of a renamed table. It is the last entry of `dropped`, as "table NAME". A
 * field of its own would change the size of struct table_table, which released programs know.
 */
#pragma once

#include "table.cell.h"

#include <cell/arena.h>
#include <string.h>

#define FORMER_PREFIX "table "

/* "" if TABLE was not renamed. */
static inline const char *former_name(const struct table_table *table)
{
	const char *last = table->n_dropped ? table->dropped[table->n_dropped - 1] : "";

	return strncmp(last, FORMER_PREFIX, strlen(FORMER_PREFIX)) == 0
		       ? last + strlen(FORMER_PREFIX)
		       : "";
}

/* TABLE gets a new list, in ARENA. False: no memory. */
static inline bool former_name_set(struct table_table *table, const char *name,
				   struct cell_arena *arena)
{
	size_t n = table->n_dropped - (*former_name(table) != '\0');
	const char **list = cell_arena_calloc(arena, n + 1, sizeof *list);

	if (!list || !(list[n] = cell_arena_printf(arena, FORMER_PREFIX "%s", name)))
		return false;
	for (size_t i = 0; i < n; i++)
		list[i] = table->dropped[i];
	table->dropped = list;
	table->n_dropped = n + 1;
	return true;
}
