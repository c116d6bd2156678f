/*
 * entries: a map of a persistent state is a table of its own. The state keeps a bool in its
 * place. So a version with the mark and one without it never fit the same table, and neither
 * can take the other's map for an empty one.
 */
#include "read.h"

#include <cell/cell.h>
#include <string.h>

static const struct macro_attribute *of_member(const struct read *read,
					       const struct read_column *c, const char *name)
{
	return read_find(read, c->member.at->attributes, c->member.at->n_attributes, name);
}

static int check_place(struct read *read, const struct read_column *c)
{
	const struct macro_member *member = c->member.at;

	if (!c->shape || c->shape->form != CELL_NESTED_MAP)
		return READ_REFUSE(read, c->entries, NULL,
				   "'%s' is not a map: it needs cell::map", member->name);
	for (size_t i = 0; i < member->n_attributes; i++) {
		const struct macro_attribute *at = &member->attributes[i];

		if (strcmp(at->ns, read->provider->ns) == 0 && at != c->entries &&
		    strcmp(at->name, "persist") != 0 && strcmp(at->name, "renamed") != 0)
			return READ_REFUSE(read, at, NULL,
					   "a map with %s::entries cannot have it", at->ns);
	}
	return 0;
}

int read_entries_mark(struct read *read, struct read_column *c)
{
	c->entries = of_member(read, c, "entries");
	if (!c->entries || read->kind != READ_PERSISTED)
		return 0;
	if (check_place(read, c) < 0)
		return CELL_INVALID_ARGUMENT;
	c->shape = NULL;
	c->member.kind = CELL_MEMBER_BOOL;
	c->column.type = TABLE_COLUMN_TYPE_BOOL;
	c->column.values = NULL;
	c->column.n_values = 0;
	c->column.fallback = "false";
	return 0;
}

static bool name_is_taken(const struct read *state, const struct read_column *c,
			  const char *name)
{
	for (const struct read_column *other = state->columns;
	     other < state->columns + state->n_columns; other++)
		if (other != c && other->entries &&
		    strcmp(name, cell_macro_text(state->work, other->entries, "name", "")) ==
			    0)
			return true;
	return strcmp(name, state->name) == 0;
}

/* The default name follows the state's and the member's, but the rows would not. */
static int name_find(struct read *state, const struct read_column *c, const char **ret)
{
	const char *member =
		*c->column.renamed_from ? c->column.renamed_from : c->column.name;
	const char *table = *state->renamed_from ? state->renamed_from : state->name;

	*ret = cell_macro_text(state->work, c->entries, "name", NULL);
	if (strchr(table, '/'))
		return READ_REFUSE(state, c->entries, NULL,
				   "the table of '%s' cannot move to another store",
				   c->column.name);
	if (!*ret && (*c->column.renamed_from || *state->renamed_from))
		return READ_REFUSE(
			state, c->entries, NULL,
			"the table of '%s' keeps its name: if %s::entries gave it one, write that again; "
			"else write %s::entries(\"%s__%s\")",
			c->column.name, c->entries->ns, c->entries->ns, table, member);
	if (!*ret)
		*ret = cell_macro_printf(state->work, "%s__%s", table, member);
	if (!*ret)
		return -ENOMEM;
	if (!schema_name_is_valid(*ret) || name_is_taken(state, c, *ret))
		return READ_REFUSE(state, c->entries, NULL,
				   "'%s' cannot name its table: give it another name", *ret);
	return 0;
}

int read_entries(struct read *ret, struct read *state, const struct read_column *c)
{
	const struct macro_type *type = cell_macro_plain_type(state->work, c->member.value);
	int r;

	if (state->mode == TABLE_GOSSIP)
		return READ_REFUSE(
			state, c->entries, NULL,
			"a gossip state cannot have it: write replicate = \"raft\", "
			"or make the map a gossip table");
	if (!*type->tag)
		return READ_REFUSE(state, c->entries, NULL,
				   "the struct of an entry needs a tag");
	*ret = (struct read){
		.work = state->work,
		.provider = state->provider,
		.kind = READ_ENTRIES,
		.mine = c->entries,
		.type = type,
		.tag = type->tag,
		.noun = cell_macro_printf(state->work, "entries_%s_%s", state->noun,
					  c->column.name),
		.renamed_from = "",
		.store = state->store,
		.schema = state->schema,
		.is_shared = state->is_shared,
		.mode = state->mode,
		.n_keys = 1,
		.keys = read_take(state, 1, sizeof *ret->keys),
	};
	if (!ret->noun || !ret->keys)
		return -ENOMEM;
	*ret->keys =
		(struct read_key){ .name = "", .at = c->entries, .is_unique = true, .n = 1 };
	r = name_find(state, c, &ret->name);
	return r < 0 ? r : read_members(ret);
}
