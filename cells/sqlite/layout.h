/* Names in the state folder: stores/STORE/FILE is a database, and stores/STORE/.file names
 * it. */
#pragma once

#include <cell/internal/table/outbox.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define LAYOUT_STORES "stores"
#define LAYOUT_MARKER ".file"
#define LAYOUT_HEIR   ".heir" /* beside it: the store to which the tables are moving */
/* Beside another application's file: one of the two words, and the replies to commits. */
#define LAYOUT_EXTERNAL ".external"
#define LAYOUT_PRIVATE  "private"
#define LAYOUT_SHARED   "shared"
#define LAYOUT_REPLIES  ".replies"
#define LAYOUT_FILE_RULE                                                                     \
	"use letters, digits, '_', '-' and '.', with no '.' first, and no -wal, -shm or -journal last"

static inline bool layout_file_is_valid(const char *name)
{
	const char *last = strrchr(name, '-') ?: "";

	return schema_store_is_valid(name) && strcmp(last, "-wal") != 0 &&
	       strcmp(last, "-shm") != 0 && strcmp(last, "-journal") != 0;
}

/* The argument `file` of TABLE, or NULL. */
static inline const char *layout_file_of(const struct table_table *table)
{
	return text_after(table->schema, "file=");
}

/*
 * A program that is no cell has its outbox in the store NAME.outside. That must commit with
 * the store NAME, so its tables are in the same file, and their names get the suffix.
 */
static inline const char *layout_suffix(const char *store)
{
	const char *dot = strrchr(store, '.');

	return dot && strcmp(dot, OUTBOX_OUTSIDE) == 0 ? dot : "";
}

#define LAYOUT_NAME_SIZE (SCHEMA_NAME_MAX + sizeof OUTBOX_OUTSIDE)

static inline const char *layout_name(char ret[static LAYOUT_NAME_SIZE], const char *store,
				      const char *table)
{
	(void)snprintf(ret, LAYOUT_NAME_SIZE, "%s%s", table, layout_suffix(store));
	return ret;
}

/* The name in SQLite of a view, record or declaration, until the end of the block. */
#define LAYOUT_NAME(table)                                                                   \
	layout_name((char[LAYOUT_NAME_SIZE]){ 0 }, (table)->store, (table)->name)
