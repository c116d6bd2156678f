/* Autoscaling under steps, waves, noise and gaps, in the world of deploy_world.h. */
#include "autoscaler/decide.h"
#include "deploy_world.h"

TEST_DEFAULTS(.after = world_end);

#define SAMPLE_MS (SCALE_PERIOD_MS / 3)
#define HOUR_MS   UINT64_C(3600000)

/* COUNT instances, each at its target. */
static void begin(uint32_t count, uint32_t min)
{
	const struct deploy_scaling scaling = { min, 200, .cpu_percent = 50, .metric = "" };

	world_deploy(20, count, 16);
	world.start_ms = 2000;
	world.cpus = 0.5 * count;
	world.calls_per_s = 1;
	order((struct deploy_order){ .scaling = &scaling });
}

/* One sample. Instances that start send events, which bring turns sooner. */
static int step(void)
{
	uint32_t before = world.wanted.count;

	world_turn(world_is_settled() ? SAMPLE_MS : 1000);
	return (world.wanted.count > before) - (world.wanted.count < before);
}

static unsigned actions_in(uint64_t ms)
{
	unsigned n = 0;

	for (uint64_t end = world.now + ms; world.now < end;)
		n += step() != 0;
	return n;
}

TEST(tenfold_load_is_met_in_three_periods_and_the_count_falls_afterwards, .from = 1, .to = 11)
{
	uint32_t count = (uint32_t)_i;
	uint64_t began;

	begin(count, 1);
	ck_assert_uint_eq(actions_in(60000), 0);
	while (world.tracker.decided_ms != world.now)
		(void)step();
	world.cpus *= 10;
	for (began = world.now; count_serving(0, -1) < 9 * count;)
		(void)step();
	ck_assert_uint_le(world.now - began, 3 * (SCALE_PERIOD_MS + world.start_ms + 1000));
	world.cpus /= 10;
	(void)actions_in(SCALE_COOLDOWN_MS - 2 * SCALE_PERIOD_MS);
	ck_assert_uint_ge(world.wanted.count, 9 * count);
	(void)actions_in(4 * SCALE_PERIOD_MS);
	ck_assert_uint_eq(world.wanted.count, count);
}

TEST(a_wave_of_30_percent_turns_the_count_once_a_wave_at_most)
{
	unsigned turns = 0;
	int direction = 0;

	begin(10, 1);
	for (uint64_t end = world.now + 12 * SCALE_COOLDOWN_MS; world.now < end;) {
		int moved;

		world.cpus =
			5 * (1 + 0.3 * sin(2 * M_PI * (double)world.now / SCALE_COOLDOWN_MS));
		moved = step();
		turns += moved && direction && moved != direction;
		direction = moved ?: direction;
	}
	ck_assert_uint_le(turns, 12);
	ck_assert_uint_ge(world.wanted.count, 12);
}

TEST(noise_of_8_percent_moves_nothing_in_a_day)
{
	begin(10, 1);
	for (uint64_t end = world.now + 24 * HOUR_MS; world.now < end;) {
		world.cpus = 5 * (0.92 + 0.16 * chance(&draw_state));
		if (step())
			ck_abort_msg("%s", world.tracker.decision.reason);
	}
}

TEST(a_gap_in_the_figures_moves_nothing)
{
	begin(10, 1);
	for (size_t i = 0; i < world.n; i++)
		world.machines[i].state = NODE_SILENT;
	ck_assert_uint_eq(actions_in(HOUR_MS), 0);
	ck_assert_str_eq(world.tracker.decision.reason, "cpu was not measured");
}

TEST(instances_that_never_get_ready_do_not_make_it_grow)
{
	begin(4, 1);
	world.start_ms = 10 * HOUR_MS;
	world.cpus = 3;
	ck_assert_uint_eq(actions_in(HOUR_MS), 1);
	ck_assert_uint_eq(world.wanted.count, 6);
}

TEST(nothing_shrinks_during_a_rollout_and_the_count_outlives_a_failure)
{
	begin(7, 2);
	world.cpus = 0.1;
	world.calls_per_s = 0;
	roll_out(1, DEPLOY_STRATEGY_CANARY);
	ck_assert_uint_eq(actions_in(2 * SCALE_COOLDOWN_MS), 0);
	ck_assert_ptr_nonnull(strstr(world.tracker.decision.reason, "during a rollout"));
	world.cpus = 3.5;
	world.programs[1].crashes = true;
	(void)world_settle();
	ck_assert_uint_eq(count_serving(1, -1), 7);
}

TEST(only_a_cell_that_nobody_calls_goes_to_0)
{
	begin(3, 0);
	world.cpus = 0.001;
	(void)actions_in(2 * SCALE_COOLDOWN_MS);
	ck_assert_uint_eq(world.wanted.count, 1);
	world.calls_per_s = 0;
	(void)actions_in(2 * SCALE_COOLDOWN_MS);
	ck_assert_uint_eq(count_running(), 0);
	ck_assert_uint_eq(decide_measure_ms(&world.wanted), 0);
}
