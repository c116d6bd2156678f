/* Nested columns are JSON in rows, and subdocuments or arrays in documents. Pure. */
#pragma once

#include "field.h"

#include <jansson.h>

/* The JSON text VALUE, for json_decref(); or NULL. */
json_t *nested_load(const struct value *value);

/* Append the JSON text VALUE to DOC. False if BSON cannot hold it. */
bool nested_append(bson_t *doc, const char *key, const struct value *value);
bool nested_append_json(bson_t *doc, const char *key, json_t *json);

struct nested_change {
	const bson_t *stored;          /* the whole document */
	const struct field *from, *to; /* they differ in a migration */
	const struct value *before, *after;
};

/*
 * Append the new value to DOC, with all that the struct does not know of the stored one.
 * Returns 0, -ENOMEM, or CELL_FAILED_PRECONDITION if some of that would be lost.
 */
int nested_merge(bson_t *doc, const struct nested_change *change, struct cell_error *err);

/* As field_read(). The text is the one that row_finish() would make. */
int nested_field_read(const bson_iter_t *at, const struct field *field, struct value *ret,
		      struct cell_arena *arena, struct cell_error *err);
