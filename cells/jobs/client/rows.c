#include "rows.h"

#include "signal_text.h"

#include <cell/cell.h>
#include <string.h>
#include <sys/random.h>

/* A column's number is its place: append only. */
static const struct cell_column run_columns[] = {
	CELL_OWN_COLUMN(run, job, TEXT),
	CELL_OWN_COLUMN(run, id, TEXT),
	CELL_OWN_COLUMN(run, state, UINT32),
	CELL_OWN_COLUMN(run, due, INT64),
	CELL_OWN_MEMBER(run, slot, UINT32, 0, offsetof(struct run, has_slot), UINT32_MAX),
	CELL_OWN_COLUMN(run, key, TEXT),
	CELL_OWN_COLUMN(run, token, UINT64),
	CELL_OWN_COLUMN(run, node, TEXT),
	CELL_OWN_COLUMN(run, attempts, UINT32),
	CELL_OWN_COLUMN(run, n_steps, UINT32),
	CELL_OWN_COLUMN(run, n_signals, UINT32),
	CELL_OWN_COLUMN(run, is_cancelled, BOOL),
	CELL_OWN_TIME(run, created),
	CELL_OWN_COLUMN(run, waits_for, TEXT),
	CELL_OWN_COLUMN(run, status, UINT32),
	CELL_OWN_COLUMN(run, error, TEXT),
	CELL_OWN_BYTES(run, input),
	CELL_OWN_BYTES(run, output),
	CELL_OWN_BYTES(run, trace),
};
static const struct cell_table_key run_keys[] = {
	[RUN_BY_ID] = CELL_OWN_KEY("job, id", true, 0, 1),
	[RUN_BY_DUE] = CELL_OWN_KEY("due", false, 0, 2, 3),
	[RUN_BY_SLOT] = CELL_OWN_KEY("slot", true, 0, 4),
};
const struct cell_own_table cell_jobs_runs = {
	CELL_OWN_TABLE("cell_jobs", run, run_columns, run_keys), .writer = "jobs"
};

static const struct cell_column step_columns[] = {
	CELL_OWN_COLUMN(step, run, TEXT),
	CELL_OWN_COLUMN(step, kind, UINT32),
	CELL_OWN_COLUMN(step, name, TEXT),
	CELL_OWN_COLUMN(step, count, UINT32),
	CELL_OWN_TIME(step, at),
	CELL_OWN_COLUMN(step, until, INT64),
	CELL_OWN_COLUMN(step, shape, TEXT),
	CELL_OWN_COLUMN(step, input_hash, UINT64),
	CELL_OWN_COLUMN(step, has_undo, BOOL),
	CELL_OWN_COLUMN(step, status, UINT32),
	CELL_OWN_COLUMN(step, text, TEXT),
	CELL_OWN_BYTES(step, output),
};
static const struct cell_table_key step_keys[] = {
	CELL_OWN_KEY("run, kind, name, count", true, 0, 1, 2, 3),
};
const struct cell_own_table cell_jobs_steps = {
	CELL_OWN_TABLE("cell_job_steps", step, step_columns, step_keys), .writer = "jobs"
};

int cell_jobs_tables(struct cell_call *call, struct tables *ret_tables)
{
	ret_tables->job_name = NULL;
	return cell_own_table(call, &cell_jobs_runs, &ret_tables->runs)
		       ?: cell_own_table(call, &cell_jobs_steps, &ret_tables->steps);
}

int cell_jobs_name_check(struct cell_call *call, const char *what, const char *text,
			 size_t max)
{
	size_t len = text ? strlen(text) : 0;

	if (!len || len > max)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "%s must have 1 to %zu bytes, not %zu", what, max, len);
	if (!cell_text_is_valid((const uint8_t *)text, len))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "%s is not UTF-8", what);
	return 0;
}

const char *cell_jobs_error_text(struct cell_error *err)
{
	if (!cell_text_is_valid((const uint8_t *)err->text, strlen(err->text)))
		for (char *at = err->text; *at; at++)
			if (*at & 0x80)
				*at = '?';
	return err->text;
}

/* The time comes first, so that new rows stand together in their table. */
const char *cell_jobs_key_new(struct cell_call *call)
{
	uint64_t random[2];
	const char *key = NULL;

	if (getrandom(random, sizeof random, 0) == sizeof random)
		key = cell_arena_printf(cell_arena(call), "%011" PRIx64 "%016" PRIx64 "%05x",
					(uint64_t)cell_time_now() / 1000, random[0],
					(unsigned)random[1] & 0xfffff);
	if (!key)
		(void)cell_refuse(call, -ENOMEM, "no memory or no random bytes for a run");
	return key;
}

int cell_jobs_run_get(struct cell_call *call, const struct tables *tables, const char *job,
		      const char *id, struct run *ret_run)
{
	const struct run key = { .job = job, .id = id };
	int err = cell_jobs_name_check(call, "a run's id", id, RUN_ID_MAX);

	if (err)
		return err;
	err = cell_table_get(call, tables->runs, RUN_BY_ID, &key, ret_run);
	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "%s has no run '%s'", tables->job_name ?: job,
				   id);
	return err;
}

/* The arguments of a change, for cell_atomically(). */
struct change {
	const struct tables *tables;
	const char *job, *id;
	const struct jobs_sending *signal;
	const struct cell_personal_plan *plan;
	const struct run *run;
	bool may_replace, has_undo;
};

static int add(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	const struct run *run = change->run;
	struct run old;
	int err = cell_jobs_run_get(call, change->tables, run->job, run->id, &old);

	if (!err && !(change->may_replace && run_has_ended(&old)))
		return cell_refuse(call, CELL_ALREADY_EXISTS, "%s has a run '%s' already",
				   change->tables->job_name ?: run->job, run->id);
	if (err && err != CELL_NOT_FOUND)
		return err;
	return cell_table_put(call, change->tables->runs, run);
}

int cell_jobs_run_add(struct cell_call *call, const struct tables *tables, struct run *run,
		      bool may_replace)
{
	struct change change = { .tables = tables, .run = run, .may_replace = may_replace };

	if (run->n_input > RUN_BODY_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "the request of %s has %zu bytes, limit %d",
				   tables->job_name ?: run->job, run->n_input, RUN_BODY_MAX);
	run->key = cell_jobs_key_new(call);
	if (!run->key)
		return cell_error(call)->code;
	run->state = JOBS_STATE_WAITING;
	run->created = cell_time_now();
	run->node = run->waits_for = run->error = "";
	run->trace = cell_call_trace(call);
	run->n_trace = run->trace ? RUN_TRACE_BYTES : 0;
	if (run->id)
		return cell_atomically(call, add, &change);
	run->id = run->key;
	return cell_table_put(call, tables->runs, run);
}

static bool is_paused_in_step(const struct run *run)
{
	return run->state == JOBS_STATE_PAUSED &&
	       (run_has_note(run, RUN_NOTE_SUSPECT) || run_has_note(run, RUN_NOTE_IN_STEP));
}

static int cancel(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	struct run run;
	int err = cell_jobs_run_get(call, change->tables, change->job, change->id, &run);

	if (err || run.state == JOBS_STATE_CANCELLED)
		return err;
	if (run.state == JOBS_STATE_DONE)
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "run '%s' of %s is done",
				   run.id, change->tables->job_name ?: run.job);
	if (change->has_undo && run.is_cancelled && is_paused_in_step(&run))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"run '%s' of %s cannot finish its step; `cell jobs cancel` with "
			"its id does without that step",
			run.id, change->tables->job_name ?: run.job);
	if (!change->has_undo || run.state == JOBS_STATE_FAILED) {
		run_move(&run, JOBS_STATE_CANCELLED, cell_time_now());
	} else if (run.state != JOBS_STATE_RUNNING) {
		run_move(&run, JOBS_STATE_WAITING, cell_time_now());
		run.attempts = 0;
	}
	if (!run.is_cancelled && !run_has_ended(&run) &&
	    (run.state == JOBS_STATE_RUNNING || run_has_note(&run, RUN_NOTE_SUSPECT)))
		run_set_note(&run, RUN_NOTE_IN_STEP);
	run.is_cancelled = true;
	return cell_table_put(call, change->tables->runs, &run);
}

int cell_jobs_run_cancel(struct cell_call *call, const struct tables *tables, const char *job,
			 const char *id, bool has_undo)
{
	struct change change = {
		.tables = tables, .job = job, .id = id, .has_undo = has_undo
	};

	return cell_atomically(call, cancel, &change);
}

static int dismiss(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	struct run run;
	const int err =
		cell_jobs_run_get(call, change->tables, change->job, change->id, &run);

	if (err)
		return err;
	if (is_paused_in_step(&run)) {
		run.n_output = 0;
	} else if (run.state == JOBS_STATE_DONE && run.is_cancelled) {
		run.due = run_ended_at(&run);
		run.is_cancelled = false;
	} else {
		return 0;
	}
	return cell_table_put(call, change->tables->runs, &run);
}

int cell_jobs_run_dismiss(struct cell_call *call, const struct tables *tables,
			  const char *job, const char *id)
{
	struct change change = { .tables = tables, .job = job, .id = id };

	return cell_atomically(call, dismiss, &change);
}

static int signal_add(struct cell_call *call, void *userdata)
{
	const struct change *change = userdata;
	struct jobs_sending signal = *change->signal;
	struct step step = {
		.kind = STEP_SIGNAL, .name = signal.name, .at = cell_time_now(), .shape = ""
	};
	struct run run;
	int err = cell_jobs_run_get(call, change->tables, change->job, change->id, &run);

	if (err)
		return err;
	if (run_has_ended(&run))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, "run '%s' of %s has ended",
				   run.id, change->tables->job_name ?: run.job);
	if (run.n_signals >= RUN_SIGNALS_MAX)
		return cell_refuse(call, CELL_OUT_OF_RANGE,
				   "run '%s' of %s has had %d signals, which is the limit",
				   run.id, change->tables->job_name ?: run.job,
				   RUN_SIGNALS_MAX);
	err = cell_jobs_signal_seal(call, change->plan, run_input(&run), &signal);
	if (err)
		return err;
	step.text = signal.text;
	step.output = signal.sealed;
	step.n_output = signal.n_sealed;
	step.run = run.key;
	step.count = ++run.n_signals;
	/* Any name wakes it, because a new version may wait for another one. */
	if (run.state == JOBS_STATE_WAITING && run.due > step.at &&
	    strncmp(run.waits_for, RUN_AWAITS, strlen(RUN_AWAITS)) == 0)
		run.due = step.at;
	return cell_table_put(call, change->tables->steps, &step)
		       ?: cell_table_put(call, change->tables->runs, &run);
}

int cell_jobs_run_signal(struct cell_call *call, const struct tables *tables, const char *job,
			 const struct cell_personal_plan *plan,
			 const struct jobs_sending *signal)
{
	struct change change = {
		.tables = tables, .job = job, .id = signal->id, .signal = signal, .plan = plan
	};
	int err = cell_jobs_name_check(call, "a signal's name", signal->name, RUN_NAME_MAX);

	if (signal->n_sealed > 2 * (size_t)RUN_BODY_MAX)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a signal's text has at most %d bytes", RUN_BODY_MAX);
	if (!err && *signal->text)
		err = cell_jobs_name_check(call, "a signal's text", signal->text,
					   RUN_BODY_MAX);
	if (err)
		return err;
	return cell_atomically(call, signal_add, &change);
}

static bool step_copy(struct cell_arena *arena, const char *key, const struct step *from,
		      struct step *to)
{
	uint8_t *output = cell_arena_alloc(arena, from->n_output + 1);

	*to = *from;
	to->run = key;
	to->name = cell_arena_strdup(arena, from->name);
	to->shape = cell_arena_strdup(arena, from->shape);
	to->text = cell_arena_strdup(arena, from->text);
	to->output = output;
	if (output && from->n_output)
		memcpy(output, from->output, from->n_output);
	return output && to->name && to->shape && to->text;
}

int cell_jobs_steps_load(struct cell_call *call, const struct tables *tables, const char *key,
			 struct step **ret_steps, size_t *ret_n)
{
	return cell_jobs_steps_find(call, tables, &(struct step){ .run = key }, 1, ret_steps,
				    ret_n);
}

int cell_jobs_steps_find(struct cell_call *call, const struct tables *tables,
			 const struct step *bound, uint32_t n_columns,
			 struct step **ret_steps, size_t *ret_n)
{
	const struct cell_scan scan = {
		.from = bound, .n_from = n_columns, .to = bound, .n_to = n_columns
	};
	struct cell_cursor cursor = cell_table_scan(call, tables->steps, &scan);
	struct step *steps = NULL, copy;
	size_t n = 0;
	int err = 0, end;

	for (const struct step *step; !err && (step = cell_cursor_next(&cursor));) {
		if (step_copy(cell_arena(call), bound->run, step, &copy))
			err = cell_append(call, n, steps, copy);
		else
			err = cell_refuse(call, -ENOMEM, "no memory for %zu steps", n);
	}
	end = cell_cursor_end(&cursor);
	if (err)
		return err;
	if (end)
		return end;
	*ret_steps = steps;
	*ret_n = n;
	return 0;
}
