#include "store.h"

#include "group/shipment.h"
#include "wal/wal.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/timer.h>

/* A member that missed less of the log than this needs no snapshot. */
#define KEEP_BYTES ((size_t)8 << 20)
/* Leases that are ended in one turn of the loop. */
#define EXPIRIES_AT_ONCE 256
#define STALL_PAUSE_S    0.05

struct asker {
	struct cell_arena *arena;
	struct kv_answer *answer;
};

/* ---- changes ---- */

static int encode(struct store *store, struct kv_command *command, struct cell_arena *arena,
		  struct cell_bytes *ret_data, struct cell_error *err)
{
	command->clock_ms = clock_ms(CLOCK_MONOTONIC);
	return kv_encode(store->kv, command, arena, ret_data, err);
}

int store_change(struct store *store, struct cell_call *call, struct kv_command command,
		 struct kv_answer *ret_answer)
{
	struct asker asker = { cell_arena(call), ret_answer };
	struct cell_bytes data;
	int err = encode(store, &command, asker.arena, &data, cell_error_slot(call));

	if (!err)
		err = group_propose(store->group, call, data.at, data.len, &asker);
	if (!err && ret_answer->code)
		err = cell_refuse(call, ret_answer->code, "%s", ret_answer->err.text);
	return err;
}

static int apply(void *self, const struct consensus_entry *entry, void *userdata,
		 struct cell_error *err)
{
	struct store *store = self;
	struct asker asker = userdata ? *(struct asker *)userdata : (struct asker){ 0 };
	size_t len = entry->kind == CONSENSUS_ENTRY_KIND_DATA ? entry->n_data : 0;
	int r;

	/* The store is ahead of the log if a crash came right after a snapshot. */
	if (entry->index <= kv_applied(store->kv)) {
		uint64_t term;

		if (entry->index > kv_durable(store->kv, &term) || entry->term <= term)
			return 0;
		return cell_fail(err, CELL_DATA_LOSS,
				 "the store has an entry %" PRIu64
				 " that the cluster has lost",
				 entry->index);
	}
	r = kv_apply(store->kv, entry->index, entry->term, entry->data, len, asker.arena,
		     asker.answer, err);
	store->hashes[entry->index % STORE_HASHES] =
		(struct store_hash){ entry->index, kv_hash(store->kv) };
	return r;
}

bool store_get_hash(const struct store *store, uint64_t index, uint64_t *ret_hash)
{
	const struct store_hash *known = &store->hashes[index % STORE_HASHES];

	if (index == kv_applied(store->kv))
		*ret_hash = kv_hash(store->kv);
	else if (index && known->index == index)
		*ret_hash = known->hash;
	else
		return false;
	return true;
}

/* ---- leases ---- */

static void expiry_arm(struct store *store)
{
	uint64_t at_ns = kv_lease_next_ns(store->kv);

	if (at_ns == UINT64_MAX ||
	    (ev_is_active(&store->expiry) && store->expiry_ns <= at_ns))
		return;
	store->expiry_ns = at_ns;
	timer_start_at(store->ev, &store->expiry, at_ns);
}

/* An expiry that is refused comes up again by itself. */
static void on_expiry(struct ev_loop *ev, ev_timer *timer, int)
{
	struct store *store = cell_container_of(timer, struct store, expiry);
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	struct kv_lease_request request;
	struct kv_command command = { KV_EXPIRE, .revoke = &request };
	struct cell_arena arena;
	struct cell_bytes data;

	/* Holders cannot renew while they wait for this leader's disk. */
	if (group_leads(store->group) && group_was_stalled(store->group)) {
		ev_timer_set(timer, STALL_PAUSE_S, 0.);
		ev_timer_start(ev, timer);
		return;
	}
	cell_arena_init(&arena, 0);
	for (size_t i = 0; i < EXPIRIES_AT_ONCE; i++) {
		request.lease = kv_lease_expired(store->kv, now_ns);
		if (!request.lease)
			break;
		if (encode(store, &command, &arena, &data, NULL) == 0)
			(void)group_post(store->group, data.at, data.len);
	}
	cell_arena_deinit(&arena);
	expiry_arm(store);
}

static void on_progress(void *self)
{
	struct store *store = self;
	uint64_t term = group_leads(store->group) ? group_status(store->group).hard.term : 0;
	struct cell_error err;

	if (term != store->lease_term) {
		store->lease_term = term;
		kv_leases_end(store->kv);
		if (term && kv_leases_begin(store->kv, &err) < 0)
			trouble_fail(store->trouble, &err);
	}
	expiry_arm(store);
}

/* ---- snapshots ---- */

static uint64_t durable(void *self)
{
	struct store *store = self;
	uint64_t term;

	return kv_durable(store->kv, &term);
}

static int ship(void *self, struct cell_call *call, struct shipment *shipment)
{
	struct store *store = self;
	struct kv_snapshot *snapshot;
	uint64_t index, term;
	const void *data;
	size_t len = 1;
	int err =
		kv_snapshot_begin(store->kv, &snapshot, &index, &term, cell_error_slot(call));

	if (err)
		return err;
	err = shipment_begin(shipment, index);
	while (!err && len) {
		err = kv_snapshot_read(snapshot, SHIPMENT_PIECE_BYTES, &data, &len,
				       cell_error_slot(call));
		if (!err && len)
			err = shipment_write(shipment, data, len);
	}
	kv_snapshot_end(snapshot);
	return err;
}

/* The sender of a snapshot may fall silent. So a newer one takes its place. */
static int install(void *self, struct cell_call *call, uint64_t index,
		   struct consensus_chunk_source *chunks)
{
	struct store *store = self;
	struct cell_error *why = cell_error_slot(call);
	const struct consensus_chunk *chunk;
	uint64_t number = ++store->n_installs;
	int err;

	kv_install_abort(cell_steal(&store->install));
	err = kv_install_begin(store->kv, &store->install, why);
	while (!err && (chunk = consensus_chunk_recv(chunks)) && number == store->n_installs)
		err = kv_install_write(store->install, chunk->data, chunk->n_data, why);
	if (number != store->n_installs)
		return cell_fail(why, CELL_ABORTED, "a newer snapshot has come");
	if (!err && kv_applied(store->kv) < index)
		return kv_install_finish(cell_steal(&store->install), why);
	kv_install_abort(cell_steal(&store->install));
	return err ? err : kv_settle(store->kv, why);
}

/* ---- life ---- */

/*
 * Where the log goes on for this store. If the store is ahead, the leader sends what the log
 * lacks. A member that is alone has no leader: its store takes the place of its log.
 */
static int fit_log(struct store *store, struct wal *wal, uint64_t *ret_applied,
		   struct cell_error *err)
{
	struct consensus_members members;
	uint64_t term, index = kv_durable(store->kv, &term);
	struct wal_group *group;
	struct raft_log log;
	int r = wal_get_group(wal, GROUP_STORE, &group, err);

	if (r < 0)
		return r;
	log = wal_group_log(group);
	if (index + 1 < log.first(log.self))
		return cell_fail(err, CELL_DATA_LOSS,
				 "the store ends at entry %" PRIu64
				 ", the log begins at %" PRIu64,
				 index, log.first(log.self));
	(void)log.members(log.self, log.last(log.self), &members);
	if (index > log.last(log.self) && members.n_members == 1 &&
	    members.members[0].votes && wal_reset(group, index, term, &members) < 0)
		return no_memory(err, "the members");
	*ret_applied = log.term(log.self, index) == term ? index : 0;
	return 0;
}

int store_open(struct store *store, const struct store_config *config, struct cell_error *err)
{
	const struct kv_options options = { .max_bytes = config->max_bytes };
	struct group_owner owner = { .self = store,
				     .keep_bytes = KEEP_BYTES,
				     .apply = apply,
				     .on_progress = on_progress,
				     .durable = durable,
				     .ship = ship,
				     .install = install };
	int r = kv_open(&store->kv, config->dir, &options, err);

	store->trouble = config->trouble;
	store->ev = cell_loop_ev(config->call);
	ev_timer_init(&store->expiry, on_expiry, 0., 0.);
	if (r == CELL_DATA_LOSS) {
		trouble_set(store->trouble, TROUBLE_DAMAGED, "%s", err->text);
		return cell_fail(err, r, "'%s' cannot be read", config->dir);
	}
	if (r == 0)
		r = fit_log(store, config->wal, &owner.applied, err);
	return r < 0 ? r
		     : group_open(config->groups, GROUP_STORE, config->members, &owner,
				  &store->group, err);
}

void store_close(struct store *store)
{
	kv_close(store->kv);
}
