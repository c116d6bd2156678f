/* Moves tables to another cell, and ends or reverses such moves. See moving.h. */
#include "rules_inside.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/inventory.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/macros.h>
#include <cell/internal/table/moving.h>
#include <cell/internal/table/outbox.h>
#include <cell/internal/table/own.h>

bool rules_move_entries_remove(struct table_table *table, struct cell_arena *arena)
{
	const char **all = cell_arena_calloc(arena, table->n_dropped + 1, sizeof *all);
	const size_t n_unguarded = former_n_unguarded(table);
	size_t n = 0;

	if (!all)
		return false;
	for (size_t i = 0; i < table->n_dropped; i++) {
		const bool is_former = i + 1 == n_unguarded && *former_text(table);

		if (!is_former && strcmp(table->dropped[i], MOVING_ENTRY) != 0)
			all[n++] = table->dropped[i];
	}
	table->dropped = all;
	table->n_dropped = n;
	return true;
}

/* ---- moving ---- */

bool rules_follows_cell(const struct table_table *table)
{
	return strcmp(table->name, OUTBOX_TABLE) != 0 || rules_engine_has_files();
}

const struct move *moves_find(const struct moves *moves, const char *store, const char *name)
{
	for (const struct move *it = moves->at; it < moves->at + moves->n; it++)
		if (strcmp(it->table.at->table->store, store) == 0 &&
		    strcmp(it->table.at->table->name, name) == 0)
			return it;
	return NULL;
}

/* A server's schema may depend on the store. celldb has the mode in that field. */
static const char *schema_choose(const struct move *move, struct cell_arena *arena)
{
	const struct table_table *now = move->table.at->table;
	const char *own = own_schema(arena, now->store);

	if (!rules_engine_has_server())
		return now->schema;
	if (move->schema)
		return move->schema;
	if (!own || strcmp(now->schema, own) == 0)
		return own_schema(arena, move->store);
	for (size_t i = 0; i < move->table.n; i++)
		if (strcmp(move->table.at[i].table->store, move->store) == 0)
			return move->table.at[i].table->schema;
	return now->schema;
}

static int declared_add(struct cell_call *call, const struct moves *moves,
			const struct move *move, struct macro_provision_request *request)
{
	const struct table_table *now = move->table.at->table;
	struct cell_arena *arena = cell_arena(call);
	const char *path = cell_arena_printf(arena, "%s/%s", now->store, now->name);
	struct table_reference *references =
		array_copy(arena, now->references, now->n_references, 1, sizeof *references);
	struct table_table next = *now;

	next.store = move->store;
	next.name = move->name;
	next.schema = schema_choose(move, arena);
	next.references = references;
	if (!path || !references || !next.schema ||
	    !rules_move_entries_remove(&next, arena) ||
	    !rules_entry_add(&next, MOVING_ENTRY, arena) ||
	    !former_name_set(&next, path, arena))
		return no_memory(cell_error_slot(call), "table %s", now->name);
	for (size_t i = 0; i < now->n_references; i++) {
		const struct move *parent =
			moves_find(moves, now->store, references[i].table);

		if (parent)
			references[i].table = parent->name;
	}
	return rules_change_add(call, move->table.at, next, request);
}

int moves_run(struct cell_call *call, const char *program, const struct moves *moves)
{
	struct macro_provision_request request = { .program = program };
	int r = 0;

	for (size_t i = 0; r == 0 && i < moves->n; i++)
		r = declared_add(call, moves, &moves->at[i], &request);
	if (r < 0 || !moves->n)
		return r;
	return rules_migrate(call, &request);
}

/* ---- moves in progress ---- */

/* Add those of TABLES that a renamed cell has made meanwhile. They may have its work. */
static int made_add(struct cell_call *call, const struct tables_of *tables, const char *from,
		    struct moves *found)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < tables->n; i++) {
		const struct table_table *table = tables->at[i].at->table;
		const struct move back = { .table = tables->at[i],
					   .store = from,
					   .name = table->name };
		struct history other;

		if (table_is_moving(table) || !rules_follows_cell(table) ||
		    table_mode_of(table) == TABLE_GOSSIP)
			continue;
		r = rules_table_read(call, table_mode_of(table), from, table->name, &other);
		if (r == 0 && !other.n)
			r = cell_append(call, found->n, found->at, back);
	}
	return r;
}

/* Add the tables that MOVE means, each with its way back. */
static int moving_find(struct cell_call *call, const struct ops_moves_request *in,
		       const struct ops_table_move *move, enum table_mode mode,
		       struct moves *found)
{
	const char *store = item_name(move->to, "cell"), *only = NULL;
	const char *from = item_name(move->from, "cell"), *from_name = NULL;
	struct tables_of tables;
	int r = 0;

	if (!store || !from)
		r = rules_item_split(call, move->to, &store, &only)
			    ?: rules_item_split(call, move->from, &from, &from_name);
	if (r == 0)
		r = rules_store_read(call, mode, store, &tables);
	for (size_t i = 0; r == 0 && i < tables.n; i++) {
		const struct table_table *table = tables.at[i].at->table;
		struct move back = { .table = tables.at[i], .store = from };

		if (!table_is_moving_from(table, from) ||
		    (only && strcmp(table->name, only) != 0))
			continue;
		back.name = strchr(former_path(table), '/') + 1;
		/* The table may have had several names in that cell. It has left the last
		 * one. */
		if (from_name && strcmp(back.name, from_name) != 0)
			continue;
		r = cell_append(call, found->n, found->at, back);
	}
	if (r < 0 || only || !found->n || in->action != OPS_MOVES_REQUEST_ACTION_REVERSE)
		return r;
	return made_add(call, &tables, from, found);
}

static int move_end(struct cell_call *call, const struct past *now)
{
	struct table_table next = *now->table;

	if (!rules_move_entries_remove(&next, cell_arena(call)))
		return no_memory(cell_error_slot(call), "table %s", next.name);
	return rules_table_change(call, next.store, now, next);
}

/* Add the tables of MOVE to ALL. A cell's move has those of its tables, too. */
static int move_look(struct cell_call *call, const struct ops_moves_request *in,
		     const struct ops_table_move *move, struct moves *all,
		     struct ops_moves_reply *out)
{
	struct moves found = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && i < rules_n_modes(); i++)
		if (rules_is_of_all_nodes(rules_modes[i]) == in->of_all_nodes)
			r = moving_find(call, in, move, rules_modes[i], &found);
	for (size_t i = 0; r == 0 && i < found.n; i++) {
		const struct table_table *table = found.at[i].table.at->table;

		if (!moves_find(all, table->store, table->name))
			r = cell_append(call, all->n, all->at, found.at[i]);
	}
	if (r < 0 || !found.n)
		return r;
	return cell_append(call, out->n_moves, out->moves, *move);
}

int rules_finish_moves(struct cell_call *call, void *, const struct ops_moves_request *in,
		       struct ops_moves_reply *out)
{
	struct moves all = { 0 };
	int r = rules_caller_check(call);

	for (size_t i = 0; r == 0 && i < in->n_moves; i++)
		r = move_look(call, in, &in->moves[i], &all, out);
	if (r == 0 && in->action == OPS_MOVES_REQUEST_ACTION_REVERSE)
		return moves_run(call, in->program, &all);
	if (in->action != OPS_MOVES_REQUEST_ACTION_END)
		return r;
	for (size_t i = 0; r == 0 && i < all.n; i++)
		r = move_end(call, all.at[i].table.at);
	return r;
}
