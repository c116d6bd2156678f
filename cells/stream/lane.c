/* A lane has up to three workers: they read forward, read back, and store its position. */
#include "progress.h"
#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* The lanes of a group share its window. */
#define WINDOW_SLOTS   1024
#define WINDOW_BYTES   ((size_t)2 << 20)
#define SHARES_MAX     8
#define COMMIT_MS      100
#define RETRY_MIN_MS   100
#define RETRY_MAX_MS   5000
#define LAST_COMMIT_MS 5000
/*
 * A broker may need long to read at a new offset. So for several times such a read, the back
 * reader does not jump ahead. The keys behind can catch up, and one read then serves all.
 */
#define JUMP_PAUSE_READS  8
#define JUMP_PAUSE_MAX_MS 5000

/* One round of a worker: 0 to go on, WORKER_DONE, or an error, which is retried. */
typedef int worker_fn(struct lane *lane, struct cell_call *call);
#define WORKER_DONE 1

struct worker {
	struct list node;
	struct lane *lane;
	worker_fn *fn;
	enum group_trouble trouble;
	struct cell_call *call; /* NULL until it runs */
};

static void worker_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct worker *worker = userdata;
	struct group *group = worker->lane->group;
	uint64_t pause_ms = 0;
	int r = 0;

	worker->call = call;
	cell_idle_begin(call);
	while (r != WORKER_DONE && !group->is_stopping && !cell_call_is_cancelled(call)) {
		r = group_note(group, worker->trouble, call, worker->fn(worker->lane, call));
		if (r < 0) {
			pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
			(void)cell_sleep_ms(call, pause_ms);
		} else {
			pause_ms = 0;
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	list_unlink(&worker->node);
	free(worker);
	condition_wake(&group->settled);
}

static bool worker_start(struct lane *lane, worker_fn *fn, enum group_trouble trouble)
{
	struct worker *worker = malloc(sizeof *worker);

	if (!worker || cell_spawn_task(lane->group->self->root, worker_task, worker) < 0) {
		free(worker);
		return false;
	}
	*worker = (struct worker){ .lane = lane, .fn = fn, .trouble = trouble };
	list_append(&lane->group->workers, &worker->node);
	return true;
}

/* ---- positions ---- */

static int position_store(struct lane *lane, struct cell_call *call)
{
	const uint64_t position = schedule_position(&lane->schedule);
	struct group *group = lane->group;
	int r;

	if (position == lane->committed || group->share.generation != group->log->generation)
		return 0;
	r = group->log->ops->commit(group->log, call, group->topic->name, group->name,
				    lane->partition, position);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "cannot store its position");
	lane->committed = position;
	return 0;
}

static int commit_step(struct lane *lane, struct cell_call *call)
{
	/* All lanes wake at the same moments, so their positions share a write. */
	int r = cell_sleep_ms(call, COMMIT_MS - clock_ms(CLOCK_MONOTONIC) % COMMIT_MS);

	if (r < 0)
		return r;
	/* Only a position that stands still is worth a second write. */
	if (schedule_position(&lane->schedule) != lane->committed)
		r = position_store(lane, call);
	else if (progress_is_due(lane))
		r = progress_store(lane, call);
	if (r < 0 || schedule_position(&lane->schedule) != lane->committed ||
	    progress_is_due(lane))
		return r;
	lane->commits = false;
	return WORKER_DONE;
}

/*
 * Retention has dropped the messages from FROM to the first that is kept, if there are any.
 */
static int loss_note(struct lane *lane, struct cell_call *call, uint64_t from)
{
	struct group *group = lane->group;
	struct log_bounds bounds;
	int r = group->log->ops->bounds(group->log, call, group->topic->name, lane->partition,
					&bounds);

	if (r < 0 || bounds.is_shared || bounds.first <= from)
		return r;
	cell_log(CELL_LOG_ERR, "deliver", "messages_lost", "topic=%s group=%s count=%" PRIu64,
		 group->topic->present_name, group->present_name, bounds.first - from);
	group->lost += bounds.first - from;
	/* If this fails, health has the count from memory, and the next save stores it. */
	(void)group_save(group, call);
	return 0;
}

static int lane_open(struct lane *lane, struct cell_call *call)
{
	struct group *group = lane->group;
	const uint32_t n = group->topic->partitions ?: 1;
	const uint32_t shares = n < SHARES_MAX ? n : SHARES_MAX;
	const char *topic = group->topic->name;
	struct log *log = group->log;
	struct log_bounds bounds;
	uint64_t position;
	struct lane *other;
	int r = log->ops->position(log, call, topic, group->name, lane->partition, &position);

	if (r < 0)
		return r;
	r = log->ops->bounds(log, call, topic, lane->partition, &bounds);
	if (r < 0)
		return r;
	r = doubt_begin(lane, call, position);
	if (r < 0)
		return r;
	lane->committed = position;
	lane->opened_end = bounds.end;
	/*
	 * A new group has missed nothing. A position past the end is of a log that began
	 * anew.
	 */
	if ((!position && !group->has_begun) || position > bounds.end)
		position = bounds.first;
	schedule_init(&lane->schedule, position, WINDOW_SLOTS / shares,
		      WINDOW_BYTES / shares);
	r = position_store(lane, call);
	if (r == 0)
		r = progress_restore(lane, call);
	if (r < 0) {
		schedule_deinit(&lane->schedule);
		return r;
	}
	lane->is_open = true;
	if (lane->schedule.n_skipped)
		lane_proceed(lane);
	lanes_walk(other, group)
		if (!other->is_open || group->has_begun)
			return 0;
	group->has_begun = true;
	return group_save(group, call);
}

/* ---- reading ---- */

static void back_read_note(struct lane *lane, uint64_t from, uint64_t next, uint64_t began_ms)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	uint64_t pause_ms = JUMP_PAUSE_READS * (now_ms - began_ms);

	if (pause_ms > JUMP_PAUSE_MAX_MS)
		pause_ms = JUMP_PAUSE_MAX_MS;
	if (from > lane->back_next)
		lane->jump_at_ms = now_ms + pause_ms;
	lane->back_next = next;
}

static int batch_read(struct lane *lane, struct cell_call *call, enum schedule_reader reader,
		      uint64_t from)
{
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	struct group *group = lane->group;
	const struct log_range range = { .topic = group->topic->name,
					 .group = group->name,
					 .partition = lane->partition,
					 .from = from,
					 .max = lane->schedule.max_slots / 4,
					 .max_bytes = lane->schedule.max_bytes / 2,
					 .waits = !group->troubles[TROUBLE_READ].code };
	struct log_batch batch;
	int r = group->log->ops->read(group->log, call, &range, &batch);

	if (r == 0 && batch.may_have_lost) {
		group->may_have_lost = true;
		(void)group_save(group, call);
	}
	if (r == 0 && (batch.n ? batch.records->offset : batch.next) > from)
		r = loss_note(lane, call, from);
	if (r < 0)
		return r;
	if (reader == SCHEDULE_BACK)
		back_read_note(lane, from, batch.next, began_ms);
	if (schedule_add(&lane->schedule, reader, from, batch.records, batch.n, batch.next) <
	    0)
		r = no_memory(cell_error_slot(call), "%zu messages", batch.n);
	deliver_due(group);
	lane_proceed(lane);
	/* It may pass over many records of other keys, and a local read never waits. */
	if (r == 0 && lane->schedule.n_skipped)
		return cell_sleep_ms(call, 1);
	return r;
}

static int forward_step(struct lane *lane, struct cell_call *call)
{
	uint64_t from;

	if (!lane->is_open)
		return lane_open(lane, call);
	from = schedule_wanted(&lane->schedule, SCHEDULE_FORWARD);
	if (from != SCHEDULE_NEVER)
		return batch_read(lane, call, SCHEDULE_FORWARD, from);
	lane->awaits_room = true;
	return cell_event_wait(call, &lane->room);
}

static int back_step(struct lane *lane, struct cell_call *call)
{
	const uint64_t from = schedule_wanted(&lane->schedule, SCHEDULE_BACK);

	lane->reads_back = from != SCHEDULE_NEVER;
	if (!lane->reads_back)
		return WORKER_DONE;
	if (from > lane->back_next && clock_ms(CLOCK_MONOTONIC) < lane->jump_at_ms)
		return cell_sleep_ms(call, 2);
	return batch_read(lane, call, SCHEDULE_BACK, from);
}

void lane_proceed(struct lane *lane)
{
	struct schedule *schedule = &lane->schedule;

	if (lane->group->is_stopping)
		return;
	if (lane->awaits_room &&
	    schedule_wanted(schedule, SCHEDULE_FORWARD) != SCHEDULE_NEVER) {
		lane->awaits_room = false;
		cell_event_set(&lane->room);
	}
	if (!lane->reads_back && schedule_wanted(schedule, SCHEDULE_BACK) != SCHEDULE_NEVER)
		lane->reads_back = worker_start(lane, back_step, TROUBLE_READ);
	if (!lane->commits)
		lane->commits = worker_start(lane, commit_step, TROUBLE_COMMIT);
}

/* ---- all lanes of a group ---- */

int lanes_start(struct group *group, struct cell_call *call)
{
	int r = 0;

	if (group->share.epoch)
		r = topic_ensure(group->self, call, group->topic);
	for (uint32_t i = 0; r == 0 && i < group->topic->partitions && i < LOG_PARTITIONS_MAX;
	     i++) {
		struct lane *lane;

		if (!group->share.has[i])
			continue;
		lane = calloc(1, sizeof *lane);
		if (lane) {
			*lane = (struct lane){ .group = group, .partition = i };
			list_append(&group->lanes, &lane->node);
		}
		if (!lane || !worker_start(lane, forward_step, TROUBLE_READ))
			r = no_memory(cell_error_slot(call), "partition %u", i);
	}
	return r;
}

static int lane_store(struct lane *lane, struct cell_call *call)
{
	int r = 0;

	if (lane->is_open)
		r = position_store(lane, call);
	if (r == 0 && lane->is_open && progress_is_due(lane))
		r = progress_store(lane, call);
	if (r < 0)
		return r;
	return doubt_end(lane, call);
}

static int stop_run(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;
	struct worker *worker;
	struct lane *lane;

	group->is_stopping = true;
	list_walk(worker, &group->workers, struct worker, node)
		if (worker->call)
			cell_task_cancel(worker->call);
	while (group->n_running || !list_is_empty(&group->workers))
		if (condition_wait(&group->settled, call) < 0)
			return 0; /* the process ends */
	call = cell_within_ms(call, LAST_COMMIT_MS);
	lanes_walk(lane, group) {
		/* After a failure, some messages come again. */
		(void)lane_store(lane, call);
		if (lane->is_open)
			schedule_deinit(&lane->schedule);
		list_unlink(&lane->node);
		free(lane->dead_hashes);
		free(lane);
	}
	for (unsigned i = 0; i < TROUBLES; i++)
		if (i != TROUBLE_CLAIM)
			group->troubles[i].code = 0;
	group->pause_ms = group->paused_until_ms = 0;
	group->is_stopping = false;
	return 0;
}

void lanes_stop(struct group *group, struct cell_call *call)
{
	(void)cell_call_apart(call, stop_run, group);
}
