/* The states of a payment. */
#include "payment/ledger.h"
#include "payment/protocol.h"

#include "due_suite.h"
#include "test.h"

#define MINUTE (60 * CELL_TIME_SECOND)

static const struct payment_account account = { .name = "key", .url = "" };
static struct payment_request request;
static struct payment_record record;
static struct cell_arena arena;

static int make(void)
{
	return record_make(&account, &request, 0, &arena, &record, NULL);
}

static void before(void)
{
	cell_arena_init(&arena, 0);
	request = (struct payment_request){
		.reference = "a", .amount = 1000, .currency = "eur", .method = "pm_card_visa"
	};
	ck_assert_int_eq(make(), 0);
}

static void after(void)
{
	cell_arena_deinit(&arena);
}

TEST_DEFAULTS(.before = before, .after = after);

static enum verb meets(enum intent_status status, cell_time now)
{
	const struct intent intent = {
		.status = status, .code = "", .message = "", .client_secret = "s"
	};
	const enum verb verb = record_decide(&record, &intent, now);

	if (verb == VERB_NONE)
		record_observe(&record, &intent);
	return verb;
}

static int refunds(int64_t amount, const char *key)
{
	return record_order_refund(&record, amount, key, &arena, NULL);
}

TEST(refuses_a_card_number_in_any_form)
{
	static const char *const methods[] = { "4242424242424242", "pm_4242424242424242",
					       "pm_a&card[number]=1", "", NULL };

	for (size_t i = 0; i < sizeof methods / sizeof *methods; i++) {
		request.method = methods[i];
		ck_assert_int_eq(make(), CELL_INVALID_ARGUMENT);
	}
}

TEST(confirms_only_a_young_and_wanted_payment)
{
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 9 * MINUTE), VERB_CONFIRM);
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 11 * MINUTE), VERB_CANCEL);
	ck_assert_int_eq(refunds(0, ""), 0);
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 0), VERB_CANCEL);
	ck_assert_int_eq(meets(INTENT_CANCELLED, 0), VERB_NONE);
	ck_assert_int_eq(record_due(&record, 0), NEVER);
}

TEST(confirms_no_late_payment_after_a_clock_was_ahead)
{
	record.created_us = 480 * MINUTE;
	ck_assert(!record_mend_times(&record, 480 * MINUTE - DUE_SKEW_US));
	ck_assert(record_mend_times(&record, 0));
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 9 * MINUTE), VERB_CONFIRM);
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 11 * MINUTE), VERB_CANCEL);
}

TEST(keeps_its_deadline_after_a_clock_was_behind)
{
	record.created_us = 480 * MINUTE;
	ck_assert(record_mend_times(&record, 60 * MINUTE));
	ck_assert(record_mend_times(&record, 0));
	ck_assert(!record_mend_times(&record, 5 * MINUTE));
	ck_assert(record_mend_times(&record, 485 * MINUTE));
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 489 * MINUTE), VERB_CONFIRM);
	ck_assert_int_eq(meets(INTENT_UNCONFIRMED, 491 * MINUTE), VERB_CANCEL);
}

TEST(declines_an_action_that_nobody_waits_for)
{
	ck_assert_int_eq(meets(INTENT_NEEDS_ACTION, 0), VERB_CANCEL);
	ck_assert_int_eq(meets(INTENT_CANCELLED, 0), VERB_NONE);
	ck_assert_int_eq(record.state, PAYMENT_STATE_DECLINED);
	ck_assert_str_eq(record.decline_code, "authentication_required");
}

TEST(refunds_if_the_customer_pays_before_the_cancellation)
{
	record.wait_us = MINUTE;
	ck_assert_int_eq(meets(INTENT_NEEDS_ACTION, 0), VERB_NONE);
	ck_assert_int_eq(refunds(0, ""), 0);
	ck_assert_int_eq(meets(INTENT_NEEDS_ACTION, 0), VERB_CANCEL);
	ck_assert_int_eq(meets(INTENT_SUCCEEDED, 0), VERB_NONE);
	ck_assert_ptr_nonnull(record_next_refund(&record));
}

TEST(counts_waiting_refunds_against_the_amount)
{
	ck_assert_int_eq(refunds(1, "early"), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(meets(INTENT_SUCCEEDED, 0), VERB_NONE);
	ck_assert_int_eq(refunds(600, ""), CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(refunds(600, "a"), 0);
	ck_assert_int_eq(refunds(600, "a"), 0);
	ck_assert_int_eq(refunds(100, "a"), CELL_ALREADY_EXISTS);
	ck_assert_int_eq(refunds(600, "b"), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(refunds(-1, "b"), CELL_OUT_OF_RANGE);
}

TEST(reports_a_hold_that_ends_before_its_capture)
{
	ck_assert_int_eq(meets(INTENT_HELD, 0), VERB_NONE);
	ck_assert_int_eq(record_order_capture(&record, 0, NULL), 0);
	ck_assert_int_eq(meets(INTENT_CANCELLED, 0), VERB_NONE);
	ck_assert(record_is_in_trouble(&record));
}

TEST(reports_a_refund_that_fails_at_the_bank)
{
	json_auto_t *object = NULL;
	struct refund_sums sums = { 0 };
	char key[HASH_LEN + 1];

	ck_assert_int_eq(meets(INTENT_SUCCEEDED, 0), VERB_NONE);
	ck_assert_int_eq(refunds(0, ""), 0);
	object = json_pack("{s:s, s:i, s:{s:s}}", "status", "failed", "amount", 1000,
			   "metadata", STRIPE_MARK, record_refund_key(key, &record, ""));
	protocol_read_refund(object, &record, &sums);
	record_observe_refunds(&record, sums);
	ck_assert_int_eq(record.refunded, 0);
	ck_assert(record_is_in_trouble(&record));
}

TEST(asks_again_while_a_refund_is_pending)
{
	ck_assert_int_eq(meets(INTENT_SUCCEEDED, 0), VERB_NONE);
	record_observe_refunds(&record, (struct refund_sums){ .made = 300, .pending = 300 });
	ck_assert_int_eq(record_due(&record, 0), 60 * MINUTE);
	record_observe_refunds(&record, (struct refund_sums){ .made = 300 });
	ck_assert_int_eq(record_due(&record, 0), NEVER);
}

TEST(the_ledger_declines_a_real_card)
{
	record.method = "pm_1Abc";
	ck_assert_int_eq(ledger_settle(&record, 0, &arena, NULL), 0);
	ck_assert_int_eq(ledger_settle(&record, 0, &arena, NULL), 0);
	ck_assert_int_eq(record.state, PAYMENT_STATE_DECLINED);
	ck_assert(record.is_test && record.n_events == 1);
}

TEST(reports_a_capture_of_another_amount)
{
	ck_assert_int_eq(meets(INTENT_HELD, 0), VERB_NONE);
	ck_assert_int_eq(record_order_capture(&record, 0, NULL), 0);
	record_observe(&record,
		       &(struct intent){ .status = INTENT_SUCCEEDED, .received = 800 });
	ck_assert(record_is_in_trouble(&record));
}

TEST(an_abandoned_charge_is_not_refunded_and_may_be_paid)
{
	record.error = "no answer";
	ck_assert_int_eq(refunds(0, ""), 0);
	ck_assert_int_eq(record_abandon(&record, NULL), 0);
	ck_assert_int_eq(record.refunds->progress, PAYMENT_PROGRESS_FAILED);
	ck_assert(!record_is_in_trouble(&record));
	ck_assert_int_eq(meets(INTENT_SUCCEEDED, 0), VERB_NONE);
	ck_assert(record_is_in_trouble(&record));
}

TEST(only_the_step_that_relies_on_a_charge_withdraws_it)
{
	ck_assert(!record_may_withdraw(&record, "", true));
	record_repeat(&record, "first");
	ck_assert(record_may_withdraw(&record, "first", false));
	ck_assert(!record_may_withdraw(&record, "second", true));
	meets(INTENT_SUCCEEDED, 0);
	record_repeat(&record, "first");
	ck_assert(record_may_withdraw(&record, "first", true));
	ck_assert(!record_may_withdraw(&record, "first", false));
	record_repeat(&record, "second");
	ck_assert(!record_may_withdraw(&record, "first", true));
	ck_assert(!record_may_withdraw(&record, "second", true));
}

TEST(its_rules_pass_the_scenes_of_due_work)
{
	due_suite_run(&payment_rules, 1);
}
