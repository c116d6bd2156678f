#include "table_fence.h"
#include "table_getter.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* Spare ones that a process keeps: as many as calls whose memory it keeps. */
#define SPARE_MAX RUNTIME_SERVED_KEPT

struct tables *tables_get(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;
	struct tables *all;

	if (rt && rt->tables)
		return rt->tables;
	all = rt ? calloc(1, sizeof *all) : NULL;
	if (!all) {
		(void)no_memory(cell_error_slot(call), "the table state of a process");
		return NULL;
	}
	for (unsigned i = 0; i < TABLE_TURNS; i++)
		list_init(&all->turns[i]);
	rt->tables = all;
	return all;
}

struct call_tables *call_tables_make(struct cell_call *call)
{
	struct call_root *root = call->root;
	struct call_tables *tables = root->tables;

	if (tables || !tables_get(call)) {
		(void)no_memory(cell_error_slot(call), "the table state of a call");
		return NULL;
	}
	tables = root->rt->tables->spare;
	if (tables) {
		root->rt->tables->spare = tables->next;
		root->rt->tables->n_spare--;
	} else {
		tables = calloc(1, sizeof *tables);
		if (!tables) {
			(void)no_memory(cell_error_slot(call), "the table state of a call");
			return NULL;
		}
		cell_arena_init(&tables->arena, TABLE_TXN_BYTES_MAX);
	}
	list_init(&tables->cursors);
	root->tables = tables;
	root->has_extras = true;
	return tables;
}

static void call_tables_free(struct call_tables *tables)
{
	table_seen_free(&tables->seen);
	cell_arena_deinit(&tables->arena);
	free(tables);
}

static void call_tables_end(struct call_root *root)
{
	struct call_tables *tables = root->tables;
	struct tables *all = root->rt->tables;

	if (tables->is_broken) {
		root->tables = NULL;
		return;
	}
	while (call_is_fenced(&root->call))
		cell_table_fence_leave(&root->call, tables->fenced->fence);
	table_cursors_free(tables);
	table_txn_clear(tables);
	table_turns_leave(root);
	tables->ticket = NULL;
	tables->redirected = NULL;
	root->tables = NULL;
	table_seen_clear(&tables->seen);
	cell_arena_trim(&tables->arena);
	if (all->n_spare >= SPARE_MAX) {
		call_tables_free(tables);
		return;
	}
	tables->next = all->spare;
	all->spare = tables;
	all->n_spare++;
}

static void tables_free(struct runtime *rt)
{
	struct tables *all = rt->tables;

	while (all->spare) {
		struct call_tables *tables = all->spare;

		all->spare = tables->next;
		call_tables_free(tables);
	}
	while (all->serials) {
		struct serial *serial = all->serials;

		all->serials = serial->next;
		free(serial);
	}
	table_getters_free(all);
	free(all);
	rt->tables = NULL;
}

static void call_tables_spoil(struct call_root *root)
{
	if (!root->tables->is_broken)
		root->tables->txn.is_repeatable = false;
}

const struct tables_hook tables_hook = { .spoil = call_tables_spoil,
					 .end = call_tables_end,
					 .free = tables_free };
