/* Before a deploy: its declarations with the present names, so that a check finds the rows.
 */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>

/* The present name of the table NAME of STORE, by the N plans in ALL. */
static const char *name_now(const struct renaming *all, size_t n, const char *store,
			    const char *name)
{
	for (const struct renaming *it = all; it < all + n; it++)
		if (it->source.n && strcmp(it->wanted.table->store, store) == 0 &&
		    strcmp(it->wanted.table->name, name) == 0)
			return it->source.at->table->name;
	return name;
}

/* Without memory, it has no bytes. */
static struct cell_bytes body_translate(const struct renaming *all, size_t n,
					struct table_table table, struct cell_arena *arena)
{
	struct table_reference *references =
		array_copy(arena, table.references, table.n_references, 1,
			   sizeof *references);

	if (!references)
		return (struct cell_bytes){ 0 };
	for (size_t i = 0; i < table.n_references; i++)
		references[i].table = name_now(all, n, table.store, references[i].table);
	table.references = references;
	table.name = name_now(all, n, table.store, table.name);
	return message_encode(arena, &table_table_type, &table);
}

static int table_add(const struct renaming *all, size_t n, const struct renaming *it,
		     struct ops_rename_preview *out)
{
	const struct table_table *wanted = it->wanted.table;
	const struct history *history = it->source.n ? &it->source : &it->target;
	struct cell_arena *arena = cell_arena(it->call);
	struct ops_previewed table = { .name = name_now(all, n, wanted->store, wanted->name),
				       .obstacle = "" };
	struct cell_bytes body = it->wanted.body;

	/* A check must still know an older version by its digest. */
	if (!rules_history_find(history, it->wanted.version))
		body = body_translate(all, n, *wanted, arena);
	if (it->source.n && renaming_check(it) < 0)
		table.obstacle = cell_arena_strdup(arena, cell_error(it->call)->text);
	if (!body.at || !table.obstacle)
		return no_memory(cell_error_slot(it->call), "table %s", wanted->name);
	table.body = body.at;
	table.n_body = body.len;
	return cell_append(it->call, out->n_tables, out->tables, table);
}

int rules_rename_preview(struct cell_call *call, void *, const struct ops_rename_request *in,
			 struct ops_rename_preview *out)
{
	struct renaming *all;
	int r = 0;

	if (!cell_call_peer(call)->is_owner)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the node's owner may ask");
	all = cell_arena_calloc(cell_arena(call), in->n_tables + 1, sizeof *all);
	if (!all)
		return no_memory(cell_error_slot(call), "the tables");
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = renaming_init(&all[i], call, in, i) ?: renaming_plan(&all[i]);
	for (size_t i = 0; r == 0 && i < in->n_tables; i++)
		r = table_add(all, in->n_tables, &all[i], out);
	return r;
}
