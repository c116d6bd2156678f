/* The Avro schema of a message, with the types of codegen-macros(7). NULL is a failure. */
#include "inside.h"

struct deriver {
	json_t *seen;        /* a type is defined at its first use */
	const char *refused; /* a type that Avro cannot have */
	unsigned depth;
};

static bool is_first_use(struct deriver *it, const char *name)
{
	return !json_object_get(it->seen, name) &&
	       json_object_set_new(it->seen, name, json_true()) == 0;
}

static json_t *enum_type(struct deriver *it, const struct schema_enum *type)
{
	json_auto_t *symbols = json_array();

	if (!is_first_use(it, type->name))
		return json_string(type->name);
	for (size_t i = 0; i < type->n_values; i++)
		if (json_array_append_new(symbols, json_string(type->values[i].name)) < 0)
			return NULL;
	return json_pack("{s:s, s:s, s:O, s:s}", "type", "enum", "name", type->name,
			 "symbols", symbols, "default", type->values[0].name);
}

static json_t *message_type(struct deriver *it, const struct schema_message *type);

static json_t *item_type(struct deriver *it, const struct schema_field *field)
{
	switch (field->type) {
	case FIELD_MESSAGE: return message_type(it, field->message);
	case FIELD_ENUM: return enum_type(it, field->enumeration);
	case FIELD_BOOL: return json_string("boolean");
	case FIELD_FLOAT:
	case FIELD_DOUBLE:
	case FIELD_STRING:
	case FIELD_BYTES: return json_string(schema_type_name(field));
	case FIELD_INT32:
	case FIELD_SINT32:
	case FIELD_SFIXED32: return json_string("int");
	case FIELD_UINT64:
	case FIELD_FIXED64:
		return json_pack("{s:s, s:s, s:i, s:i}", "type", "bytes", "logicalType",
				 "decimal", "precision", 20, "scale", 0);
	default: return json_string("long");
	}
}

static json_t *field_type(struct deriver *it, const struct schema_field *field)
{
	if (field->is_map)
		return json_pack("{s:s, s:o}", "type", "map", "values",
				 item_type(it, schema_field(field->message, 2)));
	if (field->is_repeated)
		return json_pack("{s:s, s:o}", "type", "array", "items",
				 item_type(it, field));
	if (field->has_presence)
		return json_pack("[s, o]", "null", item_type(it, field));
	return item_type(it, field);
}

/* With defaults, a registry accepts a version that adds or removes members. */
static json_t *field_default(const struct schema_field *field)
{
	if (field->is_repeated)
		return field->is_map ? json_object() : json_array();
	if (field->has_presence)
		return json_null();
	switch (field->type) {
	case FIELD_ENUM: return json_string(field->enumeration->values[0].name);
	case FIELD_BOOL: return json_false();
	case FIELD_STRING:
	case FIELD_BYTES: return json_string("");
	case FIELD_UINT64:
	case FIELD_FIXED64: return json_stringn("", 1);
	default: return json_integer(0);
	}
}

static json_t *record_type(struct deriver *it, const struct schema_message *type)
{
	json_auto_t *fields = json_array();

	if (!is_first_use(it, type->name))
		return json_string(type->name);
	it->depth++;
	for (size_t i = 0; i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		json_t *node =
			json_pack("{s:s, s:o, s:o}", "name", field->name, "type",
				  field_type(it, field), "default", field_default(field));

		if (json_array_append_new(fields, node) < 0)
			return NULL;
	}
	it->depth--;
	return json_pack("{s:s, s:s, s:O}", "type", "record", "name", type->name, "fields",
			 fields);
}

static json_t *message_type(struct deriver *it, const struct schema_message *type)
{
	if (type->special == SCHEMA_TIMESTAMP)
		return json_pack("{s:s, s:s}", "type", "long", "logicalType",
				 "timestamp-micros");
	if (type->special == SCHEMA_DURATION || type->special == SCHEMA_FIELD_MASK)
		return json_string("string");
	if (type->special == SCHEMA_WRAPPER)
		return item_type(it, type->fields);
	if (type->special == SCHEMA_ORDINARY && it->depth < DEPTH_MAX)
		return record_type(it, type);
	it->refused = type->name;
	return NULL;
}

int codec_derive_schema(const struct schema_message *type, json_t **ret_schema,
			struct cell_error *err)
{
	json_auto_t *seen = json_object();
	struct deriver deriver = { .seen = seen };
	json_t *schema = seen ? message_type(&deriver, type) : NULL;

	if (deriver.refused)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "Avro has no type for %s",
				 deriver.refused);
	if (!schema)
		return no_memory(err, "an Avro schema");
	*ret_schema = schema;
	return 0;
}
