/*
 * A withdrawal is a row of the kind STEP_PENDING. `text` and `count` name its step, `shape`
 * is "CELL METHOD", and `output` is the message. `name` is a hash that makes the row unique.
 */
#include "attempt.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <string.h>

int cell_jobs_pending_add(struct cell_call *call,
			  const struct cell_jobs_withdrawal *withdrawal, const char **ret_key)
{
	struct attempt *attempt = cell_jobs_attempt(call);
	struct step row = { .kind = STEP_PENDING };
	struct cell_bytes bytes = { 0 };
	const char *key;
	int err;

	if (!attempt || !attempt->keyed)
		return 0;
	err = cell_jobs_encode(call, cell_arena(call), withdrawal->type, withdrawal->message,
			       &bytes);
	if (err)
		return err;
	row.text = attempt->keyed->name;
	row.count = attempt->keyed->count;
	row.output = bytes.at;
	row.n_output = bytes.len;
	row.name = cell_arena_printf(cell_arena(call), "%016" PRIx64 "%016" PRIx64,
				     hash_of(row.text, strlen(row.text)),
				     hash_of(bytes.at, bytes.len));
	row.shape = cell_arena_printf(cell_arena(call), "%s %s", withdrawal->cell,
				      withdrawal->method);
	key = cell_jobs_step_key(call, attempt, attempt->keyed);
	if (!row.name || !row.shape || !key)
		return cell_jobs_halt(call, attempt, HALT_RETRY, "no memory for a step");
	if (!cell_jobs_history_find(&attempt->history, STEP_PENDING, row.name, row.count)) {
		if (cell_jobs_store(call, &row) < 0)
			return cell_jobs_halt(call, attempt, HALT_RETRY, "storing '%s': %s",
					      row.text, cell_error(call)->text);
		attempt->has_pending = true;
	}
	*ret_key = key;
	return 0;
}

static int withdrawal_send(struct cell_call *call, const struct attempt *attempt,
			   const struct step *row, bool is_in_doubt)
{
	static struct cell_ref none = { .cell = "" };
	const struct step step = { .kind = STEP_CALL,
				   .name = row->text,
				   .count = row->count };
	const char *key = cell_jobs_step_key(call, attempt, &step);
	char *method = cell_arena_strdup(cell_arena(call), row->shape);
	const char *cell = strsep(&method, " ");
	const uint8_t *reply;
	size_t reply_len;
	int err;

	if (!key || !method)
		return cell_refuse(call, -ENOMEM, "no memory for a withdrawal");
	call = cell_with_value(call, CELL_JOBS_VALUE_STEP, key);
	call = cell_with_value(call, CELL_JOBS_VALUE_IN_DOUBT, is_in_doubt ? "yes" : NULL);
	err = cell_invoke_bytes(cell_to(call, cell, 0), &none, CELL_CHANNEL_APP, method,
				row->output, row->n_output, &reply, &reply_len);
	/* A cell of an earlier release does not know the steps of its requests. */
	return err == CELL_UNIMPLEMENTED ? 0 : err;
}

/* RESULT is what is stored for the step of ROW, or NULL. */
static int withdraw(struct cell_call *call, const struct attempt *attempt,
		    const struct step *row, const struct step *result)
{
	const bool is_in_doubt =
		!result || cell_jobs_is_transient(cell_status_from_wire(result->status));

	if (result && !result->status && result->has_undo)
		return 0;
	if (attempt->run.is_cancelled || !result || (is_in_doubt && result->has_undo))
		return withdrawal_send(call, attempt, row, is_in_doubt);
	return 0;
}

int cell_jobs_pending_withdraw(struct cell_call *call, const struct attempt *attempt)
{
	struct step *steps = NULL;
	size_t n = 0;
	/* The attempt's history lacks what the attempt itself has stored. */
	int err = cell_jobs_steps_load(call, &attempt->tables, attempt->run.key, &steps, &n);
	const struct history history = { .steps = steps, .n_steps = n };

	for (size_t i = 0; !err && i < n; i++)
		if (steps[i].kind == STEP_PENDING)
			err = withdraw(call, attempt, &steps[i],
				       cell_jobs_history_find(&history, STEP_CALL,
							      steps[i].text, steps[i].count));
	return err;
}
