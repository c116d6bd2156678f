/* The names that the wrappers of coord:: attributes make of a format and its arguments. */
#pragma once

#include <cell/coord.h>
#include <stdarg.h>

struct coord_name {
	size_t len;
	/* A word of NULs follows the text, so it can be read in words. */
	char text[CELL_COORD_NAME_MAX + sizeof(uint64_t)];
};

/* As vsnprintf(). Returns 0, or CELL_INVALID_ARGUMENT if the name is too long. */
int coord_name_print(struct cell_call *call, struct coord_name *name, const char *format,
		     va_list args) __attribute__((format(printf, 3, 0)));
