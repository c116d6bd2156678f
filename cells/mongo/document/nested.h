/* Nested columns are JSON in rows, and subdocuments or arrays in documents. Pure. */
#pragma once

#include "field.h"

/*
 * Append the JSON text VALUE to DOC. False if BSON cannot hold it. A text that is no ObjectId
 * or decimal stays a string: a missing field reads as "", and a merge leaves that out again.
 */
bool nested_append(bson_t *doc, const char *key, const struct field *field,
		   const struct value *value);
/* CELL_INVALID_ARGUMENT if FIELD of DOC, which is to be stored, still has such a string. */
int nested_write_check(const bson_t *doc, const struct field *field, struct cell_error *err);

/* As field_read(). The text is the one that row_finish() would make. */
int nested_field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		      struct cell_arena *arena, struct cell_error *err);
