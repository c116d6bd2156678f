/*
 * The conditions of a find. The database tests its rows by an expression. The program tests
 * a transaction's own rows, and all rows if no expression can say the whole. Pure.
 */
#pragma once

#include <cell/find.h>

struct filter_term {
	const struct cell_column *column;
	struct cell_find_test test; /* text is in `bytes` */
};

/* A row must meet all terms. */
struct table_filter {
	struct filter_term *terms;
	size_t n;
};

/* Less than, equal to or greater than 0: the member of ROW against the value of TERM. */
int filter_term_compare(const struct filter_term *term, const void *row);
bool table_filter_matches(const struct table_filter *filter, const void *row);

/* With its values, in ARENA. NULL without memory. */
const struct table_filter *table_filter_copy(const struct table_filter *filter,
					     struct cell_arena *arena);

/*
 * As ScanRequest.where has it, in ARENA; NULL without memory. It lacks the terms that an
 * expression cannot hold. *ret_is_whole says that there are none.
 */
const char *table_filter_where(const struct table_filter *filter, struct cell_arena *arena,
			       bool *ret_is_whole);
