/*
 * The keys of encrypted columns go from celldb to celldb, and never through the log. The
 * leader makes one in three steps: the log gives it a number; a majority of the copies store
 * it; one transaction names it in the store and seals all rows anew. So a copy needs the one
 * key that its store names. If it lacks that key, it asks the others.
 */
#include "inside.h"

#include "../engine/shared_key.h"
#include "../peers.h"
#include "../rpc/serve.h"
#include "../rpc/tools.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/thread.h>
#include <sodium.h>

#define ASK_MS 1000
/* A copy whose key nobody has sent asks again after this time. */
#define AGAIN_MS 1000
/* A new key waits so long for a majority, and for prepared transactions to end. */
#define PATIENCE_MS 5000
#define PAUSE_MS    20

/* ---- the key file ---- */

struct change {
	const char *path;
	const struct seal_key *added; /* NULL: forget those before KEPT */
	uint32_t kept;
	struct cell_error err;
};

static int run_change(void *userdata)
{
	struct change *change = userdata;
	struct seal *seal = NULL;
	int r = seal_open(&seal, change->path, &change->err);

	if (r == 0) {
		if (change->added)
			r = seal_add(seal, change->added, &change->err);
		else
			r = seal_forget(seal, change->kept, &change->err);
	}
	seal_close(seal);
	return r;
}

static int file_change(struct replica *replica, struct database *db, struct cell_call *call,
		       const struct seal_key *added, uint32_t kept)
{
	struct change change = { db->keys, added, kept, { 0 } };
	int r = task_lock_take(&replica->keys.writing, call);

	if (r < 0)
		return r;
	r = thread_run(call, run_change, &change);
	task_lock_release(&replica->keys.writing);
	if (r < 0)
		return cell_refuse(call, r, "%s", change.err.text);
	/* Readers keep a forgotten key for their older snapshots. */
	if (!added || !replica->copy)
		return 0;
	atomic_fetch_add(&replica->copy->pulse->seal, 1);
	return seal_reload(replica->copy->reader->view.seal, cell_error_slot(call));
}

int replica_key_put(struct replica *replica, struct cell_call *call,
		    const struct upkeep_key *in)
{
	cell_cleanup(database_unrefp) struct database *db = NULL;
	struct seal_key key = { .number = in->number };
	struct shared_key shared;
	const struct view *view;
	int r;

	follow_start(replica);
	if (!in->number || in->n_key != sizeof key.bytes)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no key");
	if (!replica->follower.is_following)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "its copy does not follow the log yet");
	r = reader_view(replica->copy->reader, &view, cell_error_slot(call))
		    ?: shared_key_read(view->txn, &shared, cell_error_slot(call));
	if (r < 0)
		return r;
	if (in->number <= shared.name.number)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "its copy has a newer key");
	db = database_ref(replica->copy);
	memcpy(key.bytes, in->key, sizeof key.bytes);
	r = file_change(replica, db, call, &key, 0);
	sodium_memzero(&key, sizeof key);
	return r;
}

int replica_key_get(struct replica *replica, struct cell_call *call,
		    const struct upkeep_key_name *in, struct upkeep_key *out)
{
	struct seal_name name = { .number = in->number };
	const struct seal_key *key = NULL;

	if (replica->copy && in->n_print == sizeof name.print) {
		memcpy(name.print, in->print, sizeof name.print);
		key = seal_find(replica->copy->reader->view.seal, &name);
	}
	if (!key)
		return cell_refuse(call, CELL_NOT_FOUND, "it does not have that key");
	*out = (struct upkeep_key){ .database = replica->name,
				    .number = key->number,
				    .n_key = sizeof key->bytes,
				    .key = key->bytes };
	return 0;
}

/* ---- having the key that the store names ---- */

static int fetch_from(struct replica *replica, struct database *db, struct cell_call *call,
		      const char *node, const struct seal_name *name)
{
	const struct upkeep_key_name in = { .database = replica->name,
					    .number = name->number,
					    .n_print = sizeof name->print,
					    .print = name->print };
	struct seal_key key = { .number = name->number };
	struct upkeep_key reply;
	struct seal_name got;
	struct cell_call *to;
	int r = peers_to(replica->context->peers, call, node, &to);

	if (r == 0)
		r = upkeep_get_key(cell_within_ms(to, ASK_MS), &in, &reply);
	if (r < 0 || reply.n_key != sizeof key.bytes)
		return r < 0 ? r : CELL_DATA_LOSS;
	memcpy(key.bytes, reply.key, sizeof key.bytes);
	sodium_memzero((void *)reply.key, reply.n_key);
	got = seal_key_name(&key);
	r = memcmp(&got, name, sizeof got) ? CELL_DATA_LOSS
					   : file_change(replica, db, call, &key, 0);
	sodium_memzero(&key, sizeof key);
	return r;
}

static int align(struct replica *replica, struct cell_call *call)
{
	cell_cleanup(database_unrefp) struct database *db = database_ref(replica->copy);
	struct keys *keys = &replica->keys;
	struct shared_key shared;
	const struct view *view;
	uint64_t generation;
	bool is_needed, has;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r == 0)
		r = shared_key_read(view->txn, &shared, cell_error_slot(call));
	if (r < 0)
		return r;
	generation = catalog_generation(view->catalog);
	is_needed = catalog_has_sealed(view->catalog);
	seal_share(view->seal, &shared.name);
	has = seal_find(view->seal, &shared.name);
	for (size_t i = 0; is_needed && !has && i < replica->follower.place.n_holders; i++)
		has = !replica_is_self(replica, replica->follower.place.holders[i]) &&
		      fetch_from(replica, db, call, replica->follower.place.holders[i],
				 &shared.name) == 0;
	if (has && keys->kept != shared.name.number &&
	    file_change(replica, db, call, NULL, shared.name.number) == 0)
		keys->kept = shared.name.number;
	if (db != replica->copy || cell_call_is_cancelled(call))
		return 0;
	keys->generation = generation;
	keys->again_ms = is_needed && !has ? clock_ms(CLOCK_MONOTONIC) + AGAIN_MS : 0;
	if (keys->again_ms)
		health_set(&replica->context->health, &keys->trouble,
			   "the copy of '%s' lacks key %" PRIu32
			   " of its encrypted columns, and no "
			   "other copy sends it: start the other nodes",
			   replica->name, shared.name.number);
	else
		health_clear(&replica->context->health, &keys->trouble);
	return 0;
}

/* The key changes only together with the tables. */
static bool are_stale(const struct replica *replica)
{
	const struct view *view;

	return replica->copy && reader_view(replica->copy->reader, &view, NULL) == 0 &&
	       catalog_generation(view->catalog) != replica->keys.generation;
}

static int align_once(struct replica *replica, struct cell_call *call, bool is_anyway)
{
	int r = task_lock_take(&replica->keys.aligning, call);

	if (r < 0)
		return r;
	if (replica->copy && (is_anyway || are_stale(replica)))
		r = align(replica, call);
	task_lock_release(&replica->keys.aligning);
	return r;
}

int keys_await(struct replica *replica, struct cell_call *call)
{
	int r = 0;

	if (are_stale(replica))
		r = align_once(replica, call, false);
	/* A leader that lacks the key still serves its other tables. */
	return r == 0 && (!replica->copy ||
			  (replica->keys.again_ms && !replica_leads(replica)))
		       ? REPLICA_ELSEWHERE
		       : r;
}

static void align_task(struct cell_call *call, void *userdata)
{
	struct replica *replica = userdata;

	(void)align_once(replica, call, true);
	replica->keys.has_task = false;
}

void keys_look(struct replica *replica)
{
	struct keys *keys = &replica->keys;

	if (!keys->has_task &&
	    (are_stale(replica) ||
	     (keys->again_ms && keys->again_ms <= clock_ms(CLOCK_MONOTONIC))))
		keys->has_task =
			cell_spawn_task(replica->context->call, align_task, replica) == 0;
}

void keys_reset(struct replica *replica)
{
	replica->keys.generation = replica->keys.again_ms = replica->keys.kept = 0;
	health_clear(&replica->context->health, &replica->keys.trouble);
}

/* ---- a new key ---- */

/* What prepared transactions will store is sealed with the old key. */
static int may_renew(struct engine *engine, struct cell_error *err)
{
	return catalog_has_sealed(engine->view.catalog) ? engine_may_reseal(engine, err) : 0;
}

static int run_number(struct engine *engine, struct job *job)
{
	struct shared_key shared;
	int r = may_renew(engine, &job->err);

	if (r == 0)
		r = shared_key_read(&engine->txn, &shared, &job->err);
	if (r < 0)
		return r;
	/* Each copy has made a key 1 of its own with its key file. */
	if (shared.last_made < seal_newest(engine->seal))
		shared.last_made = seal_newest(engine->seal);
	*(uint64_t *)job->out = ++shared.last_made;
	return shared_key_write(engine, &shared, &job->err);
}

static int run_switch(struct engine *engine, struct job *job)
{
	const struct upkeep_key_name *in = job->in;
	struct shared_key shared;
	int r = may_renew(engine, &job->err);

	if (r == 0)
		r = shared_key_read(&engine->txn, &shared, &job->err);
	if (r < 0)
		return r;
	if (shared.last_made != in->number)
		return cell_fail(&job->err, CELL_UNAVAILABLE,
				 "another leader has made a newer key");
	shared.name.number = in->number;
	memcpy(shared.name.print, in->print, sizeof shared.name.print);
	r = shared_key_write(engine, &shared, &job->err);
	if (r < 0 || !catalog_has_sealed(engine->view.catalog))
		return r;
	return engine_reseal(engine, job->out, &job->err);
}

/* A transaction of its own, repeated while others are prepared. */
static int step(struct database *db, struct cell_call *call, job_fn *run,
		const struct upkeep_key_name *in, uint64_t *ret)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;

	for (;;) {
		cell_cleanup(job_freep) struct job *job = NULL;
		int r = job_new(&job, call, run, &upkeep_key_name_type, in, sizeof *ret);

		if (r < 0)
			return r;
		job->is_solo = true;
		r = job_wait(&job, db->group, call);
		if (r == 0)
			*ret = *(const uint64_t *)job->out;
		if (r != CELL_ABORTED || clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return r;
		r = cell_sleep_ms(call, 1);
		if (r < 0)
			return r;
	}
}

/* How many of the other copies have stored KEY, in one round. */
static size_t offer(struct replica *replica, struct cell_call *call,
		    const struct seal_key *key)
{
	const struct upkeep_key in = { .database = replica->name,
				       .number = key->number,
				       .n_key = sizeof key->bytes,
				       .key = key->bytes };
	struct upkeep_put_key_future futures[FOLLOWER_HOLDERS_MAX];
	size_t n = 0, n_stored = 0;
	struct upkeep_done done;
	struct cell_call *to;

	for (size_t i = 0; i < replica->follower.place.n_holders; i++)
		if (!replica_is_self(replica, replica->follower.place.holders[i]) &&
		    peers_to(replica->context->peers, call,
			     replica->follower.place.holders[i], &to) == 0)
			futures[n++] = upkeep_put_key_start(cell_within_ms(to, ASK_MS), &in);
	for (size_t i = 0; i < n; i++)
		n_stored += upkeep_put_key_wait(&futures[i], &done) == 0;
	return n_stored;
}

/* This copy comes last, so that tries which fail do not fill its key file. */
static int spread(struct replica *replica, struct database *db, struct cell_call *call,
		  const struct seal_key *key)
{
	uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;
	size_t n;
	int r = 0;

	while (r == 0 &&
	       (n = 1 + offer(replica, call, key)) <= replica->follower.place.n_holders / 2) {
		if (clock_ms(CLOCK_MONOTONIC) < until_ms)
			r = cell_sleep_ms(call, PAUSE_MS);
		else
			r = cell_refuse(
				call, CELL_FAILED_PRECONDITION,
				"a new key for the encrypted columns of '%s' has reached "
				"%zu of %zu copies, and needs a majority (see: cell db "
				"replicas)",
				replica->name, n, replica->follower.place.n_holders);
	}
	if (r < 0)
		return r;
	return file_change(replica, db, call, key, 0);
}

static int renew(struct replica *replica, struct database *db, struct cell_call *call,
		 uint64_t *ret_rows)
{
	struct seal_name name;
	struct seal_key key;
	uint64_t number;
	int r;

	if (replica->keys.again_ms)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "%s",
				   replica->keys.trouble.text);
	r = step(db, call, run_number, &(struct upkeep_key_name){ 0 }, &number);
	if (r < 0)
		return r;
	key.number = (uint32_t)number;
	randombytes_buf(key.bytes, sizeof key.bytes);
	name = seal_key_name(&key);
	r = spread(replica, db, call, &key);
	sodium_memzero(&key, sizeof key);
	if (r == 0)
		r = step(db, call, run_switch,
			 &(struct upkeep_key_name){ .number = name.number,
						    .n_print = sizeof name.print,
						    .print = name.print },
			 ret_rows);
	if (r < 0)
		return r;
	return align_once(replica, call, true);
}

int keys_renew(struct replica *replica, struct database *db, struct cell_call *call,
	       uint64_t *ret_rows)
{
	int r = task_lock_take(&replica->keys.renewing, call);

	if (r < 0)
		return r;
	r = renew(replica, db, call, ret_rows);
	task_lock_release(&replica->keys.renewing);
	return r;
}

int keys_provide(struct replica *replica, struct database *db, struct cell_call *call,
		 uint64_t seals)
{
	int r = task_lock_take(&replica->keys.renewing, call);

	if (r < 0)
		return r;
	if (atomic_load(&db->pulse->seal) == seals)
		r = renew(replica, db, call, &(uint64_t){ 0 });
	task_lock_release(&replica->keys.renewing);
	return r;
}

int serve_rotate(struct database *db, struct cell_call *call, const struct request *request)
{
	struct engine_log *log = db->engine->options.log;
	struct celldb_rotated *out = request->out;
	const struct view *view;
	int r = reader_view(db->reader, &view, cell_error_slot(call));

	if (r < 0 || !serve_has_key(db, view))
		return r;
	out->databases = 1;
	return log ? keys_renew(cell_container_of(log, struct replica, writer.log), db, call,
				&out->rows)
		   : celldb_rotate(db, call, &out->rows);
}
