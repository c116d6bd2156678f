/* Nested columns are JSON in rows, and subdocuments or arrays in documents. Pure. */
#pragma once

#include "field.h"

/* Append the JSON text VALUE to DOC. False if BSON cannot hold it. */
bool nested_append(bson_t *doc, const char *key, const struct value *value);

/* As field_read(). The text is the one that row_finish() would make. */
int nested_field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		      struct cell_arena *arena, struct cell_error *err);
