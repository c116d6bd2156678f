#include "debt.h"

static bool is_passed(const struct step *step)
{
	return step->kind <= STEP_AWAIT;
}

static bool unnamed_make(const struct ledger *ledger, struct step *ret_debt)
{
	const struct history *history = &ledger->history;
	struct step debt = { .shape = "", .input_hash = ledger->version };
	const struct step *last = NULL;

	for (size_t i = 0; i < history->n_steps; i++) {
		const struct step *it = &history->steps[i];

		/* A run that undoes its steps, or still waits, begins no step. */
		if (it->kind == STEP_FAILURE || (it->kind == STEP_AWAIT && it->until) ||
		    (it->kind == STEP_SLEEP && it->until > ledger->now))
			return false;
		if (!is_passed(it))
			continue;
		debt.until++;
		if (!last || it->at >= last->at)
			last = it;
	}
	debt.has_undo = !debt.until || cell_jobs_history_find(history, STEP_BEGUN, "", 1);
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

	if (!begun || (token != DEBT_ANY_ATTEMPT && begun->input_hash != token))
		return unnamed_make(ledger, ret_debt);
	*ret_debt = (struct step){ .shape = begun->text,
				   .until = begun->until,
				   .input_hash = begun_input_hash(begun) };
	return cell_jobs_history_unfinished(history);
}

bool debt_equals(const struct step *a, const struct step *b)
{
	return strcmp(a->shape, b->shape) == 0 && a->until == b->until &&
	       a->input_hash == b->input_hash;
}

/* The step or wait that the run has passed after N others, or NULL. */
static const struct step *passed_after(const struct history *history, int64_t n)
{
	const struct step *found = NULL;
	int64_t n_later = -n;

	for (size_t i = 0; i < history->n_steps; i++)
		n_later += is_passed(&history->steps[i]);
	/* It is among the newest, so the search goes back from there. */
	for (; n_later > 0; n_later--) {
		const struct step *later = found;

		found = NULL;
		for (size_t i = 0; i < history->n_steps; i++) {
			const struct step *it = &history->steps[i];

			if (!is_passed(it))
				continue;
			if (later &&
			    (it->at > later->at || (it->at == later->at && it >= later)))
				continue;
			if (!found || it->at >= found->at)
				found = it;
		}
	}
	return found;
}

enum debt_state debt_state_of(const struct ledger *ledger, const struct step *debt)
{
	const struct step *result;

	if (debt->status)
		return DEBT_UNSURE;
	if (debt_has_name(debt))
		result = cell_jobs_history_find(&ledger->history, STEP_CALL, debt->shape,
						(uint32_t)debt->until);
	else if (ledger->version && debt->input_hash == ledger->version)
		result = passed_after(&ledger->history, debt->until);
	else
		return DEBT_UNSURE;
	if (!result)
		return DEBT_OPEN;
	if (result->kind == STEP_CALL && result->status)
		return DEBT_FAILED;
	if (debt_has_name(debt))
		return result->input_hash == debt->input_hash ? DEBT_PAID : DEBT_FAILED;
	return debt->has_undo && ledger->names_steps ? DEBT_PAID : DEBT_PASSED;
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
