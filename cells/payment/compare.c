/*
 * One item of Stripe's lists, against the table. An item may be old by now. So none sets a
 * state; it only causes a look at its payment.
 */
#include "alert.h"
#include "state.h"
#include "stripe.h"
#include "webhook.h"

int compare_event(struct payments *all, struct cell_call *call, struct payment_event *event)
{
	struct change change = { .edit = settle_mark_stale, .when = PAYMENT_WHEN_LATER };
	struct payment_record record;
	int err;

	if (!cell_payment_is_id(event->provider_id, "pi_"))
		return 0;
	err = store_get_by_intent(&all->store, call, event->account, event->provider_id,
				  &record);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	event->reference = record.reference;
	if (event->type && strcmp(event->type, state_name(record.state)) == 0 &&
	    !record.charged_back)
		return 0;
	change.id = record.id;
	return settle(all, call, &change, &record);
}

/* ---- payments that the table has ---- */

/* If Stripe fails, the payment stays marked, and health reports it. */
static int refresh(struct payments *all, struct cell_call *call,
		   const struct payment_record *before, struct payment_position *position)
{
	const struct change change = { .id = before->id, .edit = settle_mark_doubted };
	struct payment_record after;
	const int err = settle(all, call, &change, &after);

	if (err)
		return err;
	position->has_failed |= after.is_doubted;
	if (!record_has_same_outcome(before, &after))
		position->corrected++;
	return 0;
}

/* ---- payments that Stripe lacks ---- */

static int missing_mark(struct cell_call *, struct payment_record *record, const void *)
{
	record->is_missing = true;
	record->alert = ALERT_MISSING;
	return 0;
}

int compare_unlisted(struct payments *all, struct stripe *stripe,
		     const struct payment_record *record, struct payment_position *position)
{
	const struct change change = { .id = record->id,
				       .edit = missing_mark,
				       .when = PAYMENT_WHEN_LATER };
	bool is_live = false;
	int err = 0;

	/* A live key never shows the payments of the test mode. */
	if (record->is_test)
		err = stripe_key_is_live(stripe->call, record->account, &is_live);
	if (err || is_live || (record->is_missing && !*record->alert))
		return err;
	err = stripe_get(stripe, record, &(struct intent){ 0 });
	if (err != STRIPE_REFUSED || strcmp(stripe->code, STRIPE_MISSING) != 0)
		return err;
	position->missing++;
	return settle(all, stripe->call, &change, &(struct payment_record){ 0 });
}

/* ---- payments that a restore has lost ---- */

/* The backup may have the payment from before its intent was stored. */
static int intent_attach(struct cell_call *call, struct payment_record *record,
			 const void *userdata)
{
	const struct payment_record *lost = userdata;

	if (!*record->provider_id && record->state == PAYMENT_STATE_UNKNOWN &&
	    strcmp(record->idempotency_key, lost->idempotency_key) == 0)
		record->provider_id = lost->provider_id;
	if (strcmp(record->provider_id, lost->provider_id) != 0)
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "another payment has its reference");
	return settle_mark_stale(call, record, NULL);
}

static int recover(struct payments *all, struct cell_call *call, const json_t *item,
		   const struct intent *intent, struct payment_position *position)
{
	struct payment_record lost, record;
	char id[HASH_LEN + 1];
	const struct change change = {
		.id = id, .fresh = &lost, .edit = intent_attach, .userdata = &lost
	};
	int err;

	/* Nobody can pay these. */
	if (intent->status == INTENT_UNCONFIRMED || intent->status == INTENT_CANCELLED)
		return 0;
	/* Two names may stand for one account at Stripe. */
	err = store_get_by_intent(&all->store, call, NULL, intent->id, &record);
	if (err != CELL_NOT_FOUND)
		return err;
	/* Without a restore, it is most likely another mesh's. */
	if (!position->recovers) {
		position->foreign += intent->status != INTENT_FAILED;
		return 0;
	}
	err = protocol_read_lost(item, position->account, cell_arena(call), &lost,
				 cell_error_slot(call));
	if (err)
		return err;
	lost.id = record_id(id, false, lost.account, lost.reference);
	err = settle(all, call, &change, &record);
	if (err == CELL_ALREADY_EXISTS) {
		lost.id = record_spare_id(id, &lost);
		err = settle(all, call, &change, &record);
	}
	if (!err)
		position->recovered++;
	return err;
}

/* ---- the items ---- */

static int intent_compare(struct payments *all, struct cell_call *call, const json_t *item,
			  struct payment_position *position)
{
	const bool is_ours = *protocol_text(json_object_get(item, "metadata"), STRIPE_MARK);
	struct payment_record record;
	struct intent intent;
	int err = store_get_by_intent(&all->store, call, position->account,
				      protocol_text(item, "id"), &record);
	const bool is_lost = err == CELL_NOT_FOUND;

	if (is_lost && !is_ours)
		return 0;
	if (err && !is_lost)
		return err;
	err = protocol_read_intent(item, cell_arena(call), &intent, cell_error_slot(call));
	if (err)
		return err;
	if (is_lost)
		return recover(all, call, item, &intent, position);
	err = twin_check_known(call, position);
	if (err)
		return err;
	position->compared++;
	if (record_agrees(&record, &intent) && !record.is_missing)
		return 0;
	return refresh(all, call, &record, position);
}

/* A refund or a dispute. Only all of a payment's together tell its state. */
static int part_compare(struct payments *all, struct cell_call *call, const json_t *item,
			struct payment_position *position)
{
	struct payment_record record;
	const int err = store_get_by_intent(&all->store, call, position->account,
					    protocol_text(item, "payment_intent"), &record);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	return refresh(all, call, &record, position);
}

int compare_item(struct payments *all, struct cell_call *call, const json_t *item,
		 struct payment_position *position)
{
	struct payment_event event;
	int err;

	if (position->list == PAYMENT_LIST_INTENTS)
		return intent_compare(all, call, item, position);
	if (position->list != PAYMENT_LIST_EVENTS)
		return part_compare(all, call, item, position);
	err = webhook_read_event(item, cell_arena(call), &event, cell_error_slot(call));
	event.account = position->account;
	if (!err)
		err = twin_note(all, call,
				json_object_get(json_object_get(item, "data"), "object"),
				position);
	return err ?: compare_event(all, call, &event);
}
