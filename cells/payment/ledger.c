#include "ledger.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <inttypes.h>

/* Stripe's test mode has methods of the same names. */
static const struct card {
	const char *method;
	enum intent_status status;
	const char *code, *message;
} cards[] = {
	{ "pm_card_visa", INTENT_SUCCEEDED, "", "" },
	{ "pm_card_mastercard", INTENT_SUCCEEDED, "", "" },
	{ "pm_card_authenticationRequired", INTENT_NEEDS_ACTION, "", "" },
	{ "pm_card_chargeCustomerFail", INTENT_FAILED, "generic_decline",
	  "The test card was declined." },
	{ "pm_card_visa_chargeDeclined", INTENT_FAILED, "generic_decline",
	  "The test card was declined." },
	{ "pm_card_visa_chargeDeclinedInsufficientFunds", INTENT_FAILED, "insufficient_funds",
	  "The test card has too little money." },
	/* So a real card never seems to have paid. */
	{ NULL, INTENT_FAILED, "resource_missing",
	  "The test ledger takes only test cards, such as pm_card_visa." },
};

/* The currencies of ISO 4217, without funds and metals. Stripe takes most of them. */
static const char currencies[] =
	"aed afn all amd ang aoa ars aud awg azn bam bbd bdt bgn bhd bif bmd bnd bob "
	"brl bsd btn bwp byn bzd cad cdf chf clp cny cop crc cuc cup cve czk djf dkk "
	"dop dzd egp ern etb eur fjd fkp gbp gel ghs gip gmd gnf gtq gyd hkd hnl hrk "
	"htg huf idr ils inr iqd irr isk jmd jod jpy kes kgs khr kmf kpw krw kwd kyd "
	"kzt lak lbp lkr lrd lsl lyd mad mdl mga mkd mmk mnt mop mru mur mvr mwk mxn "
	"myr mzn nad ngn nio nok npr nzd omr pab pen pgk php pkr pln pyg qar ron rsd "
	"rub rwf sar sbd scr sdg sek sgd shp sle sll sos srd ssp std stn svc syp szl "
	"thb tjs tmt tnd top try ttd twd tzs uah ugx usd uyu uzs ved ves vnd vuv wst "
	"xaf xcd xcg xof xpf yer zar zmw zwg zwl ";
static const struct card wrong_currency = {
	.status = INTENT_FAILED,
	.code = "invalid_currency",
	.message = "The test ledger knows no such currency."
};

static const struct card owner_is_away = {
	.status = INTENT_FAILED,
	.code = "authentication_required",
	.message = "The test card needs its owner's confirmation."
};

static struct intent intent_after(const struct payment_record *record,
				  const struct card *card)
{
	struct intent intent = { .status = card->status,
				 .code = card->code,
				 .message = card->message,
				 .client_secret = "test" };

	if (intent.status == INTENT_SUCCEEDED && record->hold)
		intent.status = INTENT_HELD;
	return intent;
}

static struct intent intent_of(const struct payment_record *record)
{
	struct intent intent = { .status = INTENT_CANCELLED, .client_secret = "test" };
	const struct card *card = cards;

	while (card->method && strcmp(card->method, record->method) != 0)
		card++;
	if (record->off_session && card->status == INTENT_NEEDS_ACTION)
		card = &owner_is_away;
	if (record->state == PAYMENT_STATE_UNKNOWN && !strstr(currencies, record->currency))
		card = &wrong_currency;
	if (state_is_open(record->state))
		return intent_after(record, card);
	if (record->state == PAYMENT_STATE_AUTHORIZED)
		intent.status = INTENT_HELD;
	if (record->captured)
		intent.status = INTENT_SUCCEEDED;
	return intent;
}

static int event_add(struct payment_record *record, const char *type, int64_t amount,
		     cell_time now, struct cell_arena *arena, struct cell_error *err)
{
	const struct payment_event event = {
		.id = cell_arena_printf(arena, "test_%s_%s_%" PRId64, record->id, type,
					amount),
		.type = type,
		.account = record->account,
		.reference = record->reference,
		.amount = amount,
		.currency = record->currency,
		.is_test = true,
		.created_us = now,
	};
	const struct payment_event *events =
		arena_extend(arena, record->events, record->n_events * sizeof event, &event,
			     sizeof event);

	if (!event.id || !events)
		return no_memory(err, "an event");
	record->events = events;
	record->n_events++;
	return 0;
}

static int follow(struct payment_record *record, struct intent intent, cell_time now,
		  struct cell_arena *arena, struct cell_error *err)
{
	const enum verb verb = record_decide(record, &intent, now);
	const enum payment_state before = record->state;
	const int64_t refunded = record->refunded;

	if (verb == VERB_CAPTURE)
		intent.status = INTENT_SUCCEEDED;
	if (verb == VERB_CANCEL)
		intent.status = INTENT_CANCELLED;
	record_observe(record, &intent);
	record->is_stale = false;
	if (record->state != before)
		return event_add(record, state_name(record->state),
				 record->captured ?: record->amount, now, arena, err);
	for (struct payment_refund_order *refund; (refund = record_next_refund(record));)
		record_refunded(record, refund,
				refund->amount ?: record->captured - record->refunded);
	if (record->refunded == refunded)
		return 0;
	return event_add(record, "refunded", record->refunded, now, arena, err);
}

int ledger_settle(struct payment_record *record, cell_time now, struct cell_arena *arena,
		  struct cell_error *err)
{
	return follow(record, intent_of(record), now, arena, err);
}

int ledger_answer(struct payment_record *record, bool approves, cell_time now,
		  struct cell_arena *arena, struct cell_error *err)
{
	static const struct card refused = {
		.status = INTENT_FAILED,
		.code = "payment_intent_authentication_failure",
		.message = "The test card's owner has not confirmed the payment."
	};

	if (!record->in_ledger || record->state != PAYMENT_STATE_NEEDS_ACTION)
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "payment %s does not wait for an action in the test ledger",
				 record->id);
	return follow(record, intent_after(record, approves ? cards : &refused), now, arena,
		      err);
}
