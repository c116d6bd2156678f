#include "ml/train/training.h"

#include "due_suite.h"
#include "test.h"

#define DAY_MS    INT64_C(86400000)
#define MINUTE_US INT64_C(60000000)

static const struct ml_member target = { .name = "y" };
static const struct ml_member members[] = { { .name = "a" }, { .name = "b" } };
static const struct ml_declaration first = { .signature = 1,
					     .every_ms = DAY_MS,
					     .target = &target,
					     .features = &members[1],
					     .n_features = 1 };
static struct ml_declaration second = { .signature = 2,
					.every_ms = DAY_MS,
					.target = &target,
					.features = members,
					.n_features = 1 };
static struct ml_training training = { .name = "shop/customer" };
static struct cell_arena arena;
static struct cell_error err;

static uint32_t serving(void)
{
	const struct ml_version *it = training_model(&training, training.declaration);

	return it ? it->version : 0;
}

static void add(uint32_t rival, bool wins)
{
	const struct ml_version version = { .signature = training.declaration->signature,
					    .declaration = training.declaration,
					    .rival = rival };

	training.is_ordered = false;
	ck_assert_int_eq(training_add(&training, version, wins, &arena), 0);
}

static void setup(void)
{
	training_declare(&training, &first);
}

TEST_DEFAULTS(.before = setup);

TEST(a_first_model_must_beat_a_guess)
{
	add(0, false);
	ck_assert_uint_eq(serving(), 0);
	ck_assert_int_eq(training_due_us(&training, 0), MINUTE_US);
}

TEST(a_win_does_not_count_after_an_undo_during_the_run)
{
	add(0, true);
	add(1, true);
	ck_assert_int_eq(training_undo(&training, &err), 0);
	add(2, true);
	ck_assert_uint_eq(serving(), 1);
}

TEST(pruning_keeps_the_models_for_an_undo_and_a_rollback)
{
	add(0, true);
	training_declare(&training, &second);
	ck_assert_uint_eq(serving(), 0);
	ck_assert_int_eq(training_due_us(&training, 0), 0);
	add(0, true);
	add(2, true);
	for (int i = 0; i < 30; i++)
		add(3, false);
	ck_assert_uint_eq(training.n_versions, VERSIONS_MAX);
	ck_assert_uint_eq(training.versions[VERSIONS_MAX - 1].version, 33);
	ck_assert_int_eq(training_undo(&training, &err), 0);
	ck_assert_uint_eq(serving(), 2);
	ck_assert_int_eq(training_undo(&training, &err), CELL_FAILED_PRECONDITION);
	training_declare(&training, &first);
	ck_assert_uint_eq(serving(), 1);
	ck_assert_int_eq(training_due_us(&training, 0), DAY_MS * 1000);
}

TEST(failed_runs_are_repeated_within_an_hour)
{
	add(0, true);
	for (int i = 0; i < 100; i++)
		training_fail(&training, "too few rows", true, 0);
	ck_assert(training_has_failed(&training));
	ck_assert_int_eq(training_due_us(&training, 0), 60 * MINUTE_US);
}

TEST(waits_for_no_time_of_a_clock_that_was_ahead)
{
	const struct ml_run run = { .lease_us = 480 * MINUTE_US };

	training.is_ordered = false;
	training_fail(&training, "too few rows", true, 480 * MINUTE_US);
	ck_assert_int_eq(training_due_us(&training, 480 * MINUTE_US), 481 * MINUTE_US);
	ck_assert_int_eq(training_due_us(&training, 0), 0);
	training.run = &run;
	ck_assert_int_eq(training_due_us(&training, run.lease_us - 1), run.lease_us);
	ck_assert_int_eq(training_due_us(&training, 0), 0);
}

TEST(its_rules_pass_the_scenes_of_due_work)
{
	const struct due_rules rules = training_rules(&training);

	due_suite_run(&rules, 1);
}

TEST(an_old_model_serves_while_its_target_and_features_exist)
{
	static const struct ml_member retyped = { .name = "b", .kind = ML_KIND_TEXT };

	add(0, true);
	add(1, false);
	second.n_features = 2;
	training_declare(&training, &second);
	ck_assert_int_eq(training_due_us(&training, 0), 0);
	ck_assert_uint_eq(serving(), 1);
	second.target = members;
	ck_assert_uint_eq(serving(), 0);
	second = (struct ml_declaration){
		.signature = 2, .target = &target, .features = &retyped, .n_features = 1
	};
	ck_assert_uint_eq(serving(), 0);
}

TEST(features_that_leave_no_model_are_a_failure)
{
	add(0, true);
	training_declare(&training, &second);
	ck_assert(!training_has_failed(&training));
	add(0, false);
	ck_assert(training_has_failed(&training));
	training_declare(&training, &first);
	ck_assert(!training_has_failed(&training));
}

TEST(another_depth_orders_a_run)
{
	add(0, true);
	second = first;
	second.depth++;
	training_declare(&training, &second);
	ck_assert_int_eq(training_due_us(&training, 0), 0);
}
