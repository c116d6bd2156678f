/* Stream.Settle: a test waits until the messages that are due have been handled. */
#include "stream.h"

#define POLL_MS 2

enum { BUSY = 1 };

/* Why waiting for GROUP would not end, or NULL. */
static const struct cell_error *obstacle_of(const struct group *group)
{
	static const enum group_trouble lasting[] = { TROUBLE_CLAIM, TROUBLE_READ,
						      TROUBLE_REACH };

	for (size_t i = 0; i < sizeof lasting / sizeof *lasting; i++)
		if (group->troubles[lasting[i]].code)
			return &group->troubles[lasting[i]];
	return broadcast_obstacle(group);
}

/* A lane may end during a wait, so it is known by its PARTITION. */
static const struct lane *lane_find(const struct group *group, uint32_t partition)
{
	const struct lane *lane;

	lanes_walk(lane, group)
		if (lane->partition == partition)
			return lane;
	return NULL;
}

/* Returns 0, BUSY or an error. Lowers *DUE_MS to the time of its next retry. */
static int partition_check(struct group *group, struct cell_call *call, uint32_t partition,
			   uint64_t *due_ms)
{
	const struct lane *lane = lane_find(group, partition);
	const char *topic = group->topic->name;
	struct log *log = group->log;
	struct log_bounds unread;
	uint64_t from, n_unread;
	int r;

	if (!lane)
		return 0;
	if (!lane->is_open || lane->reads_back ||
	    schedule_peek(&lane->schedule, deliver_now_ms(), due_ms))
		return BUSY;
	from = schedule_wanted(&lane->schedule, SCHEDULE_FORWARD);
	if (from == SCHEDULE_NEVER)
		return 0;
	r = log->ops->bounds(log, call, topic, partition, &unread);
	if (r < 0)
		return r;
	if (from > unread.first)
		unread.first = from;
	r = log_count(log, call, topic, partition, unread, &n_unread);
	if (r < 0)
		return r;
	return n_unread ? BUSY : 0;
}

static int broadcast_check(struct group *group, struct cell_call *call)
{
	uint64_t lag;
	int r;

	if (broadcast_is_starting(group))
		return BUSY;
	r = broadcast_lag(group, call, &lag);
	if (r < 0)
		return r;
	return lag ? BUSY : 0;
}

/* As partition_check(), for all of its partitions. */
static int group_check(struct group *group, struct cell_call *call, uint64_t *due_ms)
{
	const struct cell_error *obstacle = obstacle_of(group);
	int r = 0;

	if (obstacle && group->test)
		return cell_refuse(call, obstacle->code, "group %s of topic %s: %s",
				   group->present_name, group->topic->present_name,
				   obstacle->text);
	if (obstacle || !group->is_supervised || !group->type)
		return 0;
	if (group->declared.settings->broadcast)
		return broadcast_check(group, call);
	/* The clock may have moved. */
	deliver_due(group);
	if (group->n_running || !group->share.epoch)
		return BUSY;
	for (uint32_t i = 0; r == 0 && i < group->topic->partitions; i++)
		r = partition_check(group, call, i, due_ms);
	return r;
}

static int groups_check(struct stream *self, struct cell_call *call, uint64_t *ret_due_ms)
{
	struct group *group;

	*ret_due_ms = SCHEDULE_NEVER;
	groups_walk(group, self) {
		int r = group_check(group, call, ret_due_ms);

		if (r != 0)
			return r;
	}
	return 0;
}

int settle_serve(struct cell_call *call, void *self, struct stream_settled *out)
{
	const struct cell_arena_mark mark = cell_mark(call);
	const struct group *group;
	uint64_t due_ms;
	int r = rpc_check_test(call);

	if (r < 0)
		return r;
	while ((r = groups_check(self, call, &due_ms)) == BUSY) {
		cell_rewind(call, mark);
		r = cell_sleep_ms(call, POLL_MS);
		if (r < 0)
			break;
	}
	if (r < 0)
		return r;
	groups_walk(group, (struct stream *)self)
		out->attempts += group->n_delivered + group->n_failed;
	if (due_ms != SCHEDULE_NEVER)
		out->next_us = cell_time_now() +
			       ((int64_t)due_ms - (int64_t)deliver_now_ms()) * 1000;
	return 0;
}
