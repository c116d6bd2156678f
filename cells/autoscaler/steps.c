#include "steps.h"

/* Blue-green first lets the new version stand without calls, and measures the old one. */
#define STANDBY_MS 1000

static const struct strategy {
	uint32_t percents[4];
	size_t n;
	uint64_t wait_ms;
} strategies[] = {
	[DEPLOY_STRATEGY_ROLLING] = { { 25, 50, 75, 100 }, 4, 2000 },
	[DEPLOY_STRATEGY_CANARY] = { { 10, 50, 100 }, 3, 30000 },
	[DEPLOY_STRATEGY_BLUE_GREEN] = { { 0, 100 }, 2, 10000 },
};

static uint32_t part_of(uint32_t count, uint32_t percent)
{
	return (uint32_t)(((uint64_t)count * percent + 99) / 100);
}

static uint32_t percent_of(uint32_t part, uint32_t whole)
{
	uint32_t percent = whole ? (uint32_t)((UINT64_C(100) * part + whole / 2) / whole) : 0;

	return percent || !part ? percent : 1;
}

size_t steps_make(struct step steps[static DEPLOYMENT_STEPS_MAX],
		  const struct deploy_pace *pace, uint32_t count, bool is_in_place)
{
	enum deploy_strategy kind =
		pace && (unsigned)pace->strategy <= DEPLOY_STRATEGY_BLUE_GREEN
			? pace->strategy
			: DEPLOY_STRATEGY_ROLLING;
	bool is_given = pace && pace->n_steps && kind != DEPLOY_STRATEGY_BLUE_GREEN;
	const uint32_t *percents = is_given ? pace->steps : strategies[kind].percents;
	size_t n_percents = is_given ? pace->n_steps : strategies[kind].n, n = 0;
	struct gate_rule rule = { .wait_ms = pace && pace->wait_ms ? pace->wait_ms
								   : strategies[kind].wait_ms,
				  .needs_calls = kind == DEPLOY_STRATEGY_CANARY,
				  .is_undo = pace && pace->is_undo,
				  .accepts_slower = pace && pace->accepts_slower };
	uint32_t proven = 0, weight = 0; /* by the step before */

	for (size_t i = 0; i < n_percents && n < DEPLOYMENT_STEPS_MAX; i++) {
		uint32_t percent = percents[i] < 100 ? percents[i] : 100;
		struct step step = { .new = part_of(count, percent ? percent : 100),
				     .old = proven < count ? count - proven : 1,
				     .weight_before = weight,
				     .weight = percent,
				     .rule = rule };

		if (is_in_place)
			step.old = count - step.new;
		if (kind == DEPLOY_STRATEGY_ROLLING && n > 0 && step.new <= proven)
			continue;
		/* There, each instance gets the same part of the calls. */
		if (kind == DEPLOY_STRATEGY_ROLLING) {
			step.weight_before = percent_of(proven, proven + step.old);
			step.weight = percent_of(step.new, step.new + step.old);
		}
		if (percent == 0) {
			step.rule.wait_ms = STANDBY_MS;
			step.rule.needs_calls = false;
			step.rule.is_standby = true;
		}
		steps[n++] = step;
		proven = percent ? step.new : 0;
		weight = step.weight;
	}
	return n;
}
