/*
 * Tells `cell deploy` the numbers and types of a struct's members, and which members are
 * renamed. The schema has no former names, and lacks the messages that no method has. The
 * text of an expansion may not change.
 */
#include "expand_internal.h"
#include "references.h"

#include "record.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/macro_oneof.h>
#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- the lock ---- */

/* The lines that the lock of NS has for ITEM after this build; NULL if there are none. */
static const struct macro_kept_of *kept_find(const struct item *item, const char *ns)
{
	const struct macro_kept_of *all = item->prepared.request.kept;
	size_t n = item->prepared.request.n_kept;

	if (item->is_new) {
		all = item->kept;
		n = item->n_kept;
	}
	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i].ns, ns) == 0 && all[i].n_kept)
			return &all[i];
	return NULL;
}

/* The number that LINE takes; 0 if it is about something else. */
static uint32_t line_number(const struct macro_kept *line)
{
	const char *text = text_after(line->key, "reserved ");

	if (!text)
		text = text_after(line->key, MACRO_CONTESTED);
	if (starts_with(line->key, "field ") || starts_with(line->key, "column "))
		text = line->value;
	if (!text)
		return 0;
	return (uint32_t)strtoul(text, NULL, 10);
}

static uint32_t highest_number(const struct macro_kept_of *kept)
{
	uint32_t highest = 0;

	for (size_t i = 0; i < kept->n_kept; i++)
		if (line_number(&kept->kept[i]) > highest)
			highest = line_number(&kept->kept[i]);
	return highest;
}

/* The value of KEY; "" if there is none. */
static const char *kept_value(const struct macro_kept_of *kept, const char *key)
{
	for (size_t i = 0; i < kept->n_kept; i++)
		if (strcmp(kept->kept[i].key, key) == 0)
			return kept->kept[i].value;
	return "";
}

/* ---- the source ---- */

/* What the attribute `renamed` of any namespace says; or NULL. */
static const char *renamed_from(const struct macro_attribute *attributes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(attributes[i].name, "renamed") == 0 && attributes[i].n_values == 1)
			return attributes[i].values[0].text;
	return NULL;
}

/* The member NAME of TYPE; or NULL. */
static const struct macro_member *member_find(const struct macro_type *type, const char *name)
{
	for (size_t i = 0; i < type->n_members; i++)
		if (strcmp(type->members[i].name, name) == 0)
			return &type->members[i];
	return NULL;
}

/* Whether NAME is has_x or n_x for the MEMBER x. */
static bool is_pair_of(const char *name, const struct macro_member *member)
{
	const char *rest = text_after(name, "has_");

	if (!rest)
		rest = text_after(name, "n_");
	return rest && strcmp(rest, member->name) == 0;
}

/* The attribute may also stand at the has_x or n_x before the member x. */
static const char *member_former(const struct macro_type *type,
				 const struct macro_member *member)
{
	const char *former = renamed_from(member->attributes, member->n_attributes);

	if (former || member == type->members || !is_pair_of(member[-1].name, member))
		return former;
	return renamed_from(member[-1].attributes, member[-1].n_attributes);
}

/* The type of MEMBER behind all typedefs, pointers and arrays. */
static const struct macro_type *member_type(const struct item *item,
					    const struct macro_member *member)
{
	const struct macro_type *types = item->prepared.request.types;
	const struct macro_type *type = &types[member->type - 1];

	while (type->element && type->kind != MACRO_TYPE_KIND_ENUM)
		type = &types[type->element - 1];
	return type;
}

/* "message OrderLine" for the tag order_line, as the schema has it. */
static const char *type_of_tag(const char *tag, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "message ");
	for (const char *at = tag; *at; at++) {
		if (*at == '_')
			continue;
		if (at == tag || at[-1] == '_')
			strbuf_put(&out, "%c", toupper(*at));
		else
			strbuf_put(&out, "%c", *at);
	}
	return out.text;
}

/* The argument `name` of TYPE's cell::message; "" if there is none. */
static const char *given_name(const struct macro_type *type)
{
	for (size_t i = 0; i < type->n_attributes; i++) {
		const struct macro_attribute *it = &type->attributes[i];

		if (strcmp(it->ns, "cell") != 0 || strcmp(it->name, "message") != 0)
			continue;
		for (size_t k = 0; k < it->n_values; k++)
			if (strcmp(it->values[k].name, "name") == 0)
				return it->values[k].text;
	}
	return "";
}

static const char *message_name(const struct macro_type *type, struct cell_arena *arena)
{
	const char *name = given_name(type);

	if (!*name)
		return type_of_tag(type->tag, arena);
	return must_printf(arena, "message %s", name + (*name == '.'));
}

/* ---- numberings ---- */

/* FORMER may be NULL. */
static struct record_number number_make(struct work *w, uint32_t number, const char *name,
					const char *former)
{
	const char **names = must_new(w->arena, const char *, 2);
	struct record_number result = { .number = number, .names = names };

	names[result.n_names++] = name;
	if (former)
		names[result.n_names++] = former;
	return result;
}

static void values_set(struct work *w, struct record_number *field,
		       const struct macro_type *type)
{
	struct record_number *values = NULL;

	for (size_t i = 0; i < type->n_enumerators; i++) {
		const struct macro_enumerator *it = &type->enumerators[i];

		*must_add(w->arena, values, field->n_values) =
			number_make(w, (uint32_t)it->value, it->name,
				    renamed_from(it->attributes, it->n_attributes));
	}
	field->values = values;
}

/* WIRE is the type that the lock has for FIELD; an old lock has "". */
static void type_set(struct work *w, struct record_number *field,
		     const struct macro_type *type, const char *wire)
{
	const char *element = text_after(wire, "list of ");

	field->type = text_after(wire, "alternative ") ?: wire;
	if (element) {
		field->is_repeated = true;
		field->type = element;
	}
	if (strcmp(field->type, "cell_time") == 0)
		field->type = "message google.protobuf.Timestamp";
	else if (starts_with(field->type, "struct "))
		field->type = message_name(type, w->arena);
	values_set(w, field, type);
}

static int by_number(const void *a, const void *b)
{
	const struct record_number *left = a, *right = b;

	return (left->number > right->number) - (left->number < right->number);
}

static void numbering_add(struct work *w, struct expansion *e,
			  const struct record_numbering *numbering)
{
	const struct cell_bytes bytes =
		message_encode(w->arena, &record_numbering_type, numbering);

	*must_add(w->arena, e->numberings, e->n_numberings) =
		hex_of(w->arena, must((void *)bytes.at), bytes.len);
}

static void message_collect(struct work *w, struct expansion *e, const struct item *item,
			    const struct macro_type *type)
{
	const struct macro_kept_of *kept = kept_find(item, "cell");
	const char *former = renamed_from(type->attributes, type->n_attributes);
	const struct macro_type *fields = macro_fields(&item->prepared.request, type);
	struct record_numbering numbering = { .tag = type->tag, .ns = "cell" };
	struct record_number *numbers = NULL;

	/* A full name is that of another cell's message. */
	if (!kept || *given_name(type) == '.')
		return;
	for (const struct macro_kept *it = kept->kept; it < kept->kept + kept->n_kept; it++) {
		const char *name = text_after(it->key, "field ");
		const struct macro_member *member;
		struct record_number *field;

		if (!name)
			continue;
		member = member_find(fields, name);
		if (!member)
			continue;
		field = must_add(w->arena, numbers, numbering.n_numbers);
		*field = number_make(w, line_number(it), name, member_former(fields, member));
		type_set(w, field, member_type(item, member),
			 kept_value(kept,
				    must_printf(w->arena, "wire %s %s", it->value, name)));
	}
	if (!numbers)
		return;
	qsort(numbers, numbering.n_numbers, sizeof *numbers, by_number);
	numbering.numbers = numbers;
	numbering.highest = highest_number(kept);
	numbering.type = message_name(type, w->arena);
	if (former)
		numbering.former = type_of_tag(former, w->arena);
	numbering_add(w, e, &numbering);
}

/* ELF_SECTION_TABLES has the columns, but not the messages in them. */
static void table_collect(struct work *w, struct expansion *e, const struct item *item,
			  const struct macro_type *type,
			  const struct macro_declared *declared)
{
	const struct table_table *table = references_table(declared, w->arena);
	const struct macro_kept_of *kept = kept_find(item, declared->ns);
	struct record_numbering numbering = { .tag = type->tag, .ns = declared->ns };
	struct record_number *numbers = NULL;

	if (!table || !kept)
		return;
	for (size_t i = 0; i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];
		const struct macro_member *member = member_find(type, column->name);
		struct record_number *added;

		if (column->type != TABLE_COLUMN_TYPE_MESSAGE || !member)
			continue;
		added = must_add(w->arena, numbers, numbering.n_numbers);
		*added = number_make(w, column->number, column->name, NULL);
		added->type = message_name(member_type(item, member), w->arena);
	}
	numbering.numbers = numbers;
	numbering.type = references_state(table->store, table->name, w->arena);
	numbering.highest = highest_number(kept);
	numbering_add(w, e, &numbering);
}

void numbering_collect(struct work *w, struct expansion *e, const struct item *item)
{
	const struct macro_plan_request *request = &item->prepared.request;
	const struct macro_generated_code *code = &item->answer.code;
	const uint32_t index = request->declaration->type;
	const struct macro_type *type;

	if (request->declaration->place != MACRO_PLACE_STRUCT || !index ||
	    index > request->n_types)
		return;
	type = &request->types[index - 1];
	message_collect(w, e, item, type);
	for (size_t i = 0; i < code->n_declared; i++)
		table_collect(w, e, item, type, &code->declared[i]);
}
