/*
 * A workflow stores its own ending. A program of an earlier release leaves out two things
 * that health needs: that a cancel came too late, and that no retry was left.
 */
#include "jobs.h"

#include "client/history.h"
#include "client/stored_error.h"

#include <cell/internal/memory.h>
#include <stdio.h>

/* The timeout of a wait has a transient code, but it is an answer. */
static bool is_timeout(const struct step *steps, size_t n, uint32_t status, const char *text)
{
	for (const struct step *it = steps; it < steps + n; it++)
		if (it->kind == STEP_AWAIT && it->status == status &&
		    strcmp(it->text, text) == 0)
			return true;
	return false;
}

static bool lacks_note(uint32_t status, const char *text, struct cell_bytes output)
{
	return cell_jobs_is_transient(cell_status_from_wire(status)) &&
	       stored_error_of(text, output.at, output.len) != STORED_ERROR_GIVEN_UP;
}

/* Add to the *OUTPUT of the error with TEXT that it was given up. */
static int note_add(struct cell_call *call, const char *text, const uint8_t **output,
		    size_t *n_output)
{
	enum cell_origin origin = CELL_ORIGIN_OTHER;
	struct cell_bytes noted;

	if (stored_error_of(text, *output, *n_output) != STORED_ERROR_UNKNOWN)
		origin = **output;
	noted = cell_jobs_origin_encode(cell_arena(call), origin, text, true);
	if (!noted.at)
		return no_memory(cell_error_slot(call), "an error");
	*output = noted.at;
	*n_output = noted.len;
	return 0;
}

static int failed_complete(struct cell_call *call, const struct tables *tables,
			   struct run *run)
{
	const struct cell_bytes output = { .at = run->output, .len = run->n_output };
	struct step *steps;
	size_t n;
	int err;

	if (!lacks_note(run->status, run->error, output))
		return 0;
	err = cell_jobs_steps_load(call, tables, run->key, &steps, &n);
	if (err || is_timeout(steps, n, run->status, run->error))
		return err;
	return note_add(call, run->error, &run->output, &run->n_output)
		       ?: cell_table_put(call, tables->runs, run);
}

/* An undo needs another attempt. The run will take its error from the row of its failure. */
static int undoing_complete(struct cell_call *call, const struct tables *tables,
			    const struct run *run)
{
	struct step *steps;
	size_t n;
	int err = cell_jobs_steps_load(call, tables, run->key, &steps, &n);

	if (err)
		return err;
	for (struct step *it = steps; it < steps + n; it++) {
		const struct cell_bytes output = { .at = it->output, .len = it->n_output };

		if (it->kind != STEP_FAILURE || !lacks_note(it->status, it->text, output) ||
		    is_timeout(steps, n, it->status, it->text))
			continue;
		return note_add(call, it->text, &it->output, &it->n_output)
			       ?: cell_table_put(call, tables->steps, it);
	}
	return 0;
}

int ending_complete(struct cell_call *call, const struct job *job, struct run *run,
		    const struct outcome *outcome)
{
	const struct tables *tables = &job->queue->tables;

	if (run->state == JOBS_STATE_DONE)
		return run_note_late_cancel(run) ? cell_table_put(call, tables->runs, run)
						 : 0;
	/* A newer program makes the error permanent if it has stored all that it knows. */
	if (run->attempts <= job->policy.retries || outcome->is_permanent)
		return 0;
	if (run->state == JOBS_STATE_FAILED)
		return failed_complete(call, tables, run);
	if (run->state == JOBS_STATE_RUNNING && outcome->n_steps > run->n_steps)
		return undoing_complete(call, tables, run);
	return 0;
}

int runs_find_late_cancel(struct cell_call *call, const struct job *job,
			  char ret_id[static RUN_ID_MAX + 1])
{
	struct runs last;
	const int err = runs_read(call, job, JOBS_STATE_DONE, 1, READ_BACKWARDS, &last);

	if (err)
		return err;
	*ret_id = '\0';
	if (last.n && run_is_cancel_late(last.items))
		(void)snprintf(ret_id, RUN_ID_MAX + 1, "%s", last.items->id);
	return 0;
}
