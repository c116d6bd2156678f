/* Each account has its own task for due payments. So one that hangs delays no other. */
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/memory.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define BATCH_MAX 256
#define PAUSE_MS  1000 /* after the tables have failed */
/* A search reads all due payments. The next one waits so long for each that was left. */
#define SCAN_PAUSE_NS UINT64_C(1000000)

/* It stays when its task ends. */
struct batch {
	struct list node;
	struct payments *all;
	char account[CELL_NAME_MAX + 1];
	bool is_running;
	struct cell_error trouble; /* of its last run */
	size_t n_ids, n_done;
	char ids[BATCH_MAX][HASH_LEN + 1];
};

struct scan {
	struct payments *all;
	uint64_t n_left;
};

static int payment_finish(struct cell_call *call, void *userdata)
{
	const struct batch *batch = userdata;
	const struct change change = { .id = batch->ids[batch->n_done] };
	cell_time due = NEVER;
	const int err = store_get_due(&batch->all->store, call, change.id, &due);

	/* Another node may have been first. */
	if (err || due > due_clock_now())
		return err;
	return settle(batch->all, call, &change, &(struct payment_record){ 0 });
}

static void batch_task(struct cell_call *call, void *userdata)
{
	struct batch *batch = userdata;
	struct cell_error trouble = { 0 };

	cell_idle_begin(call);
	for (; batch->n_done < batch->n_ids && !cell_call_is_cancelled(call); batch->n_done++)
		if (cell_call_apart(call, payment_finish, batch) < 0)
			trouble = *cell_error(call);
	batch->trouble = trouble;
	if (trouble.code)
		(void)cell_sleep_ms(call, PAUSE_MS);
	cell_idle_end(call);
	batch->n_ids = batch->n_done = 0;
	batch->is_running = false;
	cell_event_set(&batch->all->wake);
}

/* NULL without memory. */
static struct batch *batch_of(struct payments *all, const char *account)
{
	struct batch *batch;

	list_walk(batch, &all->batches, struct batch, node)
		if (strcmp(batch->account, account) == 0)
			return batch;
	batch = calloc(1, sizeof *batch);
	if (!batch)
		return NULL;
	batch->all = all;
	(void)snprintf(batch->account, sizeof batch->account, "%s", account);
	list_append(&all->batches, &batch->node);
	return batch;
}

static int on_due(struct cell_call *call, const char *id, const char *account, void *userdata)
{
	struct scan *scan = userdata;
	struct batch *batch = batch_of(scan->all, account);

	if (!batch)
		return no_memory(cell_error_slot(call), "a batch");
	if (batch->is_running || batch->n_ids == BATCH_MAX)
		scan->n_left++;
	else
		(void)snprintf(batch->ids[batch->n_ids++], HASH_LEN + 1, "%s", id);
	return 0;
}

int batches_start(struct payments *all, struct cell_call *call, cell_time *next)
{
	const uint64_t now_ns = cell_now_ns();
	const cell_time now = due_clock_now();
	struct scan scan = { .all = all };
	struct batch *batch;
	int err;

	if (now_ns < all->scan_at_ns) {
		*next = MIN(*next, now + (cell_time)(all->scan_at_ns - now_ns) / 1000);
		return 0;
	}
	err = store_walk_due(&all->store, call, now, on_due, &scan);
	if (err)
		return err;
	all->scan_at_ns = cell_now_ns() + scan.n_left * SCAN_PAUSE_NS;
	list_walk(batch, &all->batches, struct batch, node) {
		if (batch->is_running || !batch->n_ids)
			continue;
		batch->is_running = true;
		if (cell_spawn_task(all->root, batch_task, batch) < 0) {
			batch->is_running = false;
			return cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
					   "no room for another task");
		}
	}
	return 0;
}

const struct cell_error *batches_trouble(const struct payments *all)
{
	const struct batch *batch;

	list_walk(batch, &all->batches, struct batch, node)
		if (batch->is_running && batch->trouble.code)
			return &batch->trouble;
	return NULL;
}

void batches_free(struct payments *all)
{
	while (!list_is_empty(&all->batches)) {
		struct batch *batch = list_entry(all->batches.next, struct batch, node);

		list_unlink(&batch->node);
		free(batch);
	}
}
