/* The names of PostgreSQL's types, as a member declares them and as the server says them.
 * Pure. */
#pragma once

#include "types.h"

/* Whether NATIVE may stand in a statement as a type's name. */
bool type_name_is_valid(const char *native);
/* NAME with quotes around each word that has capitals: app."Role". In ARENA. */
const char *type_name_quote(const char *name, struct cell_arena *arena);
/* Whether NATIVE names TYPE, or the type behind that domain. */
bool type_name_is(const char *native, const struct type *type);

/* The type behind domains: "numeric(10,2)". */
static inline const char *type_base(const struct type *type)
{
	return type->base ? type->base : type->name;
}

/* The digits of a second that a "timestamp(3)" keeps. */
int type_name_precision(const char *name);
/* Whether the time, interval or numeric type NAME would round a fraction in TEXT. */
bool type_name_rounds(const char *name, const uint8_t *text, size_t len);
/* False if NAME is no "numeric(10,2)". */
bool type_name_digits(const char *name, int *ret_precision, int *ret_scale);
