/* Follows the tables, which any node may write, and wakes the workers and the waiting calls.
 */
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/deployed_mark.h>

#define PAUSE_MS 1000

static void on_record(struct chains *all, const struct record_row *row)
{
	struct waiter *it;

	worker_wake(all, row->account, row->stage == STAGE_QUEUED);
	list_walk(it, &all->waiters, struct waiter, node)
		if (strcmp(it->id, row->id) == 0)
			cell_event_set(&it->changed);
}

static int workers_wake(struct chains *all, struct cell_call *call)
{
	struct chain_accounts known;
	const int err = store_get_accounts(&all->store, call, &known);

	if (err)
		return err;
	for (size_t i = 0; i < known.n_accounts; i++)
		worker_wake(all, known.accounts[i].name, true);
	all->trouble = (struct cell_error){ 0 };
	workers_report_health(all);
	return 0;
}

/* A round follows the start of each watch, so no change is missed. */
static int table_follow(struct chains *all, struct cell_call *call,
			const struct cell_table *table)
{
	struct cell_cursor cursor = cell_table_watch(call, table, UINT64_MAX);
	const int err = workers_wake(all, call);
	const struct cell_change *change;

	while (!err && (change = cell_cursor_next(&cursor))) {
		const void *row = change->row ?: change->before;

		if (!row)
			continue;
		if (table == all->store.records)
			on_record(all, row);
		else
			worker_wake(all, ((const struct account_row *)row)->name, false);
	}
	(void)cell_cursor_end(&cursor);
	return err;
}

static void watch(struct chains *all, struct cell_call *call,
		  const struct cell_table *const *table)
{
	const struct cell_arena_mark mark = cell_mark(call);

	cell_idle_begin(call);
	do {
		const int err =
			store_open(&all->store, call) ?: table_follow(all, call, *table);

		if (err) {
			all->trouble = *cell_error(call);
			(void)cell_wrap(&all->trouble, err,
					"this node cannot read the accounts");
			workers_report_health(all);
		}
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, PAUSE_MS) == 0);
	cell_idle_end(call);
}

static void accounts_task(struct cell_call *call, void *userdata)
{
	struct chains *all = userdata;

	watch(all, call, &all->store.accounts);
}

static void records_task(struct cell_call *call, void *userdata)
{
	struct chains *all = userdata;

	watch(all, call, &all->store.records);
}

static int tasks_start(struct chains *all)
{
	int err;

	all->is_started = true;
	err = cell_spawn_task(all->root, accounts_task, all)
		      ?: cell_spawn_task(all->root, records_task, all);
	if (err)
		cell_loop_stop(all->root); /* the next instance tries again */
	return err;
}

static int on_open(struct cell_call *call, void *all)
{
	return watch_open(all, call);
}

int watch_serve(struct chains *all)
{
	static const struct cell_own_table table = { DUE_QUEUE_TABLE("cell_chain_queue") };

	all->queue = (struct due_queue){ .cell = CHAIN_CELL,
					 .root = all->root,
					 .table = &table,
					 .open = on_open,
					 .userdata = all };
	return due_queue_serve(&all->queue);
}

int watch_resume(struct chains *all)
{
	return deployed_mark_exists() ? tasks_start(all) : 0;
}

int watch_open(struct chains *all, struct cell_call *call)
{
	/* Steps and outboxes try again after this status. */
	if (store_open(&all->store, call) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "chain has no tables");
	if (all->is_started)
		return 0;
	return deployed_mark_put(cell_error_slot(call)) ?: tasks_start(all);
}

int watch_open_existing(struct chains *all, struct cell_call *call)
{
	const int err = all->is_started ? 0 : store_probe(call);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err,
				   "there is no account yet; see: cell chain account --help");
	return err ?: watch_open(all, call);
}
