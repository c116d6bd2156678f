#include "test.h"
#include "tests/linear/judge.h"

#include <cell/internal/clock.h>
#include <stdlib.h>
#include <string.h>

struct verdict {
	enum linear_answer answer;
	char *report;
};

static struct verdict judge(const char *text, size_t memory_bytes)
{
	const struct linear_limits limits = {
		.until_ns = clock_ns(CLOCK_MONOTONIC) + UINT64_C(3000000000),
		.memory_bytes = memory_bytes,
	};
	struct history history = { 0 };
	struct verdict verdict = { 0 };
	struct cell_error err = { 0 };
	size_t size;
	FILE *file = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
	FILE *report = open_memstream(&verdict.report, &size);

	ck_assert_ok(history_read(&history, file, "text", &err), &err);
	verdict.answer = judge_history(&history, &limits, report);
	(void)fclose(report);
	(void)fclose(file);
	history_deinit(&history);
	return verdict;
}

static void expect(enum linear_answer answer, const char *text)
{
	struct verdict verdict = judge(text, 1 << 20);

	ck_assert_msg(verdict.answer == answer, "%s%s", text, verdict.report);
	free(verdict.report);
}

static void accepts(const char *text)
{
	expect(LINEAR_YES, text);
}

static void refuses(const char *text)
{
	expect(LINEAR_NO, text);
}

TEST(accepts_nothing_at_all)
{
	accepts("# nothing\n");
}

TEST(refuses_a_stale_read)
{
	refuses("1 10 20 put a old -> ok\n"
		"1 30 40 put a new -> ok\n"
		"2 50 60 get a -> ok old\n");
	accepts("1 10 20 put a old -> ok\n"
		"1 30 50 put a new -> ok\n"
		"2 50 60 get a -> ok old\n");
}

TEST(refuses_a_lost_update)
{
	refuses("1 10 20 put a 0 -> ok\n"
		"1 30 90 cas a 0 one -> ok\n"
		"2 30 90 cas a 0 other -> ok\n");
	accepts("1 10 20 put a 0 -> ok\n"
		"1 30 90 cas a 0 one -> ok\n"
		"2 30 90 cas a 0 other -> no\n");
}

TEST(refuses_a_read_that_goes_back_in_time)
{
	refuses("1 10 20 put a 1 -> ok\n"
		"1 30 99 put a 2 -> ok\n"
		"2 40 50 get a -> ok 2\n"
		"3 60 70 get a -> ok 1\n");
	accepts("1 10 20 put a 1 -> ok\n"
		"1 30 99 put a 2 -> ok\n"
		"2 40 60 get a -> ok 2\n"
		"3 60 70 get a -> ok 1\n");
}

TEST(refuses_a_change_that_was_done_twice)
{
	refuses("1 10 20 put a 0 -> ok\n"
		"1 30 40 cas a 0 1 -> ok\n"
		"2 50 60 put a 0 -> ok\n"
		"3 70 80 get a -> ok 1\n");
}

TEST(refuses_a_half_of_a_transaction)
{
	refuses("1 10 90 txn then put a 1 put b 1 -> ok\n"
		"2 20 80 txn then get a get b -> ok 1 -\n");
	refuses("1 10 20 txn then put a 1 put b 1 -> ok\n"
		"2 30 40 get b -> ok -\n");
	accepts("1 10 90 txn then put a 1 put b 1 -> ok\n"
		"2 20 80 txn then get a get b -> ok - -\n"
		"3 20 80 txn then get a get b -> ok 1 1\n");
}

TEST(refuses_a_branch_that_conditions_forbid)
{
	refuses("1 10 20 put a 1 -> ok\n"
		"1 30 40 txn if a 1 if b - then put b 1 else put b 2 -> no\n");
	refuses("1 10 20 txn if a 1 then else put b 2 -> ok\n");
	accepts("1 10 20 put a 1 -> ok\n"
		"1 30 40 txn if a 1 if b * then put b 1 else put b 2 -> no\n"
		"1 50 60 get b -> ok 2\n");
}

TEST(lets_an_unknown_write_come_late_or_never_but_once)
{
	accepts("1 10 20 put a 1 -> ok\n"
		"2 10 - put a 2\n"
		"1 30 40 get a -> ok 1\n");
	accepts("1 10 20 put a 1 -> ok\n"
		"2 10 - put a 2\n"
		"1 30 40 get a -> ok 1\n"
		"1 50 60 get a -> ok 2\n");
	refuses("2 10 - put a 2\n"
		"1 30 40 get a -> ok 2\n"
		"1 50 60 put a 3 -> ok\n"
		"1 70 80 get a -> ok 2\n");
	refuses("1 10 20 get a -> ok 2\n"
		"2 30 - put a 2\n");
}

TEST(needs_several_unknown_writes_for_one_read)
{
	accepts("1 10 - put a 1\n"
		"2 10 - put b 2\n"
		"3 10 - txn if b 2 then put c 3 else put c 4\n"
		"1 30 40 txn then get a get c -> ok 1 3\n");
}

TEST(refuses_to_see_what_was_surely_not_done)
{
	refuses("1 10 20 put a 1 -> failed\n"
		"1 30 40 get a -> ok 1\n");
}

TEST(refuses_revisions_that_contradict_each_other)
{
	/* Each by values alone would do. */
	refuses("1 10 20 put a 1 -> ok @5\n"
		"2 15 20 put b 1 -> ok @5\n");
	refuses("1 10 20 put a 1 -> ok @5\n"
		"2 30 40 get b -> ok - @4\n");
	refuses("1 10 20 put a 1 -> ok @5\n"
		"2 30 40 get a -> ok 1@4 @5\n");
	refuses("1 10 20 put a 1 -> ok @5\n"
		"2 30 40 cas a *@4 2 -> ok @6\n");
	accepts("1 10 20 put a 1 -> ok @5\n"
		"2 15 - put a 2\n"
		"2 30 40 cas a *@7 3 -> ok 2@7 @8\n");
}

TEST(refuses_only_the_keys_that_are_wrong)
{
	struct verdict verdict = judge("1 10 20 put fine 1 -> ok\n"
				       "1 10 20 put bad 1 -> ok\n"
				       "1 30 40 get fine -> ok 1\n"
				       "1 50 60 get bad -> ok 2\n",
				       1 << 20);

	ck_assert_int_eq(verdict.answer, LINEAR_NO);
	ck_assert_str_eq(
		verdict.report,
		"not linearizable: bad: of 2 operations, 1 can be put in order; at last come\n"
		"1 10 20 put bad 1 -> ok\n"
		"then one of these has to come, and none can:\n"
		"1 50 60 get bad -> ok 2\n");
	free(verdict.report);
}

TEST(is_undecided_when_memory_runs_out)
{
	struct verdict verdict = judge("1 10 90 put a 1 -> ok\n"
				       "2 10 90 put a 2 -> ok\n",
				       10);

	ck_assert_int_eq(verdict.answer, LINEAR_UNDECIDED);
	ck_assert_ptr_nonnull(strstr(verdict.report, "undecided: a: no time or memory left"));
	free(verdict.report);
}
