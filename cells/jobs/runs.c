/* Reading and changing the runs of one job. */
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>

/* In one commit, with their requests. */
#define PAUSE_RUNS     8
#define SWEEP_RUNS     64 /* of each state, in one transaction */
#define SWEEP_ROWS_MAX 10000
#define SWEEP_REST_US  CELL_TIME_SECOND /* so that runs expire in batches */

static struct cell_cursor runs_scan(struct cell_call *call, const struct job *job,
				    uint32_t state, uint64_t limit, enum reading how)
{
	const struct run bound = { .job = job->stored,
				   .state = state,
				   .due = cell_time_now() };
	const unsigned n_to = how & READ_PAST ? 3 : 2;

	return cell_table_scan(call, job->book->tables.runs,
			       &(struct cell_scan){ RUN_BY_DUE, &bound, 2, &bound, n_to,
						    .is_backwards = how & READ_BACKWARDS,
						    .limit = limit });
}

bool run_copy(struct cell_arena *arena, const struct run *from, struct run *to)
{
	*to = *from;
	to->job = cell_arena_strdup(arena, from->job);
	to->id = cell_arena_strdup(arena, from->id);
	to->key = cell_arena_strdup(arena, from->key);
	to->node = cell_arena_strdup(arena, from->node);
	to->waits_for = cell_arena_strdup(arena, from->waits_for);
	to->error = cell_arena_strdup(arena, from->error);
	to->input = arena_copy(arena, from->input, from->n_input);
	to->output = arena_copy(arena, from->output, from->n_output);
	to->trace = arena_copy(arena, from->trace, from->n_trace);
	return to->job && to->id && to->key && to->node && to->waits_for && to->error &&
	       to->input && to->output && to->trace;
}

int runs_read(struct cell_call *call, const struct job *job, uint32_t state, uint64_t limit,
	      enum reading how, struct run **ret_runs, size_t *ret_n)
{
	struct cell_cursor cursor = runs_scan(call, job, state, limit, how);
	struct run *runs = NULL, *row, *copy;
	size_t n = 0;
	int err = 0, end;

	while (!err && (row = cell_cursor_next(&cursor))) {
		if (!(how & READ_BODIES))
			row->n_input = row->n_output = 0;
		copy = array_push(cell_arena(call), runs, n);
		if (!copy || !run_copy(cell_arena(call), row, copy))
			err = no_memory(cell_error_slot(call), "%zu runs", n);
	}
	end = cell_cursor_end(&cursor);
	if (err || end)
		return err ?: end;
	*ret_runs = runs;
	*ret_n = n;
	return 0;
}

int runs_count(struct cell_call *call, const struct job *job, uint32_t state, uint64_t *ret_n)
{
	struct cell_cursor cursor = runs_scan(call, job, state, 1, READ_HEADS);

	return cell_cursor_count(&cursor, ret_n);
}

int runs_count_unfinished(struct cell_call *call, const struct job *job, uint64_t *ret_n)
{
	uint64_t n = 0;
	int err = book_tables(job->book, call);

	*ret_n = 0;
	for (uint32_t state = JOBS_STATE_WAITING; !err && state <= JOBS_STATE_PAUSED;
	     state++) {
		err = runs_count(call, job, state, &n);
		*ret_n += n;
	}
	return err;
}

/* The arguments of a change, for cell_atomically(). */
struct change {
	struct job *job;
	const char *id;
	uint64_t token;
	struct outcome outcome;
	bool is_made;
};

static int steps_count(struct cell_call *call, const struct tables *tables, const char *key,
		       uint32_t *ret_n)
{
	const struct step bound = { .run = key };
	struct cell_cursor cursor =
		cell_table_scan(call, tables->steps,
				&(struct cell_scan){ 0, &bound, 1, &bound, 1, .limit = 1 });
	uint64_t n = 0;
	int err = cell_cursor_count(&cursor, &n);

	*ret_n = (uint32_t)n;
	return err;
}

static int settle(struct cell_call *call, void *userdata)
{
	struct change *change = userdata;
	const struct job *job = change->job;
	const struct tables *tables = &job->book->tables;
	struct run run;
	int err = cell_jobs_run_get(call, tables, job->stored, change->id, &run);

	change->is_made =
		!err && run.state == JOBS_STATE_RUNNING && run.token == change->token;
	if (!change->is_made)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (job->policy.kind == KIND_WORKFLOW)
		err = steps_count(call, tables, run.key, &change->outcome.n_steps);
	policy_settle(&job->policy, &run, &change->outcome, cell_time_now());
	return err ?: cell_table_put(call, tables->runs, &run);
}

int runs_settle(struct cell_call *call, struct job *job, const char *id, uint64_t token,
		const struct outcome *outcome)
{
	struct change change = { job, id, token, .outcome = *outcome };
	int err = cell_atomically(call, settle, &change);
	char quoted[2][2 * CELL_ERROR_TEXT_MAX];

	if (err || !change.is_made || !outcome->was_sent || !outcome->code)
		return err;
	if (outcome->was_interrupted) {
		cell_log(CELL_LOG_INFO, "runs", "attempt_interrupted", "job=%s id=\"%s\"",
			 job->name, cell_log_quote(quoted[0], sizeof *quoted, id));
		return 0;
	}
	job->n_failures++;
	cell_log(CELL_LOG_WARN, "runs", "attempt_failed",
		 "job=%s id=\"%s\" status=%s reason=\"%s\"", job->name,
		 cell_log_quote(quoted[0], sizeof *quoted, id),
		 cell_status_name(outcome->code),
		 cell_log_quote(quoted[1], sizeof *quoted, outcome->text));
	return 0;
}

/* *N_ROWS counts them. */
static int steps_delete(struct cell_call *call, const struct job *job, const char *key,
			size_t *n_rows)
{
	const struct tables *tables = &job->book->tables;
	struct step *steps = NULL;
	size_t n = 0;
	int err =
		*job->book->program ? cell_jobs_steps_load(call, tables, key, &steps, &n) : 0;

	for (size_t i = 0; !err && i < n; i++)
		err = cell_table_delete(call, tables->steps, &steps[i]);
	*n_rows += n;
	return err;
}

/* A workflow that has ended was undone, so it starts anew. */
static int retry(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	const struct job *job = change->job;
	struct run run;
	int err = cell_jobs_run_get(call, &job->book->tables, job->stored, change->id, &run);

	if (err)
		return err;
	if (run.state == JOBS_STATE_RUNNING || run.state == JOBS_STATE_DONE || *run.waits_for)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "run '%s' of %s has not failed; `cell jobs show` shows it",
				   run.id, job->name);
	if (run_has_ended(&run)) {
		run.is_cancelled = false;
		run.n_signals = run.n_steps = 0;
	}
	if (run_has_ended(&run) && job->policy.kind == KIND_WORKFLOW) {
		err = steps_delete(call, job, run.key, &(size_t){ 0 });
		if (!err && !(run.key = cell_jobs_key_new(call)))
			err = cell_error(call)->code;
	}
	run.attempts = 0;
	run_move(&run, JOBS_STATE_WAITING, cell_time_now());
	return err ?: cell_table_put(call, job->book->tables.runs, &run);
}

int runs_retry(struct cell_call *call, struct job *job, const char *id)
{
	return cell_atomically(call, retry, &(struct change){ job, .id = id });
}

struct pausing {
	struct job *job;
	const struct cell_error *why;
	size_t n; /* in the last commit */
};

static int pause_some(struct cell_call *call, void *userdata)
{
	struct pausing *pausing = userdata;
	const struct job *job = pausing->job;
	const uint32_t state =
		job->policy.kind == KIND_WORKFLOW ? JOBS_STATE_PAUSED : JOBS_STATE_FAILED;
	struct run *runs = NULL;
	int err = runs_read(call, job, JOBS_STATE_WAITING, PAUSE_RUNS, READ_BODIES, &runs,
			    &pausing->n);

	for (size_t i = 0; !err && i < pausing->n; i++) {
		run_move(&runs[i], state, cell_time_now());
		runs[i].waits_for = "";
		run_blame(&runs[i], pausing->why->code, pausing->why->text);
		err = cell_table_put(call, job->book->tables.runs, &runs[i]);
	}
	return err;
}

static int pause_commit(struct cell_call *call, void *pausing)
{
	return cell_atomically(call, pause_some, pausing);
}

int runs_pause(struct cell_call *call, struct job *job, const struct cell_error *why)
{
	struct pausing pausing = { .job = job, .why = why, .n = PAUSE_RUNS };
	int err = book_tables(job->book, call);

	while (!err && pausing.n == PAUSE_RUNS)
		err = cell_call_apart(call, pause_commit, &pausing);
	return err;
}

struct sweep {
	const struct job *job;
	const struct run *runs;
	size_t n, n_done;
};

static int sweep_some(struct cell_call *call, void *userdata)
{
	struct sweep *sweep = userdata;
	const struct job *job = sweep->job;
	size_t n_rows = 0;
	int err = 0;

	for (sweep->n_done = 0;
	     !err && sweep->n_done < sweep->n && n_rows < SWEEP_ROWS_MAX;) {
		const struct run *expired = &sweep->runs[sweep->n_done++];
		struct run run;

		err = cell_table_get(call, job->book->tables.runs, RUN_BY_ID, expired, &run);
		if (err == CELL_NOT_FOUND)
			err = 0;
		else if (!err && run.state == expired->state && run.due == expired->due)
			err = steps_delete(call, job, run.key, &n_rows)
				      ?: cell_table_delete(call, job->book->tables.runs,
							   &run);
	}
	return err;
}

int runs_sweep(struct cell_call *call, const struct job *job, int64_t *ret_next)
{
	struct jobs *all = job->book->all;
	int err = mesh_clock_start(&all->clock, all->root)
			  ?: mesh_clock_await(&all->clock, call);
	const int64_t earliest = mesh_clock_earliest(&all->clock), now = cell_time_now();
	/* A clock that is ahead must not shorten the time. */
	const int64_t keep_us = job->policy.keep_us + (now - earliest);
	int64_t next = RUN_NEVER;

	for (uint32_t state = JOBS_STATE_DONE; !err && state <= JOBS_STATE_CANCELLED;
	     state++) {
		struct sweep sweep = { .job = job };
		struct run *runs = NULL;
		size_t n = 0;
		int64_t at;

		err = runs_read(call, job, state, SWEEP_RUNS + 1, READ_HEADS, &runs, &n);
		while (sweep.n < n && sweep.n < SWEEP_RUNS &&
		       runs[sweep.n].due <= now - keep_us)
			sweep.n++;
		sweep.runs = runs;
		if (sweep.n)
			err = cell_atomically(call, sweep_some, &sweep);
		if (err || sweep.n_done == n)
			continue;
		at = runs[sweep.n_done].due + keep_us;
		at = at > now && at < now + SWEEP_REST_US ? now + SWEEP_REST_US : at;
		next = at < next ? at : next;
	}
	*ret_next = next;
	return err;
}
