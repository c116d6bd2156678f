/*
 * One payment. A charge takes two requests, and each follows a commit:
 *
 *	store the key, create an intent, store its id, confirm it
 *
 * Only the last moves money, and only the stored intent is ever confirmed. So a lost reply
 * cannot cause a second charge, even after Stripe has forgotten the key.
 */
#include "alert.h"
#include "ledger.h"
#include "state.h"
#include "stripe.h"

#include <cell/internal/encode.h>
#include <cell/internal/table/hints.h>
#include <cell/internal/text.h>
#include <core.cell.h>
#include <jobs_cancel.cell.h>
#include <stdio.h>

/* Attempts while a program waits. */
#define ATTEMPTS 3
#define PAUSE_MS 200
/* Of one attempt: confirm, capture, cancel. */
#define VERBS_MAX 3
#define JOBS_MS   3000
/* The requests under a lease end before it does, even if the clocks differ a little. */
#define LEASE_WORK_MS 25000

struct work {
	struct list node; /* in `busy` */
	struct payments *all;
	const struct change *change;
	struct payment_record record;
	struct cell_bytes stored; /* the record as it was read */
	bool is_overtaken;        /* somebody else has written it since */
	bool only_reads;
	bool doubts; /* as settle_mark_doubted(), but that is not stored first */
};

/* ---- the table ---- */

static struct cell_bytes encode(struct cell_call *call, const struct work *work)
{
	return message_encode(cell_arena(call), &payment_record_type, &work->record);
}

static int load(struct cell_call *call, struct work *work)
{
	const int err = store_get(&work->all->store, call, work->change->id, &work->record);

	work->stored = (struct cell_bytes){ 0 };
	work->is_overtaken = false;
	if (err)
		return err;
	work->stored = encode(call, work);
	if (work->doubts)
		work->record.is_stale = work->record.is_doubted = true;
	return 0;
}

static bool is_changed(struct cell_call *call, const struct work *work)
{
	const struct cell_bytes now = encode(call, work);

	return !now.at || !work->stored.at || now.len != work->stored.len ||
	       memcmp(now.at, work->stored.at, now.len) != 0;
}

static int change_store(struct cell_call *call, void *userdata)
{
	struct work *work = userdata;
	const struct change *change = work->change;
	struct payment_record *record = &work->record;
	const cell_time now = due_clock_now();
	int err = load(call, work);

	if (err == CELL_NOT_FOUND && change->fresh) {
		*record = *change->fresh;
		err = 0;
	}
	if (!err)
		(void)record_mend_times(record, now);
	if (!err && change->edit)
		err = change->edit(call, record, change->userdata);
	if (!err && record->in_ledger)
		err = ledger_settle(record, now, cell_arena(call), cell_error_slot(call));
	if (err || change->when == PAYMENT_WHEN_NEVER)
		return err;
	if (change->tells_program)
		record->is_unclaimed = record->has_no_order = false;
	if (!is_changed(call, work))
		return 0;
	if (change->when == PAYMENT_WHEN_LATER && record_has_work(record))
		return store_put(&work->all->store, call, record, now);
	return store_put(&work->all->store, call, record, record_due(record, now));
}

static int compare_and_put(struct cell_call *call, void *userdata)
{
	struct work *work = userdata;
	struct payment_record stored, next = work->record;
	const int err = store_get(&work->all->store, call, next.id, &stored);

	if (err)
		return err;
	work->is_overtaken = stored.version != next.version;
	if (work->is_overtaken)
		return 0;
	return store_put(&work->all->store, call, &next, record_due(&next, due_clock_now()));
}

static int save(struct cell_call *call, struct work *work)
{
	const int err = cell_atomically(causal_call(call), compare_and_put, work);

	if (err)
		return err;
	if (work->is_overtaken)
		return cell_refuse(call, CELL_ABORTED, "payment %s has changed meanwhile",
				   work->record.id);
	work->record.version++;
	return 0;
}

/* ---- the lease ---- */

static int node_learn(struct payments *all, struct cell_call *call)
{
	struct core_node_status own;
	int err;

	if (*all->node)
		return 0;
	err = core_status(call, &own);
	if (!err)
		(void)snprintf(all->node, sizeof all->node, "%s", own.node);
	return err;
}

static bool is_leased_elsewhere(const struct work *work)
{
	const struct payment_record *record = &work->record;

	return record_lease_step(record, due_clock_now()) != DUE_CLAIM &&
	       strcmp(record->lease_node, work->all->node) != 0;
}

/* Only a refund can happen twice. So a caller's charge or capture saves this commit. */
static bool needs_lease(struct work *work)
{
	return !work->only_reads &&
	       (!work->change->tells_program || record_next_refund(&work->record));
}

static int lease_take(struct stripe *stripe, struct work *work)
{
	struct cell_call *call = stripe->call;

	work->record.lease_node = work->all->node;
	work->record.lease_end_us = due_lease_end(&payment_rules, due_clock_now());
	stripe->call = cell_within_ms(call, LEASE_WORK_MS);
	return save(call, work);
}

/* ---- Stripe ---- */

const char *error_text_copy(struct cell_call *call, const struct cell_error *error)
{
	const char *text = error->text;
	size_t len = 0;

	for (size_t n; text[len] && (n = utf8_read(text + len, strlen(text + len), NULL));)
		len += n;
	return cell_arena_strndup(cell_arena(call), text, len) ?: "no memory";
}

static const char *error_copy(struct cell_call *call)
{
	return error_text_copy(call, cell_error(call));
}

static int refusal_take(struct stripe *stripe, struct payment_record *record)
{
	const int err = stripe_check_decline(stripe);

	if (!err)
		record_decline(record, stripe->code, stripe->message);
	return err;
}

/*
 * A restore may have lost the record of a payment that was made. Stripe knows its key for a
 * day, and its search finds it after an hour at most. Together they leave no gap.
 */
static int intent_open(struct stripe *stripe, struct work *work)
{
	struct payment_record *record = &work->record;
	int err = 0;

	if (!stripe->account->no_search)
		err = stripe_search(stripe, record->idempotency_key, &record->provider_id);
	if (!err && !*record->provider_id)
		err = twin_check_creating(work->all, stripe);
	if (err)
		return err;
	if (!*record->provider_id) {
		err = stripe_create(stripe, record, &record->provider_id);
		/* A saved card does not come from the page. */
		if (!*record->customer && (!err || stripe->lacks_card))
			cards_note(work->all, record->account, !err);
	}
	if (err == STRIPE_REFUSED)
		return refusal_take(stripe, record);
	return err ?: save(stripe->call, work);
}

/* A refusal may mean a decline, or that another request came first. The intent tells. */
static int verb_send(struct stripe *stripe, struct payment_record *record, enum verb verb,
		     struct intent *intent)
{
	const enum intent_status before = intent->status;
	int err = stripe_send(stripe, record, verb, intent);

	if (err != STRIPE_REFUSED)
		return err;
	err = stripe_get(stripe, record, intent);
	if (err || intent->status != before)
		return err;
	if (verb == VERB_CONFIRM)
		return refusal_take(stripe, record);
	err = cell_refuse(stripe->call, STRIPE_REFUSED, "%s: %s",
			  verb == VERB_CANCEL ? "Stripe refuses to cancel it" : ALERT_CAPTURE,
			  stripe->message);
	if (verb == VERB_CANCEL)
		return err;
	record->alert = error_copy(stripe->call);
	record->to_capture = 0;
	return 0;
}

/* The list, unlike the search, has each refund at once. */
static int refunds_read(struct stripe *stripe, struct payment_record *record)
{
	const struct payment_refund_order *rest = record_rest_refund(record);
	const bool wants_rest = rest && rest->progress == PAYMENT_PROGRESS_WAITING;
	const int err = stripe_list_refunds(stripe, record);

	if (err || !wants_rest || rest->progress != PAYMENT_PROGRESS_DONE ||
	    !record_kept(record))
		return err;
	/* Stripe has that refund, maybe from before a restore, but more is left by now. */
	return record_order_refund(record, 0, "", cell_arena(stripe->call),
				   cell_error_slot(stripe->call));
}

static int refunds_follow(struct stripe *stripe, struct payment_record *record)
{
	struct payment_refund_order *refund;
	int err = refunds_read(stripe, record);

	while (!err && (refund = record_next_refund(record))) {
		const int64_t amount = refund->amount ?: record_kept(record);

		if (amount)
			err = stripe_refund(stripe, record, refund, amount);
		else
			record_refunded(record, refund, 0);
		if (!err && amount && !record_kept(record))
			alert_end_other(record);
		if (err == STRIPE_REFUSED) {
			(void)cell_wrap(cell_error_slot(stripe->call), err,
					"a refund has failed");
			record->alert = error_copy(stripe->call);
			refund->progress = PAYMENT_PROGRESS_FAILED;
			record->is_stale = true; /* a dispute may be the reason */
			err = 0;
		}
	}
	return err;
}

static int intent_follow(struct stripe *stripe, struct work *work)
{
	struct payment_record *record = &work->record;
	const enum payment_state before = record->state;
	struct intent intent;
	enum verb verb;
	int n_sent = 0, err = stripe_get(stripe, record, &intent);

	/* The read comes first, so a node that cannot reach Stripe keeps no other from it. */
	if (!err && needs_lease(work))
		err = lease_take(stripe, work);
	if (err)
		return err;
	while ((verb = record_decide(record, &intent, due_clock_now())) != VERB_NONE) {
		if (n_sent++ == VERBS_MAX)
			return cell_refuse(stripe->call, CELL_UNAVAILABLE,
					   "%s does not change its status", intent.id);
		err = verb_send(stripe, record, verb, &intent);
		if (err)
			return err;
	}
	if (intent.status == INTENT_PROCESSING)
		return cell_refuse(stripe->call, CELL_UNAVAILABLE,
				   "Stripe is still processing it");
	record_observe(record, &intent);
	if (!record->captured || (n_sent && !record_next_refund(record)))
		return 0;
	err = refunds_follow(stripe, record);
	if (!err && record->is_stale)
		err = stripe_list_disputes(stripe, record);
	/* It does not count as paid while it may have been refunded. */
	if (err && before == PAYMENT_STATE_UNKNOWN)
		record->state = before;
	return err;
}

static int provider_ask(struct cell_call *call, struct work *work)
{
	struct payment_record *record = &work->record;
	struct payment_account account;
	struct stripe stripe = { .call = call,
				 .account = &account,
				 .only_reads = work->only_reads };
	int err = account_find(work->all, call, record->account, "", &account);

	if (err)
		return err;
	if (!*account.url)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "it is at Stripe, but %s uses the test ledger now",
				   account.name);
	if (!work->only_reads)
		err = twin_check_sending(work->all, call, account.name);
	if (!err && !*record->provider_id && !*record->decline_code)
		err = intent_open(&stripe, work);
	if (err)
		return err;
	if (*record->provider_id)
		return intent_follow(&stripe, work);
	record_observe(record, &(struct intent){ .status = INTENT_FAILED, .is_live = true });
	return 0;
}

static bool needs_stripe(const struct payment_record *record)
{
	if (record->in_ledger)
		return false;
	return record_has_work(record) || state_is_open(record->state) ||
	       record->refund_pending;
}

/* A caller must hear of an unknown outcome before its deadline, even if Stripe hangs. */
static struct cell_call *within_half(struct cell_call *call)
{
	const uint64_t left_ns = cell_call_left_ns(call);

	return left_ns == UINT64_MAX ? call : cell_within_ms(call, left_ns / 2000000);
}

/* If jobs does not answer, the payment goes on, and health reports it as unclaimed. */
static bool is_given_up(struct cell_call *call, struct work *work)
{
	struct payment_record *record = &work->record;
	const struct jobs_run_handle run = { .text = record->step };
	struct jobs_cancellation reply;

	if (!*record->step || record_next_refund(record))
		return false;
	if (!record_is_capturing(record) &&
	    (work->change->tells_program || !state_is_open(record->state)))
		return false;
	return jobs_cancellations_check(cell_within_ms(call, JOBS_MS), &run, &reply) == 0 &&
	       reply.is_cancelled;
}

/* As load(), but a program's call waits for another node's lease while it has time. */
static int load_in_turn(struct cell_call *call, struct work *work)
{
	struct cell_call *waiting = within_half(call);

	for (;;) {
		const int err = load(call, work);

		if (err || !work->change->tells_program || !is_leased_elsewhere(work))
			return err;
		if (cell_sleep_ms(waiting, PAUSE_MS) < 0)
			return 0;
	}
}

static int attempt(struct cell_call *call, struct work *work, bool is_last)
{
	struct payment_record *record = &work->record;
	struct payment_record before;
	bool was_unknown, was_run_capturing, is_unwanted;
	int err = node_learn(work->all, call) ?: load_in_turn(call, work);

	if (err || !needs_stripe(record) || is_leased_elsewhere(work))
		return err;
	was_unknown = record->state == PAYMENT_STATE_UNKNOWN;
	if (record->has_no_order && record->state == PAYMENT_STATE_NEEDS_ACTION)
		was_unknown = true;
	was_run_capturing = *record->step && record_is_capturing(record);
	is_unwanted = is_given_up(within_half(call), work);
	if (is_unwanted && !work->only_reads) {
		err = record_withdraw(record, cell_arena(call), cell_error_slot(call))
			      ?: save(call, work);
		if (err)
			return err;
	}
	before = *record;
	err = provider_ask(within_half(call), work);
	if (work->is_overtaken || (err && work->only_reads))
		return err;
	if (record->is_doubted && !record_has_same_outcome(&before, record))
		record->is_corrected = true;
	if (!work->only_reads) {
		record->lease_node = "";
		record->lease_end_us = 0;
	}
	if (err) {
		record->error = error_copy(call);
		record->attempts += is_last;
	} else {
		record->error = "";
		record->attempts = 0;
		record->is_stale = record->is_doubted = record->is_missing = false;
		alert_end_outdated(record, &before);
	}
	if (!state_is_paid(record->state))
		record->is_unclaimed = false;
	else if (was_unknown || is_unwanted || (was_run_capturing && record->captured))
		record->is_unclaimed = !work->change->tells_program;
	return err || is_changed(call, work) ? save(call, work) : 0;
}

static int attempts_run(struct cell_call *call, struct work *work)
{
	unsigned n = work->change->tells_program ? ATTEMPTS : 1;

	for (unsigned i = 1;; i++) {
		int err = attempt(call, work, i == n);

		/* A node that cannot reach Stripe fails fast, and would always write first.
		 */
		if (work->is_overtaken) {
			n = ATTEMPTS;
			err = load(call, work);
		}
		if (err || i == n || !record_has_work(&work->record))
			return err;
		err = cell_sleep_ms(call, (uint64_t)i * PAUSE_MS);
		if (err)
			return err;
	}
}

static bool is_busy(struct payments *all, const char *id)
{
	struct work *work;

	list_walk(work, &all->busy, struct work, node)
		if (strcmp(work->change->id, id) == 0)
			return true;
	return false;
}

/* A lease is for a whole node, so the calls on that node take turns. */
static int attempts_run_alone(struct cell_call *call, struct work *work)
{
	struct cell_call *waiting = within_half(call);
	int err;

	while (is_busy(work->all, work->change->id))
		if (condition_wait(&work->all->released, waiting) < 0)
			return load(call, work);
	list_append(&work->all->busy, &work->node);
	err = attempts_run(call, work);
	list_unlink(&work->node);
	condition_wake(&work->all->released);
	return err;
}

static int attempts_run_unless_held(struct cell_call *call, struct work *work)
{
	bool is_held;
	const int err = due_queue_is_held(&work->all->queue, call, "", &is_held);

	if (err)
		return err;
	if (!is_held)
		return attempts_run_alone(call, work);
	/* Only the caller gets this text. It is not stored. */
	if (record_has_work(&work->record))
		work->record.error = "the queue is held; run: cell payment release";
	return 0;
}

int settle(struct payments *all, struct cell_call *call, const struct change *change,
	   struct payment_record *ret_record)
{
	struct work work = { .all = all, .change = change };
	int err = cell_atomically(causal_call(call), change_store, &work);

	if (!err && change->when == PAYMENT_WHEN_NOW && needs_stripe(&work.record))
		err = attempts_run_unless_held(call, &work);
	/* Another attempt has finished it while this call waited. */
	if (!err && change->tells_program && work.record.is_unclaimed)
		err = cell_atomically(call, change_store, &work);
	if (!err)
		*ret_record = work.record;
	return err;
}

int settle_read(struct payments *all, struct cell_call *call, const char *id,
		struct payment_record *ret_record)
{
	const struct change stale = { .id = id,
				      .edit = settle_mark_stale,
				      .when = PAYMENT_WHEN_LATER };
	struct work work = { .all = all,
			     .change = &(struct change){ .id = id },
			     .only_reads = true };
	const int err = store_get(&all->store, call, id, ret_record);

	if (err || !*ret_record->provider_id || !needs_stripe(ret_record))
		return err;
	/* The customer's action has failed. sweep.c hears of that as from a webhook. */
	if (attempt(call, &work, false) == STRIPE_NOT_SENT && !record_has_work(ret_record))
		return settle(all, call, &stale, ret_record);
	return store_get(&all->store, call, id, ret_record);
}

int settle_verify(struct payments *all, struct cell_call *call, const char *id)
{
	const struct change later = { .id = id,
				      .edit = settle_mark_doubted,
				      .when = PAYMENT_WHEN_LATER };
	struct work work = { .all = all,
			     .change = &(struct change){ .id = id },
			     .only_reads = true,
			     .doubts = true };
	int err = attempt(call, &work, false);

	for (unsigned i = 1; i < ATTEMPTS && work.is_overtaken; i++)
		err = attempt(call, &work, false);
	if (!err && !work.record.is_doubted)
		return 0;
	if (err == STRIPE_NOT_SENT && settle(all, call, &later, &work.record) < 0)
		return cell_error(call)->code;
	return cell_refuse(call, CELL_UNAVAILABLE,
			   "payment %s is not compared with Stripe yet", id);
}

int settle_mark_doubted(struct cell_call *call, struct payment_record *record, const void *)
{
	record->is_doubted = true;
	return settle_mark_stale(call, record, NULL);
}

int settle_mark_stale(struct cell_call *, struct payment_record *record, const void *)
{
	record->is_stale = true;
	/* An attempt that runs may have an older answer, so it must not clear the mark. */
	record->version++;
	return 0;
}
