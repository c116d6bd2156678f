/* Signatures and events. */
#include "payment/webhook.h"

#include "test.h"

/* Stripe's library for Python has signed "{}" with whsec_a, at the time 1000. */
#define GOOD "v1=857c03773d397d92057cb2494a710df506e33c71b1e2fba087f0aedc667ef532"

static bool accepts(const char *header, const char *body, int64_t now_s)
{
	const struct cell_bytes bytes = { .at = (const uint8_t *)body, .len = strlen(body) };

	return webhook_verify(header, bytes, "whsec_a", now_s * CELL_TIME_SECOND, NULL) == 0;
}

TEST(accepts_one_good_signature_among_others)
{
	ck_assert(accepts("t=1000," GOOD, "{}", 1300));
	ck_assert(accepts("secret=whsec_*,v1=00,t=1000," GOOD ",v0=00", "{}", 1000));
}

TEST(refuses_a_changed_or_old_webhook)
{
	ck_assert(!accepts("t=1000," GOOD, "{} ", 1000));
	ck_assert(!accepts("t=1001," GOOD, "{}", 1000));
	ck_assert(!accepts("t=1000," GOOD, "{}", 1301));
	ck_assert(!accepts("t=1000," GOOD, "{}", 699));
	ck_assert(!accepts("t=1000,t=2000," GOOD, "{}", 2000));
	ck_assert(!accepts("t=1000," GOOD "0", "{}", 1000));
	ck_assert(!accepts("t=1000,v1=", "{}", 1000));
	ck_assert(!accepts(GOOD, "{}", 0));
}

/* The id of the event that a program gets, or "none". */
static const char *heard(const char *type, const char *status, const char *before)
{
	static struct cell_arena arena;
	const char *body = cell_arena_printf(
		&arena,
		"{\"id\": \"evt_a\", \"type\": \"%s\", \"data\": {\"previous_attributes\": {%s},"
		"\"object\": {\"id\": \"x_a\", \"status\": \"%s\"}}}",
		type, before, status);
	const struct cell_bytes bytes = { .at = (const uint8_t *)body, .len = strlen(body) };
	struct payment_event event;

	ck_assert_int_eq(webhook_read(bytes, &arena, &event, NULL), 0);
	return event.type ? cell_arena_printf(&arena, "%s %s", event.type, event.id) : "none";
}

TEST(a_cancelled_refund_has_failed_once)
{
	const char *failed = heard("refund.failed", "failed", "");
	const char *pending = "\"status\": \"pending\"";

	ck_assert_str_eq(heard("refund.updated", "canceled", pending), failed);
	ck_assert_str_eq(heard("charge.refund.updated", "canceled", pending), failed);
	ck_assert_str_eq(heard("refund.updated", "succeeded", pending), "none");
	ck_assert_str_eq(heard("refund.updated", "canceled", "\"metadata\": {}"), "none");
}

TEST(an_inquiry_that_becomes_a_chargeback_is_disputed_again)
{
	const char *inquiry = "\"status\": \"warning_under_review\"";

	ck_assert_str_eq(heard("charge.dispute.created", "warning_needs_response", ""),
			 "disputed x_a_disputed");
	ck_assert_str_eq(heard("charge.dispute.updated", "needs_response", inquiry),
			 "disputed x_a_escalated");
	ck_assert_str_eq(heard("charge.dispute.updated", "needs_response",
			       "\"evidence\": {}"),
			 "none");
}
