/*
 * Copies compare hashes. An audit is a transaction that writes one random number. Each copy
 * pins its store right behind it, hashes all entries on a thread, and asks the others for
 * their hashes. A copy that a majority outvotes serves nothing, and takes a snapshot of
 * another one.
 */
#include "inside.h"

#include "../peers.h"
#include "../rpc/serve.h"
#include "../rpc/tools.h"
#include "../storage/entries.h"
#include "../upkeep/judge.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <sodium.h>

/* A thread hashes so much at a time, so that celldb can stop in between. */
#define STEP_BYTES ((size_t)16 << 20)
/* Between two audits lies at least so many times what the last hash took. */
#define REST_TIMES 100
/* GetHash waits so long for a copy that is behind, or that hashes. */
#define WAIT_MS 5000
#define LOOK_MS 100

/* ---- on the writer ---- */

static void pin_free(struct cell_store_txn *txn)
{
	if (txn)
		cell_store_abort(txn);
	free(txn);
}

void audit_pin(struct replica *replica, struct engine *engine)
{
	struct cell_store_txn *txn = calloc(1, sizeof *txn);

	/* Without the pin this copy misses one audit. */
	if (txn && cell_store_read(engine->store, txn, NULL) == 0)
		txn = atomic_exchange(&replica->audit.pin, txn);
	pin_free(txn);
}

static int run_audit(struct engine *engine, struct job *job)
{
	struct layout_key key;
	uint8_t id[16];

	engine->options.fill_random(id);
	*(uint64_t *)job->out = cell_load_u64(id);
	layout_audit(&key);
	engine->is_dirty = true;
	return cell_store_put(&engine->txn, layout_bytes(&key),
			      (struct cell_store_bytes){ id, sizeof(uint64_t) }, &job->err);
}

int serve_audit(struct database *db, struct cell_call *call, const struct request *request)
{
	struct engine_log *log = db->engine->options.log;
	struct upkeep_audit *out = request->out;
	struct replica *replica;
	uint64_t id;
	int r;

	if (!log)
		return celldb_verify(db, call, &out->entries);
	replica = cell_container_of(log, struct replica, writer.log);
	r = job_run_solo(db->group, call, run_audit, &id, sizeof id);
	if (r < 0)
		return r;
	audit_look(replica);
	*out = (struct upkeep_audit){ .database = replica->name,
				      .id = id,
				      .index = atomic_load(&replica->stored) };
	return replica_holders(replica, call, &out->nodes, &out->n_nodes);
}

/* ---- the hash ---- */

struct hashing {
	crypto_generichash_state state;
	struct entries all;
	struct audit_result *result;
	struct cell_error err;
};

/* 1 if there is more. */
static int run_hash(void *userdata)
{
	struct hashing *hashing = userdata;
	struct entries *all = &hashing->all;
	int r = 0;

	for (size_t bytes = 0; bytes < STEP_BYTES; bytes += all->key.len + all->value.len) {
		uint8_t head[2 + 4];

		if (!entries_step(all, &r, &hashing->err))
			return r;
		cell_store_u16(head, (uint16_t)all->key.len);
		cell_store_u32(head + 2, (uint32_t)all->value.len);
		(void)crypto_generichash_update(&hashing->state, head, sizeof head);
		(void)crypto_generichash_update(&hashing->state, all->key.at, all->key.len);
		(void)crypto_generichash_update(&hashing->state, all->value.at,
						all->value.len);
		hashing->result->entries++;
	}
	return 1;
}

/* Damage is a result, not an error. */
static int store_hash(struct cell_call *call, struct cell_store_txn *txn,
		      struct audit_result *result)
{
	struct hashing hashing = { .all = { .txn = txn, .begin = &(struct layout_key){ 0 } },
				   .result = result };
	int r = 1;

	(void)crypto_generichash_init(&hashing.state, NULL, 0, sizeof result->hash);
	while (r == 1)
		r = cell_call_is_cancelled(call) ? CELL_CANCELLED
						 : thread_run(call, run_hash, &hashing);
	if (hashing.all.is_open)
		cell_store_cursor_close(&hashing.all.cursor);
	(void)crypto_generichash_final(&hashing.state, result->hash, sizeof result->hash);
	if (r == CELL_DATA_LOSS)
		(void)snprintf(result->damage, sizeof result->damage, "%.159s",
			       hashing.err.text);
	return r == CELL_DATA_LOSS ? 0 : r;
}

static int pin_hash(struct replica *replica, struct cell_call *call,
		    struct cell_store_txn *txn, struct upkeep_audit *ret)
{
	struct audit *audit = &replica->audit;
	struct audit_result result = { 0 };
	struct cell_store_bytes id = { 0 };
	struct position position;
	struct layout_key key;
	uint64_t began_ms;
	int r = position_read(txn, &position, cell_error_slot(call));

	layout_audit(&key);
	if (r == 0)
		r = cell_store_get(txn, layout_bytes(&key), &id, cell_error_slot(call));
	if (r == 0)
		r = id.len == sizeof result.id ? task_lock_take(&replica->all->hashing, call)
					       : -EINVAL;
	if (r)
		return r;
	result.id = cell_load_u64(id.at);
	began_ms = clock_ms(CLOCK_MONOTONIC);
	r = store_hash(call, txn, &result);
	task_lock_release(&replica->all->hashing);
	if (r < 0)
		return r;
	audit->results[audit->n_results++ % AUDIT_RESULTS] = result;
	audit->index = position.index;
	audit->done_ms = clock_ms(CLOCK_MONOTONIC);
	audit->took_ms = audit->done_ms - began_ms;
	*ret = (struct upkeep_audit){ .database = replica->name,
				      .id = result.id,
				      .index = position.index };
	return replica_holders(replica, call, &ret->nodes, &ret->n_nodes);
}

static int hash_tell(const struct audit_result *result, struct cell_call *call,
		     struct upkeep_hash *out)
{
	const struct audit_result *kept =
		arena_copy(cell_arena(call), result, sizeof *result);

	if (!kept)
		return no_memory(cell_error_slot(call), "a hash");
	*out = (struct upkeep_hash){ .n_hash = *kept->damage ? 0 : sizeof kept->hash,
				     .hash = kept->hash,
				     .entries = kept->entries,
				     .damage = kept->damage };
	return 0;
}

int replica_hash(struct replica *replica, struct cell_call *call,
		 const struct upkeep_audit *in, struct upkeep_hash *out)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + WAIT_MS;
	struct audit *audit = &replica->audit;
	int r = 0;

	follow_start(replica);
	while (r == 0) {
		bool has_passed = atomic_load(&replica->stored) >= in->index;

		audit_look(replica);
		for (size_t i = 0; i < AUDIT_RESULTS; i++)
			if (audit->results[i].id == in->id)
				return hash_tell(&audit->results[i], call, out);
		if (has_passed && !audit->n_hashing)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "it has taken a snapshot or restarted meanwhile");
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms)
			break;
		r = condition_wait_ms(&audit->done, call, LOOK_MS);
	}
	*out = (struct upkeep_hash){ .is_pending = true };
	if (r < 0 || audit->n_hashing)
		return r;
	return cell_refuse(call, CELL_UNAVAILABLE, "it is behind");
}

int replica_hash_of(struct replica *replica, struct cell_call *call, const char *node,
		    const struct upkeep_audit *audit, struct upkeep_hash *ret)
{
	bool is_self = replica_is_self(replica, node);
	struct cell_call *to = NULL;
	int r = 0;

	if (!is_self)
		r = peers_to(replica->context->peers, call, node, &to);
	for (ret->is_pending = true; r == 0 && ret->is_pending;) {
		if (is_self)
			r = replica_hash(replica, call, audit, ret);
		else
			r = upkeep_get_hash(cell_within_ms(to, 2 * WAIT_MS), audit, ret);
	}
	return r;
}

/* ---- the verdict ---- */

static const char *mark_path(const struct replica *replica, char out[static 300])
{
	(void)snprintf(out, 300, "%s/differs", replica->dir);
	return out;
}

static void differs_set(struct replica *replica)
{
	replica->audit.differs = true;
	health_set(
		&replica->context->health, &replica->audit.trouble,
		"the copy of '%s' differs from the majority and serves nothing; it is replaced "
		"as soon as another copy answers",
		replica->name);
}

void audit_recall(struct replica *replica)
{
	char path[300];

	replica->audit.differs = path_exists(mark_path(replica, path));
	if (replica->audit.differs)
		differs_set(replica);
	else
		health_clear(&replica->context->health, &replica->audit.trouble);
}

void audit_acquit(struct replica *replica)
{
	char path[300];

	(void)unlink(mark_path(replica, path));
	audit_recall(replica);
}

int audit_begin(struct replica *replica, struct cell_call *call)
{
	return replica_serve(replica, call,
			     &(struct request){ .op = OP_AUDIT,
						.peer = REQUEST_OWNER,
						.in = &(struct upkeep_done){ 0 },
						.out = &(struct upkeep_audit){ 0 } });
}

static void convict(struct replica *replica, struct cell_call *call)
{
	char path[300];

	cell_log(CELL_LOG_ERR, "raft", "copy_differs", "database=%s index=%" PRIu64,
		 replica->name, replica->audit.index);
	differs_set(replica);
	lead_end(replica);
	(void)path_put(mark_path(replica, path), "", 0, 0600, PUT_SYNC_NAME);
	follower_hand_over(&replica->follower, call);
	/* The follower replaces the copy when the next entry comes. */
	(void)audit_begin(replica, call);
}

static void judge(struct replica *replica, struct cell_call *call, const struct database *db,
		  const struct upkeep_audit *audit)
{
	const struct upkeep_hash *hashes[FOLLOWER_HOLDERS_MAX];
	struct upkeep_hash replies[FOLLOWER_HOLDERS_MAX];
	size_t own = SIZE_MAX;

	for (size_t i = 0; i < audit->n_nodes; i++) {
		int r = replica_hash_of(replica, call, audit->nodes[i], audit, &replies[i]);

		hashes[i] = r < 0 ? NULL : &replies[i];
		if (r == 0 && replica_is_self(replica, audit->nodes[i]))
			own = i;
	}
	if (own == SIZE_MAX || db != replica->copy || replica->audit.differs ||
	    cell_call_is_cancelled(call))
		return;
	switch (judge_hash(hashes, audit->n_nodes, own)) {
	case JUDGE_AGREES: audit_acquit(replica); break;
	case JUDGE_DIFFERS: convict(replica, call); break;
	case JUDGE_SPLIT:
		health_set(
			&replica->context->health, &replica->audit.trouble,
			"the copy of '%s' %s, and no majority says what is right: start all "
			"nodes and run `cell db verify`, or see cell-replication(7)",
			replica->name,
			*replies[own].damage ? "is damaged" : "differs from another");
	}
}

/* ---- life ---- */

struct pinned {
	struct replica *replica;
	struct database *db;
	struct cell_store_txn *txn;
};

static void audit_task(struct cell_call *call, void *userdata)
{
	struct pinned *pinned = userdata;
	struct replica *replica = pinned->replica;
	struct upkeep_audit audit;
	int r;

	cell_idle_begin(call);
	r = pin_hash(replica, call, pinned->txn, &audit);
	pin_free(pinned->txn);
	replica->audit.n_hashing--;
	condition_wake(&replica->audit.done);
	if (r == 0)
		judge(replica, call, pinned->db, &audit);
	cell_idle_end(call);
	database_unref(pinned->db);
	free(pinned);
}

void audit_look(struct replica *replica)
{
	struct pinned *pinned;

	if (!atomic_load(&replica->audit.pin) || !(pinned = malloc(sizeof *pinned)))
		return;
	*pinned = (struct pinned){ replica, replica->copy,
				   atomic_exchange(&replica->audit.pin, NULL) };
	if (cell_spawn_task(replica->context->call, audit_task, pinned) < 0) {
		pin_free(pinned->txn);
		free(pinned);
		return;
	}
	(void)database_ref(replica->copy);
	replica->audit.n_hashing++;
}

void audit_unpin(struct replica *replica)
{
	pin_free(atomic_exchange(&replica->audit.pin, NULL));
}

void audit_keep(struct replica *replica, struct cell_call *call)
{
	struct audit *audit = &replica->audit;
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!audit->done_ms)
		audit->done_ms = now_ms;
	if (replica_leads(replica) && !audit->n_hashing &&
	    atomic_load(&replica->stored) != audit->index &&
	    (now_ms - audit->done_ms) / 1000 >= replica->context->audit_s &&
	    now_ms - audit->done_ms >= REST_TIMES * audit->took_ms)
		(void)audit_begin(replica, call);
}
