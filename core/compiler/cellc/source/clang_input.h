/*
 * Rewrites a unit's text for libclang. Cell attributes become numbered annotations, and
 * macros replace the types and keywords that only gcc or newer clangs know.
 */
#pragma once

#include "unit.h"
#include "../util/vector.h"

/* A range of the unit's text, and the range that replaces it. */
struct edit {
	size_t start, end;         /* of the unit's text */
	size_t new_start, new_end; /* of libclang's */
};

struct clang_input {
	struct cell_arena *arena;
	const struct unit *unit;
	VECTOR(struct edit) edits;
	char *text;
	size_t len;
	size_t copied; /* of the unit's text, so far */
};

/* Fill *RET with UNIT's text; attribute N is annotate("cell:N"). It lives in ARENA. */
void clang_input_make(struct clang_input *ret, const struct unit *unit, const char *standard,
		      struct cell_arena *arena);

/* Map OFFSET in libclang's text to the unit's text. INPUT is a struct clang_input. */
size_t clang_input_offset(const void *input, size_t offset);

/* Whether cellc added the byte at OFFSET. */
bool clang_input_is_added(const void *input, size_t offset);

/* libclang's arguments, NULL-terminated, in ARENA. */
const char *const *clang_input_arguments(const struct unit *unit,
					 const struct unit_options *options,
					 struct cell_arena *arena);
