/* Searching a table that has search::index. See search-macros(7). */
#pragma once

#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Which words of the text a row must have. */
enum cell_search_match {
	CELL_SEARCH_ANY,
	CELL_SEARCH_ALL,
	CELL_SEARCH_PHRASE /* all, side by side and in order */
};

enum cell_search_test {
	CELL_SEARCH_IS, /* of several for one member, one must hold */
	CELL_SEARCH_IS_NOT,
	CELL_SEARCH_BELOW,
	CELL_SEARCH_AT_MOST,
	CELL_SEARCH_ABOVE,
	CELL_SEARCH_AT_LEAST,
	CELL_SEARCH_HAS /* as IS, but each must hold: for the items of a list */
};

/* { "cents", CELL_SEARCH_BELOW, .number = 5000 }. A member that is NULL passes no test. */
struct cell_search_filter {
	const char *member;
	enum cell_search_test test;
	int64_t number;   /* also a bool, an enum or a time; it counts if `text` is NULL */
	const char *text; /* a text as it is; or any other value, such as "1.5" */
};

/* Zeroed, it gives the best 20 rows that have any of the words. */
struct cell_search_options {
	enum cell_search_match match;
	bool prefix; /* the last word may go on */
	bool no_typos;
	bool wait; /* until the index has all that was committed before */
	uint32_t limit, offset;
	size_t n_filters;
	const struct cell_search_filter *filters;
	size_t n_facets;
	const char *const *facets; /* members whose values are counted */
	size_t n_sort;
	const char *const *sort; /* members that order the hits; "-cents" descends */
	bool browse;             /* a text without a word finds all rows */
	const void *reserved[1]; /* NULL */
};

/* A word that matches: the bytes from START to before END of a member's text. */
struct cell_search_mark {
	const char *member;
	uint32_t item; /* of a list of texts */
	uint32_t start, end;
};

/* So many of all hits have this value. */
struct cell_search_facet {
	const char *member;
	const char *value;
	uint64_t count;
};

struct cell_search_hit {
	const void *row;
	double score;
	size_t n_marks;
	const struct cell_search_mark *marks;
};

/* One page. All of it lives in the call. After an error it is empty. */
struct cell_search {
	int err;
	uint64_t total; /* hits on all pages */
	size_t n_facets;
	const struct cell_search_facet *facets;
	size_t n_hits, n_taken;
	const struct cell_search_hit *hits;
};

/* --- what generated code calls ------------------------------------------------------ */

/* Waits for the cell `search`. */
struct cell_search cell_search(struct cell_call *call, const struct cell_table *table,
			       const char *text, const struct cell_search_options *options);

/* The next hit, or NULL. */
const struct cell_search_hit *cell_search_next(struct cell_search *found);

#ifdef __cplusplus
}
#endif
