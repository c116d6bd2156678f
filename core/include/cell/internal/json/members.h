/* Finds the members that the marks of HTTP name. REST and GraphQL share this. Pure. */
#pragma once

#include <cell/internal/json/schema.h>
#include <jansson.h>

/*
 * Take the first name from *PATH, which is "page.size" or "page[size]", and return that field
 * of TYPE. NULL if there is none, or TYPE is NULL.
 */
const struct schema_field *members_step(const struct schema_message *type, const char **path);

/* The field at the end of PATH. NULL if there is none. */
const struct schema_field *members_find(const struct schema_message *type, const char *path);

/* The digits of the UNIT in FIELD's http::time. Returns 0 or CELL_INVALID_ARGUMENT. */
int members_time_digits(const struct schema_field *field, const char *unit, int *ret_digits,
			struct cell_error *err);

/* The message of FIELD if that is one object with members of its own; else NULL. */
static inline const struct schema_message *members_object(const struct schema_field *field)
{
	if (!field->message || field->is_repeated ||
	    field->message->special != SCHEMA_ORDINARY)
		return NULL;
	return field->message;
}

/* The value of FIELD in OBJECT, by either of its names; or NULL. */
const json_t *members_value(const json_t *object, const struct schema_field *field);

/* The part of VALUE at PATH, which TYPE must have; or NULL. A null has null members. */
const json_t *members_value_at(const struct schema_message *type, const json_t *value,
			       const char *path);
