#include "remote_types.h"

#include "../util/writer.h"

#include <cell/internal/deliver.h>
#include <string.h>

struct marking {
	struct declaration *declaration;
	struct macro_type *types; /* a copy of its request's */
	const struct scan *scan;
	struct cell_arena *arena;
};

/*
 * The full name of the message whose struct has TAG, if the cell::remote CLIENT makes one.
 * Its codec has that name, in a text that released locks keep as it is.
 */
static const char *full_name_of(const struct attribute *client, const char *tag,
				struct cell_arena *arena)
{
	const char *head, *at;

	if (!client->codecs)
		return NULL;
	head = must_printf(arena, " cell_%s_names[] =\n\t\"", tag);
	at = strstr(client->codecs, head);
	if (!at)
		return NULL;
	at += strlen(head);
	return must_printf(arena, ".%.*s", (int)strcspn(at, "\\"), at);
}

/* Returns its id. */
static uint32_t attribute_append(struct marking *m, const struct attribute *attribute)
{
	struct declaration *d = m->declaration;
	const struct attribute **all =
		must_new(m->arena, const struct attribute *, d->n_attributes + 1);

	for (size_t i = 0; i < d->n_attributes; i++)
		all[i] = d->attributes[i];
	all[d->n_attributes++] = attribute;
	d->attributes = all;
	return (uint32_t)d->n_attributes;
}

/* Say of TYPE that it is the message NAME. Errors about that point at CLIENT. */
static void message_supply(struct marking *m, struct macro_type *type,
			   const struct attribute *client, const char *name)
{
	struct macro_value *value = must_new(m->arena, struct macro_value, 1);
	struct attribute *source = must_new(m->arena, struct attribute, 1);
	struct macro_attribute *sent = must_new(m->arena, struct macro_attribute, 1);

	*value = (struct macro_value){ .kind = MACRO_VALUE_KIND_STRING,
				       .name = "name",
				       .text = name };
	*source = *client;
	source->ns = "cell";
	source->name = "message";
	source->values = value;
	source->n_values = 1;
	source->value_places = &client->at;
	source->value_sources = must_new(m->arena, struct value_source, 1);
	source->remote_tag = type->tag;
	*sent = (struct macro_attribute){
		.id = attribute_append(m, source),
		.ns = source->ns,
		.name = source->name,
		.n_values = 1,
		.values = value,
	};
	type->attributes = sent;
	type->n_attributes = 1;
}

/* The struct behind the typedefs and pointers of the type INDEX, or NULL. */
static struct macro_type *struct_of(const struct marking *m, uint32_t index)
{
	while (index) {
		struct macro_type *type = &m->types[index - 1];

		if (type->kind == MACRO_TYPE_KIND_STRUCT)
			return type;
		index = type->element;
	}
	return NULL;
}

static void type_mark(struct marking *m, uint32_t index)
{
	struct macro_type *type = struct_of(m, index);

	if (!type || type->n_attributes)
		return;
	for (size_t i = 0; i < m->scan->n_attributes; i++) {
		const struct attribute *client = &m->scan->attributes[i];
		const char *name = full_name_of(client, type->tag, m->arena);

		if (name) {
			message_supply(m, type, client, name);
			return;
		}
	}
}

/* NAME may be NULL, for any. */
static bool list_has(const struct macro_attribute *list, size_t n, const char *ns,
		     const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i].ns, ns) == 0 && (!name || strcmp(list[i].name, name) == 0))
			return true;
	return false;
}

void remote_types_mark(struct declaration *declaration, const struct scan *scan,
		       struct cell_arena *arena)
{
	struct macro_plan_request *request = &declaration->request;
	const struct macro_declaration *function = request->declaration;
	struct marking m = { .declaration = declaration, .scan = scan, .arena = arena };

	if (!request->n_types)
		return;
	m.types = must_new(arena, struct macro_type, request->n_types);
	request->types = memcpy(m.types, request->types, request->n_types * sizeof *m.types);
	if (list_has(request->attributes, request->n_attributes, "cell", "handler") ||
	    list_has(request->attributes, request->n_attributes, JOBS_CELL, NULL))
		for (size_t i = 0; i < function->n_parameters; i++)
			type_mark(&m, function->parameters[i].type);
	for (size_t i = 0; i < request->n_types; i++) {
		const struct macro_type *type = &m.types[i];

		if (!list_has(type->attributes, type->n_attributes, "cell", "message"))
			continue;
		for (size_t k = 0; k < type->n_members; k++)
			type_mark(&m, type->members[k].type);
	}
}
