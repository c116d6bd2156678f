/* PostgreSQL's dialect, and its writes. Pure; all in ARENA, NULL without memory. */
#pragma once

#include "view.h"

#include <cell/internal/driver/sql.h>
#include <string.h>

extern const struct sql_dialect postgres_dialect;

const char *sql_relation(const char *schema, const char *name, struct cell_arena *arena);

/*
 * A write through VIEW; NOW is the newest version, whose columns are given back. Gives one
 * row if there was something to write: whether there was a row before (NULL; false if it had
 * expired), its columns, whether there is one now, its columns. Parameters: all columns of
 * VIEW, in order; of a deletion, the key's. ROW is for sql_put_insert().
 */
const char *sql_put_row(const struct driver_view *view, const struct driver_view *now,
			const struct value *row, struct cell_arena *arena);
const char *sql_insert_row(const struct driver_view *view, const struct driver_view *now,
			   const struct value *row, struct cell_arena *arena);
const char *sql_update_row(const struct driver_view *view, const struct driver_view *now,
			   struct cell_arena *arena);
const char *sql_delete_row(const struct driver_view *view, const struct driver_view *now,
			   struct cell_arena *arena);
/* A trigger or row security may keep the row of such a DELETION. This gives NULLs then. */
const char *sql_or_spared(const char *deletion, const struct driver_view *view,
			  const struct driver_view *now, struct cell_arena *arena);

/* Rows that refer to the key of a row that is about to be written or deleted are
 * PostgreSQL's. */

/* Whether libcell declared it for the fencing tokens of coord-macros(7). */
bool sql_is_fence_table(const struct table_table *declared);

/* The schema of PostgreSQL that DECLARED is in. */
static inline const char *sql_schema_of(const struct table_table *declared)
{
	return *declared->schema ? declared->schema : SQL_SCHEMA_DEFAULT;
}
