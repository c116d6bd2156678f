/* The start and the end of an attempt, and the undoing of a run that has failed. */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/permanent.h>
#include <stdlib.h>
#include <string.h>

static void on_end(void *state)
{
	cell_arena_deinit(&((struct attempt *)state)->arena);
}

static int on_txn_end(struct cell_call *, void *state, int err)
{
	struct attempt *attempt = state;

	if (err)
		attempt->is_committed = false;
	return err;
}

static const struct cell_slot slot = { .size = sizeof(struct attempt),
				       .on_end = on_end,
				       .on_txn_end = on_txn_end };

struct attempt *cell_jobs_attempt(const struct cell_call *call)
{
	return cell_slot_find(call, &slot);
}

struct cell_error cell_jobs_error(const struct cell_call *call, int err)
{
	struct cell_error error = *cell_error(call);

	if (error.code != err)
		(void)cell_fail(&error, CELL_UNKNOWN, "%s", cell_status_name(err));
	error.code = cell_status_from_wire(cell_status_to_wire(err));
	cell_personal_redact(call, error.text);
	(void)cell_jobs_error_text(&error);
	return error;
}

int cell_jobs_halt(struct cell_call *call, struct attempt *attempt, enum halt halt,
		   const char *format, ...)
{
	va_list args;

	va_start(args, format);
	if (!attempt->halt) {
		attempt->halt = halt;
		(void)cell_failv(&attempt->why,
				 halt == HALT_PAUSE ? CELL_FAILED_PRECONDITION
						    : CELL_UNAVAILABLE,
				 format, args);
	}
	va_end(args);
	return cell_refuse_as(call, CELL_ORIGIN_OTHER, attempt->why.code, "%s",
			      attempt->why.text);
}

bool cell_jobs_may_pass(struct cell_call *call, int err)
{
	return cell_jobs_is_transient(err) && !cell_error_is_permanent(call, err);
}

/* The cell `jobs` counts in the same way: a stored step begins the count anew. */
bool cell_jobs_may_retry(struct cell_call *call, const struct attempt *attempt, int err)
{
	const uint32_t attempts = attempt->n_stored ? 1 : attempt->run.attempts;

	if (cell_call_is_cancelled(call))
		return true;
	return cell_jobs_may_pass(call, err) && attempts <= attempt->retries;
}

/* ---- writing ---- */

/* The run as it is now, if it is still this attempt's. */
static int run_fetch(struct cell_call *call, struct attempt *attempt, struct run *run)
{
	int err = cell_jobs_run_get(call, &attempt->tables, attempt->run.job, attempt->run.id,
				    run);

	if (err)
		return err;
	if (run->state != JOBS_STATE_RUNNING || run->token != attempt->run.token)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "run '%s' of %s is no longer this attempt's", run->id,
				   attempt->tables.job_name);
	if (run->is_cancelled)
		attempt->run.is_cancelled = true;
	return 0;
}

static int step_put(struct cell_call *call, const struct attempt *attempt, struct step *step)
{
	struct step copy;

	step->run = attempt->run.key;
	step->at = cell_time_now();
	if (!step->shape)
		step->shape = "";
	if (!step->text)
		step->text = "";
	if (step->kind == STEP_AWAIT || step->kind == STEP_PENDING ||
	    step->kind == STEP_BEGUN)
		return cell_table_put(call, attempt->tables.steps, step);
	/* An earlier commit that seemed to fail may have stored it. An insert changes its
	 * row. */
	copy = *step;
	return cell_table_insert(call, attempt->tables.steps, &copy);
}

static int store(struct cell_call *call, void *step)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct run run;

	return run_fetch(causally(call), attempt, &run) ?: step_put(call, attempt, step);
}

int cell_jobs_store(struct cell_call *call, struct step *step)
{
	return cell_atomically(cell_to_default(call), store, step);
}

/* ---- the start ---- */

static uint64_t token_of(struct cell_call *call)
{
	const char *text = cell_call_value(call, RUN_VALUE_TOKEN) ?: "";

	return strtoull(text + strspn(text, RUN_NAMED_PREFIX), NULL, 10);
}

int cell_jobs_workflow_begin(struct cell_call *call, const char *job, uint32_t retries)
{
	struct attempt *attempt = cell_slot_get(call, &slot);
	struct step *steps = NULL;
	struct run run;
	size_t n = 0;
	int err;

	if (!attempt)
		return -ENOMEM;
	if (cell_txn_depth(call))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"the workflow %s cannot run inside a transaction; take it out "
			"of the service with db::persist",
			job);
	on_end(attempt);
	*attempt = (struct attempt){
		.run = { .id = jobs_id(call), .token = token_of(call) },
		.retries = retries,
	};
	err = cell_jobs_open(call, job, &attempt->tables, &attempt->names);
	if (err)
		return err;
	attempt->run.job = name_first(attempt->names, NAME_OF_JOB, job);
	/* The run comes first. A signal between the two then wakes it once too often. */
	err = run_fetch(call, attempt, &run);
	if (err)
		return err;
	err = cell_jobs_steps_load(causally(call), &attempt->tables, run.key, &steps, &n);
	if (err)
		return err;
	if (!cell_jobs_history_init(&attempt->history, &attempt->arena, steps, n))
		return cell_refuse(call, -ENOMEM, "no memory for %zu steps", n);
	attempt->run = run;
	attempt->may_finish_step = run_has_note(&run, RUN_NOTE_IN_STEP);
	attempt->has_begun = cell_jobs_history_find(&attempt->history, STEP_BEGUN, "", 1);
	attempt->failure = cell_jobs_history_find(&attempt->history, STEP_FAILURE, "", 1);
	for (size_t i = 0; i < n; i++)
		if (steps[i].kind == STEP_PENDING)
			attempt->has_pending = true;
	return 0;
}

/* ---- undoing ---- */

static int decode(struct cell_call *call, const struct cell_message_type *type,
		  const uint8_t *bytes, size_t len, void **ret_message)
{
	*ret_message = NULL;
	if (!type)
		return 0;
	*ret_message = cell_arena_alloc(cell_arena(call), type->size);
	if (!*ret_message)
		return cell_refuse(call, -ENOMEM, "no memory for a %s", type->name);
	return cell_personal_decode(call, type,
				    (struct cell_bytes){ .at = bytes, .len = len },
				    *ret_message);
}

static int undo_one(struct cell_call *call, void *userdata)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	const struct step_call *step = userdata;
	struct step row = { .kind = STEP_UNDO,
			    .name = step->row.name,
			    .count = step->row.count };
	void *in, *out;
	int err = decode(call, step->in_type, step->input.at, step->input.len, &in);

	if (err)
		return err;
	err = decode(call, step->out_type, step->row.output, step->row.n_output, &out);
	if (err)
		return err;
	attempt->keyed = &row;
	err = step->undo(call, in, out);
	attempt->keyed = NULL;
	if (err)
		return err;
	return store(call, &row);
}

/* From the first undo on, the run must not go forward again. So its failure is stored. */
static void failure_store(struct cell_call *call, struct attempt *attempt,
			  const struct cell_error *error, struct cell_bytes origin)
{
	struct step row = { .kind = STEP_FAILURE,
			    .name = "",
			    .count = 1,
			    .status = cell_status_to_wire(error->code),
			    .text = error->text,
			    .n_output = origin.len,
			    .output = origin.at };

	if (cell_jobs_store(call, &row) < 0)
		(void)cell_jobs_halt(call, attempt, HALT_RETRY, "storing its failure: %s",
				     cell_error(call)->text);
	attempt->n_stored++;
}

static void undo_halt(struct cell_call *call, struct attempt *attempt, const char *name,
		      int err)
{
	const enum halt halt =
		cell_jobs_may_retry(call, attempt, err) ? HALT_RETRY : HALT_PAUSE;

	(void)cell_jobs_halt(call, attempt, halt, "the undo of step '%s' fails: %s", name,
			     cell_jobs_error(call, err).text);
}

static void withdraw_all(struct cell_call *call, struct attempt *attempt)
{
	const int err = cell_jobs_pending_withdraw(call, attempt);

	if (!err)
		return;
	(void)cell_jobs_halt(call, attempt,
			     cell_jobs_may_retry(call, attempt, err) ? HALT_RETRY
								     : HALT_PAUSE,
			     "it cannot take back the request of a step: %s",
			     cell_jobs_error(call, err).text);
}

static void undo_all(struct cell_call *call, struct attempt *attempt,
		     const struct cell_error *error, struct cell_bytes origin)
{
	const struct step *missed = cell_jobs_history_unvisited(&attempt->history);

	if (missed)
		(void)cell_jobs_halt(
			call, attempt, HALT_PAUSE,
			"step '%s' needs its undo, but the workflow has failed before "
			"it came to that step: %s",
			missed->name, error->text);
	else if ((attempt->to_undo || attempt->has_pending) && !attempt->failure)
		failure_store(call, attempt, error, origin);
	if (attempt->has_pending && !attempt->halt)
		withdraw_all(call, attempt);
	/* Steps inside an undo are plain calls. */
	attempt->depth = 2;
	for (struct step_call *it = attempt->to_undo; it && !attempt->halt; it = it->next) {
		int err;

		if (cell_jobs_history_find(&attempt->history, STEP_UNDO, it->row.name,
					   it->row.count))
			continue;
		err = cell_atomically(call, undo_one, it);
		if (err)
			undo_halt(call, attempt, it->row.name, err);
		attempt->n_stored++;
	}
}

/* ---- the end ---- */

struct ending {
	struct cell_error error;
	struct cell_bytes output; /* the result, or the error's origin */
	bool meets_cancel;        /* so nothing is stored */
};

static int wait_begin(struct cell_call *call, struct attempt *attempt, struct run *run)
{
	const bool is_await = attempt->wait.kind == STEP_AWAIT;
	const bool has_news =
		run->is_cancelled || (is_await && run->n_signals != attempt->run.n_signals);

	run_move(run, JOBS_STATE_WAITING, has_news ? cell_time_now() : attempt->wait.until);
	run_set_error(run, 0, NULL);
	run->attempts = 0;
	run->n_output = 0;
	run->waits_for =
		cell_arena_printf(cell_arena(call), "%s%s",
				  is_await ? RUN_AWAITS : RUN_SLEEPS, attempt->wait.name);
	if (!run->waits_for)
		return cell_refuse(call, -ENOMEM, "no memory to wait");
	if (!attempt->is_wait_new)
		return 0;
	return step_put(call, attempt, &attempt->wait);
}

static enum jobs_state final_state(const struct run *run, int code)
{
	if (!code)
		return JOBS_STATE_DONE;
	if (code == CELL_CANCELLED && run->is_cancelled)
		return JOBS_STATE_CANCELLED;
	return JOBS_STATE_FAILED;
}

/* An attempt that stores its end is in no step. */
static int begun_delete(struct cell_call *call, const struct attempt *attempt)
{
	const struct step row = {
		.run = attempt->run.key, .kind = STEP_BEGUN, .name = "", .count = 1
	};
	const int err =
		attempt->has_begun ? cell_table_delete(call, attempt->tables.steps, &row) : 0;

	return err == CELL_NOT_FOUND ? 0 : err;
}

static int ending_store(struct cell_call *call, void *userdata)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct ending *ending = userdata;
	const int code = ending->error.code;
	struct run run;
	int err = run_fetch(causally(call), attempt, &run);

	if (err)
		return err;
	/* To undo the others after a last step such as shipping would give the goods away. */
	ending->meets_cancel =
		run.is_cancelled && !code && !attempt->halt && !attempt->is_irreversible;
	if (ending->meets_cancel)
		return 0;
	if (attempt->halt == HALT_WAIT) {
		err = wait_begin(call, attempt, &run);
		if (err)
			return err;
	} else if (attempt->halt == HALT_PAUSE) {
		run_move(&run, JOBS_STATE_PAUSED, cell_time_now());
		run_set_error(&run, attempt->why.code, cell_jobs_error_text(&attempt->why));
		run.n_output = 0;
	} else {
		run_move(&run, final_state(&run, code), cell_time_now());
		run_set_error(&run, code, ending->error.text);
		run.output = ending->output.at;
		run.n_output = ending->output.len;
		(void)run_note_late_cancel(&run);
	}
	return begun_delete(call, attempt)
		       ?: cell_table_put(call, attempt->tables.runs, &run);
}

/* What it means that the workflow has returned ERR. This may halt the attempt. */
static void ending_find(struct cell_call *call, struct attempt *attempt, const void *out,
			int err, struct ending *ending)
{
	if (attempt->failure) {
		(void)cell_fail(&ending->error,
				cell_status_from_wire(attempt->failure->status), "%s",
				attempt->failure->text);
		ending->output.at = attempt->failure->output;
		ending->output.len = attempt->failure->n_output;
	} else if (attempt->was_refused) {
		(void)cell_fail(&ending->error, CELL_CANCELLED, "the run was cancelled");
	} else if (err) {
		bool is_given_up = cell_jobs_may_pass(call, err);

		ending->error = cell_jobs_error(call, err);
		if (ending->error.code == attempt->step_error && !attempt->has_step_given_up)
			is_given_up = false;
		ending->output =
			cell_jobs_origin_encode(&attempt->arena, cell_error_origin(call, err),
						ending->error.text, is_given_up);
		if (ending->error.code != attempt->step_error &&
		    cell_jobs_may_retry(call, attempt, err))
			(void)cell_jobs_halt(call, attempt, HALT_RETRY, "%s",
					     ending->error.text);
	} else if (cell_jobs_seal(call, &attempt->arena,
				  out ? cell_call_method(call)->out : NULL, out,
				  &ending->output) < 0) {
		(void)cell_jobs_halt(call, attempt, halt_for(cell_error(call)->code),
				     "its result: %s", cell_error(call)->text);
	}
}

/* Undo the steps if ERR calls for that, and store the end. */
static int ending_make(struct cell_call *call, struct attempt *attempt, const void *out,
		       int err, struct ending *ending)
{
	*ending = (struct ending){ 0 };
	if (!attempt->halt)
		ending_find(call, attempt, out, err, ending);
	if (!attempt->halt && ending->error.code)
		undo_all(call, attempt, &ending->error, ending->output);
	if (attempt->halt == HALT_RETRY)
		return 0;
	return cell_atomically(call, ending_store, ending);
}

int cell_jobs_workflow_end(struct cell_call *call, void *out, int err)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct ending ending;

	err = ending_make(call, attempt, out, err, &ending);
	if (!err && ending.meets_cancel) {
		attempt->was_refused = true;
		err = ending_make(call, attempt, out, 0, &ending);
	}
	if (err)
		return err;
	/* To the wrappers further out, a wait is a success. */
	if (attempt->halt == HALT_WAIT) {
		if (out)
			memset(out, 0, cell_call_method(call)->out->size);
		return 0;
	}
	if (attempt->halt)
		ending.error = attempt->why;
	if (!ending.error.code)
		return 0;
	err = cell_refuse_as(call, CELL_ORIGIN_OTHER, ending.error.code, "%s",
			     ending.error.text);
	return attempt->halt ? err : cell_permanent(call, err);
}
