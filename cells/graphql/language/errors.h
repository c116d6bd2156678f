/* The errors of a GraphQL document, with their places in its text. Pure. */
#pragma once

#include <cell/arena.h>

/* Further errors are dropped. */
#define GQL_ERRORS_MAX 20

/* Both count from 1. Columns count UTF-16 code units, as editors in browsers do. */
struct gql_location {
	uint32_t line, column;
};

struct gql_error {
	const char *message; /* UTF-8 */
	struct gql_location location;
};

/* One that has only its arena set is empty. */
struct gql_errors {
	struct cell_arena *arena;
	struct gql_error items[GQL_ERRORS_MAX];
	size_t n;
};

/*
 * Add an error, unless ERRORS has the same one. A long message is cut. Afterwards ERRORS is
 * never empty, even without memory. Returns CELL_INVALID_ARGUMENT.
 */
int gql_errors_add(struct gql_errors *errors, struct gql_location location,
		   const char *format, ...) __attribute__((format(printf, 3, 4)));
