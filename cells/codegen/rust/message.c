/* Messages and enums, as types that derive their encoding from prost. */
#include "rust.h"

#include <string.h>

static const char *const number_types[] = {
	[GEN_INT32] = "i32",   [GEN_SINT32] = "i32",  [GEN_SFIXED32] = "i32",
	[GEN_INT64] = "i64",   [GEN_SINT64] = "i64",  [GEN_SFIXED64] = "i64",
	[GEN_UINT32] = "u32",  [GEN_FIXED32] = "u32", [GEN_UINT64] = "u64",
	[GEN_FIXED64] = "u64", [GEN_FLOAT] = "f32",   [GEN_DOUBLE] = "f64",
	[GEN_BOOL] = "bool",   [GEN_ENUM] = "i32",
};

static bool is_number(const struct model_field *field)
{
	return field->kind != GEN_STRING && field->kind != GEN_BYTES &&
	       field->kind != GEN_MESSAGE;
}

/* A required message is an Option too, because it may hold itself. */
static bool is_option(const struct model_field *field)
{
	return field->has_presence && !field->oneof &&
	       (!field->is_required || field->kind == GEN_MESSAGE);
}

static const char *generic(const struct rust *rust, const char *path, const char *argument)
{
	return gen_printf("%s<%s>", rust_path(rust, path), argument);
}

static const char *value_type(const struct rust *rust, const struct model_field *field)
{
	if (field->kind == GEN_STRING)
		return rust_path(rust, "std::string::String");
	if (field->kind == GEN_BYTES)
		return generic(rust, "std::vec::Vec", "u8");
	if (field->kind == GEN_MESSAGE)
		return rust->messages[field->message->index];
	return number_types[field->kind];
}

static const char *field_type(const struct rust *rust, const struct model_field *field)
{
	const char *type;

	if (field->map_key)
		return gen_printf("std::collections::HashMap<%s, %s>",
				  value_type(rust, field->map_key),
				  value_type(rust, field->map_value));
	type = value_type(rust, field);
	if (field->is_repeated)
		return generic(rust, "std::vec::Vec", type);
	if (field->is_recursive)
		type = generic(rust, "std::boxed::Box", type);
	return is_option(field) ? generic(rust, "std::option::Option", type) : type;
}

static const char *enum_path(const struct rust *rust, const struct model_field *field)
{
	const char *name = rust->enums[field->enumeration->index];

	/* prost's derive declares local types with these names. */
	return name_is_in(name, "Inner MapWrapper ScalarWrapper")
		       ? gen_printf("self::%s", name)
		       : name;
}

static const char *encoding(const struct rust *rust, const struct model_field *field)
{
	const struct model_field *value = field->map_value;

	if (value)
		return gen_printf("map = \"%s, %s\"", model_kind_name(field->map_key->kind),
				  value->kind == GEN_ENUM ? gen_printf("enumeration(%s)",
								       enum_path(rust, value))
							  : model_kind_name(value->kind));
	if (field->kind == GEN_ENUM)
		return gen_printf("enumeration = \"%s\"", enum_path(rust, field));
	return field->is_group ? "group" : model_kind_name(field->kind);
}

static const char *label(const struct model_field *field)
{
	if (field->oneof)
		return "";
	if (field->is_repeated)
		return is_number(field) && !field->is_packed
			       ? ", repeated, packed = \"false\""
			       : ", repeated";
	if (is_option(field))
		return ", optional";
	/* prost omits a plain -0.0, as it equals 0.0. "required" only means "always write".
	 */
	if (field->is_required || field->kind == GEN_FLOAT || field->kind == GEN_DOUBLE)
		return ", required";
	return "";
}

static const char *default_literal(const struct model_field *field)
{
	if (field->kind == GEN_BYTES)
		return rust_quote_bytes(field->default_value);
	for (size_t i = 0; field->kind == GEN_ENUM && i < field->enumeration->n_values; i++)
		if (strcmp(field->enumeration->values[i].name, field->default_value) == 0)
			return rust_quote(rust_variants(field->enumeration)[i]);
	return rust_quote(field->default_value);
}

static void field_attributes(struct rust *rust, const struct model_field *field)
{
	rust_doc(rust->code, field->doc, field->is_deprecated);
	code_put(rust->code, "#[prost(%s%s, tag = \"%u\"", encoding(rust, field),
		 label(field), field->number);
	if (field->default_value)
		code_put(rust->code, ", default = %s", default_literal(field));
	code_line(rust->code, ")]");
}

static void derive(struct code *code, const char *traits)
{
	code_line(code, "#[derive(%s)]", traits);
	code_line(code, "#[prost(prost_path = \"prost\")]");
}

static void oneof_member(struct rust *rust, const struct model_oneof *oneof, const char *name,
			 const char *type)
{
	rust_doc(rust->code, oneof->doc, false);
	code_put(rust->code, "#[prost(oneof = \"%s\", tags = \"", type);
	for (size_t i = 0; i < oneof->n_fields; i++)
		code_put(rust->code, "%s%u", i ? ", " : "", oneof->fields[i]->number);
	code_line(rust->code, "\")]");
	code_line(rust->code, "pub %s: %s,", name,
		  generic(rust, "std::option::Option", type));
}

static void oneof_enum(struct rust *rust, const struct model_oneof *oneof, const char *type)
{
	struct scope variants = { .keywords = "Self" };

	code_blank(rust->code, 1);
	rust_doc(rust->code, oneof->doc, false);
	derive(rust->code, "Clone, PartialEq, prost::Oneof");
	code_open(rust->code, "pub enum %s {", type);
	for (size_t i = 0; i < oneof->n_fields; i++) {
		const struct model_field *field = oneof->fields[i];

		field_attributes(rust, field);
		code_line(rust->code, "%s(%s),",
			  scope_claim(&variants, name_pascal(field->name)),
			  field_type(rust, field));
	}
	code_close(rust->code, "}");
}

/* The methods of MESSAGE that a getter must not repeat or hide. */
static struct scope methods_of(const struct model_message *message)
{
	struct scope methods = { .keywords = "clone default" };

	for (size_t i = 0; i < message->n_fields; i++) {
		const struct model_field *field = &message->fields[i];
		const char *name = name_snake(field->name);

		if (field->kind == GEN_ENUM)
			scope_reserve(&methods,
				      gen_printf("%s_%s", field->is_repeated ? "push" : "set",
						 name));
		else if (field->map_value && field->map_value->kind == GEN_ENUM)
			scope_reserve(&methods, gen_printf("get_%s insert_%s", name, name));
	}
	return methods;
}

static const char *field_name(struct scope *members, const struct scope *methods,
			      const struct model_field *field)
{
	const char *name = name_snake(field->name);
	bool has_getter = field->kind == GEN_ENUM || (is_option(field) && !field->message);

	if (has_getter && scope_has(methods, name))
		return scope_claim(members, gen_printf("%s_", name));
	name = rust_member(members, name);
	/* prost's derive cannot name the methods for a map of enums after a raw identifier.
	 */
	if (field->map_value && field->map_value->kind == GEN_ENUM && strchr(name, '#'))
		return scope_claim(members, gen_printf("%s_", name + strlen("r#")));
	return name;
}

static void members(struct rust *rust, const struct model_message *message,
		    const char **oneofs)
{
	struct scope names = { 0 }, methods = methods_of(message);

	for (size_t i = 0; i < message->n_fields; i++) {
		const struct model_field *field = &message->fields[i];
		const struct model_oneof *oneof = field->oneof;

		if (!oneof) {
			field_attributes(rust, field);
			code_line(rust->code, "pub %s: %s,",
				  field_name(&names, &methods, field),
				  field_type(rust, field));
		} else if (field == oneof->fields[0]) {
			oneof_member(rust, oneof, rust_member(&names, oneof->name),
				     oneofs[oneof - message->oneofs]);
		}
	}
}

void rust_message(struct rust *rust, const struct model_message *message)
{
	const char *name = rust->messages[message->index];
	const char **oneofs = gen_take(message->n_oneofs * sizeof *oneofs);

	for (size_t i = 0; i < message->n_oneofs; i++)
		oneofs[i] = scope_claim(&rust->types,
					gen_printf("%s%s", message->flat_name,
						   name_pascal(message->oneofs[i].name)));
	code_blank(rust->code, 1);
	rust_doc(rust->code, message->doc, message->is_deprecated);
	derive(rust->code, "Clone, PartialEq, prost::Message");
	if (message->n_fields == 0) {
		code_line(rust->code, "pub struct %s {}", name);
		return;
	}
	code_open(rust->code, "pub struct %s {", name);
	members(rust, message, oneofs);
	code_close(rust->code, "}");
	for (size_t i = 0; i < message->n_oneofs; i++)
		oneof_enum(rust, &message->oneofs[i], oneofs[i]);
}

/* Two variants cannot have the same number, so an alias is a constant. */
static void aliases(struct code *code, const struct model_enum *enumeration,
		    const char **variants)
{
	struct scope names = { 0 };

	for (size_t i = 0; i < enumeration->n_values; i++)
		scope_reserve(&names, variants[i]);
	for (size_t i = 0; i < enumeration->n_values; i++) {
		const struct model_value *value = &enumeration->values[i];

		if (!value->is_alias)
			continue;
		rust_doc(code, value->doc, value->is_deprecated);
		code_line(code, "pub const %s: Self = Self::%s;",
			  scope_claim(&names, name_upper(value->short_name)), variants[i]);
	}
}

static void as_str_name(struct code *code, const struct model_enum *enumeration,
			const char **variants)
{
	code_blank(code, 1);
	code_line(code, "/// The name of the value in the schema.");
	code_open(code, "pub fn as_str_name(self) -> &'static str {");
	code_open(code, "match self {");
	for (size_t i = 0; i < enumeration->n_values; i++)
		if (!enumeration->values[i].is_alias)
			code_line(code, "Self::%s => \"%s\",", variants[i],
				  enumeration->values[i].name);
	code_close(code, "}");
	code_close(code, "}");
}

void rust_enum(struct rust *rust, const struct model_enum *enumeration)
{
	const char **variants = rust_variants(enumeration);
	const char *name = rust->enums[enumeration->index];
	struct code *code = rust->code;

	code_blank(code, 1);
	rust_doc(code, enumeration->doc, enumeration->is_deprecated);
	derive(code,
	       "Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, prost::Enumeration");
	code_line(code, "#[repr(i32)]");
	code_open(code, "pub enum %s {", name);
	for (size_t i = 0; i < enumeration->n_values; i++) {
		const struct model_value *value = &enumeration->values[i];

		if (value->is_alias)
			continue;
		rust_doc(code, value->doc, value->is_deprecated);
		code_line(code, "%s = %d,", variants[i], value->number);
	}
	code_close(code, "}");
	code_blank(code, 1);
	code_open(code, "impl %s {", name);
	aliases(code, enumeration, variants);
	as_str_name(code, enumeration, variants);
	code_close(code, "}");
}
