#include "autoscaler/gate.h"
#include "test.h"

#define MS UINT64_C(1000000)

static const struct gate_rule rule = { .wait_ms = 2000 };
static char why[CELL_ERROR_TEXT_MAX];

static void calls_add(struct load *load, unsigned n, uint64_t ms)
{
	load->calls += n;
	for (unsigned i = 0; i < n; i++)
		latency_add(&load->handler, ms * MS);
}

/* Few calls, whose times vary much. The new version has had three more of the long ones. */
static struct gate gate_of_unlucky_version(void)
{
	struct gate gate = { 0 };

	calls_add(&gate.old, 46, 10);
	calls_add(&gate.old, 14, 30);
	calls_add(&gate.new, 43, 10);
	calls_add(&gate.new, 17, 30);
	ck_assert_int_eq(gate_judge(&gate, rule, 1000, why), GATE_WAITS);
	ck_assert_ptr_nonnull(strstr(why, "it is slower"));
	return gate;
}

TEST(a_version_that_is_surely_slower_fails_after_3_s)
{
	struct gate gate = { 0 };

	calls_add(&gate.old, GATE_CALLS_MIN, 10);
	calls_add(&gate.new, GATE_CALLS_MIN, 30);
	ck_assert_int_eq(gate_judge(&gate, rule, 1000, why), GATE_WAITS);
	ck_assert_int_eq(gate_judge(&gate, rule, 3999, why), GATE_WAITS);
	ck_assert_int_eq(gate_judge(&gate, rule, 4000, why), GATE_FAILS);
}

TEST(a_version_that_was_unlucky_passes_with_more_calls)
{
	struct gate gate = gate_of_unlucky_version();

	ck_assert_int_eq(gate_judge(&gate, rule, 10000, why), GATE_WAITS);
	calls_add(&gate.new, 20, 10);
	ck_assert_int_eq(gate_judge(&gate, rule, 11000, why), GATE_PASSES);
}

TEST(a_version_that_may_be_slower_fails_after_30_s)
{
	struct gate gate = gate_of_unlucky_version();

	ck_assert_int_eq(gate_judge(&gate, rule, 30999, why), GATE_WAITS);
	ck_assert_int_eq(gate_judge(&gate, rule, 31000, why), GATE_FAILS);
}

TEST(an_undo_is_not_compared_and_needs_no_calls)
{
	const struct gate_rule undo = { .wait_ms = 2000,
					.needs_calls = true,
					.is_undo = true };
	struct gate gate = { .new = { .faults = 20, .stuck_ms = 9000 } };

	calls_add(&gate.old, 100, 1);
	calls_add(&gate.new, 100, 30);
	ck_assert_int_eq(gate_judge(&gate, undo, 1999, why), GATE_WAITS);
	ck_assert_int_eq(gate_judge(&gate, undo, 2000, why), GATE_PASSES);
	gate_open(&gate, 2000);
	ck_assert_int_eq(gate_judge(&gate, undo, 4000, why), GATE_PASSES);
}

TEST(a_version_that_may_take_seconds_must_neither_hang_nor_fail)
{
	const struct gate_rule slower = { .wait_ms = 2000, .accepts_slower = true };
	struct gate gate = { .new.stuck_ms = 25000 };

	calls_add(&gate.old, 100, 1);
	ck_assert_int_eq(gate_judge(&gate, slower, 25000, why), GATE_FAILS);
	gate.new.stuck_ms = 6000;
	ck_assert_int_eq(gate_judge(&gate, slower, 25000, why), GATE_WAITS);
	calls_add(&gate.new, 100, 7000);
	ck_assert_int_eq(gate_judge(&gate, slower, 25000, why), GATE_PASSES);
	gate.new.faults = 50;
	ck_assert_int_eq(gate_judge(&gate, slower, 25000, why), GATE_FAILS);
}

/* N deliveries of MS each, of which FAULTS fail. */
static void deliveries_add(struct load *load, unsigned n, unsigned faults, uint64_t ms)
{
	calls_add(load, n, ms);
	load->faults += faults;
	load->deliveries.calls += n;
	load->deliveries.faults += faults;
	for (unsigned i = 0; i < n; i++)
		latency_add(&load->deliveries.handler, ms * MS);
}

TEST(a_version_that_gets_all_deliveries_is_not_worse_for_that)
{
	struct gate gate = { 0 };

	calls_add(&gate.old, 1000, 1);
	deliveries_add(&gate.old, 100, 30, 20);
	gate_open(&gate, 0);
	calls_add(&gate.old, 1000, 1);
	calls_add(&gate.new, 100, 1);
	deliveries_add(&gate.new, 100, 30, 20);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_PASSES);
}

TEST(a_first_job_that_fails_is_rolled_back)
{
	struct gate gate = { 0 };

	calls_add(&gate.old, 1000, 1);
	deliveries_add(&gate.new, 20, 20, 1);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_FAILS);
}

TEST(many_good_requests_do_not_hide_failed_deliveries)
{
	struct gate gate = { 0 };

	deliveries_add(&gate.old, 20, 0, 1);
	gate_open(&gate, 0);
	calls_add(&gate.old, 10000, 1);
	gate_open(&gate, 0);
	calls_add(&gate.new, 10000, 1);
	deliveries_add(&gate.new, 20, 20, 1);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_FAILS);
	ck_assert_str_eq(why, "it failed 20 of 20 deliveries, the old version 0 of 20");
}

TEST(an_outage_that_both_versions_meet_is_not_compared_with_earlier_calls)
{
	struct gate gate = { 0 };

	deliveries_add(&gate.old, 100, 0, 1);
	gate_open(&gate, 0);
	deliveries_add(&gate.old, 20, 20, 1);
	deliveries_add(&gate.new, 20, 20, 1);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_WAITS);
}

TEST(slower_deliveries_fail)
{
	struct gate gate = { 0 };

	deliveries_add(&gate.old, GATE_CALLS_MIN, 0, 10);
	deliveries_add(&gate.new, GATE_CALLS_MIN, 0, 30);
	ck_assert_int_eq(gate_judge(&gate, rule, 1000, why), GATE_WAITS);
	ck_assert_int_eq(gate_judge(&gate, rule, 4000, why), GATE_FAILS);
}

TEST(calls_without_a_time_are_no_measure_of_speed)
{
	struct gate gate = { .old = { .calls = 100, .deliveries.calls = 100 } };

	deliveries_add(&gate.new, 100, 0, 30);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_PASSES);
}

/* N requests that fail at once. */
static void faults_add(struct load *load, unsigned n)
{
	calls_add(load, n, 1);
	load->faults += n;
}

static struct gate gate_after_outage(void)
{
	struct gate gate = { 0 };

	faults_add(&gate.old, 1500);
	gate_open(&gate, 0);
	return gate;
}

TEST(an_outage_that_is_over_excuses_no_faults, .times = 2)
{
	struct gate gate = gate_after_outage();

	calls_add(&gate.old, 27, 1);
	if (_i)
		gate_open(&gate, 0);
	calls_add(&gate.new, 1, 1);
	faults_add(&gate.new, 12);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_FAILS);
	ck_assert_str_eq(why, "it failed 12 of 13 calls, the old version 0 of 27");
}

TEST(only_a_present_outage_excuses_failing_all_calls)
{
	struct gate gate = gate_after_outage();

	faults_add(&gate.new, 4);
	ck_assert_int_eq(gate_judge(&gate, rule, 10000, why), GATE_FAILS);
	faults_add(&gate.old, 4);
	ck_assert_int_eq(gate_judge(&gate, rule, 10000, why), GATE_PASSES);
}

TEST(the_mend_of_an_outage_may_be_slower_than_its_failures)
{
	struct gate gate = gate_after_outage();

	calls_add(&gate.new, 100, 30);
	ck_assert_int_eq(gate_judge(&gate, rule, 2000, why), GATE_PASSES);
}
