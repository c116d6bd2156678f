/*
 * protoc turns some legal member names into Java that does not compile. They are renamed in
 * the descriptors that it gets. The wire format has only numbers, and stays the same.
 */
#include "java.h"

#include <string.h>

/*
 * Every message has getters with these names, here in lower case. protoc itself avoids the
 * others, such as getClass().
 */
#define TAKEN_GETTERS "descriptor defaultinstance"

#define TAKEN_VALUES                                                                         \
	JAVA_KEYWORDS " UNRECOGNIZED VALUES value index internalValueMap java com"

/* NAME as part of an accessor, without regard to case. */
static const char *accessor(const char *name)
{
	return name_lower(code_replace(name, "_", ""));
}

/* The endings of the other accessors that FIELD gets: getNameBytes(), getItemsCount(). */
static const char *suffixes_of(const field_proto *field)
{
	bool is_repeated = field->label ==
			   GOOGLE__PROTOBUF__FIELD_DESCRIPTOR_PROTO__LABEL__LABEL_REPEATED;
	enum gen_kind kind = GEN_MESSAGE;

	(void)gen_kind_of(field, &kind);
	if (is_repeated && kind == GEN_MESSAGE)
		return "count list map builderlist orbuilderlist fieldbuilder builder";
	if (is_repeated)
		return kind == GEN_ENUM ? "count list valuelist" : "count list";
	switch (kind) {
	case GEN_STRING: return "bytes";
	case GEN_ENUM: return "value";
	case GEN_MESSAGE: return "builder orbuilder fieldbuilder";
	default: return NULL;
	}
}

static void reserve_suffixed(struct scope *scope, const char *name, const char *suffixes)
{
	char *rest = suffixes ? gen_printf("%s", suffixes) : NULL;

	while (rest)
		scope_reserve(scope, gen_printf("%s%s", accessor(name), strsep(&rest, " ")));
}

static char *claim(struct scope *scope, char *name, const char *suffix)
{
	while (scope_has(scope, accessor(name)))
		name = gen_printf("%s_%s", name, suffix);
	scope_reserve(scope, accessor(name));
	return name;
}

/* protoc drops underscores. A name must remain, and a oneof's must start with a letter. */
static void spell_underscores(message_proto *message)
{
	for (size_t i = 0; i < message->n_field; i++) {
		char **name = &message->field[i]->name;

		if (!*accessor(*name))
			*name = gen_printf("underscore%s", *name);
	}
	for (size_t i = 0; i < message->n_oneof_decl; i++) {
		char **name = &message->oneof_decl[i]->name;

		if (*accessor(*name) < 'a')
			*name = gen_printf("underscore%s", *name);
	}
}

/* proto2 lets fields share a JSON name. A newer protoc refuses that for a renamed one. */
static void drop_repeated_json_names(message_proto *message)
{
	struct map seen = { 0 };

	for (size_t i = 0; i < message->n_field; i++) {
		field_proto *field = message->field[i];

		if (map_put(&seen, field->json_name, field))
			field->json_name = NULL;
	}
}

void java_rename_fields(message_proto *message)
{
	struct scope scope = { .keywords = TAKEN_GETTERS };

	spell_underscores(message);
	drop_repeated_json_names(message);
	for (size_t i = 0; i < message->n_field; i++) {
		const field_proto *field = message->field[i];

		reserve_suffixed(&scope, field->name, suffixes_of(field));
		if (field->has_oneof_index && !field->proto3_optional)
			reserve_suffixed(&scope,
					 message->oneof_decl[field->oneof_index]->name,
					 "case");
	}
	for (size_t i = 0; i < message->n_field; i++)
		message->field[i]->name = claim(&scope, message->field[i]->name, "field");
	for (size_t i = 0; i < message->n_oneof_decl; i++)
		message->oneof_decl[i]->name =
			claim(&scope, message->oneof_decl[i]->name, "oneof");
	/* Reflection finds an optional field's methods by the name of its hidden oneof. */
	for (size_t i = 0; i < message->n_field; i++) {
		const field_proto *field = message->field[i];

		if (field->proto3_optional && field->has_oneof_index)
			message->oneof_decl[field->oneof_index]->name =
				gen_printf("_%s", field->name);
	}
}

void java_rename_values(enum_proto *enumeration)
{
	struct scope scope = { .keywords = TAKEN_VALUES };

	for (size_t i = 0; i < enumeration->n_value; i++)
		scope_reserve(&scope, gen_printf("%s_VALUE", enumeration->value[i]->name));
	for (size_t i = 0; i < enumeration->n_value; i++) {
		char **name = &enumeration->value[i]->name;

		while (scope_has(&scope, *name))
			*name = gen_printf("%s_", *name);
	}
}
