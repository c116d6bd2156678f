#include "link_names.h"

#include "../expand/references.h"
#include "../util/writer.h"

#include <cell/internal/encode.h>
#include <cell/internal/macrocheck.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

struct names {
	const struct expansion *expansion;
	struct cell_arena *arena;
	struct elf_note *notes;
	size_t n;
};

/* Add NOTE with the digest of CONTENT, unless the unit has it already. */
static void note_add(struct names *names, struct elf_note note, const struct place *at,
		     const char *content)
{
	note.words = must_printf(names->arena, "%s:%" PRIu32, at->file, at->line);
	elf_note_digest(note.digest, content, strlen(content));
	for (const struct elf_note *it = names->notes; it < names->notes + names->n; it++)
		if (it->kind == note.kind && strcmp(it->name, note.name) == 0 &&
		    strcmp(it->text, note.text) == 0 &&
		    memcmp(it->digest, note.digest, sizeof note.digest) == 0)
			return;
	*must_add(names->arena, names->notes, names->n) = note;
}

/* ---- reading a request ---- */

static const struct macro_attribute *builtin_find(const struct macro_attribute *list,
						  size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(list[i].ns, "cell") == 0 && strcmp(list[i].name, name) == 0)
			return &list[i];
	return NULL;
}

static const char *argument_text(const struct macro_attribute *attribute, const char *name,
				 const char *fallback)
{
	for (size_t i = 0; i < attribute->n_values; i++)
		if (strcmp(attribute->values[i].name, name) == 0)
			return attribute->values[i].text;
	return fallback;
}

/* The name that a cell::service in LIST gives; TAG if it gives none; NULL if there is none.
 */
static const char *service_in(const struct macro_attribute *list, size_t n, const char *tag)
{
	const struct macro_attribute *service = builtin_find(list, n, "service");

	if (!service)
		return NULL;
	return service->n_values ? service->values[0].text : tag;
}

/* The service whose state is the function's second parameter, or NULL. */
static const char *service_of_state(const struct macro_plan_request *request)
{
	const struct macro_declaration *function = request->declaration;
	uint32_t index = function->n_parameters > 1 ? function->parameters[1].type : 0;

	while (index) {
		const struct macro_type *type = &request->types[index - 1];

		if (type->kind == MACRO_TYPE_KIND_STRUCT)
			return service_in(type->attributes, type->n_attributes, type->tag);
		index = type->element;
	}
	return NULL;
}

const char *link_names_service(const struct macro_plan_request *request)
{
	const struct macro_attribute *handler =
		builtin_find(request->attributes, request->n_attributes, "handler");
	const char *name = service_in(request->attributes, request->n_attributes,
				      request->declaration->name);

	if (!name && handler)
		name = argument_text(handler, "service", NULL);
	if (!name)
		name = service_of_state(request);
	if (!name)
		name = service_in(request->context, request->n_context, "");
	return name ? name : "";
}

/* The name and the type of each member, as they are written. */
static const char *members_text(const struct macro_plan_request *request,
				const struct macro_type *type, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "%zu\n", type->n_members);
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];

		strbuf_put(&out, "%s %s\n", member->name,
			   member->type ? request->types[member->type - 1].spelling : "");
	}
	return out.text;
}

/* ---- tables ---- */

/* The place of COLUMN in the primary key, from 1; 0 if it has none. */
static size_t key_place(const struct table_table *table, const struct table_column *column)
{
	for (size_t i = 0; table->key && i < table->key->n_columns; i++)
		if (table->key->columns[i] == column->number)
			return i + 1;
	return 0;
}

/* What the descriptor of a table says of its struct. The linker keeps one for each tag. */
static const char *row_text(const struct table_table *table, const struct macro_type *type,
			    struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "%s/%s %" PRIu64 "\n", table->store, table->name, type->size);
	for (size_t i = 0; i < type->n_members; i++)
		strbuf_put(&out, "%s %" PRIu64 "\n", type->members[i].name,
			   type->members[i].offset_bits);
	for (size_t i = 0; i < table->n_columns; i++)
		strbuf_put(&out, "%s %d %zu\n", table->columns[i].name,
			   (int)table->columns[i].type, key_place(table, &table->columns[i]));
	return out.text;
}

/* All of TABLE but its comment. */
static const char *schema_text(const struct table_table *table, struct cell_arena *arena)
{
	struct table_table bare = *table;
	struct cell_bytes bytes;

	bare.doc = "";
	bytes = message_encode(arena, &table_table_type, &bare);
	return hex_of(arena, must((void *)bytes.at), bytes.len);
}

static bool is_at(const struct place *a, const struct place *b)
{
	return a->line == b->line && a->column == b->column && strcmp(a->file, b->file) == 0;
}

/* The table that ATTRIBUTE declares, or NULL. */
static const struct table_table *table_of(const struct names *names,
					  const struct attribute *attribute)
{
	const struct expansion *e = names->expansion;

	for (size_t i = 0; i < e->n_declared; i++)
		if (is_at(&e->sites[i].at, &attribute->at))
			return references_table(&e->declared[i], names->arena);
	return NULL;
}

static void table_add(struct names *names, const struct macro_plan_request *request,
		      const struct attribute *attribute)
{
	const struct table_table *table = table_of(names, attribute);
	const struct macro_declaration *on = request->declaration;
	struct cell_arena *arena = names->arena;
	struct elf_note row = { .kind = ELF_NOTE_ROW, .text = "" };
	struct elf_note schema = { .kind = ELF_NOTE_SCHEMA };

	if (!table || !on->type)
		return;
	row.name = must_printf(arena, "struct %s", on->name);
	note_add(names, row, &attribute->at,
		 row_text(table, &request->types[on->type - 1], arena));
	schema.name = must_printf(arena, "table %s", table->name);
	schema.text = must_printf(arena, "%s %s", attribute->ns, table->store);
	if (!references_is_replicated(table))
		schema.text = must_printf(arena, "%s %s", schema.text, table->schema);
	note_add(names, schema, &attribute->at, schema_text(table, arena));
}

/* ---- subjects of personal data ---- */

/* The table of DECLARATION, or NULL. */
static const struct table_table *table_on(const struct names *names,
					  const struct declaration *declaration)
{
	const struct macro_plan_request *request = &declaration->request;

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (table_engine_is_table_attribute(it->ns, it->name))
			return table_of(names, declaration->attributes[it->id - 1]);
	}
	return NULL;
}

/* As personal_kind_of(), which cellc does not link. TABLE may be NULL. */
static const char *kind_of(const struct table_table *table)
{
	for (size_t i = 0; table && i < table->n_dropped; i++)
		if (starts_with(table->dropped[i], PERSONAL_SUBJECT_ENTRY))
			return strrchr(table->dropped[i], ' ') + 1;
	return NULL;
}

/* OF is the table of subjects that ATTRIBUTE names, or "". TABLE may be NULL. */
static void subjects_add(struct names *names, const struct attribute *attribute,
			 const char *of, const struct table_table *table)
{
	const char *kind = kind_of(table);
	struct elf_note note = { .kind = ELF_NOTE_SUBJECTS_USE,
				 .name = of,
				 .text = attribute->ns };

	if (kind) {
		note.name = table->shared ? kind : basename(kind);
		if (strcmp(kind, must_printf(names->arena, "%s/%s", table->store,
					     table->name)) == 0)
			note.kind = ELF_NOTE_SUBJECTS;
	}
	/* "shop/customer" may be a table of another program, or a former name. */
	if (note.kind == ELF_NOTE_SUBJECTS || (*note.name && !strchr(of, '/')))
		note_add(names, note, &attribute->at, "");
}

/* ---- attributes of a whole service ---- */

/*
 * libcell merges the marks of these, so of two values one would be lost. `cell deploy`
 * compares the attributes of deploy itself.
 */
static const struct setting {
	const char *ns, *name;
	const char *positional[2]; /* it may be repeated, once for each value of the first */
} settings[] = {
	{ "http", "style", { NULL } },
	{ "http", "rpc", { NULL } },
	{ "http", "error_status", { "error", "status" } },
	{ "http", "files", { "path" } },
};

static const struct setting *setting_find(const struct attribute *attribute)
{
	for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
		if (strcmp(settings[i].ns, attribute->ns) == 0 &&
		    strcmp(settings[i].name, attribute->name) == 0)
			return &settings[i];
	return NULL;
}

/* An attribute that is switched off generates nothing. */
static bool has_code(const struct expansion *e, const struct attribute *attribute)
{
	for (size_t i = 0; i < e->n_pieces; i++)
		if (e->pieces[i].attribute == attribute && !e->pieces[i].is_stem)
			return true;
	return false;
}

static const char *value_text(const struct macro_value *value, struct cell_arena *arena)
{
	if (value->kind == MACRO_VALUE_KIND_INTEGER || value->kind == MACRO_VALUE_KIND_BOOL)
		return must_printf(arena, "%" PRId64, value->integer);
	return value->text;
}

static int text_order(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* The arguments as sorted lines "name=value". *RET_KEY is the first positional one's value.
 */
static const char *arguments_text(const struct setting *setting,
				  const struct attribute *attribute, struct cell_arena *arena,
				  const char **ret_key)
{
	const char **lines = must_new(arena, const char *, attribute->n_values);
	struct strbuf out = writer_new(arena);
	size_t n_positional = 0;

	for (size_t i = 0; i < attribute->n_values; i++) {
		const struct macro_value *value = &attribute->values[i];
		const char *name = value->name;

		if (!*name && n_positional < 2 && setting->positional[n_positional])
			name = setting->positional[n_positional++];
		if (setting->positional[0] && strcmp(name, setting->positional[0]) == 0)
			*ret_key = value->text;
		lines[i] = must_printf(arena, "%s=%s", name, value_text(value, arena));
	}
	qsort(lines, attribute->n_values, sizeof *lines, text_order);
	for (size_t i = 0; i < attribute->n_values; i++)
		strbuf_put(&out, "%s\n", lines[i]);
	return out.len ? out.text : "";
}

static void setting_add(struct names *names, const struct macro_plan_request *request,
			const struct attribute *attribute)
{
	const struct setting *setting = setting_find(attribute);
	struct elf_note note = { .kind = ELF_NOTE_ARGUMENT,
				 .text = link_names_service(request) };
	struct cell_arena *arena = names->arena;
	const char *key = NULL, *all, *name;

	if (!setting || !has_code(names->expansion, attribute))
		return;
	name = must_printf(arena, "%s::%s", setting->ns, setting->name);
	all = arguments_text(setting, attribute, arena, &key);
	if (key) {
		note.name = must_printf(arena, "%s(%s)", name, key);
		note_add(names, note, &attribute->at, all);
		return;
	}
	for (size_t i = 0; i < attribute->n_values; i++) {
		note.name = must_printf(arena, "%s(%s)", name, attribute->values[i].name);
		note_add(names, note, &attribute->at,
			 value_text(&attribute->values[i], arena));
	}
	note.kind = ELF_NOTE_ATTRIBUTE;
	note.name = name;
	note_add(names, note, &attribute->at, all);
}

/* Guards add up, but auth::optional would lift an auth::protected. */
static void guard_add(struct names *names, const struct macro_plan_request *request,
		      const struct attribute *attribute)
{
	const struct elf_note note = { .kind = ELF_NOTE_ARGUMENT,
				       .name = "the guard of the service",
				       .text = link_names_service(request) };

	if (strcmp(attribute->name, "protected") == 0 ||
	    strcmp(attribute->name, "optional") == 0)
		note_add(names, note, &attribute->at, attribute->name);
}

/* ---- handlers and their messages ---- */

/* "OrderId" of "order_id". */
static const char *camel_of(const char *tag, struct cell_arena *arena)
{
	char *name = must_new(arena, char, strlen(tag));
	size_t n = 0;

	for (const char *at = tag; *at; at++) {
		if (*at == '_')
			continue;
		name[n] = *at;
		if (at == tag || at[-1] == '_')
			name[n] = (char)toupper((unsigned char)*at);
		n++;
	}
	return name;
}

static void messages_add(struct names *names, const struct declaration *handler)
{
	const struct macro_plan_request *request = &handler->request;
	struct elf_note note = { .kind = ELF_NOTE_MESSAGE,
				 .text = link_names_service(request) };

	for (size_t i = 0; i < request->n_types; i++) {
		const struct macro_type *type = &request->types[i];
		const struct macro_attribute *message =
			builtin_find(type->attributes, type->n_attributes, "message");
		const struct attribute *source;

		if (!message)
			continue;
		source = handler->attributes[message->id - 1];
		if (source->remote_tag)
			continue;
		note.name = must_printf(names->arena, "message %s",
					argument_text(message, "name",
						      camel_of(type->tag, names->arena)));
		note_add(names, note, &source->at, members_text(request, type, names->arena));
	}
}

static void handler_add(struct names *names, const struct declaration *function,
			bool is_brief)
{
	const struct macro_plan_request *request = &function->request;
	const struct macro_attribute *handler =
		builtin_find(request->attributes, request->n_attributes, "handler");

	if (!handler || (is_brief && !function->is_in_header))
		return;
	*must_add(names->arena, names->notes, names->n) = (struct elf_note){
		.kind = ELF_NOTE_HANDLER,
		.name = argument_text(handler, "name", request->declaration->name),
		.words = function->at.file,
		.text = link_names_service(request),
	};
	messages_add(names, function);
}

/* ---- all ---- */

static bool is_named(const struct attribute *attribute, const char *ns, const char *name)
{
	return strcmp(attribute->ns, ns) == 0 && strcmp(attribute->name, name) == 0;
}

/* The attributes of a struct, or of a line of their own. */
static void attributes_add(struct names *names, const struct declaration *declaration)
{
	const struct macro_plan_request *request = &declaration->request;

	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct attribute *attribute =
			declaration->attributes[request->attributes[i].id - 1];

		if (table_engine_is_table_attribute(attribute->ns, attribute->name))
			table_add(names, request, attribute);
		else if (strcmp(attribute->ns, MACRO_GUARDS) == 0)
			guard_add(names, request, attribute);
		else if (is_named(attribute, "security", "subject"))
			subjects_add(names, attribute,
				     argument_text(&request->attributes[i], "of", ""),
				     table_on(names, declaration));
		else if (is_named(attribute, "blob", "bucket"))
			subjects_add(names, attribute,
				     argument_text(&request->attributes[i], "subject", ""),
				     NULL);
		else
			setting_add(names, request, attribute);
	}
}

size_t link_names_notes(const struct unit *unit, const struct expansion *expansion,
			bool is_brief, struct cell_arena *arena, const struct elf_note **ret)
{
	struct names names = { .expansion = expansion, .arena = arena };

	for (size_t i = 0; i < unit->n_declarations; i++) {
		const struct declaration *declaration = &unit->declarations[i];
		enum macro_place place = declaration->request.declaration->place;

		if (place == MACRO_PLACE_FUNCTION)
			handler_add(&names, declaration, is_brief);
		else if (place == MACRO_PLACE_STRUCT || place == MACRO_PLACE_FILE)
			attributes_add(&names, declaration);
	}
	*ret = names.notes;
	return names.n;
}
