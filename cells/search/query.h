/* A request as terms that the index has, each with its share of the score. */
#pragma once

#include "copy.h"

#define QUERY_TEXT_MAX   4096
#define QUERY_WORDS_MAX  128
#define QUERY_TERMS_MAX  256
#define QUERY_LIMIT_MAX  200
#define QUERY_OFFSET_MAX 10000

/* One way to read a word of the text. A row scores for the best way of each word. */
struct term {
	const char *text;
	size_t word; /* which one; the terms of a word are neighbours */
	bool is_prefix;
	double weight;
	uint64_t n_rows; /* that have it */
};

struct criterion {
	size_t filter; /* of the layout */
	enum search_test test;
	const char *value; /* in its stored form */
};

struct sort_key {
	size_t filter; /* of the layout */
	bool descends;
};

/* It lives in the call. */
struct query {
	const struct search_request *in;
	struct token *words;
	size_t n_words;
	struct term *terms;
	size_t n_terms;
	const char *expression;        /* of the terms, in the engine's language */
	struct criterion *criteria;    /* one for each filter of the request */
	struct sort_key sort[FILTERS_MAX]; /* one for each of the request */
	const struct schema *expiring; /* the table's, if expired rows must be left out */
	int64_t now_us;
	uint32_t limit;
	double mean_terms; /* of a row */
};

/* Read IN for LAYOUT. Pure. CELL_INVALID_ARGUMENT says what is wrong. */
int query_read(struct query *ret, const struct search_request *in,
	       const struct layout *layout, struct cell_call *call);

/* Give QUERY its terms, from what COPY has. Without any, no row matches. */
int query_expand(struct query *query, struct copy *copy, struct cell_call *call);

/* The number of hits on all pages. */
int query_count(const struct query *query, struct copy *copy, struct cell_call *call,
		uint64_t *ret);

/* The member that an item of a request's `sort` names. */
static inline const char *sort_member(const char *item)
{
	return item + (*item == '-');
}

/* Whether all rows match, without any term. */
static inline bool query_browses(const struct query *query)
{
	return query->in->browse && !query->n_words;
}

/* Whether a row may match the terms, and yet be no hit. */
static inline bool query_has_filters(const struct query *query)
{
	return query->in->n_filters || query->expiring;
}

/* Add "FROM … WHERE …" for the rows that match the terms and the filters. */
void query_put_rows(const struct query *query, struct sql *sql, bool has_filters);
/* Add only " AND …" for the filters. */
void query_put_filters(const struct query *query, struct sql *sql);
/* Add "ORDER BY … LIMIT …". TIES orders the rows that the request's members leave equal. */
void query_put_page(const struct query *query, struct sql *sql, const char *ties);

/* 1 if a row passes the filters, 0, or -ENOMEM. VALUES has one for each filter of LAYOUT. */
int query_admits(const struct query *query, const struct layout *layout,
		 const struct value *values, struct cell_arena *arena);

/* Whether a row's TERM is one that QUERY looks for. */
bool query_has(const struct query *query, const char *term);
