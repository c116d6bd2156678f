/* Changes a number, a list or a nested field, and keeps all that the program has not changed.
 * Pure. */
#pragma once

#include "field.h"

struct field_change {
	const bson_t *stored;          /* the whole document */
	const struct field *from, *to; /* they differ in a migration */
	const struct value *before, *after;
	bool is_adopted; /* other programs have made the collection */
};

/* Append the new value to DOC. Returns as merge_value() and field_append(). */
int field_merge(bson_t *doc, const struct field_change *change, struct cell_error *err);
