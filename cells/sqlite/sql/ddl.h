/* Statements that make tables and indexes. Pure; all in ARENA, and NULL without memory. */
#pragma once

#include <cell/internal/table/schema.h>

/* The names of the cell's own tables and indexes begin so. */
#define DDL_OWN "_cell_"

/* The definition of column I. */
const char *ddl_column(const struct schema *schema, size_t i, struct cell_arena *arena);
const char *ddl_table(const struct schema *schema, const char *name,
		      struct cell_arena *arena);

struct ddl_index {
	const char *sql;
	const char *columns; /* "author,created DESC," */
	bool is_unique;
};

/* The indexes that the keys and references of SCHEMA need; the primary key is the first. */
struct ddl_index *ddl_indexes(const struct schema *schema, struct cell_arena *arena,
			      size_t *ret_n);
/* Whether THERE makes WANTED needless. */
bool ddl_index_serves(const struct ddl_index *there, const struct ddl_index *wanted);
