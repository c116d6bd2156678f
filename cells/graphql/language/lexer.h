/* The tokens of a GraphQL document. After a failure, each token is the end. Pure. */
#pragma once

#include "errors.h"

/* A punctuator of one character is its own kind. */
enum gql_token_kind {
	GQL_TOKEN_END,
	GQL_TOKEN_SPREAD,
	GQL_TOKEN_NAME,
	GQL_TOKEN_INT,
	GQL_TOKEN_FLOAT,
	GQL_TOKEN_STRING,
};

struct gql_token {
	int kind;
	struct gql_location location;
	const char *start; /* in the document */
	const char *text;  /* of a name, a number or a decoded string; in the arena */
	size_t len;
};

struct gql_lexer {
	struct cell_arena *arena;
	struct gql_errors *errors;
	int status; /* of the first failure */

	const char *at, *end;
	struct gql_location location; /* of AT */
	struct gql_token token;
	const char *previous_end; /* of the token before */
	size_t n_tokens;
};

/* Read the next token. */
void gql_lexer_next(struct gql_lexer *lexer);

/* Fail with STATUS, and add an error at LOCATION. Only the first failure counts. */
void gql_lexer_fail(struct gql_lexer *lexer, int status, struct gql_location location,
		    const char *format, ...) __attribute__((format(printf, 4, 5)));

#define gql_syntax_error(lexer, location, ...)                                               \
	gql_lexer_fail(lexer, CELL_INVALID_ARGUMENT, location, "Syntax error: " __VA_ARGS__)

/* SIZE zeroed bytes. Without memory the lexer fails, and this returns NULL. */
void *gql_lexer_alloc(struct gql_lexer *lexer, size_t size);

/* The length of the name that begins the LEN bytes of TEXT, or 0. */
size_t gql_name_len(const char *text, size_t len);
