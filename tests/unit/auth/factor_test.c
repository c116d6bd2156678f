#include "test.h"

#include "auth/factor/judge.h"
#include "auth/factor/totp.h"

/* "12345678901234567890", the key of RFC 6238, appendix B. */
#define KEY   "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
#define NOW   (1111111109 * CELL_TIME_SECOND)
#define STEP  (TOTP_STEP_S * CELL_TIME_SECOND)
#define WRONG "wrong!"

static struct cell_arena arena;

static struct factor_row factor_new(void)
{
	return (struct factor_row){ .user = "ada", .key = KEY, .recovery = "" };
}

/* Try at NOW the code of the time AT. */
static enum verdict code_try(struct factor_row *factor, cell_time at, cell_time now)
{
	char code[TOTP_DIGITS + 1];

	ck_assert(totp_code(code, KEY, totp_step(at)));
	return factor_judge(factor, code, now, &arena);
}

TEST(makes_the_codes_of_the_standard)
{
	char code[TOTP_DIGITS + 1];

	ck_assert(totp_code(code, KEY, totp_step(NOW)));
	ck_assert_str_eq(code, "081804");
	ck_assert(totp_code(code, KEY, totp_step(20000000000 * CELL_TIME_SECOND)));
	ck_assert_str_eq(code, "353130");
	ck_assert(!totp_code(code, "", 1));
}

TEST(takes_one_step_of_drift_and_never_goes_back)
{
	struct factor_row factor = factor_new();

	ck_assert_int_eq(code_try(&factor, NOW - 2 * STEP, NOW), VERDICT_WRONG);
	ck_assert_int_eq(code_try(&factor, NOW + 2 * STEP, NOW), VERDICT_WRONG);
	ck_assert_int_eq(code_try(&factor, NOW - STEP, NOW), VERDICT_RIGHT);
	ck_assert_int_eq(code_try(&factor, NOW + STEP, NOW), VERDICT_RIGHT);
	ck_assert_int_eq(code_try(&factor, NOW + STEP, NOW), VERDICT_USED);
	ck_assert_int_eq(code_try(&factor, NOW, NOW), VERDICT_USED);
}

TEST(allows_few_guesses_in_a_year)
{
	struct factor_row factor = factor_new();
	unsigned n = 0;

	for (cell_time now = NOW; now < NOW + 365 * 86400 * CELL_TIME_SECOND;
	     now += 20 * STEP)
		while (n < 1000 && factor_judge(&factor, WRONG, now, &arena) == VERDICT_WRONG)
			n++;
	ck_assert_uint_gt(n, 365);
	ck_assert_uint_lt(n, 385);
}

TEST(takes_the_right_code_only_after_the_wait)
{
	struct factor_row factor = factor_new();

	for (int i = 0; i < FAILURES_FREE; i++)
		ck_assert_int_eq(factor_judge(&factor, WRONG, NOW, &arena), VERDICT_WRONG);
	ck_assert_int_eq(code_try(&factor, NOW + STEP, NOW + STEP), VERDICT_WAIT);
	ck_assert_int_eq(code_try(&factor, NOW + 2 * STEP, NOW + 2 * STEP), VERDICT_RIGHT);
	ck_assert_uint_eq(factor.failures, 0);
}

TEST(takes_only_later_codes_after_a_restore)
{
	struct factor_row factor = factor_new();

	factor_note_restore(&factor, NOW);
	ck_assert_int_eq(code_try(&factor, NOW + STEP, NOW + STEP), VERDICT_USED);
	ck_assert_int_eq(code_try(&factor, NOW + 2 * STEP, NOW + STEP), VERDICT_RIGHT);
}
