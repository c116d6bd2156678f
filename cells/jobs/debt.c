#include "debt.h"

#include <string.h>

static bool is_passed(const struct step *step)
{
	return step->kind <= STEP_AWAIT;
}

static bool is_open_wait(const struct ledger *ledger, const struct step *step)
{
	if (step->kind == STEP_AWAIT)
		return step->until;
	return step->kind == STEP_SLEEP && step->until > ledger->now;
}

bool ledger_has_open_wait(const struct ledger *ledger)
{
	for (size_t i = 0; i < ledger->history.n_steps; i++)
		if (is_open_wait(ledger, &ledger->history.steps[i]))
			return true;
	return false;
}

static bool unnamed_make(const struct ledger *ledger, struct step *ret_debt)
{
	const struct history *history = &ledger->history;
	struct step debt = { .shape = "", .input_hash = ledger->version };
	const struct step *last = NULL;

	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *it = &history->steps[i];

		/* A run that undoes its steps begins none. */
		if (it->kind == STEP_FAILURE)
			return false;
		/* One that still waits may begin a step that a deploy has put before the
		 * wait. */
		if (!is_passed(it) || is_open_wait(ledger, it))
			continue;
		debt.until++;
		if (!last || it->at >= last->at)
			last = it;
	}
	if (last) {
		debt.output = (const uint8_t *)last->name;
		debt.n_output = strlen(last->name);
	}
	*ret_debt = debt;
	return true;
}

bool debt_make(const struct ledger *ledger, uint64_t token, struct step *ret_debt)
{
	const struct history *history = &ledger->history;
	const struct step *begun = cell_jobs_history_find(history, STEP_BEGUN, "", 1);

	if (!begun || begun->input_hash != token)
		return !debt_token_has(token, DEBT_TAG_NAMED) &&
		       unnamed_make(ledger, ret_debt);
	*ret_debt = (struct step){ .shape = begun->text,
				   .until = begun->until,
				   .input_hash = begun_input_hash(begun) };
	return cell_jobs_history_unfinished(history);
}

bool debt_is_ruled_out(const struct run *run, uint64_t version)
{
	/* A note shows a cut, and a drain leaves no status. */
	if (run->n_output || !run->status)
		return false;
	/*
	 * A cell that puts the version into its tokens stores debts. An older one stores
	 * none, and may have ended the attempt as lost.
	 */
	return debt_token_version(run->token) == version && version &&
	       strcmp(run->error, DEBT_LOST_HERE) != 0 &&
	       strcmp(run->error, DEBT_LOST_ELSEWHERE) != 0;
}

bool debt_equals(const struct step *a, const struct step *b)
{
	return strcmp(a->shape, b->shape) == 0 && a->until == b->until &&
	       a->input_hash == b->input_hash;
}

/* The number of steps and waits that the run has passed before STEP, or in all with NULL. */
static int64_t n_passed_before(const struct history *history, const struct step *step)
{
	int64_t n = 0;

	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *it = &history->steps[i];

		if (is_passed(it) && it != step && (!step || it->at <= step->at))
			n++;
	}
	return n;
}

/* A deploy may have moved the cut step, so it can be any that the run has passed since. */
static enum debt_state unnamed_state_of(const struct ledger *ledger, const struct step *debt)
{
	const struct history *history = &ledger->history;
	const struct step *failed = NULL;

	if (debt->status || !ledger->version || debt->input_hash != ledger->version)
		return DEBT_UNSURE;
	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *it = &history->steps[i];

		if (it->kind == STEP_CALL && it->status && (!failed || it->at > failed->at))
			failed = it;
	}
	if (n_passed_before(history, NULL) <= debt->until)
		return DEBT_OPEN;
	if (!failed || n_passed_before(history, failed) < debt->until)
		return DEBT_PASSED;
	if (n_passed_before(history, NULL) == debt->until + 1)
		return DEBT_FAILED;
	return DEBT_UNSURE;
}

enum debt_state debt_state_of(const struct ledger *ledger, const struct step *debt)
{
	const struct step *result;

	if (!debt_has_name(debt))
		return unnamed_state_of(ledger, debt);
	result = cell_jobs_history_find(&ledger->history, STEP_CALL, debt->shape,
					(uint32_t)debt->until);
	if (!result)
		return DEBT_OPEN;
	if (result->status || result->input_hash != debt->input_hash)
		return DEBT_FAILED;
	return DEBT_PAID;
}

bool debt_is_finding(const struct step *debt, enum debt_state state, bool is_run_done)
{
	if (state == DEBT_PAID)
		return false;
	if (!is_run_done || debt_has_name(debt))
		return true;
	/* A run that is done has passed all steps, in whichever order. */
	return state == DEBT_FAILED || state == DEBT_UNSURE;
}
