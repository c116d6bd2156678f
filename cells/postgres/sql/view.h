/* Binds a view to the columns that PostgreSQL has. Pure. */
#pragma once

#include "types.h"

#include <cell/internal/driver/view.h>

/* What PostgreSQL says of a column. */
struct fact {
	const char *name;
	struct type type;    /* codec TYPE_UNKNOWN: none that we know */
	bool is_nullable;
	bool has_default;    /* of any kind, identity and generated ones too */
	bool is_generated;   /* GENERATED ALWAYS AS (…) STORED */
	bool is_identity;    /* GENERATED ALWAYS AS IDENTITY */
	bool sorts_by_bytes; /* or has no collation at all */
};

/* Returns 0, -ENOMEM, or CELL_FAILED_PRECONDITION if a column is missing or of another type.
 */
int view_bind(struct driver_view *view, const struct fact *facts, size_t n_facts,
	      struct cell_error *err);

/*
 * PostgreSQL's name for the personal column NUMBER of TABLE; NULL without memory. It changes
 * with the marks and indexes, because other nodes notice a change only if a statement fails.
 */
const char *view_clear_name(const struct table_table *table, uint32_t number,
			    struct cell_arena *arena);

/* Whether column I is a list of floats on an array of doubles. */
bool view_rounds_list(const struct driver_view *view, size_t i);

static inline const struct type *view_type(const struct driver_view *view, size_t column)
{
	const struct type *types = view->own;

	return &types[column];
}

/* The schema of PostgreSQL where a table is kept that says nothing itself. */
#define SQL_SCHEMA_DEFAULT "public"

/* The one of the N FACTS that is called NAME, or NULL. */
const struct fact *fact_find(const struct fact *facts, size_t n, const char *name);
