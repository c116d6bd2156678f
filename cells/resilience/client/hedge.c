/*
 * resilience::hedge. Each attempt runs in a branch, with its own memory and outputs. The
 * caller gets those of the winner, after the loser has ended.
 */
#include "inside.h"

/* Of the calls, so many may be hedged in the long run. */
#define BUDGET_PERCENT 50

struct lane {
	struct attempt attempt;
	const struct cell_step *step;
	void *arguments[CELL_STEP_ARGUMENTS_MAX];
	struct cell_event *news;
	bool has_ended;
	int result;
};

struct hedging {
	struct race race;
	struct lane lanes[2];
	struct cell_event news;
};

static int lane_run(struct cell_call *call, void *userdata)
{
	struct attempt **innermost = cell_resilience_attempts(call);
	struct lane *lane = userdata;

	if (innermost)
		*innermost = &lane->attempt;
	lane->result =
		innermost ? lane->step->run(call, lane->arguments) : cell_error(call)->code;
	lane->has_ended = true;
	cell_event_set(lane->news);
	return lane->result;
}

static bool lane_start(struct cell_call *call, struct hedging *it, int i,
		       const struct cell_step *step)
{
	struct lane *lane = &it->lanes[i];

	lane->attempt =
		(struct attempt){ cell_resilience_attempt(call), &it->race, .lane = i };
	lane->step = step;
	lane->news = &it->news;
	if (cell_resilience_copy(call, step, lane->arguments))
		it->race.branches[i] = cell_branch_start(call, lane_run, lane);
	return it->race.branches[i];
}

/* The lane whose result counts, whether it has ended or not. -1: that is still open. */
static int winner_of(const struct hedging *it)
{
	if (it->race.owner >= 0)
		return it->race.owner;
	for (int i = 0; i < 2; i++)
		if (it->lanes[i].has_ended && !is_transient(it->lanes[i].result))
			return i;
	for (int i = 0; i < 2; i++)
		if (it->lanes[i].has_ended)
			return it->race.branches[!i] ? !i : i;
	return -1;
}

int cell_resilience_hedge(struct cell_call *call, const struct cell_resilience *policy,
			  const struct cell_step *step)
{
	struct state *state = cell_resilience_state(call, policy);
	const struct cell_error before = *cell_error(call);
	struct hedging it = { .race.owner = -1 };
	int winner, err;

	/* A branch would not see what the transaction has written. */
	if (!is_client(policy) && is_in_transaction(call))
		return step->run(call, step->arguments);
	if (!state || !lane_start(call, &it, 0, step))
		return cell_error(call)->code;
	budget_earn(&state->hedges, BUDGET_PERCENT);
	err = cell_event_wait(cell_within_ms(call, policy->hedge.after_ms), &it.news);
	if (err == CELL_DEADLINE_EXCEEDED && winner_of(&it) < 0 &&
	    !cell_call_is_cancelled(call) && budget_spend(&state->hedges, cell_now_ns()) &&
	    lane_start(call, &it, 1, step))
		(void)cell_event_wait(call, &it.news);
	*cell_error_slot(call) = before;
	winner = winner_of(&it) > 0;
	it.race.owner = winner;
	cell_branch_drop(cell_steal(&it.race.branches[!winner]));
	err = cell_branch_join(call, it.race.branches[winner]);
	cell_resilience_put(step, it.lanes[winner].arguments);
	return err;
}
