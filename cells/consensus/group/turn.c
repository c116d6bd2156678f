/* The end of a turn of the loop: all groups share a packet to each member, and a sync. */
#include "inside.h"

#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <string.h>

/* Messages that wait for a stalled disk. More are dropped: Raft asks again. */
#define HELD_MAX 16384
/* Followers hear of a commit with the next entries, or after so long. */
#define ANNOUNCE_S 0.002

void turn_touch(struct group *group)
{
	if (list_is_empty(&group->in_touched))
		list_append(&group->groups->touched, &group->in_touched);
}

int turn_step(struct group *group, const struct raft_event *event)
{
	if (group->is_dropped)
		return CELL_ABORTED;
	turn_touch(group);
	return raft_step(group->raft, event, clock_ns(CLOCK_MONOTONIC), &group->out);
}

/* ---- waiting for the disk ---- */

static void hold(struct groups *groups, const struct held *held)
{
	if (!array_reserve(groups->held, groups->held_room, groups->n_held + 1)) {
		struct cell_error err;

		(void)no_memory(&err, "%zu writes of the log", groups->n_held + 1);
		trouble_fail(groups->config.trouble, &err);
		return;
	}
	groups->held[groups->n_held++] = *held;
}

static void release_held(struct groups *groups)
{
	size_t n = 0;

	for (; n < groups->n_held && groups->held[n].write <= groups->written; n++) {
		const struct held *held = &groups->held[n];

		if (held->is_mark)
			(void)turn_step(held->group,
					&(struct raft_event){ RAFT_WRITTEN,
							      .mark = held->mark });
		else
			peers_send(groups->peers, &held->message);
	}
	if (!n)
		return;
	groups->n_held -= n;
	memmove(groups->held, groups->held + n, groups->n_held * sizeof *groups->held);
}

static void on_disk(struct ev_loop *ev, ev_io *io, int)
{
	struct groups *groups = cell_container_of(io, struct groups, disk);
	struct trouble *trouble = groups->config.trouble;
	struct cell_error err;
	struct group *group;
	int failed;

	groups->written =
		wal_written(groups->config.wal, &failed, &groups->is_disk_full, &err);
	release_held(groups);
	if (groups->is_disk_full)
		trouble_set(trouble, TROUBLE_DISK,
			    "the disk is full: the log waits for room");
	else
		trouble_clear(trouble, TROUBLE_DISK);
	if (!failed)
		return;
	ev_io_stop(ev, io);
	list_walk(group, &groups->all, struct group, in_all)
		(void)turn_step(group, &(struct raft_event){ .kind = RAFT_WRITE_FAILED });
	trouble_fail(trouble, &err);
}

int turn_await_disk(struct groups *groups, struct cell_call *call)
{
	uint64_t write = wal_write(groups->config.wal);
	int err = 0;

	while (!err && groups->written < write)
		err = cell_sleep_ms(call, 1);
	return err;
}

/* ---- the end of a turn ---- */

/* Raft takes an installed snapshot for durable: nobody may hear of it before it is. */
static bool must_hold(const struct group *group, const struct raft_send *send)
{
	return send->after_write ||
	       (group->groups->written < group->reset_write && !send->message.n_entries);
}

/*
 * A reply that only repeats the last one leaves with this member's own heartbeats. That
 * halves the packets of an idle cluster, in which each member leads some log.
 */
static void send_now(struct group *group, const struct consensus_message *message)
{
	const typeof(group->replied) reply = { message->term, message->index,
					       message->round };
	struct groups *groups = group->groups;
	bool is_reply = message->kind == CONSENSUS_MESSAGE_KIND_HEARTBEAT_REPLY;

	if (is_reply && !groups->is_dormant &&
	    memcmp(&reply, &group->replied, sizeof reply) == 0) {
		peers_send_later(groups->peers, message);
		/* After a start, a follower's timer is set only for its election. */
		beat_wake_at(groups, groups->beat_ns);
	} else {
		peers_send(groups->peers, message);
	}
	if (is_reply)
		group->replied = reply;
}

/* Entries leave before they are written here: the disks of all members work at once. */
static void carry_out(struct group *group, uint64_t now_ns)
{
	struct groups *groups = group->groups;
	const struct raft_output *out = &group->out;
	uint64_t members_index;

	raft_flush(group->raft, now_ns, &group->out);
	members_index = group_status(group).members_index;
	if (members_index != group->members_index) {
		group->members_index = members_index;
		groups_note_members(groups, group);
	}
	if (out->has_hard)
		wal_set_hard(group->wal, &out->hard);
	if (out->has_entries)
		history_save(group);
	if (out->has_hard || out->has_entries)
		hold(groups,
		     &(struct held){ .group = group, .is_mark = true, .mark = out->mark });
	for (size_t i = 0; i < out->n_sends; i++) {
		lead_stamp(group, &out->sends[i].message);
		if (!must_hold(group, &out->sends[i]))
			send_now(group, &out->sends[i].message);
		else if (groups->n_held < HELD_MAX)
			hold(groups, &(struct held){ .message = out->sends[i].message });
	}
	for (size_t i = 0; i < out->n_lags; i++)
		shipment_start(group, out->lags[i]);
}

/* Keep what OUT says of commits and reads: the owner may add to it while it applies. */
static void take_output(struct group *group)
{
	struct groups *groups = group->groups;

	if (group->out.commit > group->commit) {
		group->commit = group->out.commit;
		if (group->seen < group->commit)
			group->seen = group->commit;
		group->stalled_beats = 0;
		group->must_announce = group_status(group).role == RAFT_LEADER;
		if (group->must_announce)
			ev_timer_again(groups->ev, &groups->announce);
	}
	requests_confirm(group);
	raft_output_clear(&group->out);
	beat_wake_at(groups, beat_due_ns(group));
}

/*
 * A write looks at all groups. Changes that nothing waits for go with the next write. They get
 * their own after a whole heartbeat without one.
 */
static bool must_write(struct groups *groups, bool is_awaited, bool has_beaten)
{
	const bool is_due = has_beaten && !groups->has_written;

	if (has_beaten)
		groups->has_written = false;
	else
		groups->has_written |= is_awaited;
	return is_awaited || is_due;
}

bool groups_end_turn(struct groups *groups)
{
	size_t n_held = groups->n_held;
	bool has_beaten = groups->has_beaten;
	uint64_t now_ns, write = 0;
	struct group *group;
	struct list batch;

	if (list_is_empty(&groups->touched) && !has_beaten)
		return false;
	if (has_beaten)
		peers_flush(groups->peers);
	groups->has_beaten = false;
	now_ns = clock_ns(CLOCK_MONOTONIC);
	list_init(&batch);
	list_move_all(&batch, &groups->touched);
	list_walk(group, &batch, struct group, in_touched) {
		carry_out(group, now_ns);
		take_output(group);
	}
	if (must_write(groups, groups->n_held > n_held, has_beaten))
		write = wal_write(groups->config.wal);
	for (size_t i = n_held; i < groups->n_held; i++)
		groups->held[i].write = write;
	while ((group = list_first(&batch, struct group, in_touched))) {
		list_unlink(&group->in_touched);
		group_settle(group);
	}
	release_held(groups);
	return !list_is_empty(&groups->touched);
}

static void on_announce(struct ev_loop *ev, ev_timer *timer, int)
{
	struct groups *groups = cell_container_of(timer, struct groups, announce);
	struct group *group;

	ev_timer_stop(ev, timer);
	list_walk(group, &groups->all, struct group, in_all) {
		if (group->must_announce)
			(void)turn_step(group, &(struct raft_event){ .kind = RAFT_ANNOUNCE });
		group->must_announce = false;
	}
}

void turn_start(struct groups *groups)
{
	list_init(&groups->touched);
	ev_timer_init(&groups->announce, on_announce, 0., ANNOUNCE_S);
	ev_io_init(&groups->disk, on_disk, wal_fd(groups->config.wal), EV_READ);
	ev_io_start(groups->ev, &groups->disk);
	on_disk(groups->ev, &groups->disk, EV_READ);
}
