/* A server that gets the hosts of a cell also takes part in that cell's work. */
#include <cell/internal/due_queue.h>

#include <cell/internal/backoff.h>
#include <cell/internal/mesh_setting.h>

#define PAUSE_MIN_MS 250
#define PAUSE_MAX_MS 10000

static int join_try(struct cell_call *call, struct due_queue *queue)
{
	struct config_setting hosts;
	const int err = mesh_setting_get(call, queue->cell, &hosts);

	if (err || !hosts.serial || !*hosts.used)
		return err;
	return queue->open(call, queue->userdata);
}

/* A new server has no tables at first. */
static void join_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct due_queue *queue = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms) == 0 && join_try(call, queue) < 0) {
		pause_ms = backoff_next(pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	queue->is_joining = false;
}

void due_queue_join_if_shared(struct due_queue *queue)
{
	if (queue->is_joining)
		return;
	queue->is_joining = true;
	if (cell_spawn_task(queue->root, join_task, queue) < 0)
		queue->is_joining = false;
}
