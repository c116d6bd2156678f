/*
 * Tells `cell deploy` the numbers of a struct's members, and which members are renamed. The
 * schema has no former names, and the text of an expansion may not change.
 */
#include "expand_internal.h"
#include "references.h"

#include "record.cell.h"

#include <cell/internal/encode.h>
#include <cell/internal/numbers.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* The lines that the lock of NS has for ITEM after this build; NULL if there are none. */
static const struct macro_kept_of *kept_find(const struct item *item, const char *ns)
{
	const struct macro_plan_request *request = &item->prepared.request;
	const struct macro_kept_of *all = item->is_new ? item->kept : request->kept;
	const size_t n = item->is_new ? item->n_kept : request->n_kept;

	for (size_t i = 0; i < n; i++)
		if (strcmp(all[i].ns, ns) == 0 && all[i].n_kept)
			return &all[i];
	return NULL;
}

static uint32_t highest_number(const struct macro_kept_of *kept)
{
	uint32_t highest = 0;

	for (const struct macro_kept *it = kept->kept; it < kept->kept + kept->n_kept; it++) {
		const char *text = text_after(it->key, "reserved ")
					   ?: text_after(it->key, MACRO_CONTESTED);
		uint32_t number;

		if (starts_with(it->key, "field ") || starts_with(it->key, "column "))
			text = it->value;
		number = text ? (uint32_t)strtoul(text, NULL, 10) : 0;
		if (number > highest)
			highest = number;
	}
	return highest;
}

/* What the attribute `renamed` of any namespace says; or NULL. */
static const char *renamed_from(const struct macro_attribute *attributes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(attributes[i].name, "renamed") == 0 && attributes[i].n_values == 1)
			return attributes[i].values[0].text;
	return NULL;
}

/* The attribute may also stand at the has_x or n_x before the member x. */
static const char *member_former(const struct macro_type *type, const char *field)
{
	for (size_t i = 0; i < type->n_members; i++) {
		const struct macro_member *member = &type->members[i];
		const char *former = renamed_from(member->attributes, member->n_attributes);
		const char *rest =
			text_after(member->name, "has_") ?: text_after(member->name, "n_");
		const bool is_pair =
			rest && i + 1 < type->n_members && strcmp(member[1].name, rest) == 0;

		if (former && strcmp(is_pair ? rest : member->name, field) == 0)
			return former;
	}
	return NULL;
}

/* "message OrderLine" for the tag order_line, as the schema has it. */
static const char *type_of_tag(const char *tag, struct cell_arena *arena)
{
	struct strbuf out = writer_new(arena);

	strbuf_put(&out, "message ");
	for (const char *at = tag; *at; at++)
		if (*at != '_')
			strbuf_put(&out, "%c",
				   at == tag || at[-1] == '_' ? toupper(*at) : *at);
	return out.text;
}

/* The argument `name` of cell::message; or NULL. */
static const char *given_name(const struct macro_plan_request *request)
{
	for (size_t i = 0; i < request->n_attributes; i++) {
		const struct macro_attribute *it = &request->attributes[i];

		if (strcmp(it->ns, "cell") != 0 || strcmp(it->name, "message") != 0)
			continue;
		for (size_t k = 0; k < it->n_values; k++)
			if (strcmp(it->values[k].name, "name") == 0)
				return it->values[k].text;
	}
	return NULL;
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
	const char *name = given_name(&item->prepared.request);
	const char *former = renamed_from(type->attributes, type->n_attributes);
	struct record_numbering numbering = { .tag = type->tag, .ns = "cell" };
	struct record_number *numbers = NULL;

	/* A full name is that of another cell's message. */
	if (!kept || (name && *name == '.'))
		return;
	for (const struct macro_kept *it = kept->kept; it < kept->kept + kept->n_kept; it++) {
		const char **names = must_new(w->arena, const char *, 2);

		names[0] = text_after(it->key, "field ");
		if (!names[0])
			continue;
		names[1] = member_former(type, names[0]);
		*must_add(w->arena, numbers, numbering.n_numbers) = (struct record_number){
			.number = (uint32_t)strtoul(it->value, NULL, 10),
			.names = names,
			.n_names = names[1] ? 2 : 1,
		};
	}
	if (!numbers)
		return;
	qsort(numbers, numbering.n_numbers, sizeof *numbers, by_number);
	numbering.numbers = numbers;
	numbering.highest = highest_number(kept);
	numbering.type = name ? must_printf(w->arena, "message %s", name)
			      : type_of_tag(type->tag, w->arena);
	numbering.former = former ? type_of_tag(former, w->arena) : "";
	numbering_add(w, e, &numbering);
}

/* ELF_SECTION_TABLES has the columns. */
static void table_collect(struct work *w, struct expansion *e, const struct item *item,
			  const char *tag, const struct macro_declared *declared)
{
	const struct table_table *table = references_table(declared, w->arena);
	const struct macro_kept_of *kept = kept_find(item, declared->ns);

	if (!table || !kept)
		return;
	numbering_add(w, e,
		      &(struct record_numbering){
			      .type = references_state(table->store, table->name, w->arena),
			      .tag = tag,
			      .ns = declared->ns,
			      .highest = highest_number(kept) });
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
		table_collect(w, e, item, type->tag, &code->declared[i]);
}
