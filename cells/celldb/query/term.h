/*
 * The types of a statement's expressions. SQLite compares any two values, and knows no enum,
 * time or uuid. So these rules refuse what would give wrong rows, and name what works.
 * They never refuse a term whose type is unknown. A refusal goes to the statement's `error`.
 */
#pragma once

#include "statement.h"
#include "token.h"

enum term_type {
	TERM_UNKNOWN,
	TERM_NULL,
	TERM_TEXT,
	TERM_ENUM,
	TERM_DIGITS, /* an enum or a time, cast to text */
	TERM_UUID,
	TERM_UUID_TEXT, /* its 16 bytes, cast to text */
	TERM_TIME,      /* microseconds */
	TERM_SECONDS,
	TERM_SECONDS_TEXT,
	TERM_DATE_TEXT,
	TERM_JULIAN_DAY,
	TERM_YEAR, /* all that is left of a date's text in a sum or a cast */
};

/* An expression, or a column of a table or a subquery. */
struct term {
	enum term_type type;
	const struct sql_token *first, *last;
	const char *literal; /* its value, if that is a string */
	struct vtab *table;  /* with `column`: where its value comes from; or NULL */
	size_t column;
	bool is_numeric; /* its affinity: text that it is compared with becomes a number */
	const struct term *items; /* of a row value */
	size_t n_items;
	const char *qualifier, *name; /* of a column; each may be NULL */
};

struct typing {
	struct statement *statement;
	struct cell_arena arena;
	int32_t offset;                      /* of the refusal */
	unsigned n_uses[SCHEMA_COLUMNS_MAX]; /* of each parameter */
};

struct term term_of_column(struct vtab *table, size_t column);
/* A value that is either A or B. */
struct term term_merge(struct term a, struct term b);

/* Each checks one operation. Some return its result. */
void term_compare(struct typing *typing, const struct term *a, const struct term *b);
void term_match(struct typing *typing, const struct term *value, const struct term *pattern);
struct term term_compute(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b);
struct term term_cast(struct typing *typing, const struct term *value,
		      const struct sql_token *type);
struct term term_call(struct typing *typing, const struct sql_token *name,
		      const struct term *arguments, size_t n);
