/*
 * What the types, constants and functions of a file are called in C, and who else is called
 * that. The package gives the beginning (protoc-gen-cell(1)); where that would name two
 * things alike, the whole package does.
 */
#include "check.h"

#include <cell/internal/fnv.h>
#include <string.h>

/* --- names from a beginning --------------------------------------------- */

static void enum_call(const struct gen_file *file, struct gen_enumeration *e)
{
	const char *scope = e->outer ? e->outer->tag : file->prefix;

	e->tag = gen_printf("%s_%s", scope, gen_name_snake(e->proto->name));
	for (size_t i = 0; i < e->n_values; i++)
		e->values[i].name = gen_name_constant(file->prefix, e->tag, e->proto->name,
						      e->proto->value[i]->name);
}

static void service_call(const struct gen_file *file, struct gen_service *service)
{
	const char *noun = gen_name_snake(service->name);

	service->prefix = strcmp(noun, file->noun) ? gen_printf("%s_%s", file->prefix, noun)
						   : file->prefix;
	for (size_t i = 0; i < service->n_methods; i++)
		service->methods[i].noun =
			gen_printf("%s_%s", service->prefix,
				   gen_name_snake(service->methods[i].name));
}

/* Names for all that is in FILE. */
static void file_call(struct gen_file *file, const char *prefix)
{
	file->prefix = prefix;
	/* Those around a nested one stand behind it. */
	for (size_t i = file->n_messages; i-- > 0;) {
		struct gen_message *m = file->messages[i];

		m->tag = gen_printf("%s_%s", m->outer ? m->outer->tag : prefix,
				    gen_name_snake(m->proto->name));
	}
	for (size_t i = 0; i < file->n_enums; i++)
		enum_call(file, file->enums[i]);
	for (size_t i = 0; i < file->n_services; i++)
		service_call(file, &file->services[i]);
}

/* --- names that are in use ---------------------------------------------- */

/* Tags and all others are two spaces in C: SPACE is 't' or 'o'. */
struct gen_name {
	const char *name;
	const char *meaning;
	const struct gen_origin *origin;
	char space;
};

struct gen_names {
	struct gen_name *slots; /* by hash; a free one has no name */
	size_t n;
	size_t room; /* a power of two */
};

/* Not FNV's own basis. It sets the order of slots, and so which clash is reported first. */
#define NAMES_BASIS UINT64_C(1469598103934665603)

static struct gen_name *name_slot(const struct gen_names *names, char space, const char *name)
{
	uint64_t hash = fnv64(NAMES_BASIS ^ (uint64_t)space, name, strlen(name));

	for (size_t i = hash & (names->room - 1);; i = (i + 1) & (names->room - 1)) {
		struct gen_name *slot = &names->slots[i];

		if (!slot->name || (slot->space == space && !strcmp(slot->name, name)))
			return slot;
	}
}

static void names_grow(struct gen_names *names)
{
	const struct gen_names old = *names;

	names->room = old.room ? 2 * old.room : 256;
	names->slots = gen_take(names->room * sizeof *names->slots);
	for (size_t i = 0; i < old.room; i++)
		if (old.slots[i].name)
			*name_slot(names, old.slots[i].space, old.slots[i].name) =
				old.slots[i];
}

/* What a file would define, and who complains of what is defined twice; NULL: nobody. */
struct gathering {
	struct gen_names *names;
	struct gen_model *model;
};

static void complain_twice(struct gen_model *model, const struct gen_name *one,
			   const struct gen_name *other, const char *remedy)
{
	gen_complain(model, one->origin, "%s would be called '%s' in C, as %s is; %s",
		     one->meaning, one->name, other->meaning, remedy);
}

/* False, and an error noted, if NAME is taken by something else. */
static bool name_add(struct gathering *to, char space, const struct gen_origin *origin,
		     const char *name, const char *meaning)
{
	const struct gen_name one = { name, meaning, origin, space };
	struct gen_name *slot;

	if (2 * to->names->n >= to->names->room)
		names_grow(to->names);
	slot = name_slot(to->names, space, name);
	if (slot->name) {
		if (to->model)
			complain_twice(to->model, &one, slot, "rename one");
		return false;
	}
	*slot = one;
	to->names->n++;
	return true;
}

void gen_members_check(struct gen_model *model, const struct gen_message *m)
{
	struct gen_names members = { .n = 0 };
	struct gathering to = { &members, model };

	for (size_t i = 0; i < m->n_fields; i++) {
		const struct gen_field *field = &m->fields[i];
		const char *meaning = gen_printf("field '%s'", field->name);

		if (field->has_presence)
			name_add(&to, 'o', &field->origin, gen_printf("has_%s", field->name),
				 meaning);
		if (field->is_repeated || field->kind == GEN_BYTES)
			name_add(&to, 'o', &field->origin, gen_printf("n_%s", field->name),
				 meaning);
		name_add(&to, 'o', &field->origin, field->member, meaning);
	}
}

/* What the header defines for a method, beside the stub itself. */
static void method_names(struct gathering *to, const struct gen_method *method)
{
	static const char *const unary[] = { "_start", "_wait", "_post", NULL };
	static const char *const server[] = { "_next", "_end", NULL };
	static const char *const client[] = { "_open", "_send", "_close", NULL };
	static const char *const both[] = { "_open",       "_send",  "_recv",
					    "_close_send", "_close", NULL };
	const char *meaning = gen_printf("method '%s'", method->full_name);
	const char *const *endings = method->client_streams && method->server_streams ? both
				     : method->client_streams                         ? client
				     : method->server_streams                         ? server
										      : unary;
	const char *object = method->client_streams   ? "stream"
			     : method->server_streams ? "cursor"
						      : "future";

	name_add(to, 't', &method->origin, gen_printf("%s_%s", method->noun, object),
		 meaning);
	if (!method->client_streams)
		name_add(to, 'o', &method->origin, method->noun, meaning);
	for (; *endings; endings++)
		name_add(to, 'o', &method->origin, gen_printf("%s%s", method->noun, *endings),
			 meaning);
}

static void streamed_names(struct gathering *to, const struct gen_message *m,
			   const char *object, const char *verb)
{
	const char *tag = gen_printf("%s_%s", m->tag, object);
	const char *meaning = gen_printf("the %s of message '%s'", object, m->full_name + 1);
	const struct gen_name *slot = to->names->room ? name_slot(to->names, 't', tag) : NULL;

	if (slot && slot->name && !strcmp(slot->meaning, meaning))
		return;
	name_add(to, 't', &m->origin, tag, meaning);
	name_add(to, 'o', &m->origin, gen_printf("%s_%s", m->tag, verb), meaning);
}

static void service_names(struct gathering *to, const struct gen_service *service)
{
	static const char *const objects[] = { "ref", "methods", "service" };
	const char *meaning = gen_printf("service '%s'", service->name);

	name_add(to, 't', &service->origin, gen_printf("%s_handlers", service->prefix),
		 meaning);
	for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
		name_add(to, 'o', &service->origin,
			 gen_printf("%s_%s", service->prefix, objects[i]), meaning);
	for (size_t i = 0; i < service->n_methods; i++) {
		const struct gen_method *method = &service->methods[i];

		method_names(to, method);
		if (method->client_streams)
			streamed_names(to, method->in, "source", "recv");
		if (method->server_streams)
			streamed_names(to, method->out, "sink", "send");
	}
}

/* All that FILE's header would define; MODEL, if not NULL, hears of what it defines twice. */
static void file_gather(struct gen_model *model, struct gen_file *file)
{
	struct gathering to = { gen_take(sizeof *to.names), model };

	file->names = to.names;
	for (size_t i = 0; i < file->n_enums; i++) {
		const struct gen_enumeration *e = file->enums[i];
		const char *name = e->full_name + 1;

		name_add(&to, 't', &e->origin, e->tag, gen_printf("enum '%s'", name));
		for (size_t v = 0; v < e->n_values; v++)
			name_add(&to, 'o', &e->values[v].origin, e->values[v].name,
				 gen_printf("a value of enum '%s'", name));
	}
	for (size_t i = 0; i < file->n_messages; i++) {
		const struct gen_message *m = file->messages[i];
		const char *meaning = gen_printf("message '%s'", m->full_name + 1);

		if (name_add(&to, 't', &m->origin, m->tag, meaning))
			name_add(&to, 'o', &m->origin, gen_printf("%s_type", m->tag),
				 meaning);
	}
	for (size_t s = 0; s < file->n_services; s++)
		service_names(&to, &file->services[s]);
}

/* --- names of files that one program includes --------------------------- */

/* The first of FILE's names that OTHER has for something else; *RET_THEIRS is what. */
static const struct gen_name *clash_find(const struct gen_file *file,
					 const struct gen_file *other,
					 const struct gen_name **ret_theirs)
{
	/* Nobody uses a file that comes later, but who sends a schema may say so. */
	if (!other->names || !other->names->room)
		return NULL;
	for (size_t i = 0; i < file->names->room; i++) {
		const struct gen_name *mine = &file->names->slots[i], *theirs;

		if (!mine->name)
			continue;
		theirs = name_slot(other->names, mine->space, mine->name);
		if (!theirs->name || !strcmp(theirs->meaning, mine->meaning))
			continue;
		*ret_theirs = theirs;
		return mine;
	}
	return NULL;
}

/* Whether names of the two can be equal at all: one's beginning goes on like the other's. */
static bool is_related(const struct gen_file *file, const struct gen_file *other)
{
	size_t mine = strlen(file->prefix), theirs = strlen(other->prefix);

	return !strncmp(file->prefix, other->prefix, mine < theirs ? mine : theirs);
}

static const char *package_of(const struct gen_file *file)
{
	return file->proto->package ? file->proto->package : "";
}

/* The first file that FILE includes, whose names clash with its own. */
static const struct gen_file *rival_find(const struct gen_file *file)
{
	const struct gen_name *theirs;

	for (size_t i = 0; i < file->n_includes; i++)
		if (is_related(file, file->includes[i]) &&
		    clash_find(file, file->includes[i], &theirs))
			return file->includes[i];
	return NULL;
}

static void complain_of(struct gen_model *model, const struct gen_file *file,
			const struct gen_file *other)
{
	const struct gen_name *theirs = NULL, *mine = clash_find(file, other, &theirs);
	const char *package = package_of(file);

	if (!mine)
		return;
	complain_twice(model, mine, theirs,
		       strcmp(package, package_of(other))
			       ? gen_printf("rename one: --cell_opt=prefix=%s=NAME", package)
			       : "rename one");
}

static const char *chosen_prefix(const struct gen_file *file,
				 const struct gen_options *options)
{
	for (size_t i = 0; i < options->n_prefixes; i++)
		if (!strcmp(options->prefixes[i].package, package_of(file)))
			return options->prefixes[i].prefix;
	return NULL;
}

/* What the names of a file's types begin with, if nothing speaks against it. */
static const char *usual_prefix(const struct gen_file *file,
				const struct gen_options *options)
{
	if (!options->cell)
		return file->noun;
	return strcmp(file->noun, gen_name_snake(options->cell))
		       ? gen_printf("%s_%s", options->alias, file->noun)
		       : options->alias;
}

/* "foo.bar.v2" → "foo_bar_v2", behind the alias of a client. */
static const char *whole_prefix(const struct gen_file *file,
				const struct gen_options *options)
{
	char *whole = gen_name_snake(package_of(file));

	for (char *at = whole; *at; at++)
		*at = *at == '.' ? '_' : *at;
	return options->cell ? gen_printf("%s_%s", options->alias, whole) : whole;
}

/*
 * Programs linked with the first libcell find names in it that begin so. Other files whose
 * names do have others for the linker, which otherwise took one for the other.
 */
static bool is_like_libcell(const char *prefix)
{
	static const char *const taken[] = { "common", "core",  "macro", "nucleus",
					     "ops",    "table", "txn" };

	for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++) {
		size_t len = strlen(taken[i]);

		if (!strncmp(prefix, taken[i], len) && (!prefix[len] || prefix[len] == '_'))
			return true;
	}
	return false;
}

void gen_file_call(struct gen_model *model, struct gen_file *file,
		   const struct gen_options *options)
{
	const char *chosen = chosen_prefix(file, options);
	const struct gen_file *rival;

	if (chosen && !file->cell[0])
		file->cell = options->server ? options->server : chosen;
	file_call(file, chosen ? chosen : usual_prefix(file, options));
	file_gather(NULL, file);
	rival = rival_find(file);
	/* Depends on FILE and its imports alone, so whoever includes it comes to the same. */
	if (rival && !chosen && strcmp(package_of(rival), package_of(file))) {
		file_call(file, whole_prefix(file, options));
		file_gather(NULL, file);
	}
	file->symbols = options->symbols;
	file->is_shipped = options->is_shipped;
	if (!file->symbols && !options->cell && is_like_libcell(file->prefix))
		file->symbols = gen_printf("%s_", whole_prefix(file, options));
	if (!file->is_needed)
		return;
	file_gather(model, file);
	for (size_t i = 0; i < file->n_includes; i++) {
		const struct gen_file *one = file->includes[i];

		if (is_related(file, one))
			complain_of(model, file, one);
		for (size_t j = 0; j < i; j++)
			if (is_related(one, file->includes[j]))
				complain_of(model, one, file->includes[j]);
	}
}
