/* A test with the till linked in. With SLEEPS, it never calls test_run_jobs(). */
#include "expect.h"

#include <cell/test.h>

[[cell::remote(till = "till"), cell::remote(payment = "payment")]];

[[test::mock(payment, charge)]]
static int fake(struct cell_call *call, const struct payment_order *in, struct payment_receipt *out)
{
	return !call + !in + !out;
}

[[test::mock(payment, now)]]
static int fake_now(struct cell_call *call, struct payment_moment *out)
{
	return !call + !out;
}

#ifdef SLEEPS
static void sleeps(struct cell_call *call)
{
	EXPECT(till_count(call, &(struct till_tally){ 0 }) == 0);
	EXPECT(system("cell stream publish sales '{\"card\": \"old\"}'") == 0);
	EXPECT(system("timeout 60 sh -c 'until cell call till count | grep -q nBilledHere; do sleep 0.1; done'") == 0);
	EXPECT(test_advance("1s") == 0 && fake_count() == 0);
}
#else
static void messages(struct cell_call *call)
{
	struct till_tally tally;

	EXPECT(till_sell(call, &(struct till_sale){ .card = "ada" }) == 0);
	EXPECT(test_run_jobs() == 0 && fake_count() == 1);
	EXPECT(strcmp(fake_request(0)->card, "ada") == 0);
	EXPECT(till_count(call, &tally) == 0 && tally.n_billed_here == 1 && tally.n_rows == 2);
}

static void chain(struct cell_call *call)
{
	EXPECT(till_sell(call, &(struct till_sale){ .card = "bob", .n_repeats = 4 }) == 0);
	EXPECT(test_run_jobs() == 0 && fake_count() == 5);
}

static void relays(struct cell_call *call)
{
	EXPECT(till_sell(test_as(call, "grace"), &(struct till_sale){ .card = "relay" }) == 0);
	EXPECT(test_run_jobs() == 0 && fake_count() == 2);
}

static void projects(struct cell_call *call)
{
	struct till_tally tally;

	EXPECT(till_stock(call) == 0);
	EXPECT(test_run_jobs() == 0 && fake_now_count() == 1);
	EXPECT(till_count(call, &tally) == 0 && tally.n_projected == 1);
}

static void retries(struct cell_call *call)
{
	EXPECT(test_fail("payment", "charge", CELL_UNAVAILABLE, 5) == 0);
	EXPECT(till_sell(call, &(struct till_sale){ .card = "eve" }) == 0);
	EXPECT(test_advance("11m") == 0 && fake_count() == 0);
	EXPECT(till_sell(call, &(struct till_sale){ .card = "joe" }) == 0);
	EXPECT(test_advance("11m") == 0 && fake_count() == 1);
}

static void twice(struct cell_call *call)
{
	EXPECT(call && test_run_jobs() == 0);
	EXPECT(system("./tested chain") != 0);
}
#endif

int main(int, char **argv)
{
	static const struct named_case cases[] = {
#ifdef SLEEPS
		CASE(sleeps),
#else
		CASE(messages), CASE(chain), CASE(relays), CASE(projects), CASE(retries), CASE(twice),
#endif
		{ 0 }
	};

	return cases_run(cases, argv + 1);
}
