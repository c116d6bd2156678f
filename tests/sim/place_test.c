/* Placement by goals, in the world of deploy_world.h. */
#include "autoscaler/reasons.h"
#include "deploy_world.h"

TEST_DEFAULTS(.after = world_end);

#define MINUTE_MS UINT64_C(60000)

static const struct deploy_budget budget = { .method = "Add", .limit_us = 50000 };
static const struct deploy_goals
	cheap = { .prefers_cost = true },
	cheap_and_fast = { .prefers_cost = true, .n_budgets = 1, .budgets = &budget },
	spread = { .spread_label = "zone", .spread_count = 3 },
	cheap_spread = { .prefers_cost = true, .spread_label = "zone", .spread_count = 3 },
	near_data = { .n_tables = 1,
		      .tables = &(struct deploy_table_name){ .name = "item" } };

static struct nucleus_node ways[5];

static void price_set(size_t i, double price)
{
	(void)snprintf(world.machines[i].price, sizeof world.machines[i].price, "%.3f",
		       price);
}

/* Five nodes. The callers are on the first; the last two are 80 ms away. */
static void begin(const struct deploy_goals *goals, uint32_t count, const double prices[5])
{
	static const char *const zones[] = { "eu", "eu", "eu", "us", "asia" };
	struct deploy_order first;

	world_begin(5);
	for (size_t i = 0; i < 5; i++) {
		world.machines[i].zone = zones[i];
		world.programs[i].goals = goals;
		ways[i] = (struct nucleus_node){ .name = world.machines[i].name,
						 .rtt_us = i < 3 ? 1000 : 80000 };
		if (prices)
			price_set(i, prices[i]);
	}
	world.tracker.place.locality =
		(struct locality){ .origin = "n0000",
				   .from_origin = { .n_nodes = 5, .nodes = ways } };
	world_survey(0);
	first = release_of(0);
	first.has_count = true;
	first.count = count;
	order(first);
	(void)world_settle();
	world.least_ready = count;
}

/* The ready instances of the live nodes, as a digit for each. */
static const char *layout(void)
{
	static char text[6];

	for (size_t i = 0; i < 5; i++)
		text[i] = world.machines[i].state == NODE_GONE
				  ? '-'
				  : (char)('0' + count_serving(0, (int)i));
	return text;
}

static struct autoscaler_explanation explanation(void)
{
	static const struct nucleus_distance far[] = {
		{ .from = "n0003", .to = "n0000", .rtt_us = 80000 },
		{ .from = "n0000", .to = "n0003", .rtt_us = 79000 },
	};
	const struct nucleus_distance_list list = { .n_distances = 2, .distances = far };
	struct autoscaler_explanation it;

	ck_assert_int_eq(reasons_make(&world.wanted, &world.tracker, &world.mesh, &list,
				      &world.scratch, &it),
			 0);
	return it;
}

/* Each price is 10 % above or below its base, and is drawn anew every PERIOD_MS. */
static void jitter(const double bases[5], uint64_t period_ms, uint64_t ms)
{
	for (uint64_t at = 0; at < ms; at += MOVE_LOOK_MS) {
		for (size_t i = 0; at % period_ms == 0 && i < 5; i++)
			price_set(i, bases[i] * (draw(2) ? 1.1 : 0.9));
		world_turn(MOVE_LOOK_MS);
	}
}

/* ---- cost ---- */

TEST(takes_the_cheapest_node_within_the_budget)
{
	begin(&cheap, 3, (double[]){ 9, 5, 7, 1, 2 });
	ck_assert_str_eq(layout(), "00021");
	ck_assert_str_eq(explanation().nodes[4].reason,
			 "it serves if the cheapest node is lost");
	begin(&cheap_and_fast, 2, (double[]){ 9, 5, 7, 1, 2 });
	ck_assert_str_eq(layout(), "01100");
	ck_assert_str_eq(explanation().nodes[3].reason, "its round trip exceeds the budget");
	ways[1].rtt_us = 60000;
	world_run(MOVE_SOON_MS + 3000);
	ck_assert_str_eq(layout(), "10100");
	ck_assert_uint_eq(world.least_ready, 2);
}

TEST(a_full_node_passes_the_rest_to_the_next_cheapest)
{
	begin(&cheap, 18, (double[]){ 9, 5, 7, 1, 2 });
	ck_assert_uint_eq(count_serving(0, 3), 16);
	ck_assert_uint_eq(count_serving(0, 4), 2);
}

TEST(prices_that_jitter_by_a_tenth_move_nothing)
{
	const double bases[] = { 100, 100, 100, 100, 100 };
	uint64_t generation;

	begin(&cheap, 3, bases);
	ck_assert_str_eq(layout(), "11100");
	generation = world.wanted.generation;
	jitter(bases, MOVE_LOOK_MS, 120 * MINUTE_MS);
	jitter(bases, 30 * MINUTE_MS, 24 * 60 * MINUTE_MS);
	/* The gain is now often above 20 %, but it never lasts. */
	jitter((double[]){ 100, 100, 100, 90, 90 }, 2 * MOVE_LOOK_MS, 240 * MINUTE_MS);
	ck_assert_uint_eq(world.wanted.generation, generation);
}

TEST(jitter_does_not_hide_a_real_gain)
{
	begin(&cheap, 1, (double[]){ 100, 200, 200, 200, 200 });
	jitter((double[]){ 100, 60, 60, 60, 60 }, MOVE_LOOK_MS, 6 * MINUTE_MS);
	ck_assert_uint_eq(count_serving(0, 0), 0);
}

TEST(moves_for_a_lasting_fifth_and_starts_before_it_stops)
{
	begin(&cheap, 1, (double[]){ 100, 200, 200, 200, 200 });
	price_set(1, 80.001);
	world_run(2 * MOVE_AFTER_MS);
	ck_assert_str_eq(explanation().nodes[1].reason, "it saves 19 %; a move needs 20 %");
	price_set(1, 1);
	world_run(MOVE_AFTER_MS - 1000);
	price_set(1, 200);
	world_run(MOVE_AFTER_MS);
	price_set(1, 80);
	world_run(MOVE_AFTER_MS - 1000);
	ck_assert_str_eq(layout(), "10000");
	ck_assert_str_eq(explanation().nodes[0].reason,
			 "a move to n0001 is due in 2 s, for the price");
	world_run(4000);
	ck_assert_str_eq(layout(), "01000");
	ck_assert_uint_eq(world.least_ready, 1);
}

TEST(a_move_outlives_the_autoscaler)
{
	begin(&cheap, 1, (double[]){ 100, 200, 200, 200, 200 });
	world.start_ms = 10000;
	price_set(2, 50);
	world_run(MOVE_AFTER_MS + 2000);
	ck_assert_uint_eq(count_running(), 2);
	world.tracker = (struct tracker){ 0 };
	(void)world_settle();
	ck_assert_str_eq(layout(), "00100");
	ck_assert_uint_eq(world.least_ready, 1);
}

TEST(a_wrong_price_is_no_bargain)
{
	static const char *const wrong[] = { "",      "-1", "nan",  "1e-3",
					     "1.2.3", ".",  "5eur", "99999999999" };

	begin(&cheap, 1, (double[]){ 100, 200, 200, 200, 200 });
	for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
		(void)snprintf(world.machines[1].price, sizeof world.machines[1].price, "%s",
			       wrong[i]);
		world_turn(TURN_MS);
		ck_assert_str_eq(explanation().nodes[1].reason, "it has no valid price");
		ck_assert_ptr_nonnull(
			strstr(explanation().warnings[0], "no price on n0001;"));
	}
}

static void run_on_two_nodes(uint64_t ms)
{
	for (uint64_t at = 0; at < ms; at += TURN_MS) {
		int n = 0;

		world_turn(TURN_MS);
		for (int i = 0; i < 5; i++)
			n += count_serving(0, i) > 0;
		if (n < 2)
			ck_abort_msg("%s after %u ms", layout(), (unsigned)at);
	}
}

TEST(two_nodes_serve_through_moves_drains_and_rollouts, .to = 9)
{
	uint64_t generation;

	begin(&cheap, 2 + (uint32_t)_i / 3, (double[]){ 10, 20, 30, 40, 50 });
	price_set(4, 1);
	run_on_two_nodes(3 * MOVE_AFTER_MS);
	ck_assert_uint_eq(count_serving(0, 4), world.wanted.count - 1);
	ck_assert_uint_eq(count_serving(0, 0), 1);
	world.machines[0].is_drained = true;
	run_on_two_nodes(MINUTE_MS);
	world.calls_per_s = 1000;
	roll_out(1, (enum deploy_strategy)(_i % 3));
	run_on_two_nodes(MINUTE_MS);
	ck_assert_uint_eq(world.wanted.stable, 2);
	generation = world.wanted.generation;
	run_on_two_nodes(2 * MOVE_AFTER_MS);
	ck_assert_uint_eq(world.wanted.generation, generation);
}

TEST(a_second_node_must_be_within_the_budget)
{
	begin(&cheap_and_fast, 2, (double[]){ 1, 2, 3, 4, 5 });
	ways[1].rtt_us = ways[2].rtt_us = 60000;
	world_run(MINUTE_MS);
	ck_assert_str_eq(layout(), "20000");
	ck_assert_ptr_nonnull(
		strstr(explanation().warnings[0], "all instances are on n0000"));
	ways[2].rtt_us = 1000;
	world_run(MINUTE_MS);
	ck_assert_str_eq(layout(), "10100");
}

/* ---- spread ---- */

TEST(repeated_rollouts_and_scaling_down_keep_the_spread, .to = 12)
{
	begin(_i % 2 ? &spread : &cheap_spread, 4 + (uint32_t)_i / 2,
	      (double[]){ 1, 2, 3, 4, 5 });
	world.calls_per_s = 1000;
	for (unsigned i = 0; i < 4; i++) {
		if (i < 3)
			roll_out(i + 1, (enum deploy_strategy)i);
		else
			order((struct deploy_order){ .has_count = true, .count = 3 });
		for (int turn = 0; turn < 200; turn++) {
			world_turn(TURN_MS);
			ck_assert(strncmp(layout(), "000", 3) != 0 &&
				  !strchr(layout() + 3, '0'));
		}
	}
	ck_assert_uint_eq(count_serving(4, -1), 3);
}

TEST(a_drained_region_holds_up_no_rollout_and_counts_even_out_afterwards)
{
	begin(&spread, 5, NULL);
	for (unsigned i = 0; i < 5; i++) {
		world.machines[4 - i].is_drained = true;
		roll_out(i, DEPLOY_STRATEGY_ROLLING);
		(void)world_settle();
		ck_assert_uint_eq(count_serving(i + 2, -1), 5);
		world.machines[4 - i].is_drained = false;
	}
	world_run(MINUTE_MS);
	ck_assert_str_eq(layout(), "11111");
	ck_assert_uint_eq(world.least_ready, 5);
}

TEST(a_node_without_the_label_is_no_region)
{
	begin(&spread, 3, NULL);
	world.machines[4].zone = "";
	world_run(MINUTE_MS);
	ck_assert_ptr_nonnull(strstr(world.wanted.unmet, "reaches only 2"));
	world.machines[2].zone = "asia";
	world_run(MINUTE_MS);
	ck_assert_str_eq(layout(), "10110");
}

/* As `cell deploy` orders it, if the owner has asked for two instances. */
static void roll_out_with(const struct deploy_goals *goals, bool is_undone)
{
	struct deploy_order next;

	world.programs[1].goals = goals;
	next = release_of(1);
	next.has_count = true;
	next.count = goals ? goals->spread_count : 2;
	next.base_count = 2;
	order(next);
	world_turn(TURN_MS);
	if (is_undone)
		order((struct deploy_order){ .verb = DEPLOY_VERB_ABORT });
	world_run(MINUTE_MS);
}

TEST(a_rollback_restores_the_count)
{
	begin(NULL, 2, NULL);
	roll_out_with(&spread, true);
	ck_assert_uint_eq(count_running(), 2);
	roll_out_with(&spread, false);
	roll_out_with(NULL, true);
	ck_assert_uint_eq(count_running(), 3);
	roll_out_with(NULL, false);
	ck_assert_uint_eq(count_running(), 2);
}

TEST(goals_that_an_older_autoscaler_has_dropped_come_back)
{
	const struct deploy_grant grant = { .n_bundles = 1,
					    .bundles = &(struct deploy_allowed){
						    .bundle = "0", .goals = &spread } };
	struct cell_bytes bytes;

	begin(NULL, 3, NULL);
	bytes = message_encode(&world.kept, &deploy_grant_type, &grant);
	world.wanted.release =
		&(struct deploy_release){ .n_grant = bytes.len, .grant = bytes.at };
	ck_assert_int_eq(goals_restore(&world.wanted, &world.kept), 0);
	world_run(MINUTE_MS);
	ck_assert_str_eq(layout(), "10011");
}

TEST(goals_do_not_wake_a_lone_node)
{
	begin(&spread, 3, NULL);
	ck_assert(decide_watches_goals(&world.wanted, &world.tracker, &world.mesh));
	world.n = 1;
	world_run(MINUTE_MS);
	ck_assert(!decide_watches_goals(&world.wanted, &world.tracker, &world.mesh));
}

TEST(the_spread_comes_before_the_price)
{
	begin(&cheap_spread, 4, (double[]){ 3, 1, 2, 50, 90 });
	world_run(2 * MOVE_AFTER_MS);
	ck_assert_str_eq(layout(), "02011");
	ck_assert_str_eq(explanation().nodes[4].reason, "it covers zone=asia");
}

TEST(a_lost_region_is_reported_and_gets_its_instance_back)
{
	begin(&spread, 3, NULL);
	ck_assert_str_eq(layout(), "10011");
	world.machines[4].state = NODE_GONE;
	world.machines[4].n = 0;
	world_run(TROUBLE_AFTER_MS + 1000);
	ck_assert_str_eq(layout(), "1101-");
	ck_assert_ptr_nonnull(strstr(world.wanted.unmet, "only 2: no node with zone=asia"));
	world.least_ready = 3;
	world.machines[4].state = NODE_ANSWERS;
	world_run(3000);
	ck_assert_str_eq(layout(), "10011");
	ck_assert_str_eq(world.wanted.unmet, "");
	ck_assert_uint_eq(world.least_ready, 3);
}

TEST(each_region_serves_throughout_a_rollout, .to = DEPLOY_STRATEGY_BLUE_GREEN + 1)
{
	begin(&spread, 3, NULL);
	world.calls_per_s = 1000;
	roll_out(1, (enum deploy_strategy)_i);
	for (int turn = 0; turn < 300; turn++) {
		world_turn(TURN_MS);
		ck_assert(count_serving(0, 0) && count_serving(0, 3) && count_serving(0, 4));
	}
	ck_assert_uint_eq(count_serving(2, -1), 3);
	ck_assert_str_eq(layout(), "10011");
}

TEST(a_rollback_takes_the_goals_back)
{
	begin(&spread, 3, (double[]){ 3, 1, 2, 50, 90 });
	world.programs[1].goals = &cheap;
	world.programs[1].crashes = true;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	world_run(2 * MOVE_AFTER_MS);
	ck_assert_str_eq(layout(), "10011");
}

TEST(autoscaling_keeps_enough_instances_for_the_spread)
{
	const struct deploy_scaling scaling = { .max = 9, .cpu_percent = 50, .metric = "" };

	begin(&spread, 5, NULL);
	order((struct deploy_order){ .scaling = &scaling });
	world_run(20 * MINUTE_MS);
	ck_assert_str_eq(layout(), "10011");
}

TEST(any_mesh_comes_to_rest_with_its_count_and_spread, .to = 20)
{
	const uint32_t count = 3 + (uint32_t)_i % 5;
	uint64_t generation;

	begin(&cheap_spread, count, NULL);
	for (int round = 0; round < 20 + _i; round++) {
		price_set(draw(5), (double)draw(100));
		world.machines[draw(2)].is_drained = draw(2);
		for (uint64_t n = draw(200); n > 0; n--)
			world_turn(MOVE_LOOK_MS);
	}
	world_run(3 * MOVE_AFTER_MS);
	generation = world.wanted.generation;
	world_run(2 * MOVE_AFTER_MS);
	ck_assert_uint_eq(world.wanted.generation, generation);
	ck_assert_uint_eq(world.least_ready, count);
	ck_assert_uint_eq(count_running(), count);
	ck_assert_str_eq(world.wanted.unmet, "");
}

/* ---- data and budgets ---- */

TEST(instances_follow_the_leaders_but_not_an_election)
{
	const char *leaders[] = { "n0002", "n0003", "n0003", "n0004", "n0004" };
	struct locality *locality = &world.tracker.place.locality;

	begin(&near_data, 2, NULL);
	locality->leaders = leaders;
	locality->n_leaders = 5;
	world_run(3 * MOVE_SOON_MS);
	ck_assert_str_eq(layout(), "00011");
	ck_assert_ptr_nonnull(strstr(explanation().warnings[0], "`cell scale shop 3`"));
	locality->n_leaders = 3;
	world_run(MOVE_SOON_MS / 2);
	locality->n_leaders = 5;
	world_run(3 * MOVE_SOON_MS);
	ck_assert_str_eq(layout(), "00011");
	ck_assert_uint_eq(world.least_ready, 2);
}

TEST(a_budget_warns_until_each_caller_has_an_instance_nearby)
{
	const struct deploy_budget near = { .method = "Add",
					    .limit_us = 50000,
					    .near = DEPLOY_NEAR_CALLER };
	const struct deploy_goals goals = { .n_budgets = 1, .budgets = &near };

	begin(&goals, 1, NULL);
	ck_assert_ptr_nonnull(
		strstr(explanation().warnings[0], "on n0003 to n0000 takes 80.0 ms"));
	begin(&goals, 5, NULL);
	ck_assert_uint_eq(explanation().n_warnings, 0);
}
