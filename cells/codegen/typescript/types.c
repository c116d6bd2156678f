/*
 * Messages and enums. The library builds its objects from the descriptors, so the names and
 * types of properties follow its rules exactly.
 */
#include "typescript.h"

#include <string.h>

/* The property of the field or oneof NAME, as it stands in a type. */
static const char *property_name(const char *name)
{
	const char *camel = name_json(name);

	if (name_is_in(camel, "constructor toJSON toString valueOf"))
		return gen_printf("%s$", camel);
	return name_is_identifier(camel) ? camel : code_quote(camel);
}

/* Whether FIELD has the option jstype = JS_STRING. */
static bool is_js_string(const struct model_field *field)
{
	return field->proto->options &&
	       field->proto->options->jstype ==
		       GOOGLE__PROTOBUF__FIELD_OPTIONS__JSTYPE__JS_STRING;
}

/* The type of one value of FIELD. */
static const char *value_type(const struct typescript *ts, const struct model_field *field)
{
	switch (field->kind) {
	case GEN_INT64:
	case GEN_UINT64:
	case GEN_SINT64:
	case GEN_FIXED64:
	case GEN_SFIXED64: return "bigint";
	case GEN_BOOL: return "boolean";
	case GEN_STRING: return "string";
	case GEN_BYTES: return "Uint8Array";
	case GEN_ENUM: return ts->enums[field->enumeration->index].type;
	case GEN_MESSAGE:
		if (strcmp(field->message->full_name, "google.protobuf.Struct") == 0)
			return "protobuf.JsonObject";
		return ts->messages[field->message->index].type;
	default: return "number";
	}
}

/* The library holds a single StringValue, Int32Value and so on as its plain value. */
static bool is_unwrapped(const struct model_field *field)
{
	return field->message && !field->is_repeated && !field->oneof &&
	       field->message->n_fields == 1 &&
	       strcmp(field->message->file->stem, "google/protobuf/wrappers") == 0;
}

static const char *field_type(const struct typescript *ts, const struct model_field *field)
{
	const char *type;

	if (field->map_key) {
		bool is_number = strcmp(value_type(ts, field->map_key), "number") == 0;

		return gen_printf("Record<%s, %s>", is_number ? "number" : "string",
				  value_type(ts, field->map_value));
	}
	if (is_unwrapped(field))
		return value_type(ts, &field->message->fields[0]);
	type = value_type(ts, field);
	if (strcmp(type, "bigint") == 0 && is_js_string(field))
		type = "string";
	return field->is_repeated ? gen_printf("%s[]", type) : type;
}

static void write_field(struct typescript *ts, const struct model_message *message,
			const struct model_field *field)
{
	/* An absent scalar of proto2 reads as its default. */
	bool is_optional =
		field->has_presence && (field->message || !message->file->is_proto2);

	typescript_doc(ts->code, field->doc, field->is_deprecated ? "@deprecated" : "");
	code_line(ts->code, is_optional ? "%s?: %s | undefined;" : "%s: %s;",
		  property_name(field->name), field_type(ts, field));
}

static void write_oneof(struct typescript *ts, const struct model_oneof *oneof)
{
	struct code *code = ts->code;

	typescript_doc(code, oneof->doc, "");
	code_open(code, "%s:", property_name(oneof->name));
	for (size_t i = 0; i < oneof->n_fields; i++) {
		const struct model_field *field = oneof->fields[i];

		typescript_doc(code, field->doc, field->is_deprecated ? "Deprecated." : "");
		code_line(code, "| { case: \"%s\"; value: %s }", name_json(field->name),
			  field_type(ts, field));
	}
	code_line(code, "| { case: undefined; value?: undefined };");
	code->depth--;
}

/* The library would keep two members with one property name in the same place. */
static void claim_member(struct typescript *ts, const struct model_message *message,
			 struct scope *members, const char *name)
{
	const char *property = property_name(name);

	if (strcmp(scope_claim(members, property), property) != 0)
		(void)job_refuse(
			ts->job, message->file,
			"%s.%s: another member is also called %s in TypeScript; rename one",
			message->full_name, name, property);
}

static void write_members(struct typescript *ts, const struct model_message *message)
{
	struct scope properties = { 0 }, fields = { 0 };

	for (size_t i = 0; i < message->n_fields; i++) {
		const struct model_field *field = &message->fields[i];

		claim_member(ts, message, &fields, field->name);
		if (!field->oneof) {
			claim_member(ts, message, &properties, field->name);
			write_field(ts, message, field);
		} else if (field == field->oneof->fields[0]) {
			claim_member(ts, message, &properties, field->oneof->name);
			write_oneof(ts, field->oneof);
		}
	}
}

/* A type gets no @deprecated tag, because linters would report the module's own uses of it.
 */
static void write_type_doc(struct code *code, const char *doc, bool is_deprecated)
{
	code_blank(code, 1);
	typescript_doc(code, doc, is_deprecated ? "Deprecated." : "");
}

/* The function FIND returns the schema, which has the generic type TYPE. */
static void write_schema(struct code *code, const struct typescript_name *name,
			 const char *find, const char *type, const char *full_name)
{
	code_blank(code, 1);
	code_open(code, "export const %s = %s(", name->schema, find);
	code_line(code, "\"%s\",", full_name);
	code_close(code, ") as %s<%s>;", type, name->type);
}

void typescript_message(struct typescript *ts, const struct model_message *message)
{
	const struct typescript_name *name = &ts->messages[message->index];
	const char *base = gen_printf("protobuf.Message<\"%s\">", message->full_name);

	write_type_doc(ts->code, message->doc, message->is_deprecated);
	if (message->n_fields == 0) {
		code_line(ts->code, "export type %s = %s;", name->type, base);
	} else {
		code_open(ts->code, "export type %s = %s & {", name->type, base);
		write_members(ts, message);
		code_close(ts->code, "};");
	}
	write_schema(ts->code, name, "messageSchema", "Schema$", message->full_name);
}

/* An object, because Node's type stripping refuses `enum` and linters refuse its aliases. */
void typescript_enum(struct typescript *ts, const struct model_enum *enumeration)
{
	const struct typescript_name *name = &ts->enums[enumeration->index];
	struct scope values = { .keywords = "__proto__" };
	struct code *code = ts->code;

	write_type_doc(code, enumeration->doc, enumeration->is_deprecated);
	code_open(code, "export const %s = {", name->type);
	for (size_t i = 0; i < enumeration->n_values; i++) {
		const struct model_value *value = &enumeration->values[i];

		typescript_doc(code, value->doc, value->is_deprecated ? "@deprecated" : "");
		code_line(code, "%s: %d,", scope_claim(&values, value->short_name),
			  value->number);
	}
	code_close(code, "} as const;");
	code_blank(code, 1);
	code_line(code, "export type %s = (typeof %s)[keyof typeof %s]%s;", name->type,
		  name->type, name->type,
		  enumeration->file->is_proto2 ? "" : " | protobuf.UnknownEnum");
	write_schema(code, name, "registry.getEnum", "codegen.GenEnum",
		     enumeration->full_name);
}
