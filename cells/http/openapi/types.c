/*
 * Messages as JSON Schema. A request has rules that a reply need not keep, and a reply has
 * members that a request may leave out. So a message has a schema for each side.
 */
#include "document.h"

#include "validate_marks.cell.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

static json_t *type_named(const char *type)
{
	return json_pack("{s:s}", "type", type);
}

static json_t *text_with(const char *key, const char *value)
{
	return json_pack("{s:s, s:s}", "type", "string", key, value);
}

json_t *types_binary(void)
{
	return text_with("format", "binary");
}

json_t *types_raw(struct document *d, const struct rest_side *side)
{
	if (d->plan->kind == REST_SOCKET && side->text_frame)
		return document_put(d, types_binary(), "x-cell-text", json_true());
	return types_binary();
}

/* ---- components ---- */

/* The parts of PLAN's style that change the schemas of one side. */
static unsigned style_of(const struct rest_plan *plan, bool is_request)
{
	const unsigned ignored = is_request ? CELL_JSON_DEFAULTS : CELL_JSON_SKIP_UNKNOWN;

	return (plan->style.flags & ~ignored) << 3 |
	       (plan->tracks_sent && is_request ? 4 : 0) | (plan->style.has_nulls ? 2 : 0) |
	       (plan->style.has_numbers && !is_request);
}

/* A reference to WANTED. Its schema is written later, so deep types need no deep stack. */
static json_t *reference(struct document *d, struct component wanted)
{
	struct component *it = d->components, *end = it + d->n_components;

	while (it < end && (it->type != wanted.type || it->is_request != wanted.is_request ||
			    (it->plan && style_of(it->plan, it->is_request) !=
						 style_of(wanted.plan, it->is_request))))
		it++;
	if (it == end) {
		it = array_push(d->arena, d->components, d->n_components);
		if (!it)
			return NULL;
		*it = wanted;
		it->name = document_free_name(d, d->schemas,
					      document_printf(d, "%s%s", it->name,
							      it->is_request ? "Input" : ""),
					      NULL);
		document_put(d, d->schemas, it->name, json_null());
	}
	return json_pack("{s:s+}", "$ref", "#/components/schemas/", it->name);
}

/* The names of TYPE's values, or of those that RULES allow. */
static json_t *names_of(struct document *d, const struct schema_enum *type,
			const struct validate_rules *rules)
{
	json_t *names = json_array();

	for (size_t i = 0; i < type->n_values; i++) {
		bool is_allowed = !rules;

		for (size_t k = 0; rules && k < rules->n_one_of_number; k++)
			is_allowed |= rules->one_of_number[k] == type->values[i].number;
		if (is_allowed)
			document_push(d, names, json_string(type->values[i].name));
	}
	return json_pack("{s:s, s:o}", "type", "string", "enum", names);
}

/* A value without a name travels as its number. */
static json_t *enum_schema(struct document *d, const struct schema_enum *type)
{
	struct strbuf text = strbuf_new(d->arena);

	strbuf_put(&text, "%s", type->comment);
	for (size_t i = 0; i < type->n_values; i++)
		if (*type->values[i].comment)
			strbuf_put(&text, "%s- %s: %s", text.len ? "\n" : "",
				   type->values[i].name, type->values[i].comment);
	d->has_failed |= text.failed;
	return document_describe(d,
				 json_pack("{s:[o, {s:s, s:s}]}", "anyOf",
					   names_of(d, type, NULL), "type", "integer",
					   "format", "int32"),
				 strbuf_text(&text) ?: "");
}

/* ---- one value ---- */

static void bound_put(struct document *d, json_t *schema, const char *key, bool is_there,
		      int64_t value)
{
	if (is_there)
		document_put(d, schema, key, json_integer(value));
}

/* The length of RULES, in the keywords that end in UNIT. */
static void length_put(struct document *d, json_t *schema, const char *unit,
		       const struct validate_rules *rules)
{
	bound_put(d, schema, document_printf(d, "min%s", unit), rules->min_length,
		  (int64_t)(rules->min_length & INT64_MAX));
	bound_put(d, schema, document_printf(d, "max%s", unit),
		  rules->has_max_length && rules->max_length <= INT64_MAX,
		  (int64_t)rules->max_length);
}

static json_t *integer_schema(struct document *d, const struct schema_field *field,
			      const struct validate_rules *rules)
{
	const char *name = schema_type_name(field);
	const bool is_wide = strstr(name, "64"), is_unsigned = *name == 'u' || *name == 'f';
	const bool may_be_text = is_wide && (d->is_request || !d->plan->style.has_numbers);
	const bool is_text = may_be_text && !d->is_request;
	json_t *schema = json_pack("{s:o, s:s+, s:s*}", "type",
				   may_be_text && !is_text
					   ? json_pack("[s, s]", "integer", "string")
					   : json_string(is_text ? "string" : "integer"),
				   "format", is_unsigned ? "uint" : "int",
				   is_wide ? "64" : "32", "pattern",
				   !may_be_text  ? NULL
				   : is_unsigned ? "^[0-9]{1,20}$"
						 : "^-?[0-9]{1,19}$");
	json_t *choices = rules->n_one_of_number ? json_array() : NULL;

	bound_put(d, schema, "minimum", rules->has_min || (is_unsigned && !is_text),
		  rules->min);
	bound_put(d, schema, "maximum", rules->has_max || (is_unsigned && !is_wide),
		  rules->has_max ? rules->max : UINT32_MAX);
	for (size_t i = 0; i < rules->n_one_of_number; i++) {
		document_push(d, choices, json_integer(rules->one_of_number[i]));
		if (may_be_text)
			document_push(d, choices,
				      json_sprintf("%lld",
						   (long long)rules->one_of_number[i]));
	}
	return rules->n_one_of_number ? document_put(d, schema, "enum", choices) : schema;
}

static json_t *real_schema(const struct schema_field *field,
			   const struct validate_rules *rules)
{
	/* json_real() gives NULL for an infinite bound, which is none. */
	json_t *schema =
		json_pack("{s:s, s:s, s:o*, s:o*}", "type", "number", "format",
			  schema_type_name(field), "minimum",
			  rules->has_min_real ? json_real(rules->min_real) : NULL, "maximum",
			  rules->has_max_real ? json_real(rules->max_real) : NULL);

	if (rules->has_min_real || rules->has_max_real)
		return schema;
	return json_pack("{s:[o, {s:s, s:[s, s, s]}]}", "anyOf", schema, "type", "string",
			 "enum", "NaN", "Infinity", "-Infinity");
}

static json_t *string_schema(struct document *d, const struct schema_field *field,
			     const struct validate_rules *rules)
{
	json_t *schema = rules->email       ? text_with("format", "email")
			 : field->is_secret ? text_with("format", "password")
					    : type_named("string");
	json_t *choices = rules->n_one_of ? json_array() : NULL;

	length_put(d, schema, "Length",
		   &(struct validate_rules){ .min_length = rules->min_characters,
					     .has_max_length = rules->has_max_characters,
					     .max_length = rules->max_characters });
	for (size_t i = 0; i < rules->n_one_of; i++)
		document_push(d, choices, json_string(rules->one_of[i]));
	return rules->n_one_of ? document_put(d, schema, "enum", choices) : schema;
}

static json_t *value_schema(struct document *d, const struct schema_field *field,
			    const struct validate_rules *rules);

static json_t *message_schema(struct document *d, const struct schema_message *type)
{
	switch (type->special) {
	case SCHEMA_ORDINARY:
		return reference(d, (struct component){ type, d->plan, d->is_request,
							type->short_name });
	case SCHEMA_TIMESTAMP: return text_with("format", "date-time");
	case SCHEMA_DURATION: return text_with("pattern", "^-?[0-9]+(\\.[0-9]{1,9})?s$");
	case SCHEMA_FIELD_MASK: return type_named("string");
	case SCHEMA_WRAPPER:
		return value_schema(d, type->fields, &(struct validate_rules){ 0 });
	case SCHEMA_LIST_VALUE: return json_pack("{s:s, s:{}}", "type", "array", "items");
	case SCHEMA_VALUE: return json_object();
	default: return json_pack("{s:s, s:{}}", "type", "object", "additionalProperties");
	}
}

static json_t *value_schema(struct document *d, const struct schema_field *field,
			    const struct validate_rules *rules)
{
	const struct schema_enum *type = field->enumeration;

	switch (field->type) {
	case FIELD_MESSAGE: return message_schema(d, field->message);
	case FIELD_BOOL: return type_named("boolean");
	case FIELD_STRING: return string_schema(d, field, rules);
	case FIELD_BYTES:
		return document_put(d, text_with("format", "byte"), "contentEncoding",
				    json_string("base64"));
	case FIELD_DOUBLE:
	case FIELD_FLOAT: return real_schema(field, rules);
	case FIELD_ENUM:
		return type->is_null ? type_named("null")
		       : rules->n_one_of_number
			       ? names_of(d, type, rules)
			       : reference(d, (struct component){ type,
								  .name = type->short_name });
	default:
		return json_time_digits(&d->plan->style, field) >= 0
			       ? text_with("format", "date-time")
			       : integer_schema(d, field, rules);
	}
}

/* ---- members ---- */

/* Whether the value that stands for an absent FIELD breaks its RULES. */
static bool refuses_zero(const struct schema_field *field, const struct validate_rules *rules)
{
	bool is_listed = strings_have(rules->one_of, rules->n_one_of, "") ||
			 rules->n_one_of + rules->n_one_of_number == 0;

	for (size_t i = 0; i < rules->n_one_of_number; i++)
		is_listed |= rules->one_of_number[i] == 0;
	return rules->min_length ||
	       (!field->is_repeated &&
		(!is_listed || rules->email || rules->min_characters || rules->min > 0 ||
		 rules->max < 0 || rules->min_real > 0 || rules->max_real < 0));
}

json_t *types_field(struct document *d, const struct schema_field *field,
		    bool *ret_is_required)
{
	struct validate_rules rules = { 0 };
	struct cell_error ignored;
	json_t *schema;

	/* Only the cell itself checks the rules, so a broken mark says nothing. */
	if (d->is_request && schema_mark(&field->options, MARK_RULES, &validate_rules_type,
					 &rules, d->arena, &ignored) < 0)
		rules = (struct validate_rules){ 0 };
	schema =
		value_schema(d, field->is_map ? field->message->by_number[1] : field, &rules);
	if (field->is_repeated) {
		schema = json_pack("{s:s, s:o}", "type", field->is_map ? "object" : "array",
				   field->is_map ? "additionalProperties" : "items", schema);
		length_put(d, schema, field->is_map ? "Properties" : "Items", &rules);
	} else if (field->type == FIELD_STRING) {
		/* These keywords count characters. Bytes stand in where they say more. */
		struct validate_rules bytes = rules;

		bytes.min_length = rules.min_characters ? 0 : rules.min_length;
		bytes.has_max_length &=
			!rules.has_max_characters || rules.max_length < rules.max_characters;
		length_put(d, schema, "Length", &bytes);
	} else if (field->type == FIELD_BYTES) {
		/* Base64 without its padding, and with it. */
		rules.min_length = (rules.min_length * 4 + 2) / 3;
		rules.max_length = (rules.max_length + 2) / 3 * 4;
		length_put(d, schema, "Length", &rules);
	}
	*ret_is_required = !field->has_presence &&
			   (d->is_request ? refuses_zero(field, &rules)
					  : d->plan->style.flags & CELL_JSON_DEFAULTS);
	return document_describe(d, schema, field->comment);
}

static json_t *object_schema(struct document *d, const struct schema_message *type)
{
	const struct json_style *style = &d->plan->style;
	json_t *properties = json_object(), *required = json_array(), *schema;

	for (size_t i = 0; i < type->n_fields; i++) {
		const struct schema_field *field = &type->fields[i];
		bool is_required;

		schema = types_field(d, field, &is_required);
		if (field->oneof) {
			document_describe(
				d, schema,
				document_printf(d, "%s%sOnly one member of `%s` is set.",
						field->comment, *field->comment ? "\n\n" : "",
						field->oneof->name));
		} else if ((field->has_presence && style->has_nulls) ||
			   (d->is_request && d->plan->tracks_sent && !is_required)) {
			(void)json_object_del(schema, "description");
			schema = json_pack("{s:[o, o]}", "anyOf", schema, type_named("null"));
			document_describe(d, schema, field->comment);
			is_required = !d->is_request;
		}
		document_put(d, properties, rest_name(d->plan, field), schema);
		if (is_required)
			document_push(d, required, json_string(rest_name(d->plan, field)));
	}
	schema = document_describe(d, type_named("object"), type->comment);
	document_put(d, schema, "properties", properties);
	if (json_array_size(required))
		document_put(d, schema, "required", json_incref(required));
	json_decref(required);
	/* A reply stays open: the next version of its cell may have more members. */
	if (d->is_request && !(style->flags & CELL_JSON_SKIP_UNKNOWN))
		document_put(d, schema, "additionalProperties", json_false());
	return schema;
}

json_t *types_body(struct document *d)
{
	const struct rest_plan *plan = d->plan;
	const struct rest_side *side = d->is_request ? &plan->in : &plan->out;
	const struct schema_message *whole =
		d->is_request ? plan->method->in : plan->method->out;
	bool is_required;
	json_t *schema = side->is_bare ? types_field(d, side->body->fields, &is_required)
			 : side->body->n_fields == whole->n_fields
				 ? message_schema(d, whole)
				 : object_schema(d, side->body);

	return !plan->envelope
		       ? schema
		       : json_pack("{s:s, s:{s:o}, s:[s]}", "type", "object", "properties",
				   plan->envelope, schema, "required", plan->envelope);
}

void types_finish(struct document *d)
{
	while (d->n_written < d->n_components && !d->has_failed) {
		const struct component it = d->components[d->n_written++];

		d->plan = it.plan;
		d->is_request = it.is_request;
		document_put(d, d->schemas, it.name,
			     it.plan ? object_schema(d, it.type) : enum_schema(d, it.type));
	}
}
