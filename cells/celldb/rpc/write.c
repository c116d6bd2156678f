/* Commits, their parts, decisions and serial numbers: jobs for the writing thread. */
#include "../engine/branch.h"
#include "../engine/part.h"
#include "../storage/numbers.h"
#include "sequence_cache.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/table/turn.h>

/*
 * Numbers that are taken from the store at once, so that one insert in so many waits for it.
 */
#define NUMBERS_PER_BLOCK 100
/* A commit of more rows is a large one. */
#define LARGE_ROWS 10000

int serve_keep_rows(struct cell_arena *arena, const struct cell_bytes **rows, size_t n,
		    struct cell_error *err)
{
	struct cell_bytes *copy = cell_arena_calloc(arena, n, sizeof *copy);

	for (size_t i = 0; copy && i < n; i++) {
		const struct cell_bytes *row = &(*rows)[i];
		uint8_t *at = arena_copy(arena, row->at, row->len);

		if (!at)
			return no_memory(err, "an answer");
		copy[i] = (struct cell_bytes){ .len = row->len, .at = at };
	}
	if (!copy)
		return no_memory(err, "an answer");
	*rows = copy;
	return 0;
}

int serve_job(struct job **ret, struct cell_call *call, job_fn *run,
	      const struct request *request, size_t out_size)
{
	int r = job_new(ret, call, run, operations[request->op].in, request->in, out_size);

	if (r == 0)
		job_set_peer(*ret, &request->peer);
	return r;
}

static int run_commit(struct engine *engine, struct job *job)
{
	struct table_committed *out = job->out;
	int r = engine_commit(engine, &job->peer, job->in, out, job->scratch, &job->err);

	if (r < 0)
		return r;
	return serve_keep_rows(&job->arena, &out->rows, out->n_rows, &job->err);
}

/* A short request may cascade to many rows. */
static int run_small_commit(struct engine *engine, struct job *job)
{
	int r;

	engine->rows_max = LARGE_ROWS;
	r = run_commit(engine, job);
	engine->rows_max = DRAFT_ROWS_MAX;
	return r;
}

static bool is_unhurried(const struct cell_call *call, const struct request *request)
{
	const struct table_commit_request *in = request->in;

	for (size_t i = 0; i < in->n_tables; i++)
		if (!hint_is_given(call, HINT_UNHURRIED, request->peer.cell,
				   in->tables[i].name))
			return false;
	return in->n_writes > 0;
}

static int commit_by(struct database *db, struct cell_call *call,
		     const struct request *request, job_fn *run)
{
	struct table_committed *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, run, request, sizeof *out);

	if (r < 0)
		return r;
	job->is_plain_commit = true;
	job->is_unhurried = is_unhurried(call, request);
	r = job_wait(&job, db->group, call);
	if (r < 0)
		return r;
	*out = *(const struct table_committed *)job->out;
	return serve_keep_rows(cell_arena(call), &out->rows, out->n_rows,
			       cell_error_slot(call));
}

static int commit_by_size(struct database *db, struct cell_call *call,
			  const struct request *request)
{
	const struct table_commit_request *in = request->in;
	int r;

	if (!db->commit_large)
		return commit_by(db, call, request, run_commit);
	if (in->n_writes <= LARGE_ROWS) {
		r = commit_by(db, call, request, run_small_commit);
		if (r != DRAFT_OUTGROWN)
			return r;
	}
	r = db->commit_large(db, call, request);
	if (r != BRANCH_DECLINED)
		return r;
	return commit_by(db, call, request, run_commit);
}

int serve_commit(struct database *db, struct cell_call *call, const struct request *request)
{
	int r = turns_before_commit(&db->turns, call, request->in);

	if (r == 0)
		r = commit_by_size(db, call, request);
	turns_after_commit(&db->turns, request->in, r);
	return r;
}

static int run_nothing(struct engine *, struct job *)
{
	return 0;
}

/* The holder must see all commits that did not wait for it, or it would lose once more. */
static int table_turn_take(struct database *db, struct cell_call *call,
			   const struct request *request)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = turns_take(&db->turns, call, request->in);

	/* Those that waited for the last holder go first. */
	if (r == 0)
		r = cell_sleep_ms(call, 1);
	if (r == 0)
		r = serve_job(&job, call, run_nothing, request, sizeof(struct table_turned));
	return r < 0 ? r : job_wait(&job, db->group, call);
}

int serve_turn(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_turn *in = request->in;
	const struct catalog_version *version;
	const struct view *view;
	int r;

	if (in->table)
		r = reader_view(db->reader, &view, cell_error_slot(call));
	else
		r = cell_refuse(call, CELL_INVALID_ARGUMENT, "of which table?");
	if (r == 0)
		r = catalog_find(view->catalog, view->txn, in->table, &request->peer,
				 &version, cell_error_slot(call));
	if (r == 0 && request->op == OP_TAKE_TURN && turn_is_of_table(in))
		return catalog_check_write(&request->peer, version->table,
					   cell_error_slot(call))
			       ?: table_turn_take(db, call, request);
	if (r == 0 && request->op == OP_TAKE_TURN)
		return turns_take(&db->turns, call, in);
	if (r == 0)
		turns_leave(&db->turns, in->ticket);
	return r;
}

static int run_prepare(struct engine *engine, struct job *job)
{
	return engine_prepare(engine, &job->peer, job->in, job->out, &job->arena, &job->err);
}

int serve_prepare(struct database *db, struct cell_call *call, const struct request *request)
{
	struct table_prepared *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	const struct table_prepared *done;
	int r = serve_pause(db, call)
			?: serve_job(&job, call, run_prepare, request, sizeof *out);

	if (r == 0)
		r = job_wait(&job, db->group, call);
	if (r < 0)
		return r;
	done = job->out;
	out->n_rows = done->n_rows;
	out->rows = done->rows;
	return serve_keep_rows(cell_arena(call), &out->rows, out->n_rows,
			       cell_error_slot(call));
}

static int run_decide(struct engine *engine, struct job *job)
{
	return engine_decide(engine, &job->peer, job->in, job->out, &job->arena, &job->err);
}

static int run_settle(struct engine *engine, struct job *job)
{
	return engine_decide(engine, NULL, job->in, job->out, &job->arena, &job->err);
}

int serve_decide(struct database *db, struct cell_call *call, const struct request *request)
{
	struct table_decided *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, request->op == OP_SETTLE ? run_settle : run_decide,
			  request, sizeof *out);

	if (r == 0)
		r = job_wait(&job, db->group, call);
	if (r == 0)
		*out = *(const struct table_decided *)job->out;
	return r;
}

static int run_part(struct engine *engine, struct job *job)
{
	return engine_part(engine, &job->peer, job->in, job->out, &job->arena, &job->err);
}

int serve_part(struct database *db, struct cell_call *call, const struct request *request)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	const struct split_part *in = request->in;
	struct cell_bytes copy;
	int r = 0;

	if (in->step == SPLIT_PART_STEP_PREPARE)
		r = serve_pause(db, call);
	if (r == 0)
		r = serve_job(&job, call, run_part, request, sizeof(struct split_promise));
	if (r == 0)
		r = job_wait(&job, db->group, call);
	if (r < 0)
		return r;
	copy = message_encode(cell_arena(call), &split_promise_type, job->out);
	if (!copy.at)
		return no_memory(cell_error_slot(call), "an answer");
	return split_promise_type.decode(request->out, copy.at, copy.len, 0, cell_arena(call),
					 cell_error_slot(call));
}

static int run_fence(struct engine *engine, struct job *job)
{
	return engine_fence(engine, job->in, &job->err);
}

int serve_fence(struct database *db, struct cell_call *call, const struct request *request)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = serve_job(&job, call, run_fence, request, sizeof(struct split_tokens));

	if (r < 0)
		return r;
	job->passes_gate = true;
	return job_wait(&job, db->group, call);
}

/* ---- numbers ---- */

static int run_next(struct engine *engine, struct job *job)
{
	const struct table_next_request *in = job->in;
	struct table_next_reply *out = job->out;

	return engine_next(engine, &job->peer, in, in->n, &out->first, &job->arena,
			   &job->err);
}

/* 1 if a row that somebody numbered himself has one of the numbers from FIRST on. */
static int is_taken(struct cell_call *call, const struct view *view,
		    const struct catalog_table *table, const struct table_next_request *in,
		    int64_t first)
{
	int column = schema_column_by_number(table->schema, in->column);
	int64_t taken;
	int r;

	if (column < 0)
		return 1;
	r = numbers_taken(view, table, (size_t)column, first, false, &taken, cell_arena(call),
			  cell_error_slot(call));
	return r < 0 ? r : r == 0 && taken - first < (int64_t)in->n;
}

int serve_next(struct database *db, struct cell_call *call, const struct request *request)
{
	const struct table_next_request *in = request->in;
	struct table_next_reply *out = request->out;
	struct cell_error *err = cell_error_slot(call);
	cell_cleanup(job_freep) struct job *job = NULL;
	struct table_next_request more = *in;
	const struct catalog_version *version;
	const struct view *view;
	uint32_t table;
	int r;

	if (!in->table || in->n == 0 || in->n > SERVE_NUMBERS_MAX)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"%u serial numbers requested; name a table and ask for 1 to %d",
			in->n, SERVE_NUMBERS_MAX);
	r = reader_view(db->reader, &view, err);
	if (r == 0)
		r = catalog_find(view->catalog, view->txn, in->table, &request->peer,
				 &version, err);
	if (r == 0)
		r = catalog_check_write(&request->peer, version->table, err);
	if (r < 0)
		return r;
	table = version->table->id;
	if (sequences_take(db->sequences, table, in->column, in->n, &out->first)) {
		r = is_taken(call, view, version->table, in, out->first);
		if (r <= 0)
			return r;
		sequences_drop(db->sequences, table, in->column);
	}
	more.n = in->n < NUMBERS_PER_BLOCK ? NUMBERS_PER_BLOCK : in->n;
	r = serve_job(&job, call, run_next,
		      &(struct request){ .op = OP_NEXT, .peer = request->peer, .in = &more },
		      sizeof *out);
	if (r == 0)
		r = job_wait(&job, db->group, call);
	if (r < 0)
		return r;
	out->first = ((const struct table_next_reply *)job->out)->first;
	sequences_keep(db->sequences, table, in->column, out->first + in->n, more.n - in->n);
	return 0;
}
