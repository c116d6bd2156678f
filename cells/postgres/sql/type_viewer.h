/* The member of a struct that views a column which is there already. Pure. */
#pragma once

#include "types.h"

/*
 * Declare it as `[[ATTRIBUTE]] TYPE name SUFFIX;`. With HAS_COUNT, `size_t n_name;` stands
 * before it. So does `bool has_name;` if the column may be NULL, unless it IS_LIST.
 */
struct type_viewer {
	const char *type;      /* "cell_decimal", "const char *", "const int32_t *" */
	const char *suffix;    /* "[16]", or "" */
	const char *attribute; /* "postgres::timestamp(3)", or "" */
	const char *header;    /* that declares TYPE: "<cell/decimal.h>"; or "" */
	bool has_count;
	bool is_list;
};

/*
 * Every TYPE has one: a type without a member of its own is text, and so is an enum. It lives
 * in ARENA. Returns 0, -ENOMEM, or CELL_UNIMPLEMENTED if no attribute can spell the type's
 * name.
 */
int type_viewer_of(const struct type *type, struct type_viewer *ret,
		   struct cell_arena *arena);
