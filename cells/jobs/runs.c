/* Reading and changing the runs of one job. */
#include "client/history.h"
#include "jobs.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/text.h>
#include <stdio.h>

/* In one commit, with their requests. */
#define PAUSE_RUNS 8
/* During an outage, each failure causes another count. */
#define GIVEN_UP_MAX 100

struct cell_cursor runs_scan(struct cell_call *call, const struct job *job, uint32_t state,
			     uint64_t limit, enum reading how)
{
	const struct run bound = { .job = job->stored,
				   .state = state,
				   .due = cell_time_now() };
	const struct cell_scan scan = {
		.key = RUN_BY_DUE,
		.from = &bound,
		.n_from = 2,
		.to = &bound,
		.n_to = how & READ_PAST ? 3 : 2,
		.is_backwards = how & READ_BACKWARDS,
		.limit = limit,
	};

	return cell_table_scan(call, job->queue->tables.runs, &scan);
}

struct cell_cursor runs_scan_states(struct cell_call *call, const struct job *job,
				    uint32_t first, uint32_t last)
{
	const struct run from = { .job = job->stored, .state = first };
	const struct run to = { .job = job->stored, .state = last };
	const struct cell_scan scan = {
		.key = RUN_BY_DUE, .from = &from, .n_from = 2, .to = &to, .n_to = 2
	};

	return cell_table_scan(call, job->queue->tables.runs, &scan);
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

int runs_collect(struct cell_call *call, struct cell_cursor cursor, enum reading how,
		 struct runs *ret_runs)
{
	struct runs runs = { 0 };
	int err;

	for (struct run *row; (row = cell_cursor_next(&cursor));) {
		struct run *copy = array_push(cell_arena(call), runs.items, runs.n);

		if (!(how & READ_BODIES))
			row->n_input = row->n_output = 0;
		if (!copy || !run_copy(cell_arena(call), row, copy)) {
			(void)cell_cursor_end(&cursor);
			return no_memory(cell_error_slot(call), "%zu runs", runs.n);
		}
	}
	err = cell_cursor_end(&cursor);
	if (err)
		return err;
	*ret_runs = runs;
	return 0;
}

int runs_read(struct cell_call *call, const struct job *job, uint32_t state, uint64_t limit,
	      enum reading how, struct runs *ret_runs)
{
	return runs_collect(call, runs_scan(call, job, state, limit, how), how, ret_runs);
}

int runs_count(struct cell_call *call, const struct job *job, uint32_t state, uint64_t *ret_n)
{
	struct cell_cursor cursor = runs_scan(call, job, state, 1, READ_HEADS);

	return cell_cursor_count(&cursor, ret_n);
}

int runs_count_unfinished(struct cell_call *call, const struct job *job, uint64_t *ret_n)
{
	const int err = queue_tables(job->queue, call);
	struct cell_cursor cursor;

	*ret_n = 0;
	if (err)
		return err;
	cursor = runs_scan_states(call, job, JOBS_STATE_WAITING, JOBS_STATE_PAUSED);
	return cell_cursor_count(&cursor, ret_n);
}

int runs_count_given_up(struct cell_call *call, const struct cell_table *runs,
			const char *stored, const struct job_policy *policy,
			struct given_up *ret)
{
	const bool needs_rows = policy->kind == KIND_WORKFLOW || policy->kind == KIND_GONE;
	const struct run bound = { .job = stored, .state = JOBS_STATE_FAILED };
	const struct cell_scan scan = {
		.key = RUN_BY_DUE,
		.from = &bound,
		.n_from = 2,
		.to = &bound,
		.n_to = 2,
		.is_backwards = needs_rows,
		.limit = needs_rows ? 0 : 1,
	};
	struct cell_cursor cursor = cell_table_scan(call, runs, &scan);
	struct given_up found = { 0 };
	int err;

	if (!needs_rows) {
		ret->may_be_more = false;
		return cell_cursor_count(&cursor, &ret->n);
	}
	for (const struct run *run;
	     !found.may_be_more && (run = cell_cursor_next(&cursor));) {
		if (!policy_is_given_up(policy, run))
			continue;
		if (!found.n)
			(void)snprintf(found.newest, sizeof found.newest, "%s", run->id);
		found.may_be_more = ++found.n == GIVEN_UP_MAX;
	}
	err = cell_cursor_end(&cursor);
	if (!err)
		*ret = found;
	return err;
}

int runs_count_retries(struct cell_call *call, const struct job *job, uint64_t *ret_n)
{
	struct cell_cursor cursor = runs_scan(call, job, JOBS_STATE_WAITING, 0, READ_HEADS);

	*ret_n = 0;
	for (const struct run *run; (run = cell_cursor_next(&cursor));)
		*ret_n += run->attempts > 0;
	return cell_cursor_end(&cursor);
}

/* The arguments of a change, for cell_atomically(). */
struct change {
	struct job *job;
	const char *id;
	uint64_t token;
	struct outcome outcome;
	bool is_made, is_forced;
	struct step_names *repeats;
};

static int steps_count(struct cell_call *call, const struct tables *tables, const char *key,
		       uint32_t *ret_n)
{
	/* A withdrawal is no progress. */
	const struct step bound = { .run = key, .kind = STEP_UNDO };
	const struct cell_scan scan = {
		.from = &bound, .n_from = 1, .to = &bound, .n_to = 2, .limit = 1
	};
	struct cell_cursor cursor = cell_table_scan(call, tables->steps, &scan);
	uint64_t n = 0;
	int err = cell_cursor_count(&cursor, &n);

	*ret_n = (uint32_t)n;
	return err;
}

static int settle(struct cell_call *call, void *userdata)
{
	struct change *change = userdata;
	const struct job *job = change->job;
	const struct tables *tables = &job->queue->tables;
	struct run run;
	int err = job_run_get(call, job, change->id, &run);

	change->is_made = false;
	if (err == CELL_NOT_FOUND)
		return 0;
	if (err)
		return err;
	if (run.token != change->token)
		return 0;
	if (job->policy.kind == KIND_WORKFLOW) {
		if (run.state == JOBS_STATE_RUNNING)
			err = steps_count(call, tables, run.key, &change->outcome.n_steps);
		if (!err)
			err = ending_complete(call, job, &run, &change->outcome)
				      ?: cut_settle(call, job, &run, &change->outcome);
	}
	if (err)
		return err;
	change->is_made = run.state == JOBS_STATE_RUNNING;
	if (change->is_made)
		policy_settle(&job->policy, &run, &change->outcome, cell_time_now());
	if (!cut_mark_settled(job, &run) && !change->is_made)
		return 0;
	return cell_table_put(call, tables->runs, &run);
}

/* A workflow stores its own end, and a run that is done stays so. */
static bool is_done(struct cell_call *call, const struct job *job, const char *id,
		    uint64_t token)
{
	struct run run;

	return job->policy.kind == KIND_WORKFLOW &&
	       job_run_get(causal_call(call), job, id, &run) == 0 && run.token == token &&
	       run.state == JOBS_STATE_DONE && !run.is_cancelled;
}

int runs_settle(struct cell_call *call, struct job *job, const char *id, uint64_t token,
		const struct outcome *outcome)
{
	struct change change = { .job = job, .id = id, .token = token, .outcome = *outcome };
	char quoted[2][2 * CELL_ERROR_TEXT_MAX];
	int err;

	if (is_done(call, job, id, token))
		return 0;
	err = cell_atomically(causal_call(call), settle, &change);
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

int steps_delete(struct cell_call *call, const struct tables *tables, const char *key,
		 size_t *n_rows)
{
	struct step *steps = NULL;
	size_t n = 0;
	int err;

	/* The cell's own queue has no workflows. */
	if (strcmp(tables->runs->store, JOBS_CELL) == 0)
		return 0;
	err = cell_jobs_steps_load(call, tables, key, &steps, &n);
	for (size_t i = 0; !err && i < n; i++)
		err = cell_table_delete(call, tables->steps, &steps[i]);
	*n_rows += n;
	return err;
}

/* Whether STEP is a call that has succeeded, and was not undone. */
static bool has_effect(const struct history *history, const struct step *step)
{
	return step->kind == STEP_CALL && !step->status &&
	       !cell_jobs_history_find(history, STEP_UNDO, step->name, step->count);
}

static void step_names_add(struct step_names *names, const char *name)
{
	const size_t len = strlen(names->text);
	char item[RUN_NAME_MAX + sizeof "''"];

	(void)snprintf(item, sizeof item, "'%s'", name);
	if (strstr(names->text, item) || strstr(names->text, "..."))
		return;
	if (len + strlen(item) + sizeof ", , ..." > sizeof names->text)
		strcpy(item, "...");
	(void)snprintf(names->text + len, sizeof names->text - len, "%s%s", len ? ", " : "",
		       item);
}

int run_find_repeats(struct cell_call *call, const struct job *job, const struct run *run,
		     struct step_names *names)
{
	struct step *steps = NULL;
	size_t n = 0;
	int err;

	if (job->policy.kind != KIND_WORKFLOW ||
	    (run->state != JOBS_STATE_FAILED && run->state != JOBS_STATE_CANCELLED))
		return 0;
	err = cell_jobs_steps_load(call, &job->queue->tables, run->key, &steps, &n);
	if (err)
		return err;
	for (size_t i = 0; i < n; i++) {
		/* Without an undo, a step of Cell's libraries only asks how a request stands.
		 */
		if (!steps[i].has_undo && starts_with(steps[i].name, "cell_"))
			continue;
		if (has_effect(&(struct history){ .steps = steps, .n_steps = n }, &steps[i]))
			step_names_add(names, steps[i].name);
	}
	return 0;
}

/* The name of a step whose effect a forced cancel has left; or NULL. */
static const char *step_left(const struct history *history)
{
	const struct step *begun = cell_jobs_history_unfinished(history);

	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *it = &history->steps[i];

		if (it->has_undo && has_effect(history, it))
			return it->name;
	}
	return begun ? begun->text : NULL;
}

#define RETRY_REFUSAL                                                                        \
	"a retry of run '%.40s' needs --force, as it would repeat an effect under a new "    \
	"jobs_key(): "

static int effects_check(struct cell_call *call, const struct job *job, const struct run *run)
{
	const char *owed, *left;
	struct step *steps = NULL;
	size_t n = 0;
	int err = cut_describe(call, job, run, &owed);

	if (err)
		return err;
	if (*owed)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, RETRY_REFUSAL "%s",
				   run->id, owed);
	err = cell_jobs_steps_load(call, &job->queue->tables, run->key, &steps, &n);
	if (err)
		return err;
	left = step_left(&(struct history){ .steps = steps, .n_steps = n });
	if (left)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   RETRY_REFUSAL "step '%s' was not undone", run->id, left);
	return 0;
}

/* A workflow that has ended starts anew, since undos may have taken back its steps. */
static int retry(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	const struct job *job = change->job;
	const struct tables tables = job_tables(job);
	bool starts_anew;
	struct run run;
	int err = cell_jobs_run_get(call, &tables, job->stored, change->id, &run);

	if (err)
		return err;
	starts_anew = run_has_ended(&run);
	if (run.state == JOBS_STATE_RUNNING || run.state == JOBS_STATE_DONE ||
	    (*run.waits_for && !starts_anew))
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "run '%s' of %s has not failed; `cell jobs show` shows it",
				   run.id, job->name);
	if (starts_anew) {
		run.waits_for = "";
		run.is_cancelled = false;
		run.n_signals = run.n_steps = 0;
	}
	if (starts_anew && job->policy.kind == KIND_WORKFLOW) {
		if (change->is_forced)
			err = cut_forgive(call, job, &run);
		else
			err = effects_check(call, job, &run);
		if (!err)
			err = run_find_repeats(call, job, &run, change->repeats)
				      ?: steps_delete(call, &tables, run.key, &(size_t){ 0 });
		if (err)
			return err;
		run.key = cell_jobs_key_new(call);
		if (!run.key)
			return cell_error(call)->code;
	}
	run.attempts = 0;
	run_move(&run, JOBS_STATE_WAITING, cell_time_now());
	if (starts_anew)
		(void)cut_mark_settled(job, &run);
	return cell_table_put(call, job->queue->tables.runs, &run);
}

int runs_retry(struct cell_call *call, struct job *job, const char *id, bool is_forced,
	       struct step_names *repeats)
{
	struct change change = {
		.job = job, .id = id, .is_forced = is_forced, .repeats = repeats
	};

	return cell_atomically(call, retry, &change);
}

struct pausing {
	struct job *job;
	enum kind kind;
	const struct cell_error *why;
	size_t n; /* in the last commit */
};

static int pause_some(struct cell_call *call, void *userdata)
{
	struct pausing *pausing = userdata;
	const struct job *job = pausing->job;
	const uint32_t state =
		pausing->kind == KIND_WORKFLOW ? JOBS_STATE_PAUSED : JOBS_STATE_FAILED;
	struct runs runs;
	int err = runs_read(call, job, JOBS_STATE_WAITING, PAUSE_RUNS, READ_BODIES, &runs);

	if (err)
		return err;
	pausing->n = runs.n;
	for (size_t i = 0; i < runs.n; i++) {
		struct run *run = &runs.items[i];

		run_move(run, state, cell_time_now());
		run->waits_for = "";
		run_set_error(run, pausing->why->code, pausing->why->text);
		err = cell_table_put(call, job->queue->tables.runs, run);
		if (err)
			return err;
	}
	return 0;
}

static int pause_commit(struct cell_call *call, void *pausing)
{
	return cell_atomically(call, pause_some, pausing);
}

int runs_pause(struct cell_call *call, struct job *job, enum kind kind,
	       const struct cell_error *why)
{
	struct pausing pausing = { .job = job, .kind = kind, .why = why, .n = PAUSE_RUNS };
	int err = queue_tables(job->queue, call);

	while (!err && pausing.n == PAUSE_RUNS)
		err = cell_call_apart(call, pause_commit, &pausing);
	return err;
}
