#include "scalar.h"

#include <cell/internal/json/parts.h>
#include <stdlib.h>
#include <string.h>

static bool is_number(const json_t *value)
{
	return json_is_number(value) || json_is_big(value);
}

static bool is_timestamp(const json_t *value)
{
	int64_t seconds;
	int32_t nanos;

	return json_is_text(value) &&
	       text_timestamp_read(&seconds, &nanos, json_string_value(value), TIME_COMMON);
}

static bool is_duration(const json_t *value)
{
	int64_t seconds;
	int32_t nanos;

	return json_is_text(value) &&
	       text_duration_read(&seconds, &nanos, json_string_value(value));
}

static bool is_id(const json_t *value)
{
	return json_is_text(value) || json_is_integer(value) || json_is_big(value);
}

enum {
	INT,
	FLOAT,
	STRING,
	BOOLEAN,
	ID,
	UINT32,
	INT64,
	UINT64,
	BYTES,
	TIMESTAMP,
	DURATION,
	MASK,
	ANY,
	N_SCALARS
};

static const struct gql_scalar_spec scalars[N_SCALARS] = {
	[INT] = { .name = "Int", .type = FIELD_INT32, .accepts = is_number },
	[FLOAT] = { .name = "Float", .type = FIELD_DOUBLE, .accepts = is_number },
	[STRING] = { .name = "String", .type = FIELD_STRING },
	[BOOLEAN] = { .name = "Boolean", .type = FIELD_BOOL },
	[ID] = { .name = "ID", .type = FIELD_MESSAGE, .accepts = is_id },
	[UINT32] = { .name = "UInt32",
		     .description = "An integer from 0 to 4294967295.",
		     .type = FIELD_UINT32,
		     .accepts = is_number },
	[INT64] = { .name = "Int64",
		    .description =
			    "An integer of 64 bits, as a string. An input may be a number.",
		    .type = FIELD_INT64 },
	[UINT64] = { .name = "UInt64",
		     .description =
			     "An unsigned integer of 64 bits, as a string. An input may be a number.",
		     .type = FIELD_UINT64 },
	[BYTES] = { .name = "Bytes", .description = "Bytes in base64.", .type = FIELD_BYTES },
	[TIMESTAMP] = { .name = "Timestamp",
			.description = "A time as in RFC 3339, such as 2026-03-04T10:30:00Z.",
			.type = FIELD_MESSAGE,
			.accepts = is_timestamp },
	[DURATION] = { .name = "Duration",
		       .description = "Seconds as a string, such as 1.5s.",
		       .type = FIELD_MESSAGE,
		       .accepts = is_duration },
	[MASK] = { .name = "FieldMask",
		   .description = "Paths of fields, such as name,address.city.",
		   .type = FIELD_STRING },
	[ANY] = { .name = "JSON", .description = "A JSON value.", .type = FIELD_MESSAGE },
};

static int scalar_index(const struct schema_field *field)
{
	switch (field->type) {
	case FIELD_DOUBLE:
	case FIELD_FLOAT: return FLOAT;
	case FIELD_STRING: return STRING;
	case FIELD_BOOL: return BOOLEAN;
	case FIELD_BYTES: return BYTES;
	case FIELD_UINT32:
	case FIELD_FIXED32: return UINT32;
	case FIELD_INT64:
	case FIELD_SINT64:
	case FIELD_SFIXED64: return INT64;
	case FIELD_UINT64:
	case FIELD_FIXED64: return UINT64;
	case FIELD_MESSAGE: break;
	default: return INT;
	}
	switch (field->message->special) {
	case SCHEMA_ORDINARY: return BOOLEAN; /* it is empty */
	case SCHEMA_WRAPPER: return scalar_index(field->message->fields);
	case SCHEMA_TIMESTAMP: return TIMESTAMP;
	case SCHEMA_DURATION: return DURATION;
	case SCHEMA_FIELD_MASK: return MASK;
	default: return ANY;
	}
}

const struct gql_scalar_spec *gql_scalar_of(const struct gql_member *member)
{
	if (member->is_id)
		return &scalars[ID];
	return &scalars[member->time_digits >= 0 ? TIMESTAMP : scalar_index(member->field)];
}

static bool can_encode(enum field_type type, const json_t *value)
{
	const struct schema_field field = { .number = 1, .type = type };
	struct cell_error err;
	struct json_encoder e = { .err = &err };
	int r = json_put_one(&e, NULL, 0, &field, value);

	free(e.bytes);
	return r == 0;
}

bool gql_scalar_accepts(const struct gql_type *type, const json_t *value)
{
	for (const struct gql_scalar_spec *spec = scalars; spec < scalars + N_SCALARS;
	     spec++) {
		if (strcmp(spec->name, type->name) != 0)
			continue;
		if (spec->accepts && !spec->accepts(value))
			return false;
		return spec->type == FIELD_MESSAGE || can_encode(spec->type, value);
	}
	return false;
}

bool gql_scalar_accepts_literal(const struct gql_type *type, const struct gql_value *literal)
{
	json_auto_t *value = gql_literal_json(literal, NULL);

	/* As for Int, 1.0 is not an integer. */
	if (literal->kind == GQL_VALUE_FLOAT && strcmp(type->name, scalars[ANY].name) != 0)
		return false;
	return value && literal->kind != GQL_VALUE_ENUM && gql_scalar_accepts(type, value);
}

/* Fill ALL, a new list or object, and return it. */
static json_t *items_json(json_t *all, const struct gql_value *item, const json_t *variables)
{
	for (; item; item = item->next) {
		int r = 0;

		if (json_is_array(all))
			r = json_array_append_new(all, gql_literal_json(item, variables));
		else if (item->kind != GQL_VALUE_VARIABLE ||
			 json_object_get(variables, item->text))
			r = json_object_set_new_nocheck(all, item->name,
							gql_literal_json(item, variables));
		if (r < 0) {
			json_decref(all);
			return NULL;
		}
	}
	return all;
}

json_t *gql_literal_json(const struct gql_value *literal, const json_t *variables)
{
	json_t *number = NULL;

	switch (literal->kind) {
	case GQL_VALUE_NULL: return json_null();
	case GQL_VALUE_BOOLEAN: return json_boolean(literal->boolean);
	case GQL_VALUE_STRING:
	case GQL_VALUE_ENUM: return json_stringn_nocheck(literal->text, literal->len);
	case GQL_VALUE_VARIABLE:
		return json_incref(json_object_get(variables, literal->text) ?: json_null());
	case GQL_VALUE_LIST: return items_json(json_array(), literal->items, variables);
	case GQL_VALUE_OBJECT: return items_json(json_object(), literal->items, variables);
	default:
		(void)json_parse(&number, literal->text, literal->len, "", NULL);
		return number;
	}
}
