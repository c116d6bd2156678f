/* Placement and rollouts, in the world of deploy_world.h. */
#include "autoscaler/decide.h"
#include "deploy_world.h"

TEST_DEFAULTS(.after = world_end);

#define STRATEGIES .to = DEPLOY_STRATEGY_BLUE_GREEN + 1

static const struct deploy_past *last(void)
{
	return &world.wanted.history[0];
}

static void expect_spread(uint32_t a, uint32_t b, uint32_t c)
{
	ck_assert_uint_eq(count_serving(0, 0), a);
	ck_assert_uint_eq(count_serving(0, 1), b);
	ck_assert_uint_eq(count_serving(0, 2), c);
}

/* ---- placement ---- */

TEST(spreads_evenly_and_keeps_three_copies)
{
	world_deploy(5, 1, 16);
	ck_assert_uint_eq(world.wanted.revisions[0].n_shares, 3);
	world_deploy(3, 7, 16);
	expect_spread(3, 2, 2);
	order((struct deploy_order){ .has_count = true, .count = 2 });
	(void)world_settle();
	expect_spread(1, 1, 0);
}

TEST(a_settled_deployment_does_not_change)
{
	uint64_t generation;

	world_deploy(7, 10, 16);
	generation = world.wanted.generation;
	world_run(60000);
	ck_assert_uint_eq(world.wanted.generation, generation);
}

TEST(a_silent_node_keeps_its_share_and_a_dead_one_loses_it)
{
	world_deploy(3, 6, 16);
	world.machines[1].state = NODE_SILENT;
	world_run(4000);
	expect_spread(2, 2, 2);
	world.machines[1].state = NODE_GONE;
	ck_assert_uint_le(world_settle(), 1000);
	expect_spread(3, 2, 3);
	world.least_ready = 6;
	world.machines[1].state = NODE_ANSWERS;
	(void)world_settle();
	expect_spread(2, 2, 2);
	ck_assert_uint_eq(world.least_ready, 6);
}

TEST(a_drain_starts_elsewhere_first_and_keeps_what_cannot_move)
{
	world_deploy(3, 3, 16);
	world.machines[0].is_drained = true;
	(void)world_settle();
	expect_spread(0, 2, 1);
	world.machines[1].is_drained = world.machines[2].is_drained = true;
	(void)world_settle();
	expect_spread(0, 2, 1);
	ck_assert_uint_eq(world.least_ready, 3);
}

TEST(labels_move_the_instances_without_a_gap)
{
	const struct deploy_placement zone = { 1, (const char *[]){ "zone=a" }, .node = "" };

	world_deploy(3, 3, 16);
	ck_assert_int_eq(order_from("n0000", (struct deploy_order){ .placement = &zone }),
			 CELL_NOT_FOUND);
	world.machines[2].zone = "a";
	world_turn(TURN_MS);
	order((struct deploy_order){ .placement = &zone });
	(void)world_settle();
	expect_spread(0, 0, 3);
	ck_assert_uint_eq(world.least_ready, 3);
}

TEST(says_why_it_is_short_and_takes_that_back)
{
	world_deploy(3, 3, 1);
	world.machines[2].state = NODE_GONE;
	world_run(TROUBLE_AFTER_MS + 1000);
	ck_assert_str_eq(
		world.wanted.trouble,
		"2 of 3 instances are ready: no node that answers has room for more");
	world.machines[2].state = NODE_ANSWERS;
	(void)world_settle();
	ck_assert_str_eq(world.wanted.trouble, "");
}

TEST(ten_thousand_instances_spread_over_a_thousand_nodes)
{
	world_deploy(1000, 10000, 16);
	for (size_t i = 0; i < 100; i++)
		world.machines[10 * i].state = NODE_GONE;
	(void)world_settle();
	ck_assert_uint_eq(count_serving(0, -1), 10000);
	for (int i = 1; i < 10; i++)
		ck_assert(count_serving(0, i) == 11 || count_serving(0, i) == 12);
}

/* ---- rollouts ---- */

TEST(the_count_stays_through_a_rollout, STRATEGIES)
{
	world_deploy(3, 7, 16);
	world.calls_per_s = 1000;
	roll_out(1, _i);
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_DONE);
	ck_assert_uint_eq(world.least_ready, 7);
	ck_assert_uint_eq(count_serving(2, -1), 7);
	ck_assert_uint_eq(count_running(), 7);
	ck_assert_uint_eq(world.wanted.n_revisions, 1);
	expect_spread(3, 2, 2);
	/* A quarter more, and as many that still drain. */
	ck_assert(_i != DEPLOY_STRATEGY_ROLLING || world.most_running <= 7 + 2 + 2);
}

TEST(a_bad_version_is_rolled_back_within_30_s, .times = 15)
{
	static const struct {
		struct program program;
		const char *reason;
	} bad[] = {
		{ { .crashes = true }, "it failed on" },
		{ { .hangs = true }, "it hangs" },
		{ { .handler_us = 1000, .fault_share = 0.1 },
		  " calls, the old version 0 of" },
		{ { .handler_us = 3000 }, "it is slower" },
		{ { .is_unhealthy = true }, "it is not ready on" },
	};

	world_deploy(3, 7, 16);
	world.calls_per_s = 1000;
	world.programs[1] = bad[_i / 3].program;
	world.programs[1].node_max = 16;
	roll_out(1, _i % 3);
	ck_assert_uint_le(world_settle(), 30000);
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_ROLLED_BACK);
	ck_assert_msg(strstr(last()->reason, bad[_i / 3].reason), "%s", last()->reason);
	ck_assert_uint_eq(count_serving(1, -1), 7);
	ck_assert_uint_eq(count_running(), 7);
	ck_assert_uint_eq(world.least_ready, 7);
}

TEST(an_equal_version_passes_also_with_faults_of_its_own, STRATEGIES)
{
	world_deploy(3, 4, 16);
	world.calls_per_s = 300;
	world.programs[0].fault_share = world.programs[1].fault_share = 0.05;
	for (unsigned round = 1; round <= 20; round++) {
		roll_out(round % 2, _i);
		(void)world_settle();
		ck_assert_msg(last()->outcome == DEPLOY_OUTCOME_DONE, "%s", last()->reason);
	}
	ck_assert_uint_eq(world.wanted.n_history, HISTORY_MAX);
	ck_assert_uint_eq(world.wanted.stable, 21);
}

TEST(a_canary_without_calls_pauses_until_a_person_passes_it)
{
	world_deploy(3, 3, 16);
	roll_out(1, DEPLOY_STRATEGY_CANARY);
	world_run(300000);
	ck_assert(world.tracker.rollout.lacks_calls);
	ck_assert_uint_eq(world.wanted.rollout->step, 0);
	ck_assert_uint_eq(world.wanted.revisions[0].weight, 10);
	order((struct deploy_order){ .verb = DEPLOY_VERB_RESUME });
	world_run(10000);
	ck_assert_uint_eq(world.wanted.revisions[0].weight, 50);
	world.calls_per_s = 100;
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_DONE);
}

TEST(a_paused_rollout_stays_and_still_rolls_back)
{
	world_deploy(3, 4, 16);
	world.calls_per_s = 1000;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	world_run(1000);
	order((struct deploy_order){ .verb = DEPLOY_VERB_PAUSE });
	world_run(10000);
	ck_assert_uint_eq(count_serving(2, -1), 1);
	world.programs[1].fault_share = 1;
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_ROLLED_BACK);
}

TEST(with_one_instance_a_node_it_replaces_in_place, .times = 2)
{
	world_deploy(3, 1, 1);
	world.calls_per_s = 100;
	world.programs[1].crashes = _i;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	ck_assert_uint_eq(count_serving(_i ? 1 : 2, 0), 1);
	ck_assert_uint_eq(world.most_running, 1);
}

TEST(a_rollout_in_place_waits_for_a_long_drain)
{
	world_deploy(3, 1, 1);
	world.programs[0].drain_ms = 30000;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_DONE);
}

TEST(a_drain_ends_a_singleton_first_and_keeps_one_that_cannot_move)
{
	world_deploy(2, 1, 1);
	world.programs[1].is_singleton = true;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	world.machines[0].is_drained = true;
	(void)world_settle();
	ck_assert_uint_eq(count_serving(0, 1), 1);
	ck_assert_uint_eq(world.most_running, 1);
	world.machines[1].is_drained = true;
	world_run(5000);
	ck_assert_uint_eq(count_serving(0, 1), 1);
}

TEST(a_version_that_fails_as_the_old_one_does_passes_with_a_reason)
{
	world_deploy(3, 3, 16);
	world.calls_per_s = 1000;
	world.programs[0].fault_share = world.programs[1].fault_share = 0.9;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_DONE);
	ck_assert_ptr_nonnull(strstr(last()->reason, "it failed"));
}

TEST(a_version_that_gets_none_of_many_calls_passes_with_a_reason)
{
	world_deploy(3, 3, 16);
	world.calls_per_s = 1000;
	world.programs[1].gets_no_calls = true;
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	ck_assert_int_eq(last()->outcome, DEPLOY_OUTCOME_DONE);
	ck_assert_ptr_nonnull(strstr(last()->reason, "the gate could not judge it"));
}

TEST(a_newer_deploy_replaces_a_rollout)
{
	world_deploy(3, 4, 16);
	world.calls_per_s = 1000;
	for (unsigned program = 1; program <= 6; program++) {
		roll_out(program, DEPLOY_STRATEGY_ROLLING);
		world_run(program == 1 ? 4000 : TURN_MS);
	}
	(void)world_settle();
	ck_assert_uint_eq(count_serving(7, -1), 4);
	ck_assert_uint_eq(count_running(), 4);
	ck_assert_int_eq(world.wanted.history[1].outcome, DEPLOY_OUTCOME_REPLACED);
}

TEST(nodes_that_refuse_a_version_lose_their_instances_or_stop_it)
{
	world_deploy(3, 3, 16);
	world.machines[1].refusal = "libz is missing";
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	expect_spread(2, 0, 1);
	world_deploy(3, 3, 1);
	world.machines[1].refusal = "libz is missing";
	roll_out(1, DEPLOY_STRATEGY_ROLLING);
	(void)world_settle();
	ck_assert_str_eq(last()->reason, "it cannot run on n0001: libz is missing");
	ck_assert_uint_eq(count_serving(1, -1), 3);
}

TEST(a_first_deploy_that_fails_leaves_nothing)
{
	world_begin(3);
	world_survey(0);
	world.programs[0].crashes = true;
	order(release_of(0));
	(void)world_settle();
	ck_assert(world.wanted.ended);
	ck_assert_uint_eq(count_running(), 0);
}

/* The next one has only the record. Turn 0 to 99 covers every step of each. */
TEST(the_autoscaler_may_die_at_any_turn, .times = 6)
{
	for (unsigned turn = 0; turn < 100; turn += 1 + turn / 25) {
		world_deploy(3, 4, 16);
		world.calls_per_s = 400;
		world.programs[1].fault_share = _i / 3 ? 0.5 : 0;
		roll_out(1, _i % 3);
		order((struct deploy_order){ .has_count = true, .count = 5 });
		world_run((uint64_t)turn * TURN_MS);
		world.tracker = (struct tracker){ 0 };
		(void)world_settle();
		ck_assert_uint_eq(count_serving(_i / 3 ? 1 : 2, -1), 5);
		ck_assert_uint_eq(count_running(), 5);
		ck_assert_uint_eq(world.least_ready, 4);
	}
}

/* Nodes die, return and are drained at random, while versions roll and the count changes. */
TEST(whatever_happens_it_ends_as_wanted, .from = 1, .to = 41)
{
	world_deploy(5, 6, 4);
	draw_state = (uint64_t)_i;
	world.calls_per_s = 500;
	world.programs[2].crashes = true;
	for (int event = 0; event < 40; event++) {
		struct machine *machine = &world.machines[1 + draw(4)];

		switch (draw(5)) {
		case 0: machine->state = draw(3); break;
		case 1: machine->is_drained = draw(2); break;
		case 2: roll_out(draw(4), draw(3)); break;
		case 3:
			order((struct deploy_order){ .has_count = true,
						     .count = 1 + draw(12) });
			break;
		default: world.tracker = (struct tracker){ 0 };
		}
		world_run(TURN_MS * (1 + draw(15)));
	}
	for (size_t i = 0; i < world.n; i++) {
		world.machines[i].state = NODE_ANSWERS;
		world.machines[i].is_drained = false;
	}
	(void)world_settle();
	ck_assert_uint_eq(count_serving(world.wanted.stable, -1), world.wanted.count);
	ck_assert_uint_eq(count_running(), world.wanted.count);
	for (int i = 0; i < 5; i++)
		ck_assert_uint_le(count_serving(0, i), (world.wanted.count + 4) / 5);
}

/* ---- orders ---- */

TEST(only_a_deployer_of_all_its_nodes_changes_a_deployment)
{
	struct deploy_order stale;

	world_deploy(3, 3, 16);
	ck_assert_int_eq(order_from("n0001",
				    (struct deploy_order){ .verb = DEPLOY_VERB_FORGET }),
			 CELL_PERMISSION_DENIED);
	ck_assert_str_eq(order_error.text,
			 "n0000 takes no orders from n0001; add \"deployers = "
			 "n0001\" to its node.conf");
	stale = release_of(1);
	roll_out(2, DEPLOY_STRATEGY_ROLLING);
	ck_assert_int_eq(order_from("n0000", stale), CELL_ABORTED);
	order((struct deploy_order){ .verb = DEPLOY_VERB_FORGET });
	(void)world_settle();
	ck_assert_uint_eq(count_running(), 0);
	ck_assert_int_eq(order_from("n0000", (struct deploy_order){ .has_count = true }),
			 CELL_NOT_FOUND);
}
