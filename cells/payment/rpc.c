/* The service Api of proto/payment.proto. */
#include "state.h"
#include "stripe.h"
#include "webhook.h"

#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/hints.h>
#include <cell/jobs.h>
#include <stdio.h>

/* A program remembers an event for longer. */
#define EVENT_REPEATS_US (30 * 86400 * CELL_TIME_SECOND)

static int reply_fill(struct cell_call *call, const struct payment_record *record,
		      struct payment_reply *out)
{
	const struct payment_receipt receipt = record_receipt(record);

	out->receipt = arena_copy(cell_arena(call), &receipt, sizeof receipt);
	if (!out->receipt)
		return no_memory(cell_error_slot(call), "a receipt");
	out->events = record->events;
	out->n_events = record->n_events;
	while (out->n_events &&
	       cell_time_now() - out->events->created_us > EVENT_REPEATS_US) {
		out->events++;
		out->n_events--;
	}
	return 0;
}

/*
 * The ledger must not answer for a payment at Stripe, nor a test payment for a real one. This
 * call has just read ACCOUNT, so a causal read shows all that was committed before the call.
 */
static int provider_check(struct cell_call *call, struct payments *all,
			  const struct payment_account *account, const char *reference)
{
	struct payment_record record;
	char id[HASH_LEN + 1];
	bool is_live = false;
	int err = store_get(&all->store, causal_call(call),
			    record_id(id, false, account->name, reference), &record);

	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	if (!*account->url)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "payment %s is at Stripe, but %s uses the test ledger now",
				   id, account->name);
	if (record.is_test)
		err = stripe_key_is_live(call, account->name, &is_live);
	if (err || !is_live)
		return err;
	return cell_refuse(
		call, CELL_ALREADY_EXISTS,
		"payment %s was made in Stripe's test mode; a live charge needs a new reference",
		id);
}

/*
 * After a restore, the table may lack the payment ID, or have an old state of it. A charge
 * may go on without it, since that asks Stripe.
 */
static int restore_check(struct cell_call *call, struct payments *all,
			 const struct payment_account *account, const char *id,
			 bool is_charge)
{
	struct payment_record record;
	bool is_behind = false;
	int err;

	if (!*account->url)
		return 0;
	err = follow_is_behind(all, call, account->name, &is_behind)
		      ?: store_get(&all->store, call, id, &record);
	if (err == CELL_NOT_FOUND && is_charge)
		return 0;
	if (err == CELL_NOT_FOUND && is_behind)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the restored payments are not compared with Stripe yet");
	if (err || !*record.provider_id || record.state == PAYMENT_STATE_UNKNOWN)
		return err;
	if (is_behind || record.is_doubted)
		return settle_verify(all, call, id);
	return 0;
}

/* The owner of the request: a step's key, a run's handle, or "". */
static const char *step_of(struct cell_call *call)
{
	const char *step = cell_call_value(call, CELL_JOBS_VALUE_STEP);

	if (step)
		return step;
	return cell_call_value(call, CELL_JOBS_VALUE_RUN) ?: "";
}

/* ---- charges ---- */

struct arrival {
	const struct store *store;
	struct payment_record fresh;
};

/* After a restore, a new order may get the number of a lost one. Both payments stay. */
static int reference_take(struct cell_call *call, struct payment_record *record,
			  const struct arrival *arrival)
{
	struct payment_record lost = *record;
	char id[HASH_LEN + 1];

	*record = arrival->fresh;
	record->version = lost.version;
	lost.id = record_spare_id(id, &lost);
	return store_put(arrival->store, call, &lost, record_due(&lost, due_clock_now()));
}

static int repeat_check(struct cell_call *call, struct payment_record *record,
			const void *userdata)
{
	const struct arrival *arrival = userdata;
	const struct payment_record *fresh = &arrival->fresh;

	if (strcmp(record->idempotency_key, fresh->idempotency_key) == 0) {
		if (record->has_no_order)
			record_adopt(record, fresh);
		record_repeat(record, fresh->step);
		return 0;
	}
	if (record->has_no_order)
		return reference_take(call, record, arrival);
	return cell_refuse(
		call, CELL_ALREADY_EXISTS,
		"payment %s has this reference, with other values; a new charge needs a new reference",
		record->id);
}

/* As account_of_caller(), and health tells of a refusal. */
static int account_need(struct payments *all, struct cell_call *call, const char *name,
			struct payment_account *ret_account)
{
	const struct cell_peer *peer = cell_call_peer(call);
	const int err = account_of_caller(all, call, name, ret_account);

	if (err != CELL_PERMISSION_DENIED || peer->is_outside)
		return err;
	(void)snprintf(all->refusal.account, sizeof all->refusal.account, "%s", name);
	(void)snprintf(all->refusal.cell, sizeof all->refusal.cell, "%s", peer->cell);
	all->refusal.at_ns = cell_now_ns();
	cell_event_set(&all->wake);
	return err;
}

static int announce(struct cell_call *call, void *all, const struct payment_call *in,
		    struct payment_reply *)
{
	bool is_shared = false;
	const int err = node_is_shared(call, &is_shared);

	if (err || !is_shared)
		return err;
	return account_need(all, call, in->account, &(struct payment_account){ 0 });
}

static int charge(struct cell_call *call, void *self, const struct payment_charge_call *in,
		  struct payment_reply *out)
{
	const struct cell_peer *peer = cell_call_peer(call);
	struct payments *all = self;
	struct arrival arrival = { .store = &all->store };
	struct payment_record *fresh = &arrival.fresh, record;
	struct change change = { .fresh = fresh,
				 .edit = repeat_check,
				 .userdata = &arrival,
				 .tells_program = true };
	struct payment_account account;
	int err = account_need(all, call, in->account, &account);

	if (err)
		return err;
	err = record_make(&account, in->request, due_clock_now(), cell_arena(call), fresh,
			  cell_error_slot(call));
	if (!err)
		err = provider_check(call, all, &account, fresh->reference);
	if (!err)
		err = restore_check(call, all, &account, fresh->id, true);
	if (err)
		return err;
	if (fresh->off_session && off_session_check(all, call) < 0) {
		cell_event_set(&all->wake);
		return CELL_UNAVAILABLE;
	}
	fresh->program = peer->cell;
	fresh->step = step_of(call);
	change.id = fresh->id;
	return settle(all, call, &change, &record) ?: reply_fill(call, &record, out);
}

/* ---- payments that exist ---- */

/* Check that the caller may use the payment of IN, and write its ID. */
static int payment_identify(struct cell_call *call, struct payments *all,
			    const struct payment_call *in, bool needs_state,
			    char id[static HASH_LEN + 1])
{
	struct payment_account account;
	int err = cell_payment_check_name("reference", in->reference, cell_error_slot(call));

	if (err)
		return err;
	err = account_of_caller(all, call, in->account, &account)
		      ?: provider_check(call, all, &account, in->reference);
	if (err)
		return err;
	(void)record_id(id, !*account.url, account.name, in->reference);
	return needs_state ? restore_check(call, all, &account, id, false) : 0;
}

/* It may be another mesh's, with the same reference. */
static int order_check(struct cell_call *call, struct payment_record *record, const void *)
{
	if (!record->has_no_order)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "payment %s has no order in this mesh; repeat its charge first",
			   record->id);
}

static int change_run(struct cell_call *call, struct payments *all,
		      const struct payment_call *in, struct change change,
		      struct payment_record *ret_record)
{
	char id[HASH_LEN + 1];

	change.id = id;
	change.userdata = in;
	change.when = in->when;
	change.tells_program = true;
	return payment_identify(call, all, in, in->when == PAYMENT_WHEN_NOW, id)
		       ?: settle(all, call, &change, ret_record);
}

static int resume(struct cell_call *call, void *all, const struct payment_call *in,
		  struct payment_reply *out)
{
	struct payment_record record;

	return change_run(call, all, in, (struct change){ .edit = order_check }, &record)
		       ?: reply_fill(call, &record, out);
}

/* A workflow of an earlier release waits with Find. It has not left its payment. */
static bool is_released_wait(struct cell_call *call, const struct payment_call *in,
			     const struct payment_record *record)
{
	return in->when == PAYMENT_WHEN_NOW && record->wait_us &&
	       cell_call_value(call, "cell-run") &&
	       strcmp(record->program, cell_call_peer(call)->cell) == 0;
}

static int find(struct cell_call *call, void *all, const struct payment_call *in,
		struct payment_reply *out)
{
	struct payment_record record;
	char id[HASH_LEN + 1];
	const int err = payment_identify(call, all, in, true, id)
				?: settle_read(all, call, id, &record);

	if (err)
		return err;
	if (record.is_unclaimed && is_released_wait(call, in, &record))
		return resume(call, all, in, out);
	return reply_fill(call, &record, out);
}

/* A handler may pass these texts on to a customer, so they have none of Stripe's. */
static int progress_check(struct cell_call *call, const struct payment_call *in,
			  const struct payment_record *record, enum payment_progress progress)
{
	if (in->when == PAYMENT_WHEN_LATER || progress == PAYMENT_PROGRESS_DONE)
		return 0;
	if (in->when == PAYMENT_WHEN_NEVER && progress == PAYMENT_PROGRESS_WAITING)
		return 0;
	if (progress == PAYMENT_PROGRESS_WAITING)
		return cell_refuse(
			call, CELL_UNAVAILABLE,
			"payment %s: it is stored, but its outcome is not known yet",
			record->id);
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "payment %s: Stripe has refused that", record->id);
}

static int capture_order(struct cell_call *call, struct payment_record *record,
			 const void *userdata)
{
	const struct payment_call *in = userdata;

	if (order_check(call, record, NULL) < 0)
		return CELL_FAILED_PRECONDITION;
	record_claim_capture(record, in->when == PAYMENT_WHEN_NOW ? step_of(call) : "");
	return record_order_capture(record, in->amount, cell_error_slot(call));
}

static int capture(struct cell_call *call, void *all, const struct payment_call *in,
		   struct payment_reply *out)
{
	enum payment_progress progress = PAYMENT_PROGRESS_FAILED;
	struct payment_record record;
	const int err =
		change_run(call, all, in, (struct change){ .edit = capture_order }, &record);

	if (err)
		return err;
	if (record.captured == (in->amount ?: record.amount))
		progress = PAYMENT_PROGRESS_DONE;
	else if (record.to_capture)
		progress = PAYMENT_PROGRESS_WAITING;
	return progress_check(call, in, &record, progress) ?: reply_fill(call, &record, out);
}

static int refund_order(struct cell_call *call, struct payment_record *record,
			const void *userdata)
{
	const struct payment_call *in = userdata;

	if (order_check(call, record, NULL) < 0)
		return CELL_FAILED_PRECONDITION;
	return record_order_refund(record, in->amount, in->key, cell_arena(call),
				   cell_error_slot(call));
}

static int refund(struct cell_call *call, void *all, const struct payment_call *in,
		  struct payment_reply *out)
{
	const struct payment_refund_order *order;
	struct payment_record record;
	const int err =
		change_run(call, all, in, (struct change){ .edit = refund_order }, &record);

	if (err)
		return err;
	order = *in->key ? record_refund(&record, in->key) : record_rest_refund(&record);
	if (!order)
		return cell_refuse(call, CELL_ABORTED,
				   "the payments were restored meanwhile");
	return progress_check(call, in, &record, order->progress)
		       ?: reply_fill(call, &record, out);
}

static int withdrawal_order(struct cell_call *call, struct payment_record *record,
			    const void *)
{
	const char *step = cell_call_value(call, CELL_JOBS_VALUE_STEP) ?: "";

	if (!record_may_withdraw(record, step,
				 cell_call_value(call, CELL_JOBS_VALUE_IN_DOUBT)))
		return 0;
	return record_withdraw(record, cell_arena(call), cell_error_slot(call));
}

static int withdraw(struct cell_call *call, void *all, const struct payment_call *in,
		    struct payment_reply *)
{
	char id[HASH_LEN + 1];
	const struct change change = { .id = id,
				       .edit = withdrawal_order,
				       .when = PAYMENT_WHEN_LATER };
	int err = payment_identify(call, all, in, false, id);

	if (!err)
		err = settle(all, call, &change, &(struct payment_record){ 0 });
	/* The charge has never arrived, or it was refused in the same way. */
	if (err == CELL_NOT_FOUND || err == CELL_ALREADY_EXISTS)
		return 0;
	return err;
}

/* ---- webhooks ---- */

static int verify(struct cell_call *call, void *self, const struct payment_webhook *in,
		  struct payment_reply *out)
{
	const struct cell_bytes body = { .at = in->body, .len = in->n_body };
	struct payments *all = self;
	struct payment_event event;
	bool is_live = false;
	int err = endpoint_verify(all, call, in);

	if (err) {
		all->n_webhooks_refused++;
		return err;
	}
	all->n_webhooks++;
	err = webhook_read(body, cell_arena(call), &event, cell_error_slot(call));
	if (err || !event.type)
		return err;
	/* The webhook secret may still be that of the test mode. */
	if (event.is_test)
		err = stripe_key_is_live(call, in->account, &is_live);
	if (err || is_live)
		return err;
	event.account = in->account;
	return compare_event(all, call, &event)
		       ?: cell_append(call, out->n_events, out->events, event);
}

const struct payment_api_handlers payments_api = {
	.charge = charge,
	.find = find,
	.capture = capture,
	.refund = refund,
	.verify = verify,
	.announce = announce,
	.resume = resume,
	.withdraw = withdraw,
	.follow = feed_follow,
	.charge_off_session = charge,
};
