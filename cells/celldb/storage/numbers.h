/*
 * Which numbers of a serial column rows have already: programs may choose their own, and
 * whoever imports rows does.
 */
#pragma once

#include "view.h"

/*
 * The first number at or behind FROM that a row of TABLE has in COLUMN, or with IS_LAST the
 * largest one. 0, CELL_STORE_ABSENT if there is none, or if rows may share numbers, or an
 * error.
 */
int numbers_taken(const struct view *view, const struct catalog_table *table, size_t column,
		  int64_t from, bool is_last, int64_t *ret, struct cell_arena *arena,
		  struct cell_error *err);

/* The number that VALUE is; 0 if it is none that a serial column gives. */
int64_t numbers_value(const struct value *value);
/* The largest that COLUMN's type has. */
int64_t numbers_limit(const struct table_column *column);
/* Whether no two rows may share a number. */
bool numbers_are_unique(const struct catalog_table *table, size_t column);

/* The serial column that IN names. Errors as catalog_find(), or CELL_INVALID_ARGUMENT. */
int numbers_find(const struct view *view, const struct catalog_peer *peer,
		 const struct table_next_request *in, const struct catalog_table **ret_table,
		 size_t *ret_column, struct cell_error *err);
