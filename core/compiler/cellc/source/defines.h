/* Whether a source, as it is written, has a declaration. Pure. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

/*
 * Whether the LEN bytes at TEXT define the struct, union or enum NAME, or declare a function
 * of that name. A mere use does not count.
 */
bool text_defines(const char *text, size_t len, const char *name);
