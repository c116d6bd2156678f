/* The tokens of an SQL statement. Its syntax is not checked. Pure. */
#pragma once

#include <cell/arena.h>
#include <stdbool.h>

/* They differ in their quotes and comments. */
enum sql_syntax { SQL_SYNTAX_SQLITE, SQL_SYNTAX_POSTGRES };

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
	const char *start, *end; /* in the statement */
	const char *text;        /* without its outer quotes */
	/* Of "(" and "[": the one behind its partner. Of SQL_END: itself. */
	const struct sql_token *next;
};

/* An array in ARENA that ends with SQL_END. It has no semicolons. NULL without memory. */
const struct sql_token *sql_tokens_in(enum sql_syntax syntax, const char *text,
				      struct cell_arena *arena);
/* In the syntax of SQLite. */
const struct sql_token *sql_tokens(const char *text, struct cell_arena *arena);

/* Behind the spaces, comments and semicolons at AT. */
const char *sql_space_skip(enum sql_syntax syntax, const char *at);

/* Whether TOKEN is one of the keywords or signs in WORDS. Spaces separate those. */
bool sql_token_is(const struct sql_token *token, const char *words);

static inline bool sql_token_is_name(const struct sql_token *token)
{
	return token->kind == SQL_WORD || token->kind == SQL_QUOTED_NAME;
}

/* The first of WORDS from AT on, outside parentheses; or END. */
const struct sql_token *sql_token_find(const struct sql_token *at,
				       const struct sql_token *end, const char *words);
