/* The calls that a function makes, as far as the tokens of its file show them. Pure. */
#pragma once

#include "lex.h"
#include "../util/vector.h"

struct call {
	const char *caller, *callee;
	struct range name; /* of the callee, in the text */
};

struct calls {
	VECTOR(struct call) all;
};

/*
 * The calls in LEN bytes at TEXT that FUNCTION makes, itself or through other functions of
 * the text. They live in ARENA. It misses calls by pointers or macros, and those behind an
 * #if in their function.
 */
struct calls calls_from(const char *text, size_t len, const char *function,
			struct cell_arena *arena);
/* The same for all functions of the text. */
struct calls calls_of_all(const char *text, size_t len, struct cell_arena *arena);
