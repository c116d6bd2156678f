/* The tokens of a statement that SQLite has accepted. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdbool.h>

enum sql_token_kind {
	SQL_END,
	SQL_WORD,
	SQL_QUOTED_NAME,
	SQL_STRING,
	SQL_CONSTANT, /* a number or a blob */
	SQL_PARAMETER,
	SQL_SIGN,
};

struct sql_token {
	enum sql_token_kind kind;
	const char *start, *end;      /* in the statement */
	const char *text;             /* without its outer quotes */
	const struct sql_token *next; /* of "(": the one behind its ")"; of SQL_END: itself */
};

/* An array in ARENA that ends with SQL_END. It has no semicolons. NULL without memory. */
const struct sql_token *sql_tokens(const char *text, struct cell_arena *arena);

/* Whether TOKEN is one of the keywords or signs in WORDS. Spaces separate those. */
bool sql_token_is(const struct sql_token *token, const char *words);

/* The first of WORDS from AT on, outside parentheses; or END. */
const struct sql_token *sql_token_find(const struct sql_token *at,
				       const struct sql_token *end, const char *words);
