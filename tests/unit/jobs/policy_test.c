/* The scheduler's decisions, and the replay of a workflow. */
#include "jobs/client/history.h"
#include "jobs/policy.h"

#include "due_suite.h"
#include "test.h"

#define SECOND CELL_TIME_SECOND

static struct job_policy policy_of(struct jobs_job mark)
{
	struct job_policy policy;
	struct cell_error err;

	mark.cron = mark.zone = "";
	mark.missed = mark.missed ?: "";
	mark.own_tables = true;
	ck_assert_int_eq(policy_read(&policy, &mark, &err), 0);
	return policy;
}

static void attempt(const struct job_policy *policy, struct run *run, struct outcome outcome)
{
	policy_claim(run, 0, "node", 12345, 0);
	policy_settle(policy, run, &outcome, 0);
	ck_assert(!run->has_slot);
}

TEST(doubles_the_pause_and_gives_up)
{
	struct job_policy policy =
		policy_of((struct jobs_job){ .has_retries = true, .retries = 3 });
	const struct outcome crash = { true, .code = CELL_UNAVAILABLE, .text = "gone" };
	struct run run = { 0 };

	for (int64_t pause = SECOND; pause <= 4 * SECOND; pause *= 2) {
		attempt(&policy, &run, crash);
		ck_assert_int_eq(run.state, JOBS_STATE_WAITING);
		ck_assert(run.due >= pause / 2 && run.due <= pause);
	}
	attempt(&policy, &run, crash);
	ck_assert_int_eq(run.state, JOBS_STATE_FAILED);
}

TEST(counts_a_shared_crash_only_for_a_suspect)
{
	struct job_policy policy = policy_of((struct jobs_job){ .has_retries = true });
	struct outcome crash = { true, .has_crashed = true, .is_shared = true,
				 .code = CELL_UNAVAILABLE, .text = "gone" };
	struct run run = { 0 };

	attempt(&policy, &run, crash);
	ck_assert(run.state == JOBS_STATE_WAITING && run.attempts == 0);
	attempt(&policy, &run, (struct outcome){ .was_suspect = true });
	ck_assert(run_has_note(&run, RUN_NOTE_SUSPECT));
	crash.was_suspect = true;
	attempt(&policy, &run, crash);
	ck_assert(policy_is_given_up(&policy, &run) &&
		  policy_is_given_up(&policy_gone, &run));
}

TEST(counts_no_attempt_that_was_not_sent)
{
	struct job_policy policy = policy_of((struct jobs_job){ .has_retries = true });
	struct run run = { 0 };

	attempt(&policy, &run, (struct outcome){ .due = -7, .code = CELL_UNAVAILABLE });
	ck_assert(run.state == JOBS_STATE_WAITING && run.attempts == 0 && run.due == -7);
}

TEST(pauses_only_a_workflow_that_gets_no_further)
{
	struct job_policy policy = policy_of(
		(struct jobs_job){ .workflow = true, .has_retries = true, .retries = 1 });
	struct outcome crash = { true, .code = CELL_UNAVAILABLE, .text = "gone" };
	struct run run = { 0 };

	while (crash.n_steps++ < 5) {
		attempt(&policy, &run, crash);
		ck_assert_int_eq(run.state, JOBS_STATE_WAITING);
	}
	crash.n_steps = 5;
	attempt(&policy, &run, crash);
	ck_assert_int_eq(run.state, JOBS_STATE_PAUSED);
}

/* The runs of an hourly schedule, if its node wakes at NOW_S and was last up before 1:00. */
static unsigned runs_after_a_pause(const char *missed, int64_t now_s)
{
	struct job_policy policy =
		policy_of((struct jobs_job){ .every_ms = 3600000, .missed = missed });
	struct firing firing = { .next = 3600 * SECOND };
	unsigned n = 0;

	while (firing.next <= now_s * SECOND) {
		firing = policy_fire(&policy, firing.next, now_s * SECOND, NULL);
		n += firing.starts;
	}
	ck_assert_int_eq(firing.next, (now_s / 3600 + 1) * 3600 * SECOND);
	return n;
}

TEST(treats_missed_times_as_the_job_says)
{
	ck_assert_uint_eq(runs_after_a_pause("", 5 * 3600 + 600), 1);
	ck_assert_uint_eq(runs_after_a_pause("all", 5 * 3600 + 600), 5);
	ck_assert_uint_eq(runs_after_a_pause("none", 5 * 3600 + 600), 0);
	ck_assert_uint_eq(runs_after_a_pause("none", 5 * 3600 + 10), 1);
}

TEST(takes_the_lowest_free_slot)
{
	const struct run runs[] = { { .has_slot = true, .slot = 2 }, { .has_slot = true } };

	ck_assert_uint_eq(policy_free_slot(runs, 2), 1);
}

static const struct step steps[] = {
	{ .kind = STEP_CALL, .name = "a", .count = 1 },
	{ .kind = STEP_CALL, .name = "a", .count = 2 },
	{ .kind = STEP_CALL, .name = "b", .count = 1, .has_undo = true },
	{ .kind = STEP_SLEEP, .name = "a", .count = 1 },
	{ .kind = STEP_SIGNAL, .name = "go", .count = 1, .at = 10 },
	{ .kind = STEP_SIGNAL, .name = "go", .count = 3, .at = 30 },
	{ .kind = STEP_SIGNAL, .name = "stop", .count = 2, .at = 20 },
};

static const struct step *visit(struct history *history, enum step_kind kind,
				const char *name)
{
	const struct step *stored;
	struct step next;

	ck_assert(cell_jobs_history_visit(history, kind, name, &next, &stored));
	return stored;
}

TEST(finds_steps_by_name_and_count_and_takes_signals_in_order)
{
	struct cell_arena arena = { 0 };
	struct history history;

	ck_assert(cell_jobs_history_init(&history, &arena, steps,
					 sizeof steps / sizeof *steps));
	ck_assert_ptr_null(visit(&history, STEP_CALL, "new"));
	ck_assert_ptr_eq(visit(&history, STEP_CALL, "a"), &steps[0]);
	ck_assert_ptr_eq(visit(&history, STEP_SLEEP, "a"), &steps[3]);
	ck_assert_ptr_eq(visit(&history, STEP_CALL, "a"), &steps[1]);
	ck_assert_ptr_null(visit(&history, STEP_CALL, "a"));
	ck_assert_ptr_eq(cell_jobs_history_unvisited(&history), &steps[2]);
	ck_assert_ptr_eq(visit(&history, STEP_CALL, "b"), &steps[2]);
	ck_assert_ptr_null(cell_jobs_history_unvisited(&history));

	ck_assert_ptr_eq(cell_jobs_history_take(&history, "go", RUN_NEVER), &steps[4]);
	ck_assert_ptr_null(cell_jobs_history_take(&history, "go", 29));
	ck_assert_ptr_eq(cell_jobs_history_take(&history, "go", 30), &steps[5]);
	ck_assert_ptr_null(cell_jobs_history_take(&history, "go", RUN_NEVER));
	cell_arena_deinit(&arena);
}

TEST(repeats_due_times_only_after_a_large_correction_of_the_clock)
{
	const int64_t day = 86400 * SECOND, now = 10 * day - 300 * SECOND;
	struct job_policy policy = policy_of((struct jobs_job){ .every_ms = day / 1000 });
	struct run alarm = { .waits_for = policy.schedule, .due = 11 * day };

	ck_assert(policy_keeps_alarm(&policy, &alarm, now, NULL));
	ck_assert(!policy_keeps_alarm(&policy, &alarm, now - day, NULL));
	alarm.created = 10 * day + SECOND;
	ck_assert(!policy_keeps_alarm(&policy, &alarm, now, NULL));
}

TEST(starts_what_a_clock_that_was_ahead_has_stored_without_a_delay)
{
	struct job_policy task = policy_of((struct jobs_job){ 0 });
	struct job_policy schedule = policy_of((struct jobs_job){ .every_ms = 1000 });
	struct run run = { .waits_for = "", .created = 900 * SECOND, .due = 900 * SECOND };

	ck_assert(policy_is_due(&task, &run, 0));
	run.due += SECOND;
	ck_assert(!policy_is_due(&task, &run, 0));
	run.attempts = 1;
	ck_assert(policy_is_due(&schedule, &run, 0));
	ck_assert(!policy_is_due(&schedule, &run, run.due - 1));
}

TEST(tells_a_retry_of_a_wrong_clock_from_a_sleep)
{
	const struct job_policy task = policy_of((struct jobs_job){ 0 });
	struct run run = { .waits_for = "", .attempts = 1, .due = 900 * SECOND };

	ck_assert(policy_is_put_off(&task, &run, 0));
	ck_assert(!policy_is_due(&task, &run, 0));
	ck_assert(!policy_is_put_off(&task, &run, run.due - SECOND));
	run.waits_for = RUN_SLEEPS "nap";
	ck_assert(!policy_is_put_off(&task, &run, 0));
}

TEST(starts_a_run_that_was_retried_by_hand_while_the_clock_was_ahead)
{
	const struct job_policy task = policy_of((struct jobs_job){ 0 });
	const struct run run = { .waits_for = "", .token = 7, .due = 900 * SECOND };

	ck_assert(policy_is_due(&task, &run, 0));
}

TEST(its_rules_pass_the_scenes_of_due_work)
{
	const struct job_policy task = policy_of((struct jobs_job){ 0 });
	const struct due_rules rules = policy_rules(&task);

	due_suite_run(&rules, 1);
}

TEST(forgets_a_drain_with_the_next_attempt)
{
	struct run run = { 0 };

	policy_note_drain(&run);
	ck_assert(policy_is_excused(&run));
	policy_claim(&run, 0, "node", 1, 0);
	ck_assert(!policy_is_excused(&run));
}

/* Such a program stores the error's origin and text, but not that it has given up. */
TEST(sees_that_a_workflow_of_an_early_program_ran_out_of_retries)
{
	const struct job_policy policy = policy_of(
		(struct jobs_job){ .workflow = true, .has_retries = true, .retries = 2 });
	struct run run = { .state = JOBS_STATE_FAILED,
			   .attempts = 3,
			   .status = cell_status_to_wire(CELL_UNAVAILABLE),
			   .error = "down",
			   .n_output = 5,
			   .output = (const uint8_t *)"\0down" };

	ck_assert(policy_is_given_up(&policy, &run));
	run.attempts = 2;
	ck_assert(!policy_is_given_up(&policy, &run));
	run.attempts = 3;
	run.status = cell_status_to_wire(CELL_FAILED_PRECONDITION);
	ck_assert(!policy_is_given_up(&policy, &run));
}

TEST(remembers_a_cut_step_while_the_program_is_out_of_reach)
{
	const struct job_policy policy = policy_of((struct jobs_job){ .workflow = true });
	struct run run = { 0 };

	run_set_note(&run, RUN_NOTE_IN_STEP);
	attempt(&policy, &run, (struct outcome){ .was_in_step = true });
	ck_assert(run_has_note(&run, RUN_NOTE_IN_STEP));
}
