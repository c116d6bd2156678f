/* What a workflow passes: steps, sleeps and waits for a signal. */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/personal.h>
#include <string.h>

const char *jobs_id(struct cell_call *call)
{
	return cell_call_value(call, RUN_VALUE_ID) ?: "";
}

const char *cell_jobs_step_key(struct cell_call *call, const struct attempt *attempt,
			       const struct step *step)
{
	const uint64_t hash = hash_of(step->name, strlen(step->name));

	return cell_arena_printf(cell_arena(call), "%s-%016" PRIx64 "-%s%" PRIu32,
				 attempt->run.key, hash,
				 step->kind == STEP_UNDO ? "undo" : "", step->count);
}

const char *jobs_key(struct cell_call *call)
{
	const struct attempt *attempt = cell_jobs_attempt(call);
	size_t len = 0;
	const uint8_t *key = cell_call_idempotency_key(call, &len);

	if (!key || !*jobs_id(call))
		return "";
	if (attempt && attempt->keyed)
		return cell_jobs_step_key(call, attempt, attempt->keyed) ?: "";
	return cell_arena_strndup(cell_arena(call), (const char *)key, len) ?: "";
}

/* Find the place of the next step of this KIND and NAME. */
static int visit(struct cell_call *call, struct attempt *attempt, enum step_kind kind,
		 const char *name, struct step *ret_next, const struct step **ret_stored)
{
	if (attempt->halt)
		return cell_refuse_as(call, CELL_ORIGIN_OTHER, attempt->why.code, "%s",
				      attempt->why.text);
	if (cell_txn_depth(call))
		return cell_jobs_halt(
			call, attempt, HALT_PAUSE,
			"'%s' is called inside a transaction; put db::atomic on a "
			"step instead",
			name);
	if (!cell_jobs_history_visit(&attempt->history, kind, name, ret_next, ret_stored))
		return cell_jobs_halt(call, attempt, HALT_RETRY, "no memory for a step");
	return 0;
}

static int error_repeat(struct cell_call *call, const struct step *row)
{
	return cell_jobs_error_repeat(call, row->status, row->text, row->output,
				      row->n_output);
}

/* A deploy may have put another step in the place of the one that was cut. */
static bool may_be_cut(const struct attempt *attempt, const struct step *row)
{
	const struct step *begun = cell_jobs_history_unfinished(&attempt->history);

	if (row->kind != STEP_CALL)
		return false;
	if (!begun)
		return true;
	return strcmp(begun->text, row->name) == 0 && begun->until == row->count &&
	       begun_input_hash(begun) == row->input_hash;
}

/* Whether the run may do ROW, which it has not done before. */
static int progress_check(struct cell_call *call, struct attempt *attempt,
			  const struct step *row)
{
	const bool may_finish = attempt->may_finish_step && may_be_cut(attempt, row);
	const size_t n_others =
		attempt->run.n_signals +
		(cell_jobs_history_find(&attempt->history, STEP_BEGUN, "", 1) != NULL);

	if (attempt->failure)
		return error_repeat(call, attempt->failure);
	attempt->may_finish_step = false;
	attempt->was_refused = attempt->run.is_cancelled && !may_finish;
	if (attempt->was_refused)
		return cell_refuse(call, CELL_CANCELLED, "the run was cancelled");
	if (attempt->history.n_steps - n_others + attempt->n_stored >= RUN_STEPS_MAX)
		return cell_jobs_halt(
			call, attempt, HALT_PAUSE,
			"it has passed %d steps, which is the limit; let a long "
			"workflow start its successor",
			RUN_STEPS_MAX);
	return 0;
}

/* Store the outcome of ROW, which is the error ERR unless that is 0. */
static int outcome_store(struct cell_call *call, struct attempt *attempt, struct step *row,
			 int err)
{
	if (err) {
		const struct cell_error error = cell_jobs_error(call, err);
		/* The timeout of a wait is an answer. */
		const bool is_given_up =
			row->kind == STEP_CALL && cell_jobs_may_pass(call, err);
		const struct cell_bytes origin =
			cell_jobs_origin_encode(&attempt->arena, cell_error_origin(call, err),
						error.text, is_given_up);

		row->text = cell_arena_strdup(&attempt->arena, error.text);
		row->status = cell_status_to_wire(err);
		row->output = origin.at;
		row->n_output = origin.len;
	}
	if (cell_jobs_store(call, row) < 0)
		return cell_jobs_halt(call, attempt, HALT_RETRY, "storing '%s': %s",
				      row->name, cell_error(call)->text);
	attempt->n_stored++;
	return 0;
}

static int error_return(struct cell_call *call, struct attempt *attempt,
			const struct step *row)
{
	attempt->step_error = cell_status_from_wire(row->status);
	attempt->has_step_given_up = stored_error_of(row->text, row->output, row->n_output) ==
				     STORED_ERROR_GIVEN_UP;
	return error_repeat(call, row);
}

/* ---- steps ---- */

/* The first call and each replay give the same result: both come from the stored bytes. */
static int result_return(struct cell_call *call, struct attempt *attempt,
			 struct step_call *step)
{
	const struct step *row = &step->row;
	const struct cell_bytes output = { .at = row->output, .len = row->n_output };

	if (row->status)
		return error_return(call, attempt, row);
	if (step->out_type &&
	    cell_personal_decode(call, step->out_type, output, step->out) < 0)
		return cell_jobs_halt(call, attempt, halt_for(cell_error(call)->code),
				      "the result of step '%s': %s", row->name,
				      cell_error(call)->text);
	/* The steps of Cell's own libraries only ask how a request stands. */
	if (strncmp(row->name, "cell_", strlen("cell_")) != 0)
		attempt->is_irreversible = !step->undo;
	if (step->undo) {
		step->next = attempt->to_undo;
		attempt->to_undo = step;
	}
	return 0;
}

/*
 * The hash of an input omits its personal members. It would confirm a guess, and a forget
 * would change it. So only hashes under the same marks can be compared. Such a hash has 16
 * bits of ones, 24 of the marks' digest, and 24 of the input.
 */
#define HASH_MARKED UINT64_C(0xffff000000000000)
#define HASH_PART   UINT64_C(0xffffff)

static uint64_t hash_mark(uint64_t hash, uint32_t digest)
{
	if (!digest)
		return hash;
	return HASH_MARKED | (digest & HASH_PART) << 24 | (hash & HASH_PART);
}

static uint64_t marks_of(uint64_t hash)
{
	return hash >= HASH_MARKED ? hash & ~HASH_PART : 0;
}

static int replay(struct cell_call *call, struct attempt *attempt, struct step_call *step,
		  const struct step *stored)
{
	const struct step *row = &step->row;

	if (!step_fits(stored, row->shape, (uint64_t)row->until))
		return cell_jobs_halt(
			call, attempt, HALT_PAUSE,
			"step '%s' was (%s) when the run passed it, and is now (%s)",
			row->name, stored->shape, row->shape);
	if (stored->input_hash != row->input_hash &&
	    marks_of(stored->input_hash) == marks_of(row->input_hash))
		return cell_jobs_halt(call, attempt, HALT_PAUSE,
				      "call %" PRIu32 " of step '%s' has another input than "
				      "before; compute what may change inside a step",
				      row->count, row->name);
	if (stored->has_undo && !step->undo)
		return cell_jobs_halt(call, attempt, HALT_PAUSE,
				      "step '%s' had an undo when the run passed it",
				      row->name);
	step->row = *stored;
	return result_return(call, attempt, step);
}

static int input_keep(struct cell_call *call, struct attempt *attempt, struct step_call *step,
		      const void *in)
{
	const struct cell_personal_plan *plan = NULL;
	struct cell_bytes rest;
	int err = cell_jobs_encode(call, &attempt->arena, step->in_type, in, &step->input);

	if (err)
		return err;
	rest = step->input;
	err = cell_personal_plan(call, step->in_type, &plan)
		      ?: cell_personal_seal_message(call, plan, CELL_PERSONAL_OMIT, &rest);
	if (!err)
		step->row.input_hash = hash_mark(hash_of(rest.at, rest.len),
						 cell_personal_plan_digest(plan));
	return err;
}

/* This comes before the step's effect, so the cell `jobs` knows which step a crash has cut.
 */
static int begun_store(struct cell_call *call, struct attempt *attempt,
		       const struct step *step)
{
	const uint64_t hash = htole64(step->input_hash);
	struct step row = { .kind = STEP_BEGUN,
			    .name = "",
			    .count = 1,
			    .text = step->name,
			    .until = step->count,
			    .input_hash = attempt->run.token,
			    .output = (const uint8_t *)&hash,
			    .n_output = sizeof hash };

	attempt->has_begun = true;
	if (cell_jobs_store(call, &row) < 0)
		return cell_jobs_halt(call, attempt, HALT_RETRY, "storing '%s': %s",
				      step->name, cell_error(call)->text);
	return 0;
}

int(cell_jobs_step_begin)(struct cell_call *call, bool *ret_is_done, const char *name,
			  const char *shape, const struct cell_message_type *in_type,
			  const void *in, const struct cell_message_type *out_type, void *out,
			  int (*undo)(struct cell_call *, const void *in, const void *out))
{
	struct attempt *attempt = cell_jobs_attempt(call);
	const struct step *stored = NULL;
	struct step_call *step;
	int err;

	/* Outside a workflow, and inside another step, it is a plain function. */
	if (!attempt)
		return 0;
	if (attempt->depth) {
		attempt->depth++;
		return 0;
	}
	step = cell_arena_alloc(&attempt->arena, sizeof *step);
	if (!step)
		return cell_jobs_halt(call, attempt, HALT_RETRY, "no memory for a step");
	*step = (struct step_call){
		.in_type = in_type, .out_type = out_type, .out = out, .undo = undo
	};
	err = visit(call, attempt, STEP_CALL, name, &step->row, &stored);
	if (err)
		return err;
	if (out_type && !out)
		return cell_jobs_halt(call, attempt, HALT_PAUSE,
				      "step '%s' got NULL for its result", name);
	if (input_keep(call, attempt, step, in) < 0)
		return cell_jobs_halt(call, attempt, HALT_PAUSE, "the input of step '%s': %s",
				      name, cell_error(call)->text);
	step->row.shape = shape;
	step->row.until = (int64_t)cell_jobs_step_digest(in_type, out_type);
	step->row.has_undo = undo;
	*ret_is_done = stored;
	if (stored)
		return replay(call, attempt, step, stored);
	err = progress_check(call, attempt, &step->row)
		      ?: begun_store(call, attempt, &step->row);
	if (err)
		return err;
	if (out_type && out != in)
		memset(out, 0, out_type->size);
	attempt->current = step;
	attempt->keyed = &step->row;
	attempt->is_committed = false;
	attempt->depth = 1;
	return 0;
}

static int result_encode(struct cell_call *call, struct attempt *attempt)
{
	struct step_call *step = attempt->current;
	struct cell_bytes output = { 0 };

	if (cell_jobs_seal(call, &attempt->arena, step->out_type, step->out, &output) < 0)
		return cell_jobs_halt(call, attempt, halt_for(cell_error(call)->code),
				      "the result of step '%s': %s", step->row.name,
				      cell_error(call)->text);
	step->row.output = output.at;
	step->row.n_output = output.len;
	return 0;
}

int cell_jobs_step_commit(struct cell_call *call, int err)
{
	struct attempt *attempt = cell_jobs_attempt(call);

	if (err || !attempt || attempt->depth != 1)
		return err;
	err = result_encode(call, attempt) ?: cell_jobs_store(call, &attempt->current->row);
	attempt->is_committed = !err;
	return err;
}

int cell_jobs_step_end(struct cell_call *call, int err)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct step *row;

	if (!attempt || --attempt->depth)
		return err;
	row = &attempt->current->row;
	attempt->keyed = NULL;
	if (attempt->halt || (err && cell_jobs_may_retry(call, attempt, err)))
		return cell_jobs_halt(call, attempt, HALT_RETRY, "step '%s': %s", row->name,
				      cell_jobs_error(call, err).text);
	if (!err && attempt->is_committed)
		attempt->n_stored++;
	else if (err)
		err = outcome_store(call, attempt, row, err);
	else
		err = result_encode(call, attempt) ?: outcome_store(call, attempt, row, 0);
	if (err)
		return err;
	return result_return(call, attempt, attempt->current);
}

/* ---- waits ---- */

bool cell_jobs_may_sleep(const struct cell_call *call)
{
	const struct attempt *attempt = cell_jobs_attempt(call);

	return attempt && !attempt->depth;
}

/* *ROW gets the stored wait, or a new one that lasts DURATION. */
static int wait_find(struct cell_call *call, enum step_kind kind, const char *name,
		     const char *duration, struct step *row)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	const struct step *stored = NULL;
	int err;

	if (!attempt || attempt->depth)
		return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_FAILED_PRECONDITION,
				      "only a workflow can %s, and only outside of its steps",
				      kind == STEP_SLEEP ? "sleep" : "wait for a signal");
	err = cell_jobs_name_check(call, "the name of a wait", name, RUN_NAME_MAX);
	if (err)
		return err;
	if (kind == STEP_AWAIT)
		name = name_first(attempt->names, NAME_OF_SIGNAL, name);
	err = visit(call, attempt, kind, name, row, &stored);
	if (err)
		return err;
	attempt->is_wait_new = !stored;
	row->until = RUN_NEVER;
	if (stored)
		*row = *stored;
	else if (duration || kind == STEP_SLEEP)
		err = cell_jobs_after(call, duration, &row->until);
	return err;
}

/* `cell deploy` warns of a program that lacks this, and so the check below. */
CELL_JOBS_NOTE("checks-waits", "");

/* No deploy can tell that ROW is MISSED under another name: a program may compute names. */
static int repeat_halt(struct cell_call *call, struct attempt *attempt,
		       const struct step *row, const struct step *missed)
{
	const char *kind = row->kind == STEP_SLEEP ? "sleep" : "signal";

	(void)cell_jobs_halt(
		call, attempt, HALT_PAUSE,
		"it comes to the %s '%s' in place of '%s'; deploy the old name and "
		"retry, or only retry to let it wait again",
		kind, row->name, missed->name);
	attempt->why.code = RUN_WOULD_WAIT_AGAIN;
	return cell_refuse_as(call, CELL_ORIGIN_OTHER, attempt->why.code, "%s",
			      attempt->why.text);
}

static int wait_halt(struct cell_call *call, struct attempt *attempt, struct step *row)
{
	const struct step *missed = NULL;

	if (attempt->is_wait_new)
		missed = cell_jobs_history_missed(&attempt->history, row->kind);
	if (missed && attempt->run.status != cell_status_to_wire(RUN_WOULD_WAIT_AGAIN))
		return repeat_halt(call, attempt, row, missed);
	if (missed)
		row->shape = missed->name;
	attempt->wait = *row;
	return cell_jobs_halt(call, attempt, HALT_WAIT, "the workflow waits at '%s'",
			      row->name);
}

int(jobs_sleep)(struct cell_call *call, const char *name, const char *duration)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct step row = { 0 };
	int err = wait_find(call, STEP_SLEEP, name, duration, &row);

	if (err || (!attempt->is_wait_new && row.until <= cell_time_now()))
		return err;
	return progress_check(call, attempt, &row) ?: wait_halt(call, attempt, &row);
}

/* Give an open await its result, or halt. */
static int await_close(struct cell_call *call, struct attempt *attempt, const char *name,
		       struct step *row, const struct step *signal)
{
	if (!signal && row->until > cell_time_now())
		return wait_halt(call, attempt, row);
	row->until = 0;
	if (signal)
		return outcome_store(call, attempt, row, 0);
	(void)cell_refuse(call, CELL_DEADLINE_EXCEEDED, "no signal '%s' has come in time",
			  name);
	return outcome_store(call, attempt, row, CELL_DEADLINE_EXCEEDED);
}

static int signal_read(struct cell_call *call, struct attempt *attempt,
		       const struct step *signal, const char **ret_text)
{
	const struct cell_bytes sealed = { .at = signal->output, .len = signal->n_output };
	struct cell_bytes text = { 0 };
	const int err = sealed.len ? cell_personal_open(call, sealed, &text) : 0;

	if (err)
		return cell_jobs_halt(call, attempt, halt_for(err), "the signal '%s': %s",
				      signal->name, cell_error(call)->text);
	*ret_text = signal->text;
	if (text.at)
		*ret_text = cell_arena_strdup(&attempt->arena, (const char *)text.at);
	if (!*ret_text)
		return cell_jobs_halt(call, attempt, HALT_RETRY, "no memory for a signal");
	return 0;
}

int cell_jobs_await(struct cell_call *call, const char *name, const char *timeout,
		    const char **ret_text)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	const struct step *signal = NULL;
	struct step row = { 0 };
	int err = wait_find(call, STEP_AWAIT, name, timeout, &row);

	if (err)
		return err;
	if (row.until) {
		err = progress_check(call, attempt, &row);
		if (err)
			return err;
	}
	if (!row.status)
		signal = cell_jobs_history_take(&attempt->history, row.name,
						row.until ?: RUN_NEVER);
	if (row.until) {
		err = await_close(call, attempt, name, &row, signal);
		if (err)
			return err;
	}
	if (row.status)
		return error_return(call, attempt, &row);
	if (ret_text && signal)
		return signal_read(call, attempt, signal, ret_text);
	if (ret_text)
		*ret_text = "";
	return 0;
}
