/*
 * Places every message and enum in the package, then runs protoc.
 *
 * A file's types are top-level classes. If one of their names is taken, they all nest in the
 * file's outer class instead. A type is renamed only if Java cannot have its name at all.
 */
#include "java.h"

#include <string.h>

/* Besides keywords: the classes and packages that protoc's code names without a qualifier. */
#define TAKEN_TYPES                                                                          \
	JAVA_KEYWORDS                                                                        \
	" permits record sealed var yield Builder BuilderParent "                            \
	"NullPointerException SuppressWarnings UnusedPrivateParameter cell cells com java"

struct placer {
	struct java_package *package;
	struct map renamed;        /* ".shop.Builder" → ".shop.Builder_", for every type */
	struct map enums;          /* ".shop.Color" → its enum_proto */
	struct scope names;        /* of all types, at any depth */
};

/* A type, or a file, as the surroundings of the types in it. */
struct place {
	const char *old_name, *new_name; /* ".shop.Item" */
	const char *class_prefix;        /* "Item.", or "" */
};

static struct place place_type(struct placer *placer, const struct place *outer, char **name)
{
	struct place place = { .old_name = gen_printf("%s.%s", outer->old_name, *name) };
	const char *enclosing = code_replace(outer->class_prefix, ".", " ");

	while (name_is_in(*name, TAKEN_TYPES) || name_is_in(*name, enclosing))
		*name = gen_printf("%s_", *name);
	place.new_name = gen_printf("%s.%s", outer->new_name, *name);
	place.class_prefix = gen_printf("%s%s.", outer->class_prefix, *name);
	(void)map_put(&placer->renamed, place.old_name, place.new_name);
	(void)map_put(&placer->package->types, place.old_name,
		      gen_printf("%s%s", outer->class_prefix, *name));
	return place;
}

static void place_enums(struct placer *placer, const struct place *outer, enum_proto **enums,
			size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct place place = place_type(placer, outer, &enums[i]->name);

		(void)map_put(&placer->enums, place.old_name, enums[i]);
		java_rename_values(enums[i]);
	}
}

/* The entry type that protoc requires of a map: "by_name" → "ByNameEntry". */
static char *entry_name(const char *field)
{
	char *name = gen_printf("_%s", field);

	for (char *at = name; *at; at++)
		if (at[0] == '_' && at[1] >= 'a' && at[1] <= 'z')
			at[1] = (char)(at[1] - 'a' + 'A');
	return gen_printf("%sEntry", code_replace(name, "_", ""));
}

/* ENTRY has no class. Its name follows that of its field in MESSAGE. */
static void place_entry(struct placer *placer, const struct place *outer,
			const message_proto *message, message_proto *entry)
{
	const char *old_name = gen_printf("%s.%s", outer->old_name, entry->name);

	for (size_t i = 0; i < message->n_field; i++) {
		const field_proto *field = message->field[i];

		if (field->type_name && strcmp(field->type_name, old_name) == 0)
			entry->name = entry_name(field->name);
	}
	(void)map_put(&placer->renamed, old_name,
		      gen_printf("%s.%s", outer->new_name, entry->name));
}

static void place_message(struct placer *placer, const struct place *outer,
			  message_proto *message)
{
	struct place place = place_type(placer, outer, &message->name);

	java_rename_fields(message);
	for (size_t i = 0; i < message->n_nested_type; i++) {
		message_proto *nested = message->nested_type[i];

		if (nested->options && nested->options->map_entry)
			place_entry(placer, &place, message, nested);
		else
			place_message(placer, &place, nested);
	}
	place_enums(placer, &place, message->enum_type, message->n_enum_type);
}

/* Take the names of FILE's top-level classes, if all are free. */
static bool claim_top_level(struct scope *classes, const file_proto *file)
{
	size_t n_messages = file->n_message_type, n = 2 * n_messages + file->n_enum_type;
	const char **names = gen_take((n + 1) * sizeof *names);

	for (size_t i = 0; i < n_messages; i++) {
		names[2 * i] = file->message_type[i]->name;
		names[2 * i + 1] = gen_printf("%sOrBuilder", names[2 * i]);
	}
	for (size_t i = 0; i < file->n_enum_type; i++)
		names[2 * n_messages + i] = file->enum_type[i]->name;
	for (size_t i = 0; i < n; i++)
		if (scope_has(classes, names[i]))
			return false;
	for (size_t i = 0; i < n; i++)
		scope_reserve(classes, names[i]);
	return true;
}

static void set_options(file_proto *proto, const char *package, const char *outer_class,
			bool is_top_level)
{
	proto->options->java_package = gen_printf("%s", package);
	proto->options->java_outer_classname = gen_printf("%s", outer_class);
	proto->options->has_java_multiple_files = true;
	proto->options->java_multiple_files = is_top_level;
	proto->options->has_optimize_for = false;
}

/* A cell's schema may lack the options that say where protobuf-java has these classes. */
static const char *configure_well_known(const struct model_file *file, file_proto *proto)
{
	const char *base = strrchr(file->stem, '/') + 1;
	bool is_nested = name_is_in(base, "descriptor plugin");
	const char *package = gen_printf("com.%s", file->package);
	const char *outer = gen_printf("%sProto%s", name_pascal(base), is_nested ? "s" : "");

	set_options(proto, package, outer, !is_nested);
	return is_nested ? gen_printf("%s.%s.", package, outer) : gen_printf("%s.", package);
}

/* Set the Java options of FILE. Returns the prefix of its classes. */
static const char *configure(struct placer *placer, const struct model_file *file,
			     file_proto *proto)
{
	struct java_package *package = placer->package;
	const char *outer;
	bool is_top_level;

	if (file->is_well_known)
		return configure_well_known(file, proto);
	outer = scope_claim(&placer->names,
			    gen_printf("%sProto", name_pascal(file->flat_name)));
	scope_reserve(&package->classes, outer);
	is_top_level = claim_top_level(&package->classes, proto);
	set_options(proto, package->name, outer, is_top_level);
	return is_top_level ? "" : gen_printf("%s.", outer);
}

static void place_file(struct placer *placer, const struct model_file *file,
		       file_proto *proto)
{
	const char *name = *file->package ? gen_printf(".%s", file->package) : "";
	struct place place = { name, name, configure(placer, file, proto) };

	for (size_t i = 0; i < proto->n_message_type; i++)
		place_message(placer, &place, proto->message_type[i]);
	place_enums(placer, &place, proto->enum_type, proto->n_enum_type);
}

static void follow_type(const struct placer *placer, char **name)
{
	char *renamed = *name ? map_get(&placer->renamed, *name) : NULL;

	if (renamed)
		*name = renamed;
}

static void follow_default(const struct placer *placer, field_proto *field)
{
	const enum_proto *enumeration;

	if (!field->default_value || !field->type_name)
		return;
	enumeration = map_get(&placer->enums, field->type_name);
	for (size_t i = 0; enumeration && i < enumeration->n_value; i++)
		if (strcmp(enumeration->value[i]->name, field->default_value) == 0)
			return;
	field->default_value = gen_printf("%s_", field->default_value);
}

static void follow_fields(const struct placer *placer, field_proto **fields, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		follow_default(placer, fields[i]);
		follow_type(placer, &fields[i]->type_name);
		follow_type(placer, &fields[i]->extendee);
	}
}

static void follow_messages(const struct placer *placer, message_proto **messages, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		follow_fields(placer, messages[i]->field, messages[i]->n_field);
		follow_fields(placer, messages[i]->extension, messages[i]->n_extension);
		follow_messages(placer, messages[i]->nested_type, messages[i]->n_nested_type);
	}
}

/* Update the references of FILE to whatever was renamed. */
static void follow_file(const struct placer *placer, file_proto *file)
{
	follow_messages(placer, file->message_type, file->n_message_type);
	follow_fields(placer, file->extension, file->n_extension);
	file->n_service = 0; /* service.c writes those */
}

/* Remove the unknown OPTIONS that DEFINED lacks: its keys are an extendee and a number. */
static void options_prune(const struct map *defined, ProtobufCMessage *options)
{
	unsigned n = 0;

	for (unsigned i = 0; i < options->n_unknown_fields; i++)
		if (map_get(defined, gen_printf(".%s %u", options->descriptor->name,
						options->unknown_fields[i].tag)))
			options->unknown_fields[n++] = options->unknown_fields[i];
	options->n_unknown_fields = n;
}

static void messages_prune(const struct map *defined, message_proto **messages, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (messages[i]->options)
			options_prune(defined, &messages[i]->options->base);
		for (size_t k = 0; k < messages[i]->n_field; k++)
			if (messages[i]->field[k]->options)
				options_prune(defined, &messages[i]->field[k]->options->base);
		messages_prune(defined, messages[i]->nested_type, messages[i]->n_nested_type);
	}
}

/* protoc aborts on an option that it cannot name, such as a mark from an attribute. */
static void marks_prune(const set_proto *set)
{
	struct map defined = { 0 };

	for (size_t i = 0; i < set->n_file; i++) {
		const struct descriptor_fields all = descriptor_fields(set->file[i]);

		for (size_t k = 0; k < all.n; k++)
			if (all.items[k]->extendee)
				(void)map_put(&defined,
					      gen_printf("%s %d", all.items[k]->extendee,
							 all.items[k]->number),
					      set);
	}
	for (size_t i = 0; i < set->n_file; i++)
		messages_prune(&defined, set->file[i]->message_type,
			       set->file[i]->n_message_type);
}

int java_emit_messages(struct java_package *package)
{
	const struct model *model = package->job->model;
	struct placer placer = { .package = package };
	set_proto *set = descriptor_copy(model);

	marks_prune(set);
	for (size_t i = 0; i < model->n_messages; i++)
		scope_reserve(&placer.names, model->messages[i]->name);
	for (size_t i = 0; i < model->n_enums; i++)
		scope_reserve(&placer.names, model->enums[i]->name);
	/* Backwards, so that a file gets its names before its imports do. */
	for (size_t i = model->n_files; i-- > 0;)
		place_file(&placer, &model->files[i], set->file[i]);
	for (size_t i = 0; i < model->n_files; i++)
		follow_file(&placer, set->file[i]);
	return job_stock(package->job, &(struct stock){ .name = "java", .set = set });
}
