/*
 * The scenes of due_suite.h, with random rules. The unit tests of each user of the library
 * run them with that user's rules.
 *
 *	SIM_SEEDS=N    how many runs (default 100)
 *	SIM_SEED=N     only this one
 */
#include "due_suite.h"
#include "sim.h"

static int64_t seconds_draw(uint64_t least, uint64_t most)
{
	return (int64_t)(least + draw(most - least + 1)) * CELL_TIME_SECOND;
}

int main(void)
{
	sim_each_seed(seed, 100)
	{
		struct due_rules rules;

		sim_begin(seed);
		rules.lease_us = seconds_draw(15, 60);
		rules.first_pause_us = seconds_draw(1, 60);
		rules.max_pause_us = seconds_draw(60, 3600);
		rules.max_attempts = (uint32_t)draw(20);
		due_suite_run(&rules, seed);
	}
	return 0;
}
