#include "inside.h"

#include <cell/internal/array.h>

const json_t *node_resolve(const struct codec *codec, const avro_value_t *value,
			   const json_t *node)
{
	avro_schema_t schema = avro_value_get_schema(value);

	for (size_t i = 0; is_avro_named_type(schema) && i < codec->n_definitions; i++)
		if (codec->definitions[i].schema == schema)
			return codec->definitions[i].node;
	return node;
}

json_t *node_field(const json_t *record, size_t i, const char *key)
{
	return json_object_get(json_array_get(json_object_get(record, "fields"), i), key);
}

static bool is_logical(const json_t *node, const char *type)
{
	return strcmp(json_string_value(json_object_get(node, "logicalType")) ?: "", type) ==
	       0;
}

int node_time_digits(const json_t *node)
{
	if (is_logical(node, "timestamp-millis"))
		return 3;
	if (is_logical(node, "timestamp-micros"))
		return 6;
	return is_logical(node, "timestamp-nanos") ? 9 : -1;
}

int node_decimal_scale(const json_t *node)
{
	const json_int_t scale = json_integer_value(json_object_get(node, "scale"));

	if (!is_logical(node, "decimal") || scale < 0 || scale > DECIMAL_DIGITS)
		return -1;
	return (int)scale;
}

/* False without memory. */
static bool definitions_note(struct codec *codec, avro_schema_t schema, const json_t *node)
{
	if (is_avro_named_type(schema)) {
		if (!array_reserve(codec->definitions, codec->room, codec->n_definitions + 1))
			return false;
		codec->definitions[codec->n_definitions++] =
			(struct definition){ .schema = schema, .node = node };
	}
	if (is_avro_array(schema))
		return definitions_note(codec, avro_schema_array_items(schema),
					json_object_get(node, "items"));
	if (is_avro_map(schema))
		return definitions_note(codec, avro_schema_map_values(schema),
					json_object_get(node, "values"));
	for (size_t i = 0; is_avro_union(schema) && i < avro_schema_union_size(schema); i++)
		if (!definitions_note(codec, avro_schema_union_branch(schema, (int)i),
				      json_array_get(node, i)))
			return false;
	for (size_t i = 0; is_avro_record(schema) && i < avro_schema_record_size(schema); i++)
		if (!definitions_note(codec,
				      avro_schema_record_field_get_by_index(schema, (int)i),
				      node_field(node, i, "type")))
			return false;
	return true;
}

/* libavro makes all fields of a record at once, without end if the record contains itself. */
static bool is_finite(avro_schema_t schema, unsigned depth, int64_t *budget)
{
	if (is_avro_link(schema))
		schema = avro_schema_link_target(schema);
	if (depth > DEPTH_MAX || --*budget < 0)
		return false;
	if (is_avro_fixed(schema)) {
		if (avro_schema_fixed_size(schema) <= 0)
			return false;
		*budget -= avro_schema_fixed_size(schema);
	}
	for (size_t i = 0; is_avro_record(schema) && i < avro_schema_record_size(schema); i++)
		if (!is_finite(avro_schema_record_field_get_by_index(schema, (int)i),
			       depth + 1, budget))
			return false;
	return *budget >= 0;
}

/* The parsers recurse, and a task has a small stack. */
static bool is_shallow(const char *text)
{
	bool is_quoted = false;
	int depth = 0;

	for (; *text && depth <= DEPTH_MAX; text++) {
		if (*text == '\\' && text[1])
			text++;
		else if (*text == '"')
			is_quoted = !is_quoted;
		else if (!is_quoted)
			depth += (*text == '[' || *text == '{') -
				 (*text == ']' || *text == '}');
	}
	return !*text;
}

/* libavro refuses a NUL in a schema, which the default of a decimal has. */
static void defaults_remove(json_t *node)
{
	(void)json_object_del(node, "default");
	for (size_t i = 0; i < json_array_size(node); i++)
		defaults_remove(json_array_get(node, i));
	for (void *at = json_object_iter(node); at; at = json_object_iter_next(node, at))
		defaults_remove(json_object_iter_value(at));
}

static int schema_load(struct codec *codec, struct cell_error *err)
{
	json_auto_t *bare = json_deep_copy(codec->node);
	avro_schema_t schema;
	char *text;
	int r;

	defaults_remove(bare);
	text = json_dumps(bare, JSON_ENCODE_ANY);
	if (!text)
		return no_memory(err, "an Avro schema");
	r = avro_schema_from_json_length(text, strlen(text), &schema);
	free(text);
	if (r != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", avro_strerror());
	codec->schema = schema;
	return 0;
}

static int codec_init(struct codec *codec, const char *text, struct cell_error *err)
{
	int64_t budget = VALUES_MAX;
	int r;

	if (!is_shallow(text))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "it is nested too deeply");
	r = json_parse(&codec->node, text, strlen(text), "JSON", err)
		    ?: schema_load(codec, err);
	if (r < 0)
		return r;
	if (!definitions_note(codec, codec->schema, codec->node))
		return no_memory(err, "an Avro schema");
	for (size_t i = 0; i < codec->n_definitions; i++)
		if (!is_finite(codec->definitions[i].schema, 0, &budget))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "its smallest value is too large");
	codec->class = avro_generic_class_from_schema(codec->schema);
	if (!codec->class)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s", avro_strerror());
	return 0;
}

int codec_new(struct codec **ret_codec, const char *schema, struct cell_error *err)
{
	struct codec *codec = calloc(1, sizeof *codec);
	int r;

	if (!codec)
		return no_memory(err, "an Avro schema");
	r = codec_init(codec, schema, err);
	if (r < 0) {
		codec_free(codec);
		return r;
	}
	*ret_codec = codec;
	return 0;
}

void codec_free(struct codec *codec)
{
	if (!codec)
		return;
	if (codec->class)
		avro_value_iface_decref(codec->class);
	if (codec->schema)
		(void)avro_schema_decref(codec->schema);
	json_decref(codec->node);
	free(codec->definitions);
	free(codec);
}
