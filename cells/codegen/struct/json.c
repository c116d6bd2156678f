/* The two formats that are JSON documents: JSON Schema and Avro. */
#include "struct.h"

#include <jansson.h>
#include <stdlib.h>

/* JSON.parse() rounds larger integers. */
#define SAFE_MAX ((1LL << 53) - 1)

/* Validators need not check `format`, so a pattern knows the calendar. */
#define PATTERN_DAY                                                                           \
	"(?=....-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12].|3[01]))(?!....-(?:02-3|(?:0[469]|11)-31))" \
	"(?=(?!....-02-29)|..(?!00)" PATTERN_FOURTH "|" PATTERN_FOURTH "00)"
#define PATTERN_FOURTH "(?:[02468][048]|[13579][26])"

/* Returns OBJECT. A NULL VALUE is left out. */
static json_t *with(json_t *object, const char *key, json_t *value)
{
	(void)json_object_set_new(object, key, value);
	return object;
}

static json_t *typed(const char *type)
{
	return json_pack("{s:s}", "type", type);
}

static json_t *doc_of(const char *doc)
{
	return *doc ? json_string(doc) : NULL;
}

static json_t *texts_of(const char *const *texts, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(list, json_string(texts[i]));
	return list;
}

static int document_put(struct job *job, const char *suffix, const json_t *document)
{
	code_line(job_file(job, gen_printf("%s.%s", job->model->name, suffix)), "%s",
		  json_dumps(document, JSON_INDENT(2)));
	return 0;
}

/* ---- JSON Schema ---- */

static json_t *matching(const char *pattern)
{
	return with(typed("string"), "pattern", json_sprintf("^%s$", pattern));
}

static json_t *either(json_t *a, json_t *b)
{
	return json_pack("{s:[o, o]}", "anyOf", a, b);
}

static json_t *with_span(json_t *schema, const char *min, const char *max, struct span span)
{
	with(schema, min, span.min ? json_integer(span.min) : NULL);
	return with(schema, max, span.max < SPAN_MAX ? json_integer(span.max) : NULL);
}

static json_t *string_schema(const struct model_limits *it)
{
	json_t *schema =
		matching(it->is_email ? "(?=" PATTERN_EMAIL "$)" PATTERN_TEXT : PATTERN_TEXT);
	struct span length = it->characters;

	/* The standard counts only characters, and each has 1 to 4 bytes. */
	if (length.min < (it->bytes.min + 3) / 4)
		length.min = (it->bytes.min + 3) / 4;
	if (length.max > it->bytes.max)
		length.max = it->bytes.max;
	with_span(schema, "minLength", "maxLength", length);
	if (it->bytes.min > length.min ||
	    (it->bytes.max < SPAN_MAX && it->bytes.max < 4 * length.max))
		with(schema, "x-bytes",
		     json_pack("[I, I]", (json_int_t)it->bytes.min,
			       (json_int_t)it->bytes.max));
	return with(schema, "enum",
		    it->n_choices ? texts_of(it->choices, it->n_choices) : NULL);
}

static json_t *integer_schema(const struct model_limits *it)
{
	const json_int_t min = strtoll(it->min, NULL, 10), max = strtoll(it->max, NULL, 10);
	json_t *choices = json_array();

	for (size_t i = 0; i < it->n_choices; i++) {
		const json_int_t choice = strtoll(it->choices[i], NULL, 10);

		if (choice >= -SAFE_MAX && choice <= SAFE_MAX)
			(void)json_array_append_new(choices, json_integer(choice));
	}
	if (it->n_choices)
		return json_array_size(choices) ? with(typed("integer"), "enum", choices)
						: json_false();
	return json_pack("{s:s, s:I, s:I}", "type", "integer", "minimum",
			 min < -SAFE_MAX ? -SAFE_MAX : min, "maximum",
			 max > SAFE_MAX ? SAFE_MAX : max);
}

static json_t *real_schema(const struct model_limits *it)
{
	json_t *schema = typed("number");

	with(schema, "minimum", it->min ? json_real(strtod(it->min, NULL)) : NULL);
	with(schema, "maximum", it->max ? json_real(strtod(it->max, NULL)) : NULL);
	return it->n_words ? either(schema, with(typed("string"), "enum",
						 texts_of(it->words, it->n_words)))
			   : schema;
}

static json_t *value_schema(const struct model_field *field)
{
	const struct model_limits *it = field->limits;

	switch (field->kind) {
	case GEN_MESSAGE:
		return json_pack("{s:s+}", "$ref", "#/$defs/", field->message->flat_name);
	case GEN_BOOL: return typed("boolean");
	case GEN_STRING: return string_schema(it);
	case GEN_BYTES:
		return with(matching(pattern_base64(it)), "contentEncoding",
			    json_string("base64"));
	case GEN_FLOAT:
	case GEN_DOUBLE: return real_schema(it);
	case GEN_ENUM:
		return either(json_pack("{s:o*, s:o}", "description",
					doc_of(field->enumeration->doc), "enum",
					texts_of(it->names, it->n_names)),
			      integer_schema(it));
	case GEN_INT64:
	case GEN_UINT64:
		return it->is_time
			       ? matching(PATTERN_DAY PATTERN_TIME)
			       : either(matching(pattern_integer(it)), integer_schema(it));
	default: return integer_schema(it);
	}
}

static json_t *field_schema(const struct model_field *field)
{
	const struct model_limits *it = field->limits;
	const struct model_field *key = field->map_key;
	json_t *schema = value_schema(key ? field->map_value : field);

	if (key) {
		schema = with(typed("object"), "additionalProperties", schema);
		with(schema, "propertyNames",
		     key->kind == GEN_STRING ? value_schema(key)
					     : matching(pattern_key(key)));
		return with_span(schema, "minProperties", "maxProperties", it->items);
	}
	if (!field->is_repeated)
		return field->has_presence ? either(schema, typed("null")) : schema;
	schema = with_span(with(typed("array"), "items", schema), "minItems", "maxItems",
			   it->fixed ? (struct span){ it->fixed, it->fixed } : it->items);
	return it->fixed ? either(schema, json_pack("{s:[]}", "const")) : schema;
}

static json_t *message_schema(const struct model_message *m)
{
	json_t *properties = json_object(), *required = json_array();

	for (const struct model_field *field = m->fields; field < m->fields + m->n_fields;
	     field++) {
		with(properties, field->json_name,
		     with(field_schema(field), "description", doc_of(field->doc)));
		if (field->is_required)
			(void)json_array_append_new(required, json_string(field->json_name));
	}
	return json_pack("{s:s, s:o*, s:s, s:o, s:o, s:b}", "title", m->flat_name,
			 "description", doc_of(m->doc), "type", "object", "properties",
			 properties, "required", required, "additionalProperties", false);
}

int json_schema_emit(struct job *job)
{
	struct model_message *const *messages = job->model->messages;
	const size_t last = job->model->n_messages - 1;
	json_t *inner = json_object();
	json_t *top = json_pack("{s:s, s:s}", "$schema",
				"https://json-schema.org/draft/2020-12/schema", "$comment",
				STRUCT_MARK);

	(void)json_object_update(top, message_schema(messages[last]));
	for (size_t i = 0; i < last; i++)
		with(inner, messages[i]->flat_name, message_schema(messages[i]));
	return document_put(job, "schema.json", with(top, "$defs", last ? inner : NULL));
}

/* ---- Avro: a type is defined at its first use, and SEEN has the names of those ---- */

static json_t *avro_record(const struct model_message *m, struct map *seen);

static json_t *avro_enum(const struct model_enum *e, struct map *seen)
{
	json_t *symbols = json_array();

	if (map_put(seen, e->flat_name, e))
		return json_string(e->flat_name);
	for (size_t i = 0; i < e->n_values; i++)
		if (!e->values[i].is_alias)
			(void)json_array_append_new(symbols, json_string(e->values[i].name));
	return json_pack("{s:s, s:s, s:o*, s:o, s:s}", "type", "enum", "name", e->flat_name,
			 "doc", doc_of(e->doc), "symbols", symbols, "default",
			 e->values[0].name);
}

static json_t *avro_value(const struct model_field *field, struct map *seen)
{
	if (field->limits->is_time)
		return with(typed("long"), "logicalType", json_string("timestamp-micros"));
	if (field->map_key)
		return with(typed("map"), "values", avro_value(field->map_value, seen));
	switch (field->kind) {
	case GEN_MESSAGE: return avro_record(field->message, seen);
	case GEN_ENUM: return avro_enum(field->enumeration, seen);
	case GEN_BOOL: return json_string("boolean");
	case GEN_INT32: return json_string("int");
	case GEN_UINT32:
	case GEN_INT64: return json_string("long");
	case GEN_UINT64: /* a long holds only half of them */
		return json_pack("{s:s, s:s, s:i, s:i}", "type", "bytes", "logicalType",
				 "decimal", "precision", 20, "scale", 0);
	default: return json_string(model_kind_name(field->kind));
	}
}

/* With defaults, a reader accepts records from before a member was added. */
static json_t *avro_zero(const struct model_field *field)
{
	json_t *members = json_object();

	if (field->has_presence || field->is_repeated)
		return field->is_repeated ? json_array() : json_null();
	for (size_t i = 0; field->message && i < field->message->n_fields; i++)
		with(members, field->message->fields[i].name,
		     avro_zero(&field->message->fields[i]));
	switch (field->kind) {
	case GEN_MESSAGE: return members;
	case GEN_ENUM: return json_string(field->enumeration->values[0].name);
	case GEN_BOOL: return json_false();
	case GEN_STRING:
	case GEN_BYTES: return json_string("");
	case GEN_UINT64: return json_stringn("", 1);
	default: return json_integer(0);
	}
}

static json_t *avro_record(const struct model_message *m, struct map *seen)
{
	json_t *fields = json_array();

	if (map_put(seen, m->flat_name, m))
		return json_string(m->flat_name);
	for (const struct model_field *field = m->fields; field < m->fields + m->n_fields;
	     field++) {
		json_t *type = avro_value(field, seen);

		if (field->is_repeated)
			type = with(typed("array"), "items", type);
		else if (field->has_presence)
			type = json_pack("[s, o]", "null", type);
		(void)json_array_append_new(fields,
					    json_pack("{s:s, s:o*, s:o, s:o}", "name",
						      field->name, "doc", doc_of(field->doc),
						      "type", type, "default",
						      avro_zero(field)));
	}
	return json_pack("{s:s, s:s, s:o*, s:o}", "type", "record", "name", m->flat_name,
			 "doc", doc_of(m->doc), "fields", fields);
}

int avro_emit(struct job *job)
{
	const struct model_message *top = job->model->messages[job->model->n_messages - 1];

	return document_put(job, "avsc", avro_record(top, &(struct map){ 0 }));
}
