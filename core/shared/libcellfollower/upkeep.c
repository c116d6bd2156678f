/* A task beside the one that follows. It trims the log, and reports a full copy. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>

#define REPORT_MS  1000
#define RELEASE_MS 500

bool follower_report_room(struct follower *follower, struct cell_call *call)
{
	const struct logs_room room = { .log = follower->log.log,
					.is_full = follower->ops->check_room(follower) };
	struct logs_outlook outlook;
	struct cell_error before;
	int r;

	if (!room.is_full && !follower->must_report_room)
		return false;
	before = *cell_error(call);
	r = logs_report_room(cell_within_ms(call, REPORT_MS), &room, &outlook);
	follower->must_report_room = follower_room_must_report(room.is_full, r);
	*cell_error_slot(call) = before;
	return r == 0 && room.is_full && outlook.has_other_leader;
}

/* ---- trimming ---- */

void follower_count(struct follower *follower, const struct logs_batch *batch)
{
	for (size_t i = 0; i < batch->n_entries; i++)
		follower->trim.bytes += follower->entry_bytes + batch->entries[i].n_data;
	/* The cell's own upkeep may concern the holders. */
	if (follower->trim.bytes >= follower->keep_bytes || batch->n_nodes)
		cell_event_set(&follower->upkeep_due);
}

static uint64_t durable_index(struct follower *follower)
{
	if (follower->ops->durable)
		return follower->ops->durable(follower);
	return follower->ops->stored(follower);
}

static int release_send(const struct follower *follower, struct cell_call *call)
{
	const struct logs_position position = { .log = follower->log.log,
						.index = follower->trim.released };

	return logs_release(call, &position, &(struct logs_done){ 0 });
}

int follower_release_all(struct follower *follower, struct cell_call *call)
{
	if (follower->ops->flush)
		follower->ops->flush(follower, call);
	follower->trim.released = durable_index(follower);
	return release_send(follower, call);
}

static void log_trim(struct follower *follower, struct cell_call *call)
{
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct follower_trim *trim = &follower->trim;

	if (follower_trim_is_due(trim, follower->keep_bytes, now_ms))
		follower_trim_step(trim, durable_index(follower), now_ms);
	if (!trim->must_send || !trim->released)
		return;
	trim->must_send = false;
	if (release_send(follower, cell_within_ms(call, RELEASE_MS)) < 0)
		trim->must_send = true;
}

/* ---- the task ---- */

/* Each step may wait, and the copy may be closed meanwhile. */
static void upkeep_once(struct follower *follower, struct cell_call *call)
{
	(void)follower_report_room(follower, call);
	if (follower->is_following)
		log_trim(follower, call);
	if (follower->is_following && follower->ops->upkeep)
		follower->ops->upkeep(follower, call);
}

static void upkeep_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct follower *follower = userdata;

	cell_idle_begin(call);
	while (follower->is_running && !cell_call_is_cancelled(call)) {
		upkeep_once(follower, call);
		(void)cell_event_wait(cell_within_ms(call, follower->upkeep_ms),
				      &follower->upkeep_due);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	follower->has_upkeep = false;
}

void follower_upkeep_start(struct follower *follower, struct cell_call *call)
{
	/* Consensus forgets both when it starts. */
	follower->trim.must_send = true;
	follower->must_report_room = true;
	(void)follower_report_room(follower, call);
	if (!follower->has_upkeep)
		follower->has_upkeep =
			cell_spawn_task(follower->root, upkeep_task, follower) == 0;
}
