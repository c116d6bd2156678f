#include "record.h"

#include "alert.h"

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

/* Nobody expects a charge after this time. A step's default retries last longer. */
#define CONFIRM_WITHIN_US (600 * CELL_TIME_SECOND)
/* Other nodes leave a payment to its caller for so long. */
#define CALLER_US   (15 * CELL_TIME_SECOND)
#define REFUNDS_MAX 100
/* It begins the name of a later refund without a key. No program's key can have it. */
#define REST_MARK '\t'
/* A refund may be pending for days. Its event causes an earlier look. */
#define PENDING_PAUSE_US (3600 * CELL_TIME_SECOND)

/* Only the owner gives a payment up. */
const struct due_rules payment_rules = {
	.lease_us = 30 * CELL_TIME_SECOND,
	.first_pause_us = 2 * CELL_TIME_SECOND,
	.max_pause_us = 300 * CELL_TIME_SECOND,
};

const char *texts_hash(char hash[static HASH_LEN + 1], const char *const *texts)
{
	uint8_t bytes[crypto_hash_sha256_BYTES];
	crypto_hash_sha256_state state;

	(void)crypto_hash_sha256_init(&state);
	for (; *texts; texts++)
		(void)crypto_hash_sha256_update(&state, (const uint8_t *)*texts,
						strlen(*texts) + 1);
	(void)crypto_hash_sha256_final(&state, bytes);
	return sodium_bin2hex(hash, HASH_LEN + 1, bytes, HASH_LEN / 2);
}

const char *record_id(char id[static HASH_LEN + 1], bool in_ledger, const char *account,
		      const char *reference)
{
	const char *provider = in_ledger ? "ledger" : "stripe";

	return texts_hash(id, (const char *const[]){ provider, account, reference, NULL });
}

const char *record_spare_id(char id[static HASH_LEN + 1], const struct payment_record *record)
{
	return texts_hash(id, (const char *const[]){ "intent", record->account,
						     record->provider_id, NULL });
}

const char *record_refund_key(char key[static HASH_LEN + 1],
			      const struct payment_record *record, const char *name)
{
	return texts_hash(key, (const char *const[]){ record->provider_id, name, NULL });
}

int record_make(const struct payment_account *account, const struct payment_request *request,
		cell_time now, struct cell_arena *arena, struct payment_record *ret_record,
		struct cell_error *err)
{
	char id[HASH_LEN + 1], key[HASH_LEN + 1], currency[4] = "", terms[48];
	struct payment_record record;
	int64_t wait_us = 0;
	const int r = cell_payment_check(request, &wait_us, err);

	if (r < 0)
		return r;
	for (size_t i = 0; i < 3; i++)
		currency[i] = (char)tolower(request->currency[i]);
	(void)snprintf(terms, sizeof terms, "%" PRId64 " %s %d", request->amount, currency,
		       request->hold);
	(void)texts_hash(key,
			 (const char *const[]){ request->reference, terms, request->method,
						request->customer ?: "", NULL });
	record = (struct payment_record){
		.id = record_id(id, !*account->url, account->name, request->reference),
		.account = account->name,
		.reference = request->reference,
		.state = PAYMENT_STATE_UNKNOWN,
		.amount = request->amount,
		.currency = currency,
		.in_ledger = !*account->url,
		.idempotency_key = key,
		.created_us = now,
		.wait_us = wait_us,
		.method = request->method,
		.customer = request->customer,
		.hold = request->hold,
		.off_session = request->off_session,
	};
	return message_copy(arena, &payment_record_type, &record, ret_record, err);
}

/* Stripe's text may be about the merchant. A thief must not learn that a card is known as
 * stolen. */
static const char *customer_text(const struct payment_record *record)
{
	static const struct {
		const char *code, *text;
	} texts[] = {
		{ "authentication_required", "The card needs its owner's confirmation." },
		{ "payment_intent_authentication_failure",
		  "The card's owner has not confirmed the payment." },
		{ "expired_card", "The card has expired." },
		{ "incorrect_cvc", "The card's security code is wrong." },
		{ "incorrect_number", "The card's number is wrong." },
		{ "insufficient_funds", "The card has too little money." },
	};

	if (record->in_ledger || !*record->decline_code)
		return record->message;
	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		if (strcmp(record->decline_code, texts[i].code) == 0)
			return texts[i].text;
	return "The payment was declined.";
}

struct payment_receipt record_receipt(const struct payment_record *record)
{
	return (struct payment_receipt){
		.id = record->id,
		.reference = record->reference,
		.state = record->state,
		.amount = record->amount,
		.currency = record->currency,
		.captured = record->captured,
		.refunded = record->refunded,
		.is_test = record->is_test,
		.provider = record->in_ledger ? "test ledger" : "stripe",
		.provider_id = record->provider_id,
		.client_secret = record->client_secret,
		.decline_code = record->decline_code,
		.message = customer_text(record),
		.refund_pending = record->refund_pending,
		.refund_failed = record->refund_failed,
		.dispute = record->dispute,
		.charged_back = record->charged_back,
	};
}

/* ---- captures and refunds ---- */

static bool has_waiting_refund(const struct payment_record *record)
{
	for (size_t i = 0; i < record->n_refunds; i++)
		if (record->refunds[i].progress == PAYMENT_PROGRESS_WAITING)
			return true;
	return false;
}

/* A decoded record owns its list. */
static struct payment_refund_order *refund_at(struct payment_record *record, size_t i)
{
	return (struct payment_refund_order *)(uintptr_t)&record->refunds[i];
}

struct payment_refund_order *record_refund(struct payment_record *record, const char *key)
{
	for (size_t i = 0; i < record->n_refunds; i++)
		if (strcmp(record->refunds[i].key, key) == 0)
			return refund_at(record, i);
	return NULL;
}

struct payment_refund_order *record_rest_refund(struct payment_record *record)
{
	for (size_t i = 0; i < record->n_refunds; i++)
		if (*record->refunds[i].key == REST_MARK)
			return refund_at(record, i);
	return record_refund(record, "");
}

struct payment_refund_order *record_next_refund(struct payment_record *record)
{
	for (size_t i = 0; i < record->n_refunds; i++)
		if (record->refunds[i].progress == PAYMENT_PROGRESS_WAITING)
			return refund_at(record, i);
	return NULL;
}

int record_order_capture(struct payment_record *record, int64_t amount,
			 struct cell_error *err)
{
	const int64_t earlier = record->captured ?: record->to_capture;

	if (amount < 0 || amount > record->amount)
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "a capture of %" PRId64 ", but the payment has %" PRId64,
				 amount, record->amount);
	if (!amount)
		amount = record->amount;
	if (!state_is_paid(record->state))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "payment %s cannot be captured in the state %s", record->id,
				 state_name(record->state));
	if (earlier && earlier != amount)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "payment %s has a capture of %" PRId64 " already",
				 record->id, earlier);
	if (!earlier && has_waiting_refund(record))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "payment %s is being cancelled", record->id);
	record->to_capture = amount;
	return 0;
}

int64_t record_kept(const struct payment_record *record)
{
	const int64_t kept = record->captured - record->refunded - record->charged_back;

	return kept > 0 ? kept : 0;
}

static int64_t refundable(const struct payment_record *record)
{
	int64_t left = record_kept(record);

	for (size_t i = 0; i < record->n_refunds; i++)
		if (record->refunds[i].progress == PAYMENT_PROGRESS_WAITING)
			left -= record->refunds[i].amount ?: left;
	return left;
}

/* A restore has lost its order, but `refunded` counts it. */
static bool is_lost_refund(const struct payment_record *record, const char *name)
{
	char key[HASH_LEN + 1];

	return strings_have(record->lost_refunds, record->n_lost_refunds,
			    record_refund_key(key, record, name));
}

static int refund_add(struct payment_record *record, struct payment_refund_order order,
		      struct cell_arena *arena, struct cell_error *err)
{
	const struct payment_refund_order *refunds =
		arena_extend(arena, record->refunds, record->n_refunds * sizeof order, &order,
			     sizeof order);

	if (!refunds)
		return no_memory(err, "a refund");
	record->refunds = refunds;
	record->n_refunds++;
	return 0;
}

static int limit_refuse(struct cell_error *err)
{
	return cell_fail(err, CELL_OUT_OF_RANGE, "a payment may have %d refunds",
			 REFUNDS_MAX);
}

/*
 * Stripe repeats its answer for a key, so each round needs a new one. It cannot refund twice:
 * its amount is what Stripe's list leaves. The first round stays, for earlier releases.
 */
static int rest_order(struct payment_record *record, struct cell_arena *arena,
		      struct cell_error *err)
{
	struct payment_refund_order *last = record_rest_refund(record);
	struct payment_refund_order order = { .key = "" };
	uint64_t round;

	if (!last)
		return refund_add(record, order, arena, err);
	if (last->progress == PAYMENT_PROGRESS_WAITING)
		return 0;
	/* A listener may answer each failed refund with a new one. */
	if (record->n_lost_refunds >= REFUNDS_MAX && record_kept(record))
		return limit_refuse(err);
	round = *last->key ? strtoull(last->key + 1, NULL, 10) : 1;
	do {
		order.key = cell_arena_printf(arena, "%c%" PRIu64, REST_MARK, ++round);
		if (!order.key)
			return no_memory(err, "a refund");
	} while (is_lost_refund(record, order.key));
	if (!*last->key)
		return refund_add(record, order, arena, err);
	*last = order;
	return 0;
}

int record_order_refund(struct payment_record *record, int64_t amount, const char *key,
			struct cell_arena *arena, struct cell_error *err)
{
	const struct payment_refund_order *earlier = record_refund(record, key);
	const struct payment_refund_order order = { .key = key, .amount = amount };

	if (!amount && !*key)
		return rest_order(record, arena, err);
	if (cell_payment_check_name("the key of a refund", key, err) < 0)
		return CELL_INVALID_ARGUMENT;
	if (earlier && earlier->amount != amount)
		return cell_fail(err, CELL_ALREADY_EXISTS,
				 "the refund with this key has another amount");
	if (earlier)
		return 0;
	if (amount < 0 ||
	    (amount && amount > refundable(record) && !is_lost_refund(record, key)))
		return cell_fail(err, CELL_OUT_OF_RANGE,
				 "a refund of %" PRId64 ", but payment %s has %" PRId64
				 " left",
				 amount, record->id, refundable(record));
	if (record->n_refunds >= REFUNDS_MAX)
		return limit_refuse(err);
	return refund_add(record, order, arena, err);
}

bool record_is_capturing(const struct payment_record *record)
{
	return record->state == PAYMENT_STATE_AUTHORIZED && record->to_capture;
}

void record_repeat(struct payment_record *record, const char *step)
{
	if (record_is_capturing(record))
		return;
	if (state_is_open(record->state))
		record->step = step;
	else if (strcmp(record->step, step) != 0)
		record->step = ""; /* a second caller relies on the outcome */
}

void record_adopt(struct payment_record *record, const struct payment_record *fresh)
{
	record->program = fresh->program;
	record->step = fresh->step;
	record->method = fresh->method;
	record->customer = fresh->customer;
	record->hold = fresh->hold;
	record->off_session = fresh->off_session;
	record->wait_us = fresh->wait_us;
}

void record_claim_capture(struct payment_record *record, const char *step)
{
	/* No run may give up what a handler or a transaction has ordered. */
	if (record->to_capture && !*record->step)
		return;
	if (record->state == PAYMENT_STATE_AUTHORIZED)
		record->step = step;
	else
		record_repeat(record, step);
}

bool record_may_withdraw(const struct payment_record *record, const char *step,
			 bool is_in_doubt)
{
	if (!*step || strcmp(record->step, step) != 0)
		return false;
	if (state_is_paid(record->state))
		return is_in_doubt || record->is_unclaimed || record_is_capturing(record);
	return state_is_open(record->state);
}

int record_withdraw(struct payment_record *record, struct cell_arena *arena,
		    struct cell_error *err)
{
	record->to_capture = record->captured;
	return record_order_refund(record, 0, "", arena, err);
}

static void refunded_set(struct payment_record *record, int64_t sum)
{
	record->refunded = sum < record->captured ? sum : record->captured;
	if (record->captured)
		record->state = record_kept(record) ? PAYMENT_STATE_SUCCEEDED
						    : PAYMENT_STATE_REFUNDED;
}

void record_refunded(struct payment_record *record, struct payment_refund_order *refund,
		     int64_t amount)
{
	refund->progress = PAYMENT_PROGRESS_DONE;
	refunded_set(record, record->refunded + amount);
}

/* ---- following the provider ---- */

void record_observe_refunds(struct payment_record *record, struct refund_sums sums)
{
	const int64_t added =
		sums.made + sums.failed - record->refunded - record->refund_failed;

	alert_note_refund(record, added);
	refunded_set(record, sums.made);
	if (sums.failed > record->refund_failed && record_kept(record))
		alert_note_failed_refund(record, sums.failed - record->refund_failed);
	record->refund_pending = sums.pending;
	record->refund_failed = sums.failed;
}

void record_observe_disputes(struct payment_record *record, struct dispute_sums sums)
{
	alert_observe_disputes(record, sums);
	record->dispute = sums.outcome;
	record->charged_back = sums.lost;
	refunded_set(record, record->refunded);
}

void record_decline(struct payment_record *record, const char *code, const char *message)
{
	if (*record->decline_code)
		return;
	record->decline_code = *code ? code : "declined";
	record->message = *message ? message : "The payment was declined.";
}

bool record_has_same_outcome(const struct payment_record *a, const struct payment_record *b)
{
	return a->state == b->state && a->captured == b->captured &&
	       a->refunded == b->refunded && a->refund_pending == b->refund_pending &&
	       a->refund_failed == b->refund_failed && a->dispute == b->dispute &&
	       a->charged_back == b->charged_back;
}

bool record_agrees(const struct payment_record *record, const struct intent *intent)
{
	switch (intent->status) {
	case INTENT_NEEDS_ACTION: return record->state == PAYMENT_STATE_NEEDS_ACTION;
	case INTENT_HELD: return record->state == PAYMENT_STATE_AUTHORIZED;
	case INTENT_SUCCEEDED:
		return record->captured &&
		       (!intent->received || intent->received == record->captured);
	case INTENT_FAILED:
	case INTENT_CANCELLED:
		return record->state == PAYMENT_STATE_DECLINED ||
		       record->state == PAYMENT_STATE_CANCELLED;
	case INTENT_UNCONFIRMED:
	case INTENT_PROCESSING:
	default: return record->state == PAYMENT_STATE_UNKNOWN;
	}
}

enum verb record_decide(struct payment_record *record, const struct intent *intent,
			cell_time now)
{
	const bool is_unwanted = has_waiting_refund(record);
	const cell_time age = now - record->created_us;

	if (intent->status == INTENT_FAILED)
		record_decline(record, intent->code, intent->message);
	/* This mesh may be a copy, and the payment one of the original. */
	if (record->has_no_order && !is_unwanted)
		return VERB_NONE;
	switch (intent->status) {
	case INTENT_UNCONFIRMED:
		if (is_unwanted || *record->decline_code ||
		    (age > CONFIRM_WITHIN_US && age > record->wait_us))
			return VERB_CANCEL;
		return VERB_CONFIRM;
	case INTENT_NEEDS_ACTION:
		if (!record->wait_us)
			record_decline(record, "authentication_required",
				       "The card needs its owner's confirmation.");
		if (is_unwanted || !record->wait_us || age >= record->wait_us)
			return VERB_CANCEL;
		return VERB_NONE;
	case INTENT_FAILED:
		/* With its client secret, the customer could still pay it by another card. */
		return *record->client_secret ? VERB_CANCEL : VERB_NONE;
	case INTENT_HELD:
		if (record->to_capture)
			return VERB_CAPTURE;
		return is_unwanted ? VERB_CANCEL : VERB_NONE;
	case INTENT_PROCESSING:
	case INTENT_SUCCEEDED:
	case INTENT_CANCELLED:
	default: return VERB_NONE;
	}
}

static void unpaid_end(struct payment_record *record)
{
	record->state =
		*record->decline_code ? PAYMENT_STATE_DECLINED : PAYMENT_STATE_CANCELLED;
	if (record->to_capture)
		record->alert = "its hold has ended before the capture";
	record->to_capture = 0;
	for (struct payment_refund_order *refund; (refund = record_next_refund(record));)
		record_refunded(record, refund, 0);
}

void record_observe(struct payment_record *record, const struct intent *intent)
{
	const bool had_failed = record->state == PAYMENT_STATE_DECLINED ||
				record->state == PAYMENT_STATE_CANCELLED;

	record->is_test = !intent->is_live;
	switch (intent->status) {
	case INTENT_NEEDS_ACTION:
		record->state = PAYMENT_STATE_NEEDS_ACTION;
		record->client_secret = intent->client_secret;
		return;
	case INTENT_HELD: record->state = PAYMENT_STATE_AUTHORIZED; break;
	case INTENT_SUCCEEDED:
		record->captured = intent->received;
		if (!record->captured)
			record->captured = record->to_capture ?: record->amount;
		if (record->to_capture && record->to_capture != record->captured) {
			record->alert = "Stripe has a capture of another amount";
			record->to_capture = 0;
		}
		refunded_set(record, record->refunded);
		break;
	case INTENT_FAILED:
	case INTENT_CANCELLED: unpaid_end(record); break;
	case INTENT_UNCONFIRMED:
	case INTENT_PROCESSING:
	default: record->state = PAYMENT_STATE_UNKNOWN; return;
	}
	if (had_failed && state_is_paid(record->state))
		record->alert =
			"it is paid, but its program may have heard that it has failed";
	record->client_secret = "";
	if (record->state != PAYMENT_STATE_DECLINED)
		record->decline_code = record->message = "";
}

int record_abandon(struct payment_record *record, struct cell_error *err)
{
	if (!*record->error)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "the outcome of payment %s is known", record->id);
	for (struct payment_refund_order *refund; (refund = record_next_refund(record));)
		refund->progress = PAYMENT_PROGRESS_FAILED;
	if (state_is_open(record->state)) {
		record_decline(record, "abandoned", "");
		unpaid_end(record);
	}
	record->to_capture = record->captured;
	record->refund_pending = 0;
	record->is_stale = record->is_doubted = false;
	record->error = "";
	return 0;
}

bool record_has_work(const struct payment_record *record)
{
	if (record_is_capturing(record))
		return true;
	return record->state == PAYMENT_STATE_UNKNOWN || record->is_stale || *record->error ||
	       has_waiting_refund(record);
}

bool record_is_in_trouble(const struct payment_record *record)
{
	return *record->error || *record->alert || record->is_unclaimed;
}

cell_time record_due(const struct payment_record *record, cell_time now)
{
	if (record_has_work(record) && !record->attempts)
		return now + CALLER_US;
	if (record_has_work(record))
		return now + due_pause_us(&payment_rules, record->attempts);
	if (record->state == PAYMENT_STATE_NEEDS_ACTION && !record->has_no_order)
		return record->created_us + record->wait_us;
	if (record->refund_pending)
		return now + PENDING_PAUSE_US;
	return NEVER;
}

enum due_step record_lease_step(const struct payment_record *record, cell_time now)
{
	const struct due_item item = { .at = record->lease_end_us, .is_claimed = true };

	return due_step_of(&payment_rules, item, now);
}

bool record_mend_times(struct payment_record *record, cell_time now)
{
	const bool has_late_lease = record_lease_step(record, now) == DUE_SHORTEN_LEASE;
	const bool has_late_deadline =
		state_is_open(record->state) && due_is_too_far(record->created_us, now, 0);
	/* The clock may have been behind instead. */
	const bool has_caught_up =
		record->future_us && !due_is_too_far(record->future_us, now, 0);

	if (has_late_lease)
		record->lease_end_us = due_lease_end(&payment_rules, now);
	if (has_late_deadline) {
		record->future_us = record->future_us ?: record->created_us;
		record->created_us = now;
	} else if (has_caught_up) {
		record->created_us = record->future_us;
		record->future_us = 0;
	}
	return has_late_lease || has_late_deadline || has_caught_up;
}
