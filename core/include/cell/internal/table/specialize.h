/*
 * Rewrite a statement for the values of its parameters, so that it can use indexes. Pure.
 *
 * A list stands in "x IN ($1)". PostgreSQL gets it as an array, and SQLite as JSON text.
 *
 * An optional filter is "$1 IS NULL OR x = $1", or the same with "$1 = ''". No index serves
 * such an OR. If the parameter has a value, the OR becomes an AND with a true condition.
 */
#pragma once

#include <cell/internal/table/token.h>
#include <query.cell.h>

struct sql_bound {
	const char *text;
	const struct table_column *types; /* of the parameters; $1 has the number 1 */
	size_t n_types;
	struct cell_bytes parameters; /* encoded as a row */
};

/*
 * Change BOUND into what the database runs. New parts live in ARENA. Returns 0, -ENOMEM,
 * CELL_OUT_OF_RANGE for an item that SQLite cannot hold, or CELL_INVALID_ARGUMENT.
 */
int sql_specialize(struct sql_bound *bound, enum sql_syntax syntax, struct cell_arena *arena,
		   struct cell_error *err);
int sql_specialize_request(struct query_request *request, enum sql_syntax syntax,
			   struct cell_arena *arena, struct cell_error *err);

/*
 * The same for the build, which has no values: lists count as given, and no other filter
 * does. For SQLite a list stays "IN ($1)", so that it is checked as one value. Tokens keep
 * their offsets.
 */
int sql_specialize_for_check(struct sql_bound *bound, enum sql_syntax syntax,
			     struct cell_arena *arena, struct cell_error *err);
