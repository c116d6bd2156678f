/*
 * Api.Follow: Stripe's events for payment::on. Each program has its own position in each
 * account's list. That moves only when the program has stored the events.
 */
#include "position.h"
#include "state.h"
#include "stripe.h"
#include "webhook.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <sys/param.h>

/* During a hold, or the reconciliation after a restore. */
#define BLOCKED_PAUSE_MS 10000

static void pause_lower(struct payment_feed *feed, cell_time until)
{
	const cell_time left_us = MAX(until - due_clock_now(), 0);

	feed->pause_ms = MIN(feed->pause_ms, (uint64_t)left_us / 1000 + 1);
}

/* It is no error if another instance of the program has been faster. */
static int position_save(struct payments *all, struct cell_call *call,
			 struct payment_position *position)
{
	const int err = store_swap_position(&all->store, call, position);

	return err == CELL_ABORTED ? 0 : err;
}

static int stored_take(struct payments *all, struct cell_call *call,
		       const struct payment_follow_call *in)
{
	const char *program = cell_call_peer(call)->cell;
	struct payment_position position;
	int err = payment_position_type.decode(&position, in->stored, in->n_stored, 0,
					       cell_arena(call), cell_error_slot(call));

	if (err)
		return err;
	if (strcmp(position.program, program) != 0 || !position.version ||
	    position.list != PAYMENT_LIST_EVENTS ||
	    (*position.after && !cell_payment_is_id(position.after, "evt_")))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "that is no position of %s",
				   program);
	return position_save(all, call, &position);
}

/* The payment is marked first, so payment_find() in the listener asks Stripe. */
static int event_add(struct payments *all, struct cell_call *call, const char *account,
		     const json_t *item, struct payment_feed *feed)
{
	struct payment_event event;
	const int err =
		webhook_read_event(item, cell_arena(call), &event, cell_error_slot(call));

	if (err || !event.type)
		return err;
	event.account = account;
	return compare_event(all, call, &event)
		       ?: cell_append(call, feed->n_events, feed->events, event);
}

static int page_read(struct payments *all, struct stripe *stripe,
		     struct payment_position *position, struct payment_feed *feed)
{
	struct cell_call *call = stripe->call;
	const cell_time now = due_clock_now();
	json_auto_t *items = NULL;
	struct cell_bytes bytes;
	const char *next = "";
	int err = stripe_page_at(stripe, position, &items, &next);

	if (err)
		return err;
	feed->pause_ms = 0;
	if (!position->read_us) {
		position_begin(position, items, now);
		return position_save(all, call, position);
	}
	if (position_has_missed(position, now))
		err = follow_add_gap(all, call, position->account, position->program);
	for (size_t i = json_array_size(items); !err && i > 0; i--)
		err = event_add(all, call, position->account, json_array_get(items, i - 1),
				feed);
	if (err)
		return err;
	if (position_advance(position, items, next, now))
		position->next_us = 0;
	bytes = message_encode(cell_arena(call), &payment_position_type, position);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a position");
	feed->position = bytes.at;
	feed->n_position = bytes.len;
	return 0;
}

/* After an error the lease stays. So the next call serves the other accounts. */
static int account_feed(struct payments *all, struct cell_call *call,
			const struct payment_account *account, bool is_first,
			struct payment_feed *feed)
{
	struct stripe stripe = { .call = call, .account = account, .only_reads = true };
	struct payment_position position;
	bool is_behind = false;
	int err = follow_is_behind(all, call, account->name, &is_behind)
			  ?: store_get_position(&all->store, call, account->name,
						cell_call_peer(call)->cell, &position);

	if (err)
		return err;
	if (is_first) {
		position.next_us = 0;
		feed->pause_ms = 0;
		return position_save(all, call, &position);
	}
	/* The events of lost payments would have no reference yet. */
	if (is_behind) {
		feed->pause_ms = MIN(feed->pause_ms, BLOCKED_PAUSE_MS);
		return 0;
	}
	if (!position_is_due(&position, due_clock_now())) {
		pause_lower(feed, position.next_us);
		return 0;
	}
	position.next_us = due_lease_end(&payment_rules, due_clock_now());
	err = store_swap_position(&all->store, call, &position);
	if (err != CELL_ABORTED)
		return err ?: page_read(all, &stripe, &position, feed);
	pause_lower(feed, position.next_us);
	return 0;
}

int feed_follow(struct cell_call *call, void *self, const struct payment_follow_call *in,
		struct payment_feed *out)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct payments *all = self;
	struct payment_accounts known;
	bool is_held = false;
	int err;

	if (peer->is_outside)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the cells of this node may follow events");
	out->pause_ms = POSITION_PAUSE_US / 1000;
	err = sweep_open_existing(all, call);
	if (err == CELL_NOT_FOUND)
		return 0;
	if (!err && in->n_stored)
		err = stored_take(all, call, in);
	if (!err)
		err = due_queue_is_held(&all->queue, call, "", &is_held)
			      ?: store_get_accounts(&all->store, call, &known);
	if (err)
		return err;
	if (is_held && !in->is_first) {
		out->pause_ms = BLOCKED_PAUSE_MS;
		return 0;
	}
	for (size_t i = 0; !err && !out->n_position && i < known.n_accounts; i++) {
		const struct payment_account *account = &known.accounts[i];

		if (*account->url &&
		    strings_have(account->cells, account->n_cells, peer->cell))
			err = account_feed(all, call, account, in->is_first, out);
	}
	return err;
}
