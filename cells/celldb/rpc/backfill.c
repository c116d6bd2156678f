/* The task that gives the writing thread one slice after the other, and those who wait for
 * it. */
#include "../engine/alter.h"
#include "serve.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <celldb.cell.h>

/* Between two looks of a migration that waits. */
#define LOOK_MS 10
/* Admin.Backfill reports its progress after so long. */
#define PROGRESS_MS 1000
/* After a failure the task rests so long. The health shows the failure a little longer. */
#define REST_MS    3000
#define TROUBLE_MS 10000

/* ---- jobs ---- */

static int run_start(struct engine *engine, struct job *job)
{
	return backfill_start(engine, job->in, job->scratch, &job->err);
}

static int run_step(struct engine *engine, struct job *job)
{
	return backfill_step(engine, job->out, job->scratch, &job->err);
}

static int run_give_up(struct engine *engine, struct job *job)
{
	const struct backfill_request *request = job->in;

	return backfill_give_up(engine, request ? request->table : 0, job->scratch,
				&job->err);
}

/* REQUEST is the job's input, or NULL. RET_IS_IDLE may be NULL. */
static int job_do(struct database *db, struct cell_call *call, job_fn *run,
		  const struct backfill_request *request, bool *ret_is_idle)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r = job_new(&job, call, run, NULL, NULL, sizeof *ret_is_idle);

	if (r < 0)
		return r;
	if (request) {
		job->in = backfill_request_copy(request, &job->arena);
		if (!job->in)
			return no_memory(cell_error_slot(call), "a job");
	}
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (r == 0 && ret_is_idle)
		*ret_is_idle = *(const bool *)job->out;
	return r;
}

/* ---- the task ---- */

static bool is_resting(const struct database *db)
{
	return clock_ms(CLOCK_MONOTONIC) < db->backfill.retry_at_ms;
}

static void failure_note(struct database *db, struct cell_call *call, int status)
{
	struct backfill_task *task = &db->backfill;

	(void)cell_fail(&task->failure, status, "a new column or index cannot be filled: %s",
			cell_error(call)->text);
	task->retry_at_ms = clock_ms(CLOCK_MONOTONIC) + REST_MS;
	health_set(&db->context->health, &task->trouble, "%s", task->failure.text);
	/* Other writes need the room. */
	if (status == CELL_RESOURCE_EXHAUSTED)
		(void)job_do(db, call, run_give_up, NULL, NULL);
}

/*
 * While others write, the slices rest as long as they work. The store then flushes half as
 * many pages at a time, and each write waits for that flush.
 */
static int slice_do(struct database *db, struct cell_call *call, bool *ret_is_idle)
{
	const uint64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	struct group_stats before, after;
	int r;

	group_stats(db->group, &before);
	r = job_do(db, call, run_step, NULL, ret_is_idle);
	if (r < 0 || *ret_is_idle || db->is_retired)
		return r;
	group_stats(db->group, &after);
	if (after.commits <= before.commits + 1 && !after.queued)
		return 0;
	return cell_sleep_ms(call, clock_ms(CLOCK_MONOTONIC) - began_ms);
}

static void slices_task(struct cell_call *call, void *userdata)
{
	struct database *db = userdata;
	bool is_idle = false;
	int r = 0;

	/* The next celldb goes on, so a drain need not wait. */
	cell_idle_begin(call);
	while (r == 0 && !is_idle && !db->is_retired && !cell_call_is_cancelled(call))
		r = slice_do(db, call, &is_idle);
	/* CELL_UNAVAILABLE: another node leads, and goes on. */
	if (r < 0 && r != CELL_UNAVAILABLE && !cell_call_is_cancelled(call))
		failure_note(db, call, r);
	cell_idle_end(call);
	db->backfill.is_running = false;
	database_unref(db);
}

static void task_start(struct database *db)
{
	if (db->backfill.is_running || !db->context->call || is_resting(db) ||
	    cell_spawn_task(db->context->call, slices_task, db) < 0)
		return;
	database_ref(db)->backfill.is_running = true;
}

bool backfill_comes_by(struct database *db, int64_t at_us)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct view *view;
	struct cell_error err;
	struct backfills all;

	if (*db->backfill.trouble.text)
		return true;
	if (reader_view(db->reader, &view, &err) < 0 ||
	    backfills_read(view->txn, 0, &arena, &all, &err) < 0)
		return false;
	for (size_t i = 0; i < all.n; i++)
		if (backfill_is_due(&all.at[i], (uint64_t)at_us))
			return true;
	return false;
}

void backfill_sweep(struct database *db)
{
	if (!db->backfill.is_running && backfill_comes_by(db, cell_time_now()))
		task_start(db);
}

void backfill_report(struct database *db)
{
	if (clock_ms(CLOCK_MONOTONIC) > db->backfill.retry_at_ms + TROUBLE_MS)
		health_clear(&db->context->health, &db->backfill.trouble);
}

/* ---- waiting ---- */

struct progress {
	bool is_filling;
	const char *text; /* in the call */
};

static int progress_read(struct database *db, struct cell_call *call,
			 const struct backfill_request *request, struct progress *ret)
{
	struct cell_error *err = cell_error_slot(call);
	const struct catalog_table *table;
	const struct view *view;
	struct backfills all;
	uint64_t rows = 0;
	int r = reader_view(db->reader, &view, err);

	if (r < 0)
		return r;
	table = catalog_by_id(view->catalog, request->table);
	if (table)
		r = apply_count(view, table, &rows, err);
	if (r == 0)
		r = backfills_read(view->txn, request->table, cell_arena(call), &all, err);
	if (r < 0)
		return r;
	*ret = (struct progress){ .text = "the filling has stopped" };
	for (size_t i = 0; i < all.n; i++)
		if (backfill_is_live(&all.at[i]) && backfill_is_for(&all.at[i], request)) {
			ret->is_filling = all.at[i].state == BACKFILL_FILLING;
			ret->text = backfill_print(&all.at[i], rows, cell_arena(call));
		}
	return ret->text ? 0 : no_memory(err, "a new index");
}

static int failure_check(const struct database *db, struct cell_call *call)
{
	const struct cell_error *failure = &db->backfill.failure;

	return is_resting(db) ? cell_refuse(call, failure->code, "%s", failure->text) : 0;
}

/* Start to fill the index, and wait for the end of that, but not beyond UNTIL_MS. */
static int await_until(struct database *db, struct cell_call *call,
		       const struct backfill_request *request, uint64_t until_ms,
		       struct progress *ret)
{
	const struct cell_arena_mark mark = cell_mark(call);
	int r = failure_check(db, call);

	if (r == 0)
		r = job_do(db, call, run_start, request, NULL);
	if (r < 0)
		return r;
	task_start(db);
	for (;;) {
		r = cell_sleep_ms(call, LOOK_MS);
		if (r == 0)
			r = failure_check(db, call);
		if (r == 0)
			r = progress_read(db, call, request, ret);
		/* The caller asks again, and so learns if this node leads no more. */
		if (r < 0 || !ret->is_filling || !db->backfill.is_running ||
		    clock_ms(CLOCK_MONOTONIC) >= until_ms)
			return r;
		cell_rewind(call, mark);
	}
}

int backfill_await(struct database *db, struct cell_call *call,
		   const struct backfill_request *request)
{
	struct progress progress;

	return await_until(db, call, request, UINT64_MAX, &progress);
}

struct discarding {
	struct database *db;
	struct backfill_request request;
};

static int discard_begin(struct cell_call *call, void *userdata)
{
	const struct discarding *it = userdata;

	return job_do(it->db, call, run_give_up, &it->request, NULL);
}

static bool is_removing(struct database *db, uint32_t table)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct view *view;
	struct cell_error err;
	struct backfills all;

	if (reader_view(db->reader, &view, &err) < 0 ||
	    backfills_read(view->txn, table, &arena, &all, &err) < 0)
		return false;
	for (size_t i = 0; i < all.n; i++)
		if (all.at[i].state == BACKFILL_REMOVING)
			return true;
	return false;
}

void backfill_discard(struct database *db, struct cell_call *call, uint32_t table)
{
	struct discarding it = { .db = db, .request.table = table };

	if (cell_call_apart(call, discard_begin, &it) < 0)
		return;
	task_start(db);
	while (db->backfill.is_running && is_removing(db, table))
		if (cell_sleep_ms(call, LOOK_MS) < 0)
			return;
}

/* An error leaves the transaction undone. */
static int run_plan(struct engine *engine, struct job *job)
{
	const struct celldb_backfill_request *in = job->in;
	const struct cell_bytes body = { .at = in->table, .len = in->n_table };
	int r = alter_plan_backfill(engine, &job->peer, body, job->out, &job->arena,
				    &job->err);

	return r < 0 ? r : CELL_CANCELLED;
}

int serve_backfill(struct database *db, struct cell_call *call, const struct request *request)
{
	struct celldb_backfill_reply *out = request->out;
	cell_cleanup(job_freep) struct job *job = NULL;
	const struct alter_report *report;
	struct progress progress;
	int r = serve_job(&job, call, run_plan, request, sizeof *report);

	if (r < 0)
		return r;
	job->is_solo = true;
	r = job_wait(&job, db->group, call);
	if (!job)
		return r;
	report = job->out;
	*out = (struct celldb_backfill_reply){ .progress = "", .refusal = "" };
	if (r == CELL_FAILED_PRECONDITION && report->refusals) {
		out->refusal = cell_arena_strdup(cell_arena(call), report->refusals->text);
		return out->refusal ? 0 : no_memory(cell_error_slot(call), "a refusal");
	}
	if (!report->missing.table)
		return r == CELL_CANCELLED ? 0 : r;
	r = await_until(db, call, &report->missing, clock_ms(CLOCK_MONOTONIC) + PROGRESS_MS,
			&progress);
	if (r == 0)
		out->progress = progress.text;
	return r;
}
