/*
 * The outline of a text is the part on which its declarations depend. It lacks comments, line
 * markers, runs of blanks and the bodies of functions, so most edits leave it unchanged. Pure.
 */
#pragma once

#include "clang.h"
#include "../util/vector.h"

/* Bytes of the text for which the outline has one byte. */
struct outline_gap {
	size_t start, end;
	size_t at; /* in the outline */
	bool is_body;
};

struct outline {
	char *text;
	size_t len;
	VECTOR(struct outline_gap) gaps;
};

/*
 * Make the outline of LEN bytes at TEXT, in ARENA. Returns false if it does not determine the
 * declarations: they name __LINE__ or the like, or a macro that leads to it.
 */
bool outline_make(struct outline *ret, const char *text, size_t len,
		  struct cell_arena *arena);

/* Whether TREE, parsed from the text, confirms that no omitted body is part of a type or a value. */
bool outline_fits(const struct outline *outline, const struct clang_tree *tree);

/* Map OFFSET in the text to the outline. Returns false if it is inside a gap. */
bool outline_from_text(const struct outline *outline, size_t offset, size_t *ret);

/* Map OFFSET in the outline to the text. */
size_t outline_to_text(const struct outline *outline, size_t offset);
