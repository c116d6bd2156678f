/*
 * After a restore, two meshes may have one account at Stripe. Then both would capture, cancel
 * and refund the same payments, and charge for the same orders.
 */
#include "state.h"
#include "stripe.h"

#include <cell/internal/held.h>

#define COPY_ADVICE                                                                          \
	"a copy needs the key of another account; to let it charge with this one, run: cell payment dismiss %s"

/* The comparison after a restore shows whether the account is the original's. */
static bool is_unproven(const struct payment_position *position)
{
	return position->is_restored && position->may_have_twin;
}

int twin_check_known(struct cell_call *call, const struct payment_position *position)
{
	bool is_copy = false;
	const int err = is_unproven(position) ? held_ask(call, HELD_COPY, &is_copy) : 0;

	if (err || !is_copy)
		return err;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "it has the original's account; " COPY_ADVICE, position->account);
}

int twin_check_sending(struct payments *all, struct cell_call *call, const char *account)
{
	const bool has_file = follow_is_restored();
	struct payment_position position;
	bool is_copy = false;
	int err = held_ask(call, HELD_COPY, &is_copy);

	if (err || !is_copy)
		return err;
	err = store_get_position(&all->store, call, account, "", &position);
	if (err || (!has_file && !is_unproven(&position)))
		return err;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "the account may be the original's; " COPY_ADVICE, account);
}

int twin_note(struct payments *all, struct cell_call *call, const json_t *object,
	      struct payment_position *position)
{
	struct payment_record seen, record;
	struct intent intent;
	char id[HASH_LEN + 1];
	int err;

	if (!position->may_have_twin || position->has_twin ||
	    !cell_payment_is_id(protocol_text(object, "id"), "pi_") ||
	    !*protocol_text(json_object_get(object, "metadata"), STRIPE_MARK))
		return 0;
	err = protocol_read_intent(object, cell_arena(call), &intent, cell_error_slot(call))
		      ?: protocol_read_lost(object, position->account, cell_arena(call),
					    &seen, cell_error_slot(call));
	/* A reconciliation has recovered all others from before the restore. */
	if (err || intent.status == INTENT_UNCONFIRMED || intent.status == INTENT_CANCELLED)
		return err;
	err = store_get_by_intent(&all->store, call, NULL, intent.id, &record);
	if (err != CELL_NOT_FOUND)
		return err;
	/* The table may not have the id of our own intent yet. */
	err = store_get(&all->store, call, record_id(id, false, seen.account, seen.reference),
			&record);
	if (err && err != CELL_NOT_FOUND)
		return err;
	position->has_twin = err || strcmp(record.idempotency_key, seen.idempotency_key) != 0;
	return 0;
}

static bool is_recovering(const struct payment_position *position)
{
	return position->is_restored && position->list == PAYMENT_LIST_INTENTS;
}

static int twin_store(struct payments *all, struct cell_call *call, const char *account)
{
	struct payment_position position;
	int err;

	do {
		err = store_get_position(&all->store, call, account, "", &position);
		if (err || !position.may_have_twin)
			return err;
		position.has_twin = true;
		position.next_us = 0; /* this write ends a lease */
		err = store_swap_position(&all->store, call, &position);
	} while (err == CELL_ABORTED);
	cell_event_set(&all->wake);
	return err;
}

/* The events would tell too, but up to ten minutes later. */
static int twin_find(struct payments *all, struct stripe *stripe,
		     struct payment_position *position)
{
	json_auto_t *items = NULL;
	int err = stripe_list_newest(stripe, &items);

	for (size_t i = 0; !err && i < json_array_size(items); i++)
		err = twin_note(all, stripe->call, json_array_get(items, i), position);
	if (err || !position->has_twin)
		return err;
	return twin_store(all, stripe->call, position->account);
}

int twin_check_creating(struct payments *all, struct stripe *stripe)
{
	const bool has_file = follow_is_restored();
	const char *account = stripe->account->name;
	struct payment_position position;
	int err = store_get_position(&all->store, stripe->call, account, "", &position);

	if (err || (!has_file && !position.may_have_twin))
		return err;
	/* Without the search, only the recovery finds a payment whose key has expired. */
	if (stripe->account->no_search && (has_file || is_recovering(&position)))
		return cell_refuse(stripe->call, CELL_UNAVAILABLE,
				   "the restored payments are not compared with Stripe yet");
	/* Before the first page is recovered, a lost payment would look like the other's. */
	if (has_file || (is_recovering(&position) && !*position.after))
		return 0;
	if (!position.has_twin)
		err = twin_find(all, stripe, &position);
	if (err || !position.has_twin)
		return err;
	return cell_refuse(stripe->call, CELL_UNAVAILABLE,
			   "another mesh charges with %s; see: cell health payment", account);
}

int twin_dismiss(struct payments *all, struct cell_call *call, const char *account)
{
	struct payment_position position;
	int err;

	do {
		err = store_get_position(&all->store, call, account, "", &position);
		if (err)
			return err;
		if (!position.may_have_twin)
			return CELL_NOT_FOUND;
		position.may_have_twin = position.has_twin = false;
		position.next_us = 0; /* this write ends a lease */
		err = store_swap_position(&all->store, call, &position);
	} while (err == CELL_ABORTED);
	return err;
}
