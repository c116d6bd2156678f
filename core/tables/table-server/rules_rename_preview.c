/* Before a deploy: its declarations with the present names, so that a check finds the rows.
 */
#include "rules_rename.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/migrate.h>

/* The present place of the table NAME of STORE, by the N plans in ALL. */
static struct table_table_ref place_now(const struct renaming *all, size_t n,
					const char *store, const char *name)
{
	for (const struct renaming *it = all; it < all + n; it++)
		if (it->source.n && strcmp(it->wanted.table->store, store) == 0 &&
		    strcmp(it->wanted.table->name, name) == 0)
			return (struct table_table_ref){ .store = it->source.at->table->store,
							 .name = it->source.at->table->name };
	return (struct table_table_ref){ .store = store, .name = name };
}

/* Without memory, it has no bytes. A reference to another store cannot be checked yet. */
static struct cell_bytes body_translate(const struct renaming *all, size_t n,
					const struct renaming *it,
					const struct history *history)
{
	const struct table_table *wanted = it->wanted.table;
	const struct table_table_ref own = place_now(all, n, wanted->store, wanted->name);
	struct cell_arena *arena = cell_arena(it->call);
	struct table_reference *references =
		cell_arena_calloc(arena, wanted->n_references + 1, sizeof *references);
	struct table_table table = *wanted;
	struct cell_bytes body;

	if (!references)
		return (struct cell_bytes){ 0 };
	table.n_references = 0;
	for (size_t i = 0; i < wanted->n_references; i++) {
		const struct table_table_ref parent =
			place_now(all, n, wanted->store, wanted->references[i].table);

		if (strcmp(parent.store, own.store) != 0)
			continue;
		references[table.n_references] = wanted->references[i];
		references[table.n_references++].table = parent.name;
	}
	table.references = references;
	table.store = own.store;
	table.name = own.name;
	if (it->source.n && renaming_is_move(it) && rules_engine_has_server())
		table.schema = it->source.at->table->schema;
	/* The former path is its present one. */
	if (it->source.n && renaming_is_move(it) && !rules_move_entries_remove(&table, arena))
		return (struct cell_bytes){ 0 };
	body = message_encode(arena, &table_table_type, &table);
	if (!body.at || !rules_history_find(history, rules_version_of(body)))
		return body;
	/* The start will judge a new declaration. So the check must not take it for an old
	 * one. */
	if (!rules_entry_add(&table, RULES_ENTRY_AFTER "a rename", arena))
		return (struct cell_bytes){ 0 };
	return message_encode(arena, &table_table_type, &table);
}

/* Fail if the table has had the wanted declaration, and can no longer serve it. */
static int return_check(const struct renaming *it)
{
	cell_cleanup(schema_freep) struct schema *wanted = NULL, *now = NULL;
	const struct cell_bytes present = it->source.at->body;
	struct cell_error *err = cell_error_slot(it->call);
	const char *member;
	int r;

	if (!renaming_is_known(it))
		return 0;
	r = schema_new(&wanted, it->wanted.body.at, it->wanted.body.len, err)
		    ?: schema_new(&now, present.at, present.len, err);
	if (r < 0 || rules_can_restore((struct rules_pair){ .wanted = wanted, .now = now },
				       cell_arena(it->call)))
		return r;
	return migration_coexists(wanted, now, &member, err);
}

static int table_add(const struct renaming *all, size_t n, const struct renaming *it,
		     struct ops_rename_preview *out)
{
	const struct table_table *wanted = it->wanted.table;
	const struct history *history = it->source.n ? &it->source : &it->target;
	struct cell_arena *arena = cell_arena(it->call);
	const struct table_table_ref now = place_now(all, n, wanted->store, wanted->name);
	struct ops_previewed table = { .store = now.store, .name = now.name, .obstacle = "" };
	struct cell_bytes body = it->wanted.body;

	/* A check must still know an older version by its digest. */
	if (!rules_history_find(history, it->wanted.version))
		body = body_translate(all, n, it, history);
	else if (it->source.n && renaming_is_move(it))
		body = it->source.at->body;
	if (it->source.n && (renaming_check(it) < 0 || return_check(it) < 0))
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
