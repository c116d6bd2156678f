/*
 * A large commit, while other writers go on. They wait for one short job at a time.
 *
 * 1. Its tables are locked, and a job waits for those that the writer has already.
 * 2. Another thread checks the commit, and writes it into a branch of the store.
 * 3. Its changes go to all copies as pieces, in ordinary transactions between the others.
 * 4. One transaction deletes the pieces, and its entry tells each copy to apply them first.
 *    The leader merges its branch instead. This is the commit.
 *
 * Before step 4 nobody sees anything of it. If it never comes, the next transaction deletes
 * the pieces. A snapshot and a restarted copy have the pieces, since they are in the store.
 */
#include "inside.h"

#include "../engine/branch.h"
#include "../rpc/serve.h"
#include "../storage/backfills.h"
#include "../storage/pieces.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/thread.h>
#include <malloc.h>
#include <sys/param.h>

/* The pieces of one transaction. They take three bursts. */
#define STEP_BYTES (24 * PIECE_BYTES)
/* The store needs room for the pieces, and for some times as many bytes of pages. */
#define ROOM_FACTOR 6

struct stage {
	struct database *db;
	struct cell_call *call;
	const struct request *request;
	struct branch *branch; /* the last job takes it over */
	struct spool spool;
	struct cell_bytes changes;
	uint64_t index; /* of the log, before the first piece */
	/* Of the other thread: */
	struct cell_arena scratch; /* of the draft; it stays after a refusal */
	struct cell_arena arena;   /* of the rows of the answer */
	struct cell_error err;
};

static struct replica *replica_of(const struct database *db)
{
	return cell_container_of(db->engine->options.log, struct replica, writer.log);
}

static void branch_free(void *branch)
{
	if (branch)
		branch_close(branch);
	free(branch);
}

static int own_job_new(struct job **ret, struct stage *stage, job_fn *run, size_t out_size)
{
	const int r = job_new(ret, stage->call, run, NULL, NULL, out_size);

	if (r == 0)
		(*ret)->passes_gate = true;
	return r;
}

/* ---- 1: the start ---- */

struct start {
	struct branch_base base;
	bool has_prepared; /* a prepared transaction changes a locked table */
};

static bool has_prepared(const struct engine *engine, const struct table_lock *lock)
{
	for (const struct participant *it = participants_first(engine->participants); it;
	     it = it->next)
		for (size_t i = 0; i < it->record.n_changes; i++)
			if (table_lock_has(lock, it->record.changes[i].table))
				return true;
	return false;
}

/* JOB->in is a copy of the lock. */
static int run_start(struct engine *engine, struct job *job)
{
	const struct table_lock *lock = job->in;
	struct backfills all;
	const int r = backfills_read(&engine->txn, 0, job->scratch, &all, &job->err);

	if (r < 0)
		return r;
	if (engine->meta.generation != lock->generation)
		return cell_fail(&job->err, BRANCH_DECLINED, "a migration came just before");
	for (size_t i = 0; i < all.n; i++)
		if (backfill_is_live(&all.at[i]) && table_lock_has(lock, all.at[i].table))
			return cell_fail(&job->err, BRANCH_DECLINED,
					 "its table has a backfill");
	*(struct start *)job->out =
		(struct start){ branch_base_read(engine), has_prepared(engine, lock) };
	return 0;
}

static int start(struct stage *stage)
{
	struct database *db = stage->db;
	struct table_lock lock = { .generation = db->table_lock.generation,
				   .n_tables = db->table_lock.n_tables };
	cell_cleanup(job_freep) struct job *job = NULL;
	const struct start *started;
	int r = own_job_new(&job, stage, run_start, sizeof *started);

	if (r < 0)
		return r;
	/* Alone, it comes after the end of each earlier transaction. */
	job->is_solo = true;
	lock.tables = arena_copy(&job->arena, db->table_lock.tables,
				 lock.n_tables * sizeof *lock.tables);
	job->in = arena_copy(&job->arena, &lock, sizeof lock);
	if (!lock.tables || !job->in)
		return no_memory(cell_error_slot(stage->call), "a job");
	r = job_wait(&job, db->group, stage->call);
	if (r < 0)
		return r;
	started = job->out;
	stage->branch->base = started->base;
	stage->index = atomic_load(&replica_of(db)->stored);
	if (!started->has_prepared)
		table_lock_allow_decisions(&db->table_lock);
	return 0;
}

/* ---- 2: on another thread ---- */

static int run_build(void *userdata)
{
	struct stage *stage = userdata;
	const struct request *request = stage->request;
	struct table_committed *out = request->out;
	struct cell_error *err = &stage->err;
	int r = branch_open(stage->branch, stage->db->engine, stage->db->keys, change_add,
			    &stage->spool, err);

	if (r < 0)
		return BRANCH_DECLINED;
	r = branch_commit(stage->branch, &request->peer, request->in, out, &stage->scratch,
			  err);
	if (r < 0)
		return r;
	r = serve_keep_rows(&stage->arena, &out->rows, out->n_rows, err);
	cell_arena_reset(&stage->scratch);
	cell_arena_trim(&stage->scratch);
	if (r == 0 && spool_read(&stage->spool, &stage->changes, err) < 0)
		return BRANCH_DECLINED;
	return r;
}

static int build_await(struct cell_call *call, void *stage)
{
	return thread_run(call, run_build, stage);
}

static int build(struct stage *stage)
{
	struct table_committed *out = stage->request->out;
	struct cell_call *call = stage->call;
	/* A client that gives up must not make the loop wait for the thread. */
	int r = cell_call_apart(call, build_await, stage);
	const struct engine *engine = stage->branch->engine;

	if (r == 0)
		return serve_keep_rows(cell_arena(call), &out->rows, out->n_rows,
				       cell_error_slot(call));
	r = cell_refuse(call, r, "%s", stage->err.text);
	if (engine && engine->violation.table)
		(void)cell_error_add_detail(call, &table_violation_type, &engine->violation);
	return r;
}

/* ---- 3: the pieces ---- */

struct step {
	uint64_t index;
	uint32_t first;
	struct cell_bytes bytes;
	uint64_t
		n_changes; /* its share of those that the commit adds to the log of changes */
};

static int run_step(struct engine *engine, struct job *job)
{
	const struct step *step = job->in;
	int r = 0;

	engine->is_dirty = engine->grows = engine->may_have_pieces = true;
	/* So each step trims its share of that log. */
	engine->added += step->n_changes;
	if (step->first == 0)
		r = pieces_delete(&engine->txn, &job->err);
	if (r == 0)
		r = pieces_put(&engine->txn, step->index, step->first, step->bytes,
			       &job->err);
	return r < 0 ? engine_spoil(engine, r) : 0;
}

static int step_send(struct stage *stage, size_t offset)
{
	const size_t len = MIN(stage->changes.len - offset, STEP_BYTES);
	struct step step = {
		.index = stage->index,
		.first = (uint32_t)(offset / PIECE_BYTES),
		.bytes.len = len,
		.n_changes = stage->branch->engine->added * len / stage->changes.len,
	};
	cell_cleanup(job_freep) struct job *job = NULL;
	const int r = own_job_new(&job, stage, run_step, 0);

	if (r < 0)
		return r;
	job->is_solo = true;
	step.bytes.at = arena_copy(&job->arena, stage->changes.at + offset, len);
	job->in = arena_copy(&job->arena, &step, sizeof step);
	if (!step.bytes.at || !job->in)
		return no_memory(cell_error_slot(stage->call), "a job");
	return job_wait(&job, stage->db->group, stage->call);
}

static int steps_send(struct stage *stage)
{
	int r = 0;

	if (cell_store_room(stage->db->store) < ROOM_FACTOR * (uint64_t)stage->changes.len)
		return cell_refuse(stage->call, BRANCH_DECLINED, "the store has little room");
	for (size_t offset = 0; r == 0 && offset < stage->changes.len; offset += STEP_BYTES)
		r = step_send(stage, offset);
	/* A deletion must work in a store that is nearly full. */
	return r == CELL_RESOURCE_EXHAUSTED ? BRANCH_DECLINED : r;
}

/* ---- 4: the commit ---- */

/* JOB->in is the key of the first piece. */
static int run_merge(struct engine *engine, struct job *job)
{
	struct cell_store_bytes piece;
	int r = cell_store_get(&engine->txn, layout_bytes(job->in), &piece, &job->err);

	if (r == CELL_STORE_ABSENT)
		return cell_fail(&job->err, BRANCH_DECLINED, "its pieces were deleted");
	if (r < 0)
		return r;
	return branch_merge(job->owned, engine, &job->err)
		       ?: pieces_delete(&engine->txn, &job->err);
}

static int merge(struct stage *stage)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	struct layout_key first;
	const int r = own_job_new(&job, stage, run_merge, 0);

	if (r < 0)
		return r;
	layout_piece(&first, stage->index, 0);
	job->is_solo = true;
	job->owned = cell_steal(&stage->branch);
	job->owned_free = branch_free;
	job->in = arena_copy(&job->arena, &first, sizeof first);
	if (!job->in)
		return no_memory(cell_error_slot(stage->call), "a job");
	return job_wait(&job, stage->db->group, stage->call);
}

/* ---- all of it ---- */

static int commit_locked(struct stage *stage)
{
	int r = start(stage) ?: build(stage);

	if (r < 0 || !stage->branch->engine->is_dirty)
		return r;
	atomic_store(&stage->db->engine->keeps_pieces, true);
	r = steps_send(stage) ?: merge(stage);
	atomic_store(&stage->db->engine->keeps_pieces, false);
	return r;
}

/* The client waits for the map, so it cannot fill the memory with one commit after another.
 */
static int run_finish(void *userdata)
{
	struct stage *stage = userdata;

	branch_free(stage->branch);
	spool_deinit(&stage->spool);
	cell_arena_deinit(&stage->scratch);
	cell_arena_deinit(&stage->arena);
	(void)cell_store_settle(stage->db->store, NULL);
	(void)malloc_trim(0);
	return 0;
}

static int finish_await(struct cell_call *call, void *stage)
{
	return thread_run(call, run_finish, stage);
}

static int commit(struct database *db, struct cell_call *call, const struct request *request)
{
	struct stage stage = { .db = db, .call = call, .request = request };
	int r;

	if (!keeper_all_know_pieces(replica_of(db), call))
		return cell_refuse(
			call, BRANCH_DECLINED,
			"a copy is of an earlier release, or has not answered yet");
	stage.branch = calloc(1, sizeof *stage.branch);
	if (!stage.branch)
		return no_memory(cell_error_slot(call), "a commit");
	r = table_lock_take(db, call, &request->peer, request->in);
	if (r < 0) {
		free(stage.branch);
		return r;
	}
	spool_init(&stage.spool, db->dir);
	cell_arena_init(&stage.scratch, 0);
	cell_arena_init(&stage.arena, 0);
	r = commit_locked(&stage);
	table_lock_release(db);
	(void)cell_call_apart(call, finish_await, &stage);
	return r;
}

int stage_commit(struct database *db, struct cell_call *call, const struct request *request)
{
	struct replica *replica = replica_of(db);
	char quoted[200];
	int r;

	replica->n_staged++;
	r = commit(db, call, request);
	replica->n_staged--;
	if (r == BRANCH_DECLINED)
		cell_log(CELL_LOG_INFO, "raft", "writers_wait", "database=%s reason=\"%s\"",
			 replica->name,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	return r;
}
