/* Finds a marked function in a source file, as the user wrote it. Pure. */
#pragma once

#include <stddef.h>

/* A definition with its attributes, and with the comment directly above it. */
struct span {
	size_t start, end;          /* bytes */
	unsigned first, name, last; /* lines, from 1 */
};

/*
 * Returns how many definitions of NAME in TEXT have an attribute of ai. If that is 1,
 * *ret_span is set. Macros are not expanded, and all branches of an #if count.
 */
unsigned locate_function(const char *text, const char *name, struct span *ret_span);
