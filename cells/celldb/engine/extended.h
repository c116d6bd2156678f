/*
 * A table with the columns and checks that a migration will add. A backfill stores rows in
 * this form. The table's readers skip the fields that its declaration lacks.
 */
#pragma once

#include "engine.h"

struct extended {
	struct catalog_table table; /* the new columns are last */
	size_t n_old_columns;
	struct schema *schema, *stored; /* owned; NULL at first */
};

/*
 * ADDITIONS is an encoded table.v1.Table that has only columns and checks. Call
 * extended_deinit() also after a failure. Returns as schema_new().
 */
int extended_init(struct extended *extended, const struct catalog_table *table,
		  struct cell_store_bytes additions, struct cell_arena *arena,
		  struct cell_error *err);
void extended_deinit(struct extended *extended);

/*
 * VALUES has room for all columns, and has those of the old table. Fill in the new ones.
 * Returns as row_finish().
 */
int extended_finish(const struct extended *extended, const struct engine *engine,
		    struct value *values, struct cell_arena *arena, struct cell_error *err);
