/*
 * The keeper: a task beside each follower. It keeps the copy's age low for stale reads, lets
 * the log forget what the store has on disk, and wakes the celldbs of the other holders.
 */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/thread.h>

#define ROUND_MS 2000
#define ASK_MS   500
/*
 * About so much of the log stays behind the store, so that a copy which was away for a moment
 * needs no snapshot. It is counted for each log, and shards are many.
 */
#define RAFT_KEEP_BYTES  ((size_t)64 << 20)
#define SHARD_KEEP_BYTES ((size_t)8 << 20)
/* Or an hour or two of it, if that is less. */
#define KEEP_MS 3600000

static size_t keep_bytes(const struct replica *replica)
{
	if (replica->context->behind_bytes)
		return replica->context->behind_bytes;
	return replica_log_name(replica).copies ? SHARD_KEEP_BYTES : RAFT_KEEP_BYTES;
}

void keeper_count(struct replica *replica, size_t bytes)
{
	replica->unreleased_bytes += bytes;
	if (replica->unreleased_bytes >= keep_bytes(replica))
		cell_event_set(&replica->chores);
}

static uint64_t durable_index(struct replica *replica)
{
	struct position position = { 0 };
	struct cell_store_txn txn;

	if (cell_store_read_settled(replica->copy->store, &txn, NULL) < 0)
		return 0;
	(void)position_read(&txn, &position, NULL);
	cell_store_abort(&txn);
	return position.index;
}

/* Each step releases what was durable at the one before. */
static void release(struct replica *replica, struct cell_call *call)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct logs_done done;

	if (replica->unreleased_bytes >= keep_bytes(replica) || !replica->step_ms ||
	    now_ms >= replica->step_ms + KEEP_MS) {
		if (replica->released < replica->to_release)
			replica->released = replica->to_release;
		replica->to_release = durable_index(replica);
		replica->unreleased_bytes = 0;
		replica->step_ms = now_ms;
		replica->must_release = true;
	}
	if (replica->must_release && replica->released)
		replica->must_release =
			logs_release(call,
				     &(struct logs_position){ replica->log,
							      replica->released },
				     &done) < 0;
}

static int run_settle(void *store)
{
	return cell_store_settle(store, NULL);
}

int keeper_release_all(struct replica *replica, struct cell_call *call)
{
	struct logs_done done;

	(void)thread_run(call, run_settle, replica->copy->store);
	replica->released = durable_index(replica);
	return logs_release(call, &(struct logs_position){ replica->log, replica->released },
			    &done);
}

/* A celldb starts when somebody calls it. */
static void holders_wake(struct replica *replica, struct cell_call *call)
{
	for (size_t i = 0; replica_leads(replica) && i < replica->n_holders; i++) {
		struct replica_awake awake;
		struct cell_call *to;

		if (!replica_is_self(replica, replica->holders[i]) &&
		    peers_to(replica->context->peers, call, replica->holders[i], &to) == 0)
			(void)replica_wake(cell_within_ms(to, ASK_MS),
					   &(struct replica_database){ replica->name },
					   &awake);
	}
}

static void keeper_task(struct cell_call *call, void *userdata)
{
	struct replica *replica = userdata;

	cell_idle_begin(call);
	while (replica->has_follower && !cell_call_is_cancelled(call)) {
		struct cell_arena_mark mark = cell_mark(call);
		uint64_t now_ns = clock_ns(CLOCK_BOOTTIME),
			 round_ns = ROUND_MS * UINT64_C(500000);

		if (replica->is_following) {
			lead_take(replica);
			(void)room_report(replica, call);
			release(replica, cell_within_ms(call, ASK_MS));
			(void)route_catch_up(replica, cell_within_ms(call, ROUND_MS),
					     now_ns > round_ns ? now_ns - round_ns : 1);
			holders_wake(replica, call);
			keys_look(replica);
			audit_keep(replica, cell_within_ms(call, ROUND_MS));
		}
		(void)cell_event_wait(cell_within_ms(call, ROUND_MS), &replica->chores);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	replica->has_keeper = false;
}

void keeper_start(struct replica *replica)
{
	/* Consensus forgets what was released when it starts. */
	replica->must_release = true;
	if (!replica->has_keeper)
		replica->has_keeper =
			cell_spawn_task(replica->context->call, keeper_task, replica) == 0;
}
