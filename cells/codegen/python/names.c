/*
 * Python's names for a schema. The schema's own names come first: if a field is called
 * "bytes", the module imports the builtin as "_bytes".
 */
#include "python.h"

#include <string.h>

#define MESSAGE_MEMBERS                                                                      \
	"ByteSize Clear ClearExtension ClearField CopyFrom DESCRIPTOR "                      \
	"DiscardUnknownFields Extensions FindInitializationErrors FromString HasExtension "  \
	"HasField IsInitialized ListFields MergeFrom MergeFromString ParseFromString "       \
	"SerializePartialToString SerializeToString SetInParent UnknownFields WhichOneof"

bool python_defines(const struct model_file *file)
{
	return file->is_used && !file->is_well_known;
}

const char *python_claim(struct scope *scope, const char *name)
{
	/* Python mangles or reserves names that start with two underscores. */
	if (strncmp(name, "__", 2) == 0 || strcmp(name, "_") == 0)
		name = gen_printf("x%s", name);
	while (scope_has(scope, name))
		name = gen_printf("%s_", name);
	return scope_claim(scope, name);
}

static const char *claim_member(struct python_module *module, struct scope *scope,
				const char *name)
{
	name = python_claim(scope, name);
	map_put(&module->members, name, name);
	return name;
}

/* A global "_NAME" that no class hides. */
static const char *claim_private(struct python_module *module, const char *name)
{
	name = gen_printf("_%s", name);
	while (map_get(&module->members, name) || scope_has(&module->globals, name))
		name = gen_printf("%s_", name);
	return scope_claim(&module->globals, name);
}

static const char *claim_type(struct python_module *module, const struct model_message *outer,
			      const char *name, const char *flat_name)
{
	struct python_message *names;

	if (!outer)
		return python_claim(&module->globals, flat_name);
	names = &module->messages[outer->index];
	return gen_printf("%s.%s", names->path, claim_member(module, &names->members, name));
}

static void name_message(struct python_module *module, const struct model_message *message)
{
	struct python_message *names = &module->messages[message->index];

	names->path = claim_type(module, message->outer, message->name, message->flat_name);
	names->members.keywords = PYTHON_KEYWORDS " " MESSAGE_MEMBERS;
	names->fields = gen_take(message->n_fields * sizeof *names->fields);
	/* Fields that can keep their names go first, so that "from" never takes "from_". */
	for (size_t i = 0; i < message->n_fields; i++)
		if (!scope_has(&names->members, message->fields[i].name))
			names->fields[i] = claim_member(module, &names->members,
							message->fields[i].name);
	for (size_t i = 0; i < message->n_fields; i++)
		if (!names->fields[i])
			names->fields[i] = claim_member(module, &names->members,
							message->fields[i].name);
}

static void name_service(struct python_module *module, struct python_service *names,
			 const struct model_service *service)
{
	struct scope members = { .keywords = PYTHON_KEYWORDS " close connect" };

	names->model = service;
	for (int is_async = 0; is_async < 2; is_async++) {
		const char *stem =
			gen_printf("%s%s", is_async ? "Async" : "", service->flat_name);

		names->client[is_async] =
			python_claim(&module->globals, gen_printf("%sClient", stem));
		names->servicer[is_async] =
			python_claim(&module->globals, gen_printf("%sServicer", stem));
		names->unimplemented[is_async] =
			python_claim(&module->globals,
				     gen_printf("Unimplemented%sServicer", stem));
	}
	names->constant = claim_private(module, name_upper(service->flat_name));
	names->methods = gen_take(service->n_methods * sizeof *names->methods);
	for (size_t i = 0; i < service->n_methods; i++) {
		const char *name = service->methods[i].name;

		names->methods[i].name = claim_member(module, &members, name_snake(name));
		names->methods[i].constant = claim_private(
			module, name_upper(gen_printf("%s_%s", service->flat_name, name)));
	}
	for (size_t i = 0; i < service->n_methods; i++) {
		const char *name =
			gen_printf("%s_one_way", name_snake(service->methods[i].name));

		if (service->methods[i].is_one_way)
			names->methods[i].one_way = claim_member(module, &members, name);
	}
}

void python_names_init(struct python_module *module)
{
	const struct model *model = module->model;

	module->globals.keywords = PYTHON_KEYWORDS;
	module->messages = gen_take(model->n_messages * sizeof *module->messages);
	module->enums = gen_take(model->n_enums * sizeof *module->enums);
	module->services = gen_take(model->n_services * sizeof *module->services);
	for (size_t i = 0; i < model->n_messages; i++)
		if (python_defines(model->messages[i]->file))
			name_message(module, model->messages[i]);
	for (size_t i = 0; i < model->n_enums; i++) {
		const struct model_enum *type = model->enums[i];

		if (python_defines(type->file))
			module->enums[i] =
				claim_type(module, type->outer, type->name, type->flat_name);
	}
	module->schema = claim_private(module, "SCHEMA");
	for (size_t i = 0; i < model->n_services; i++)
		name_service(module, &module->services[i], model->services[i]);
}

static bool is_taken(const struct python_module *module, const char *name)
{
	return map_get(&module->members, name) || scope_has(&module->globals, name);
}

const char *python_import(struct python_module *module, const char *from, const char *name)
{
	const char *key = gen_printf("%s %s", from ? from : name, from ? name : "");
	const char *spelling = map_get(&module->spellings, key);

	if (!spelling) {
		spelling = is_taken(module, name) ? claim_private(module, name) : name;
		map_put(&module->spellings, key, spelling);
		python_add(&module->imports, key);
	}
	return spelling;
}

const char *python_builtin(struct python_module *module, const char *name)
{
	return is_taken(module, name) ? python_import(module, "builtins", name) : name;
}

const char *python_runtime(struct python_module *module, const char *name)
{
	return gen_printf("%s.%s", python_import(module, NULL, "cell"), name);
}

const char *python_generic(struct python_module *module, const char *name,
			   const char *arguments)
{
	return gen_printf("%s[%s]", python_import(module, "collections.abc", name),
			  arguments);
}

/* PATH, through an alias if one of MEMBERS hides its first name. */
static const char *own_type(struct python_module *module, const struct scope *members,
			    const char *path)
{
	size_t len = strcspn(path, ".");
	const char *global = gen_printf("%.*s", (int)len, path), *alias;

	if (!members || !scope_has(members, global))
		return path;
	alias = map_get(&module->spellings, global);
	if (!alias) {
		alias = claim_private(module, global);
		map_put(&module->spellings, global, alias);
		python_add(&module->aliases, global);
	}
	return gen_printf("%s%s", alias, path + len);
}

const char *python_message_type(struct python_module *module, const struct scope *members,
				const struct model_message *message)
{
	const struct model_file *file = message->file;
	const char *stock;

	if (!file->is_well_known)
		return own_type(module, members, module->messages[message->index].path);
	stock = gen_printf("%s_pb2", name_snake(strrchr(file->stem, '/') + 1));
	return gen_printf("%s.%s", python_import(module, file->package, stock),
			  message->local_name);
}

const char *python_enum_type(struct python_module *module, const struct scope *members,
			     const struct model_enum *enumeration)
{
	const char *number = python_builtin(module, "int");

	if (enumeration->file->is_well_known)
		return number;
	return gen_printf("%s | %s",
			  own_type(module, members, module->enums[enumeration->index]),
			  number);
}
