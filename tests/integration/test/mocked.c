/* One method of the cell payment is a mock, and the others are real. */
#include "expect.h"

#include <cell/auth.h>
#include <cell/resilience.h>
#include <cell/test.h>

[[cell::remote(payment = "payment"), resilience::retry(2, pause = "1ms")]];

#define HOUR (3600 * CELL_TIME_SECOND)

[[test::mock(payment, charge)]]
static int decline(struct cell_call *call, const struct payment_order *in, struct payment_receipt *out)
{
	out->text = "mocked";
	switch (in->cents) {
	case 1: return cell_refuse(call, CELL_FAILED_PRECONDITION, "declined");
	case 2: return decline_count() < 3 ? CELL_UNAVAILABLE : 0;
	case 3: return cell_sleep_ms(call, 3600000);
	case 4: return payment_charge(call, in, out);
	default: return 0;
	}
}

static struct payment_receipt got;

static int pay(struct cell_call *call, int64_t cents)
{
	got.text = "untouched";
	return payment_charge(call, &(struct payment_order){ .cents = cents, .card = "4242" }, &got);
}

static void mocks(struct cell_call *call)
{
	struct payment_charge_future future;
	struct payment_moment moment;

	EXPECT(pay(call, 1) == CELL_FAILED_PRECONDITION && SAYS("declined") && !strcmp(got.text, "untouched"));
	EXPECT(decline_count() == 1 && !strcmp(decline_request(0)->card, "4242") && !*decline_key(0));
	EXPECT(!decline_request(1) && !decline_key(1));
	decline_forget();
	EXPECT(pay(cell_with_key(call, "order-7", 7), 2) == 0 && !strcmp(got.text, "mocked"));
	EXPECT(decline_count() == 3 && !strcmp(decline_key(2), "order-7"));
	EXPECT(pay(cell_within_ms(call, 10), 3) == CELL_DEADLINE_EXCEEDED);
	EXPECT(pay(call, 4) == 0 && !strcmp(got.text, "really paid"));
	future = payment_charge_start(call, &(struct payment_order){ .cents = 5 });
	EXPECT(payment_charge_wait(&future, &got) == 0 && !strcmp(got.text, "mocked"));
	EXPECT(payment_now(call, &moment) == 0 && moment.us > 0);
}

static void users(struct cell_call *call)
{
	EXPECT(payment_refund(call, &got) == CELL_UNAUTHENTICATED);
	EXPECT(payment_refund(test_as(call, "admin"), &got) == 0 && !strcmp(got.text, "admin"));
	test_as(call, "ada", "editor");
	EXPECT(payment_refund(call, &got) == CELL_PERMISSION_DENIED && !strcmp(auth_user(call), "ada"));
	EXPECT(payment_refund(test_as(call, "ada", "admin"), &got) == 0 && !strcmp(got.text, "ada"));
	EXPECT(payment_refund(test_as(call, NULL), &got) == CELL_UNAUTHENTICATED);
}

static void faults(struct cell_call *call)
{
	struct payment_moment moment;

	decline_forget();
	EXPECT(test_fail("payment", "charge", CELL_UNAVAILABLE, 2) == 0);
	EXPECT(pay(call, 5) == 0 && decline_count() == 1);
	EXPECT(test_fail("payment", NULL, CELL_DEADLINE_EXCEEDED, TEST_ALWAYS) == 0);
	EXPECT(pay(call, 5) == CELL_DEADLINE_EXCEEDED && payment_now(call, &moment) == CELL_DEADLINE_EXCEEDED);
	EXPECT(test_fail("payment", NULL, 0, 0) == 0 && pay(call, 5) == 0);
}

static void times(struct cell_call *call)
{
	const cell_time before = cell_time_now();
	struct payment_moment moment;

	EXPECT(test_advance("2h") == 0 && cell_time_now() >= before + 2 * HOUR);
	EXPECT(payment_now(call, &moment) == 0 && moment.us >= before + 2 * HOUR && moment.us < before + 3 * HOUR);
}

/* These ignore what goes wrong. */
static void typo(struct cell_call *) { (void)test_fail("payment", "chrage", CELL_UNAVAILABLE, 1); }
static void nonsense(struct cell_call *) { (void)test_advance("soon"); }
static void careless(struct cell_call *call)
{
	(void)test_advance("1h");
	(void)test_fail("payment", NULL, CELL_UNAVAILABLE, 1);
	printf("%s\n", cell_status_name(payment_refund(test_as(call, "admin"), &got)));
	(void)pay(call, 5);
}

int main(int, char **argv)
{
	static const struct named_case cases[] = {
		CASE(mocks), CASE(users), CASE(faults), CASE(times), CASE(typo), CASE(nonsense), CASE(careless), { 0 },
	};

	return cases_run(cases, argv + 1);
}
