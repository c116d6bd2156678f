/* What a database does for its follower; see <cell/internal/follower.h>. */
#include "inside.h"

#include "../peers.h"

#include <cell/cell.h>
#include <cell/internal/thread.h>

/* About so much of the log stays behind the store. Shards keep less, since there are many. */
#define RAFT_KEEP_BYTES  ((size_t)64 << 20)
#define SHARD_KEEP_BYTES ((size_t)8 << 20)

/* ---- the log and the copy ---- */

static int log_leave(struct replica *replica, struct cell_call *call)
{
	int r = copy_leave(replica, call);

	if (r < 0)
		return r;
	health_clear(&replica->context->health, &replica->trouble);
	health_clear(&replica->context->health, &replica->room_trouble);
	audit_recall(replica);
	return FOLLOWER_END;
}

static int log_find(struct follower *follower, struct cell_call *call)
{
	struct replica *replica = replica_of_follower(follower);
	struct logs_location location;
	int r;

	if (replica->all->is_stopped)
		return FOLLOWER_END;
	r = peers_cluster(replica->context->peers, call);
	if (r == PEERS_ALONE)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this node has left its cluster; join it again, or found one "
			"(run: cell deploy consensus)");
	if (r < 0)
		return r;
	r = follower_locate(follower, call, &location);
	if (r < 0) {
		copy_peek(replica, call);
		return r;
	}
	follower->log.log = location.log;
	if (!location.is_here)
		return log_leave(replica, call);
	if (location.was_lost)
		return replica_refuse_lost(replica, call);
	return follower_open_log(follower, call);
}

static int own_open(struct follower *follower, struct cell_call *call)
{
	/* A request may locate the log anew, while this waits. */
	const struct logs_log log = follower->log;

	return copy_open(replica_of_follower(follower), call, &log);
}

static int own_discard(struct follower *follower, struct cell_call *call)
{
	return copy_discard(replica_of_follower(follower), call);
}

static uint64_t stored_index(struct follower *follower)
{
	return atomic_load(&replica_of_follower(follower)->stored);
}

static uint64_t durable_index(struct follower *follower)
{
	struct cell_store *store = replica_of_follower(follower)->copy->store;
	struct position position = { 0 };
	struct cell_store_txn txn;

	if (cell_store_read_settled(store, &txn, NULL) < 0)
		return 0;
	(void)position_read(&txn, &position, NULL);
	cell_store_abort(&txn);
	return position.index;
}

static int run_settle(void *store)
{
	return cell_store_settle(store, NULL);
}

static void store_flush(struct follower *follower, struct cell_call *call)
{
	(void)thread_run(call, run_settle, replica_of_follower(follower)->copy->store);
}

/* ---- entries ---- */

/* The last entry of BATCH that ends a transaction; 0 = none. */
static uint64_t last_end(const struct logs_batch *batch)
{
	struct entry entry;

	for (size_t i = batch->n_entries; i-- > 0;)
		if (entry_decode(&entry, batch->entries[i].data, batch->entries[i].n_data,
				 NULL) == 0 &&
		    entry.flags & ENTRY_LAST)
			return batch->entries[i].index;
	return 0;
}

/* A leader's engine commits its own entries. Whatever else comes ends the lead. */
static int entries_take(struct replica *replica, struct cell_call *call,
			const struct logs_batch *batch)
{
	uint64_t lead = atomic_load(&replica->lead), end = last_end(batch);
	const struct logs_entry *last = &batch->entries[batch->n_entries - 1];
	int r = 0;

	if (lead && last->term == replica->lead_term && last->index <= replica->sent) {
		while (r == 0 && atomic_load(&replica->lead) == lead &&
		       atomic_load(&replica->stored) < end)
			r = condition_wait(&replica->news, call);
		if (r < 0 || atomic_load(&replica->lead) == lead)
			return r;
	}
	if (replica_leads(replica) || replica->is_loading)
		lead_end(replica);
	return apply_batch(replica, call, batch);
}

static int batch_take(struct follower *follower, struct cell_call *call,
		      const struct logs_batch *batch, bool is_new_term)
{
	struct replica *replica = replica_of_follower(follower);
	int r;

	if (is_new_term)
		lead_end(replica);
	if (replica->audit.differs)
		return follower_fetch(follower, call, atomic_load(&replica->stored));
	r = batch->n_entries ? entries_take(replica, call, batch) : 0;
	if (r)
		return r;
	health_clear(&replica->context->health, &replica->trouble);
	keys_look(replica);
	audit_look(replica);
	lead_take(replica);
	return 0;
}

static void on_stop(struct follower *follower)
{
	struct replica *replica = replica_of_follower(follower);

	replica->located_ms = 0;
	lead_end(replica);
}

/* Other copies answer meanwhile, so a short interruption is no trouble. */
static bool on_failure(struct follower *follower, const struct cell_error *failure,
		       bool is_lasting)
{
	struct replica *replica = replica_of_follower(follower);

	if (is_lasting)
		health_set(&replica->context->health, &replica->trouble,
			   "the copy of '%s' is stuck: %s", replica->name, failure->text);
	return true;
}

/* ---- life ---- */

void follow_init(struct replica *replica)
{
	static const struct follower_ops ops = {
		.find = log_find,
		.open = own_open,
		.discard = own_discard,
		.apply = batch_take,
		.stored = stored_index,
		.durable = durable_index,
		.flush = store_flush,
		.fetch = snapshot_fetch,
		.install = snapshot_install,
		.check_room = keeper_check_room,
		.upkeep = keeper_round,
		.on_stop = on_stop,
		.on_failure = on_failure,
	};
	const struct context *context = replica->context;
	struct follower *follower = &replica->follower;

	follower->ops = &ops;
	follower->root = context->call;
	follower->self = peers_self(context->peers);
	follower->news = &replica->news;
	follower->upkeep_ms = KEEPER_ROUND_MS;
	follower->keep_bytes = replica_is_shard(replica) ? SHARD_KEEP_BYTES : RAFT_KEEP_BYTES;
	if (context->behind_bytes)
		follower->keep_bytes = context->behind_bytes;
}

void follow_start(struct replica *replica)
{
	if (!replica->all->is_stopped)
		follower_start(&replica->follower);
}
