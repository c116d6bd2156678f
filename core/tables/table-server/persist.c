/* persist: the state of a service is the one row of a table. */
#include "macros.h"

#include <cell/cell.h>
#include <string.h>

/* It may stand on several members. The first one speaks for all. */
static const struct macro_attribute *first_of(const struct cell_macro_work *work,
					      const struct macro_attribute *mine)
{
	const struct macro_plan_request *request = cell_macro_request(work);

	return cell_macro_find(request->attributes, request->n_attributes, mine->ns,
			       mine->name);
}

static int check_further(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct macro_type *type =
		cell_macro_plain_type(work, cell_macro_declaration(work)->type);
	const struct macro_attribute *first = first_of(work, mine);
	bool is_same = first->n_values == mine->n_values;

	if (cell_macro_find(type->attributes, type->n_attributes, mine->ns, mine->name))
		return cell_macro_refuse(
			work, mine, NULL,
			"it stands on the struct or on members, not on both");
	for (size_t i = 0; is_same && i < mine->n_values; i++)
		is_same = strcmp(first->values[i].name, mine->values[i].name) == 0 &&
			  strcmp(first->values[i].text, mine->values[i].text) == 0 &&
			  first->values[i].integer == mine->values[i].integer;
	return is_same ? 0
		       : cell_macro_refuse(work, mine, NULL,
					   "the stored members are one row: repeat the "
					   "arguments of the first one here");
}

int macro_entries_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	if (cell_macro_has(work, mine->ns, "persist"))
		return 0;
	return cell_macro_refuse(work, mine, NULL, "only a map of a persistent state can have it");
}

static int map_plan(struct read *state, const struct read_column *c)
{
	struct read read;
	int r = read_entries(&read, state, c);

	if (r == 0)
		r = cell_plan_header(state->work, "<cell/entries.h>");
	return r == 0 ? macro_plan_uses(&read) : r;
}

static int map_expand(struct read *state, const struct read_column *c, const char *service,
			  struct text *once)
{
	struct read read;
	int r = read_entries(&read, state, c);

	if (r < 0)
		return r;
	emit_layout(once, &read);
	r = macro_describe(&read, once);
	if (r < 0)
		return r;
	text_template(
		once,
		"__attribute__((weak)) const struct cell_linked_entries cell_$noun$ = {\n"
		"\t.linked = { CELL_LINKED_ENTRIES, sizeof(struct cell_linked_entries) },\n"
		"\t.service = \"$service$\",\n"
		"\t.table = &cell_$noun$_table,\n"
		"\t.column = $column$,\n"
		"\t.steps = &cell_entries_steps,\n"
		"};\n"
		"CELL_LINK(cell_$noun$_link, cell_$noun$);\n",
		(const char *const[]){
			EMIT_WORDS(&read), "service", service, "column",
			cell_macro_printf(state->work, "%td", c - state->columns), NULL });
	return 0;
}

int macro_persist_plan(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const struct table_provider *provider = cell_macro_self(work);
	struct read read;
	int r;

	if (mine->id != first_of(work, mine)->id)
		return check_further(work, mine);
	if (macro_table_attribute(work))
		return cell_macro_refuse(
			work, mine, NULL,
			"a struct is a table or the state of a service, not both");
	if (!macro_cell_attribute(work, "service")) {
		(void)cell_macro_refuse(work, mine, NULL,
					"'%s' is not the state of a service",
					cell_macro_declaration(work)->name);
		cell_macro_note(work,
				"write: struct [[cell::service(\"bank\"), %s::persist]] %s {",
				provider->ns, cell_macro_declaration(work)->name);
		return CELL_INVALID_ARGUMENT;
	}
	r = read_declaration(&read, work, mine, READ_PERSISTED);
	for (size_t i = 0; r == 0 && i < read.n_columns; i++)
		if (read.columns[i].entries)
			r = map_plan(&read, &read.columns[i]);
	return r == 0 ? macro_plan_uses(&read) : r;
}

int macro_persist_expand(struct cell_macro_work *work, const struct macro_attribute *mine)
{
	const char *service =
		macro_cell_argument(macro_cell_attribute(work, "service"), "name");
	struct text layout = { .work = work }, once = { .work = work };
	struct read read;
	int r;

	if (mine->id != first_of(work, mine)->id)
		return 0;
	r = read_declaration(&read, work, mine, READ_PERSISTED);
	if (r == 0)
		r = macro_describe(&read, &once);
	service = service ? service : read.tag;
	for (size_t i = 0; r == 0 && i < read.n_columns; i++)
		if (read.columns[i].entries)
			r = map_expand(&read, &read.columns[i], service, &once);
	if (r < 0)
		return r;
	text_template(
		&once,
		"__attribute__((weak)) const struct cell_linked_kept cell_kept_$word$ = {\n"
		"\t.linked = { CELL_LINKED_$kind$, sizeof(struct cell_linked_kept) },\n"
		"\t.service = \"$service$\",\n"
		"\t.table = &cell_$noun$_table,\n"
		"};\n"
		"CELL_LINK(cell_kept_$word$_link, cell_kept_$word$);\n",
		(const char *const[]){ EMIT_WORDS(&read), "service", service, "word",
				       macro_word(work, service), "kind",
				       read.is_partial ? "KEPT_MEMBERS" : "KEPT", NULL });
	emit_layout(&layout, &read);
	text_piece(&layout, mine, MACRO_ANCHOR_AFTER, MACRO_PIECE_KIND_DECL);
	text_piece(&once, mine, MACRO_ANCHOR_END, MACRO_PIECE_KIND_ONCE);
	return 0;
}
