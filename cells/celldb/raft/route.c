/* Where a request is carried out, and what makes its answer linearizable. */
#include "inside.h"

#include "../peers.h"
#include "../rpc/serve.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <split.cell.h>
#include <string.h>
#include <sys/param.h>

/* While a majority is in reach, a request waits so long for a copy that answers. */
#define PATIENCE_MS 15000
/* Between two tries: the first pause, and the longest. */
#define AGAIN_MS     1
#define AGAIN_MAX_MS 32
/* A read waits so long for this node's copy, and then goes to the leader. */
#define CATCH_UP_MS 250
/* A causal read shows no older state. So a node that is cut off fails after this time. */
#define CAUSAL_AGE_MS 4000
/* The entry of a relayed commit is on its way. A causal read waits so long for it. */
#define RELAYED_MS 5
/* A lone node has many small databases. */
#define SHARD_JOURNAL_BYTES ((size_t)1 << 20)

/* ---- reads ---- */

uint64_t replica_clock_ns(void)
{
	return clock_ns(CLOCK_BOOTTIME);
}

static int barrier(struct replica *replica, struct cell_call *call)
{
	uint64_t began_ns = replica_clock_ns(), until_ms;
	struct logs_position position;
	int r = logs_barrier(call, &replica->follower.log, &position);

	if (r < 0 && (r == CELL_ABORTED || cell_call_is_cancelled(call)))
		return replica_restate(replica, call, r);
	/* Any other error is of this node's consensus, which starts again. */
	if (r < 0)
		return REPLICA_ELSEWHERE;
	until_ms = clock_ms(CLOCK_MONOTONIC) + CATCH_UP_MS;
	while (r == 0 && replica->follower.is_following && !replica->is_applying_pieces &&
	       replica->follower.applied < position.index &&
	       clock_ms(CLOCK_MONOTONIC) < until_ms)
		r = condition_wait_ms(&replica->news, call, CATCH_UP_MS);
	if (r < 0)
		return r;
	if (!replica->follower.is_following || replica->follower.applied < position.index)
		return REPLICA_ELSEWHERE;
	replica->fresh_ns = began_ns;
	return 0;
}

/* All who wait together share one barrier, and its failure. */
int route_catch_up(struct replica *replica, struct cell_call *call, uint64_t since_ns)
{
	int r = 0;

	while (r == 0 && replica->follower.is_following && replica->fresh_ns < since_ns) {
		if (replica->has_barrier) {
			r = condition_wait(&replica->news, call);
			if (r == 0 && replica->lagged_ns >= since_ns)
				r = REPLICA_ELSEWHERE;
			continue;
		}
		replica->has_barrier = true;
		r = barrier(replica, call);
		replica->has_barrier = false;
		if (r == REPLICA_ELSEWHERE)
			replica->lagged_ns = replica_clock_ns();
		condition_wake(&replica->news);
	}
	return r == 0 && !replica->follower.is_following ? REPLICA_ELSEWHERE : r;
}

void route_note_relayed(struct replica *replica, const struct request *request, int status)
{
	struct relayed *relayed = &replica->relayed;
	const struct table_committed *committed = request->out;

	if (request->op != OP_COMMIT || status != 0) {
		relayed->other_ns = replica_clock_ns();
		return;
	}
	/* The copy has the earlier ones. After a restore, their versions would be too high.
	 */
	if (replica->fresh_ns > relayed->version_ns)
		relayed->version = 0;
	relayed->version = MAX(relayed->version, committed->version);
	relayed->version_ns = replica_clock_ns();
}

static bool has_version(struct replica *replica, uint64_t version)
{
	struct cell_error ignored;
	const struct view *view;
	struct record_meta head;

	return replica->copy && reader_view(replica->copy->reader, &view, &ignored) == 0 &&
	       serve_head(view, &head, &ignored) == 0 && head.version >= version;
}

static uint64_t ns_before(uint64_t age_ms)
{
	const uint64_t now_ns = replica_clock_ns(), age_ns = age_ms * 1000000;

	return now_ns > age_ns ? now_ns - age_ns : 1;
}

/* For a causal read, the copy must have all that was committed before this time. May wait. */
static uint64_t causal_since_ns(struct replica *replica, struct cell_call *call)
{
	const struct relayed relayed = replica->relayed;
	const uint64_t since_ns = MAX(ns_before(CAUSAL_AGE_MS), relayed.other_ns + 1);
	const uint64_t until_ms = clock_ms(CLOCK_MONOTONIC) + RELAYED_MS;

	while (replica->fresh_ns <= relayed.version_ns &&
	       !has_version(replica, relayed.version)) {
		if (replica->fresh_ns < since_ns || clock_ms(CLOCK_MONOTONIC) >= until_ms ||
		    condition_wait_ms(&replica->news, call, RELAYED_MS) < 0)
			return replica_clock_ns();
	}
	return since_ns;
}

static int read_here(struct replica *replica, struct cell_call *call,
		     const struct request *request)
{
	uint64_t since_ns = ns_before(request->max_age_ms);
	cell_cleanup(database_unrefp) struct database *db = NULL;
	int r = 0;

	if (request->came_ns)
		since_ns = MIN(since_ns, request->came_ns);
	if (request->is_causal)
		since_ns = MIN(since_ns, causal_since_ns(replica, call));
	if (!replica->copy || replica->fresh_ns < since_ns)
		r = route_catch_up(replica, call, since_ns);
	if (r == 0)
		r = keys_await(replica, call);
	if (r)
		return r;
	if (replica->fresh_ns < since_ns || replica->audit.differs)
		return REPLICA_ELSEWHERE;
	db = database_ref(replica->copy);
	r = database_serve(db, call, request);
	if (r == CELL_UNAVAILABLE && db->is_retired)
		return REPLICA_CUT;
	return r;
}

/* ---- writes ---- */

static bool writes_rows(const struct request *request)
{
	const struct table_commit_request *commit = NULL;

	if (request->op == OP_COMMIT)
		commit = request->in;
	if (request->op == OP_PART)
		commit = ((const struct split_part *)request->in)->commit;
	return commit && commit->n_writes;
}

/* A node that gets another label keeps its copy until a member in the region takes it. */
static int home_check(struct replica *replica, struct cell_call *call,
		      const struct request *request)
{
	if (!replica->home || !writes_rows(request))
		return 0;
	return peers_check_home(replica->context->peers, call, replica->home);
}

/* Several requests may find at once that DB needs its first key. Each is then repeated. */
static int serve_with_key(struct replica *replica, struct database *db,
			  struct cell_call *call, const struct request *request)
{
	const uint64_t demands = atomic_load(&db->pulse->demands);
	const uint64_t seals = atomic_load(&db->pulse->seal);
	const int r = database_serve(db, call, request);

	if (r != CELL_UNAVAILABLE || atomic_load(&db->pulse->demands) == demands)
		return r;
	return keys_provide(replica, db, call, seals) ?: database_serve(db, call, request);
}

/*
 * An answer counts if this node still led after the request came. An entry proves that, if it
 * was sent since then and committed. Else a barrier does.
 */
static int write_here(struct replica *replica, struct cell_call *call,
		      const struct request *request)
{
	uint64_t lead = atomic_load(&replica->lead), n_appends = replica->n_appends;
	cell_cleanup(database_unrefp) struct database *db = NULL;
	struct cell_error refusal;
	int r, proof = 0;

	if (!lead)
		return REPLICA_ELSEWHERE;
	r = home_check(replica, call, request);
	/* The other holders may be at home, and one of them will lead. */
	if (r == CELL_FAILED_PRECONDITION && replica->follower.place.n_holders > 1)
		r = REPLICA_ELSEWHERE;
	if (r == 0)
		r = keys_await(replica, call);
	if (r)
		return r;
	if (writes_rows(request))
		traffic_count(&replica->traffic, &replica->follower.place,
			      request->forwarder ?: replica->follower.self);
	db = database_ref(replica->copy);
	r = serve_with_key(replica, db, call, request);
	if (r < 0 && cell_call_is_cancelled(call))
		return r;
	if (r == CELL_RESOURCE_EXHAUSTED && follower_report_room(&replica->follower, call))
		return REPLICA_ELSEWHERE;
	if (r == CELL_UNAVAILABLE)
		return atomic_load(&replica->lead) == lead ? r : REPLICA_ELSEWHERE;
	if (replica->confirmed <= n_appends) {
		refusal = *cell_error(call);
		proof = route_catch_up(replica, call, replica_clock_ns());
		if (proof == 0)
			*cell_error_slot(call) = refusal;
	}
	if (proof == 0 && atomic_load(&replica->lead) != lead &&
	    (r < 0 || replica->confirmed <= n_appends))
		return REPLICA_ELSEWHERE;
	return proof ?: r;
}

int route_here(struct replica *replica, struct cell_call *call, const struct request *request)
{
	return operations[request->op].is_write ? write_here(replica, call, request)
						: read_here(replica, call, request);
}

/* ---- other nodes ---- */

/* A stale read needs no leader. */
static int read_anywhere(struct replica *replica, struct cell_call *call,
			 const struct request *request)
{
	int r = REPLICA_ELSEWHERE;

	for (size_t i = 0; r == REPLICA_ELSEWHERE && i < replica->follower.place.n_holders;
	     i++)
		if (!replica_is_self(replica, replica->follower.place.holders[i]))
			r = forward_to(replica, call, replica->follower.place.holders[i],
				       request);
	return r;
}

int replica_peek(struct replica *replica, struct cell_call *call,
		 const struct request *request)
{
	int r = read_here(replica, call, request);

	if (r == REPLICA_ELSEWHERE)
		r = read_anywhere(replica, call, request);
	if (r == REPLICA_ELSEWHERE)
		return cell_refuse(call, CELL_UNAVAILABLE, "no copy of '%s' answers",
				   replica->name);
	return r;
}

/* Locate also waits for a leader, and refuses at once if this node reaches no majority. */
static int try_leader(struct replica *replica, struct cell_call *call,
		      const struct request *request)
{
	bool is_known = replica->follower.is_following ? *replica->follower.place.leader
						       : replica->located_ms != 0;
	int r = 0;

	if (!is_known)
		r = replica_locate(replica, call);
	if (r < 0)
		return r;
	if (!*replica->follower.place.leader ||
	    replica_is_self(replica, replica->follower.place.leader))
		r = REPLICA_ELSEWHERE;
	else
		r = forward_to(replica, call, replica->follower.place.leader, request);
	if (r > 0)
		replica->located_ms = 0;
	return r;
}

static int try_once(struct replica *replica, struct cell_call *call,
		    const struct request *request)
{
	const struct operation *operation = &operations[request->op];
	int r = route_here(replica, call, request);

	if (r != REPLICA_ELSEWHERE)
		return r;
	if (!operation->is_stream)
		memset(request->out, 0, operation->out->size);
	if (request->max_age_ms && !operation->is_write)
		r = read_anywhere(replica, call, request);
	if (r == REPLICA_ELSEWHERE)
		return try_leader(replica, call, request);
	return r;
}

static int cluster_serve(struct replica *replica, struct cell_call *call,
			 const struct request *request)
{
	struct cell_arena_mark mark = cell_mark(call);
	uint64_t until_ms = 0, pause_ms = AGAIN_MS;

	for (;;) {
		int r = try_once(replica, call, request);

		if (r != REPLICA_ELSEWHERE)
			return r;
		if (!until_ms)
			until_ms = clock_ms(CLOCK_MONOTONIC) + PATIENCE_MS;
		if (clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return cell_refuse(
				call, CELL_UNAVAILABLE,
				"no copy of the database '%s' answers (see: cell db replicas)%s%s",
				replica->name, *replica->trouble.text ? ": " : "",
				replica->trouble.text);
		cell_rewind(call, mark);
		r = cell_sleep_ms(call, pause_ms);
		if (r < 0)
			return r;
		if (pause_ms < AGAIN_MAX_MS)
			pause_ms *= 2;
	}
}

/* ---- a node without a mesh ---- */

static const char *alone_dir(const struct replica *replica, struct cell_call *call)
{
	return cell_arena_printf(cell_arena(call), "%s/alone/%s", replica->context->dir,
				 replica->name);
}

static int alone_open(struct replica *replica, struct cell_call *call)
{
	struct database_options options = {
		.dir = alone_dir(replica, call),
		.journal_bytes = replica_is_shard(replica) ? SHARD_JOURNAL_BYTES : 0,
	};

	if (!options.dir)
		return no_memory(cell_error_slot(call), "a path");
	/* An empty database must not stand in for the rows of that copy. */
	if (path_exists(replica->dir))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the rows of '%s' belong to a cluster that this node has left; "
			"join it again, or found one (run: cell deploy consensus)",
			replica->name);
	return database_open(&replica->alone, replica->context, call, &options);
}

static int alone_serve(struct replica *replica, struct cell_call *call,
		       const struct request *request)
{
	cell_cleanup(database_unrefp) struct database *db = NULL;
	int r = home_check(replica, call, request);

	if (r == 0 && !replica->alone) {
		r = task_lock_take(&replica->opening, call);
		if (r < 0)
			return r;
		r = replica->alone ? 0 : alone_open(replica, call);
		task_lock_release(&replica->opening);
	}
	if (r < 0)
		return r;
	db = database_ref(replica->alone);
	return database_serve(db, call, request);
}

/*
 * A transaction may be prepared in the lone database. The cluster would acknowledge its
 * decision without knowing it, and txn would forget that decision.
 */
static int alone_check(struct replica *replica, struct cell_call *call)
{
	const char *dir;

	if (!replica->has_left_alone && (dir = alone_dir(replica, call)))
		replica->has_left_alone = !path_exists(dir);
	if (replica->has_left_alone)
		return 0;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the rows of '%s' are moving into the cluster", replica->name);
}

int replica_serve(struct replica *replica, struct cell_call *call,
		  const struct request *request)
{
	struct replicas *all = replica->all;
	int r = all->on_use(all->on_use_self, call, replica, &replica->fences, request);

	if (r == 0 && !replica->follower.is_following)
		r = peers_cluster(replica->context->peers, call);
	if (r == PEERS_ALONE)
		return alone_serve(replica, call, request);
	if (r < 0)
		return r;
	if (replica->alone)
		database_retire(cell_steal(&replica->alone));
	if ((request->op == OP_PART || request->op == OP_SETTLE) &&
	    (r = alone_check(replica, call)) < 0)
		return r;
	if (request->op == OP_WATCH)
		return watch_resumed(replica, call, request, cluster_serve);
	r = cluster_serve(replica, call, request);
	if (r == REPLICA_CUT)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the copy of '%s' that was read is lost", replica->name);
	return r;
}

int replica_read_own(struct replica *replica, struct cell_call *call,
		     const struct request *request)
{
	cell_cleanup(database_unrefp) struct database *db = NULL;
	const char *dir = alone_dir(replica, call);

	if (!dir)
		return -ENOMEM;
	if (replica->copy) {
		db = database_ref(replica->copy);
		return database_serve(db, call, request);
	}
	if (!path_exists(dir))
		return 0;
	/* With a cluster, the mover has the folder. */
	if (peers_cluster(replica->context->peers, call) == 0)
		return alone_check(replica, call);
	return alone_serve(replica, call, request);
}

int replica_read_copy(struct replica *replica, struct cell_call *call,
		      const struct request *request, struct database **ret)
{
	uint64_t since_ns = replica_clock_ns();
	int r = replica_serve(replica, call, request);
	bool is_fresh = replica->fresh_ns >= since_ns && !replica->audit.differs;

	*ret = replica->alone;
	if (!*ret && is_fresh)
		*ret = replica->copy;
	return r;
}
