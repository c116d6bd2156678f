/*
 * Each group has a supervisor. It gets the partitions from the log, and keeps a lane on each.
 */
#include "handover.h"
#include "progress.h"
#include "raft.h"
#include "stream.h"
#include "time_search.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>

#define RETRY_MIN_MS 100
#define RETRY_MAX_MS 5000

int group_note(struct group *group, enum group_trouble trouble, struct cell_call *call, int r)
{
	struct cell_error *kept = &group->troubles[trouble];

	if (r < 0 && cell_call_is_cancelled(call))
		return r;
	if (r < 0 && !kept->code)
		cell_log(CELL_LOG_WARN, "deliver", "group_trouble",
			 "topic=%s group=%s reason=\"%s\"", group->topic->present_name,
			 group->present_name, cell_error(call)->text);
	if (r < 0)
		return cell_fail(kept, r, "%s", cell_error(call)->text);
	kept->code = 0;
	return r;
}

static int claim_all(struct cell_call *call, struct log_share *share)
{
	if (share->epoch)
		return cell_event_wait(call, &(struct cell_event){ 0 });
	share->epoch = 1;
	memset(share->has, true, sizeof share->has);
	return 0;
}

static int share_take(struct group *group, struct cell_call *call,
		      const struct log_share *share)
{
	int r = task_lock_take(&group->steering, call);

	if (r < 0)
		return r;
	lanes_stop(group, call);
	group->share = *share;
	r = lanes_start(group, call);
	/* A standby calls nobody, and tries at once when it takes over. */
	if (list_is_empty(&group->lanes)) {
		group->troubles[TROUBLE_REACH].code = 0;
		group->paused_until_ms = 0;
	}
	condition_wake(&group->steered);
	task_lock_release(&group->steering);
	return r;
}

static int share_follow(struct group *group, struct cell_call *call, struct log_share *share)
{
	struct log *log = group->log;
	int r = topic_ensure(group->self, call, group->topic);

	if (r < 0)
		return r;
	r = leftovers_note_use(group, call);
	if (r < 0)
		return r;
	if (log->ops->claim)
		r = log->ops->claim(log, call, group->topic->name, group->name, share);
	else
		r = claim_all(call, share);
	if (r == 0 && share->has[0])
		r = topic_refresh(group->self, call, group->topic);
	if (r < 0)
		return r;
	return share_take(group, call, share);
}

static void supervise(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct log_share share = { 0 };
	struct group *group = userdata;
	uint64_t pause_ms = 0;

	group->supervisor = call;
	cell_idle_begin(call);
	if (group->declared.settings->broadcast)
		broadcast_run(group, call);
	while (!group->is_leaving && !cell_call_is_cancelled(call)) {
		cell_rewind(call, mark);
		if (group_note(group, TROUBLE_CLAIM, call,
			       share_follow(group, call, &share)) == 0) {
			pause_ms = 0;
			(void)dead_bounds(group, call, &(struct log_bounds){ 0 });
		} else if (!cell_call_is_cancelled(call)) {
			share = (struct log_share){ 0 };
			(void)share_take(group, call, &share);
			pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
			(void)cell_sleep_ms(call, pause_ms);
		}
	}
	cell_idle_end(call);
	group->supervisor = NULL;
	group->is_supervised = false;
	condition_wake(&group->settled);
}

void group_start(struct group *group)
{
	struct stream *self = group->self;

	if (group->is_supervised || group->declared.is_dropped || self->is_ending)
		return;
	group->log = topic_log(self, group->topic);
	if (group->declared.is_withdrawn)
		return;
	/*
	 * A node that has only built the program must not take the group from one that runs
	 * it.
	 */
	if (group->log == &self->raft->copy.log && !group->type)
		return;
	if (group->declared.settings->broadcast && !group->type)
		return;
	group->has_dead_topic = group->is_leaving = false;
	group->is_supervised = cell_spawn_task(self->root, supervise, group) == 0;
	if (!group->is_supervised)
		(void)cell_fail(&group->troubles[TROUBLE_CLAIM], -ENOMEM,
				"no memory to start it; run: cell retire stream");
}

void group_resume(struct group *group)
{
	group->pause_ms = group->paused_until_ms = 0;
	if (!group->control.is_held)
		group_start(group);
	deliver_due(group);
}

/* Whether it leaves a log that has never had a message, for the replicated one. */
static bool leaves_empty_log(const struct group *group, struct cell_call *call)
{
	struct stream *self = group->self;

	return group->log == &self->local.log && topic_is_in_raft(self, group->topic) &&
	       !topic_had_own_messages(self, call, group->topic);
}

static int stop_run(struct cell_call *call, void *userdata)
{
	struct group *group = userdata;
	int r = 0;

	group->is_leaving = true;
	if (group->supervisor)
		cell_task_cancel(group->supervisor);
	while (r == 0 && group->is_supervised)
		r = condition_wait(&group->settled, call);
	if (r == 0)
		r = share_take(group, call, &(struct log_share){ 0 });
	if (group->log && group->log->ops->leave)
		group->log->ops->leave(group->log, group->topic->name, group->name);
	/* An erased topic of this name may have used the first offsets there. */
	if (leaves_empty_log(group, call))
		group->has_begun = false;
	memset(group->troubles, 0, sizeof group->troubles);
	return r;
}

void group_stop(struct group *group, struct cell_call *call)
{
	(void)cell_call_apart(call, stop_run, group);
}

int group_switch(struct group *group, struct cell_call *call)
{
	int r = task_lock_take(&group->control, call);

	if (r < 0)
		return r;
	if (group->log && group->log != topic_log(group->self, group->topic)) {
		broadcast_await(group, call);
		group_stop(group, call);
		group_start(group);
	}
	task_lock_release(&group->control);
	return 0;
}

int group_renew(struct group *group, struct cell_call *call)
{
	int r;

	if (!group->supervisor ||
	    group->broadcast.is_running == group->declared.settings->broadcast)
		return 0;
	r = task_lock_take(&group->control, call);
	if (r < 0)
		return r;
	group_stop(group, call);
	group_start(group);
	task_lock_release(&group->control);
	return 0;
}

static int dropped_store(struct group *group, struct cell_call *call, bool is_dropped)
{
	int r = task_lock_take(&group->self->catalog, call);
	struct topics_group next = group->declared;

	if (r < 0)
		return r;
	next.is_dropped = is_dropped;
	next.is_unheard = false;
	group->lost = 0;
	group->may_have_lost = group->is_held = false;
	r = group_store(group->self, call, &next);
	task_lock_release(&group->self->catalog);
	return r;
}

int group_drop(struct group *group, struct cell_call *call)
{
	struct log *log = topic_log(group->self, group->topic);
	int r = task_lock_take(&group->control, call);

	if (r < 0)
		return r;
	group_stop(group, call);
	r = dropped_store(group, call, true);
	if (r == 0)
		r = topic_ensure(group->self, call, group->topic);
	/* Other members of the cluster may still deliver to it. */
	if (r == 0 && log == group->self->log)
		r = log->ops->forget(log, call, group->topic->name, group->name);
	group_start(group);
	task_lock_release(&group->control);
	return r;
}

int group_withdraw(struct group *group, struct cell_call *call, bool is_withdrawn,
		   bool is_released)
{
	int r = task_lock_take(&group->self->catalog, call);
	struct topics_group next = group->declared;

	if (r < 0)
		return r;
	next.is_withdrawn = is_withdrawn;
	next.is_released = is_released;
	r = group_store(group->self, call, &next);
	task_lock_release(&group->self->catalog);
	if (r < 0 || !is_withdrawn || !group->is_supervised)
		return r;
	r = task_lock_take(&group->control, call);
	if (r < 0)
		return r;
	cell_log(CELL_LOG_INFO, "catalog", "group_withdrawn", "topic=%s group=%s",
		 group->topic->present_name, group->present_name);
	group_stop(group, call);
	/* It may have come back meanwhile. */
	group_start(group);
	task_lock_release(&group->control);
	return 0;
}

/* Where a seek leads in one partition. */
struct target {
	uint64_t offset, end;
};

static int target_find(struct group *group, struct cell_call *call,
		       const struct stream_seeking *in, uint32_t partition,
		       struct target *ret_target)
{
	struct log *log = topic_log(group->self, group->topic);
	const char *topic = group->topic->name;
	uint64_t offset = in->offset;
	struct log_bounds bounds;
	int r = log->ops->bounds(log, call, topic, partition, &bounds);

	if (r < 0)
		return r;
	if (in->to == STREAM_SEEKING_TO_TIME)
		r = time_search(group->self, call, log, topic, partition, in->time_ms,
				&offset);
	else if (in->to == STREAM_SEEKING_TO_START)
		offset = bounds.first;
	else if (in->to != STREAM_SEEKING_TO_OFFSET)
		offset = bounds.end;
	else if (offset < bounds.first || offset > bounds.end)
		r = cell_refuse(call, CELL_OUT_OF_RANGE,
				"topic %s has the offsets from %" PRIu64 " to %" PRIu64,
				in->topic, bounds.first, bounds.end);
	if (r == 0)
		*ret_target = (struct target){ .offset = offset, .end = bounds.end };
	return r;
}

/* The inbox of a group's former cell has stayed there. */
static bool must_not_repeat(const struct group *group, const struct stream_seeking *in)
{
	return handover_former_cell(group) && !in->accepts_repeats;
}

static int repeats_check(struct group *group, struct cell_call *call,
			 const struct stream_seeking *in, uint32_t partition)
{
	struct log *log = topic_log(group->self, group->topic);
	struct target target;
	uint64_t position;
	int r = target_find(group, call, in, partition, &target);

	if (r == 0)
		r = log->ops->position(log, call, group->topic->name, group->name, partition,
				       &position);
	if (r < 0)
		return r;
	if (group->declared.is_dropped)
		position = target.end;
	if (target.offset > position || target.offset == target.end)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "group %s has also been in the cell %s, so %s would handle its "
			   "messages again; to allow that, add --accept-repeats",
			   group->present_name, handover_former_cell(group) ?: "",
			   group->declared.cell);
}

static int partition_seek(struct group *group, struct cell_call *call,
			  const struct stream_seeking *in, uint32_t partition)
{
	struct log *log = topic_log(group->self, group->topic);
	struct target target;
	int r = target_find(group, call, in, partition, &target);

	if (r == 0 && !must_not_repeat(group, in)) {
		r = move_note_seek(group, call, target.end);
		if (r == 0)
			r = progress_forget(group, call, partition);
	}
	if (r < 0)
		return r;
	return log->ops->commit(log, call, group->topic->name, group->name, partition,
				target.offset);
}

static int doubts_accept(struct group *group, struct cell_call *call,
			 const struct stream_seeking *, uint32_t partition)
{
	return doubt_accept(group, call, partition);
}

typedef int partition_fn(struct group *group, struct cell_call *call,
			 const struct stream_seeking *in, uint32_t partition);

/* Call FN for each partition that the seek concerns. */
static int partitions_each(struct group *group, struct cell_call *call,
			   const struct stream_seeking *in, partition_fn *fn)
{
	int r = 0;

	for (uint32_t i = 0; r == 0 && i < group->topic->partitions; i++)
		if (!in->has_partition || i == in->partition)
			r = fn(group, call, in, i);
	return r;
}

static int seek_check(const struct group *group, struct cell_call *call,
		      const struct stream_seeking *in)
{
	const uint32_t n = group->topic->partitions;

	if (in->has_partition && in->partition >= n)
		return cell_refuse(call, CELL_OUT_OF_RANGE, "topic %s has no partition %u",
				   in->topic, in->partition);
	if (in->to == STREAM_SEEKING_TO_OFFSET && !in->has_partition && n > 1)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "topic %s has %u partitions; name one with --partition",
				   in->topic, n);
	if (in->to == STREAM_SEEKING_TO_HERE && group->declared.is_dropped)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"group %s was dropped; seek to start, end, an offset or a time",
			group->present_name);
	if (in->to != STREAM_SEEKING_TO_HERE && group->is_supervised &&
	    group->log->ops->claim && !group->share.has[in->partition])
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this node does not deliver to group %s now; seek on the node "
			"where `cell stream lag` shows it as active",
			group->present_name);
	return 0;
}

/* A seek can only bring it back, or accept what it has left as an ordinary group. */
static int seek_broadcast(struct group *group, struct cell_call *call,
			  const struct stream_seeking *in)
{
	if (in->to != STREAM_SEEKING_TO_HERE && !group->declared.is_dropped)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "group %s is a broadcast, so it has no position to move",
				   group->present_name);
	return leftovers_accept(group, call) ?: dropped_store(group, call, false);
}

static int seek_steered(struct group *group, struct cell_call *call,
			const struct stream_seeking *in)
{
	int started, r = topic_ensure(group->self, call, group->topic);

	if (r < 0)
		return r;
	if (group->declared.settings->broadcast)
		return seek_broadcast(group, call, in);
	r = seek_check(group, call, in);
	if (r == 0 && in->accepts_repeats)
		r = partitions_each(group, call, in, doubts_accept);
	if (r < 0)
		return r;
	if (in->to == STREAM_SEEKING_TO_HERE)
		return leftovers_accept(group, call) ?: dropped_store(group, call, false);
	lanes_stop(group, call);
	if (must_not_repeat(group, in))
		r = partitions_each(group, call, in, repeats_check);
	if (r == 0)
		r = partitions_each(group, call, in, partition_seek);
	if (r == 0)
		r = dropped_store(group, call, false);
	/* The lanes start again after a failure, too. */
	started = lanes_start(group, call);
	return started < 0 ? started : r;
}

int group_seek(struct group *group, struct cell_call *call, const struct stream_seeking *in)
{
	int r = task_lock_take(&group->control, call);

	if (r < 0)
		return r;
	r = task_lock_take(&group->steering, call);
	if (r == 0) {
		r = seek_steered(group, call, in);
		task_lock_release(&group->steering);
		deliver_due(group);
	}
	group_start(group);
	task_lock_release(&group->control);
	return r;
}
