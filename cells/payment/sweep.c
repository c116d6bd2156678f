/* Finishes the payments that their callers have left, and sets the cell's health. */
#include "alert.h"
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/due_health.h>
#include <sys/param.h>

#define GATHER_MS 50
/* Each charge asks for a look on every server, and seldom leaves work for it. */
#define REST_MS 500

#define REFUSAL_CHECK_US (2 * CELL_TIME_SECOND)
/* The search reads all payments that wait for a customer, so not each look makes one. */
#define CLOCK_CHECK_NS UINT64_C(10000000000)

/* While a payment waits, a clock that is set back is noticed within this time. */
#define LOOK_US (60 * CELL_TIME_SECOND)

static const struct due_words words = { .work = "a payment",
					.item = "a payment",
					.release = "cell payment release",
					.list = "cell payment list" };

/* What one look has read. */
struct survey {
	bool is_held;
	cell_time oldest; /* NEVER if no payment is due now */
	struct follow_report follow;
};

static void trouble_tell(const struct payment_record *record, struct cell_error *text)
{
	if (*record->error)
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"a payment has an unknown outcome; see `cell payment list --trouble`: %s",
			record->error);
	else if (record->is_unclaimed && record->has_no_order)
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"a charge at Stripe has no order; see `cell payment list --trouble`, then run "
			"`cell payment dismiss %s`, or refund it if no other mesh has made it",
			record->id);
	else if (record->is_unclaimed)
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"a payment was made after its caller had left; if no task will ask for it "
			"again (see `cell jobs`), run `cell payment "
			"refund %s`, or `cell payment dismiss %s`",
			record->id, record->id);
	else if (record->has_new_dispute && alert_is_of_other(record))
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"look at a payment in Stripe, then run `cell payment dismiss %s` twice: it is disputed, and %s",
			record->id, record->alert);
	else
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"look at a payment in Stripe, then run `cell payment dismiss %s`: %s",
			record->id, record->alert);
}

/* If so, the call has the reason. */
static bool is_still_refused(struct payments *all, struct cell_call *call)
{
	if (all->refusal.at_ns && cell_now_ns() - all->refusal.at_ns < REFUSAL_NS &&
	    account_find(all, call, all->refusal.account, all->refusal.cell,
			 &(struct payment_account){ 0 }) < 0)
		return true;
	all->refusal.at_ns = 0;
	return false;
}

static int health_update(struct payments *all, struct cell_call *call,
			 const struct survey *survey, cell_time *next)
{
	const struct payment_query query = { .in_trouble = true, .limit = 1 };
	struct cell_error trouble = { 0 };
	struct payment_listing listing;
	int err;

	if (due_health_check_hold(due_copy_words(&words), survey->is_held, survey->oldest,
				  &trouble) < 0) {
		cell_set_health(call, trouble.text);
		return 0;
	}
	err = store_list(&all->store, call, &query, &listing);
	if (err)
		return err;
	if (batches_trouble(all)) {
		(void)cell_fail(&trouble, CELL_UNAVAILABLE,
				"this node cannot finish payments: %s",
				batches_trouble(all)->text);
	} else if (survey->follow.restored.code) {
		trouble = survey->follow.restored;
	} else if (survey->follow.twin.code) {
		trouble = survey->follow.twin;
	} else if (listing.n_payments) {
		trouble_tell(listing.payments, &trouble);
	} else if (survey->follow.gap.code) {
		trouble = survey->follow.gap;
	} else if (is_still_refused(all, call) || endpoints_check(all, call) < 0 ||
		   cards_check(all, call) < 0 ||
		   (all->awaits_upgrade && off_session_check(all, call) < 0)) {
		trouble = *cell_error(call);
		*next = MIN(*next, due_clock_now() + REFUSAL_CHECK_US);
	} else if (survey->follow.stalled.code) {
		trouble = survey->follow.stalled;
	} else {
		(void)due_health_check_age(&words, survey->oldest, due_clock_now(), &trouble);
	}
	cell_set_health(call, trouble.text);
	return 0;
}

static int time_mend(struct cell_call *, struct payment_record *record, const void *)
{
	record->version++; /* so settle() stores it, with its mended times */
	return 0;
}

/* Mend one payment that a clock has put off while it was ahead. That causes the next look. */
static int clock_check(struct payments *all, struct cell_call *call, cell_time *next)
{
	const uint64_t now_ns = cell_now_ns();
	const cell_time now = due_clock_now();
	char id[HASH_LEN + 1];
	const struct change change = { .id = id,
				       .edit = time_mend,
				       .when = PAYMENT_WHEN_LATER };
	int err;

	if (now_ns < all->clock_check_at_ns) {
		*next = MIN(*next, now + (cell_time)(all->clock_check_at_ns - now_ns) / 1000);
		return 0;
	}
	err = store_find_put_off(&all->store, call, now, id);
	if (err)
		return err;
	if (*id)
		return settle(all, call, &change, &(struct payment_record){ 0 });
	all->clock_check_at_ns = now_ns + CLOCK_CHECK_NS;
	return 0;
}

static int look_once(struct cell_call *call, void *userdata, cell_time *next)
{
	struct payments *all = userdata;
	struct survey survey = { .oldest = NEVER };
	cell_time first = NEVER, now;
	int err = store_open(&all->store, call) ?: due_clock_open(all->root, call);

	if (!err)
		err = follow_look(all, call, &survey.follow, next)
			      ?: store_next_due(&all->store, call, INT64_MIN, &first);
	if (err)
		return err;
	if (first == NEVER)
		return health_update(all, call, &survey, next);

	now = due_clock_now();
	if (first <= now) {
		survey.oldest = first;
		err = due_queue_is_held(&all->queue, call, "", &survey.is_held)
			      ?: store_next_due(&all->store, call, now + 1, &first);
		if (!err && !survey.is_held)
			err = batches_start(all, call, next);
	}
	if (err)
		return err;
	*next = MIN(*next, MIN(first, now + LOOK_US));
	return health_update(all, call, &survey, next) ?: clock_check(all, call, next);
}

static void sweep_task(struct cell_call *call, void *userdata)
{
	struct payments *all = userdata;

	due_work(call, (struct due_worker){ .look = look_once,
					    .userdata = all,
					    .wake = &all->wake,
					    .gather_ms = GATHER_MS,
					    .rest_ms = REST_MS,
					    .failure = "this node cannot finish payments" });
}

static const struct cell_table *payments_open(struct cell_call *call, void *userdata)
{
	struct store *store = userdata;

	return store_open(store, call) == 0 ? store->payments : NULL;
}

static void watch_task(struct cell_call *call, void *userdata)
{
	struct payments *all = userdata;

	due_watch(call, payments_open, &all->store, &all->wake);
}

static int tasks_start(struct payments *all)
{
	int err;

	all->is_started = true;
	if (follow_is_restored())
		cell_set_health(all->root,
				"the restored payments are not compared with Stripe yet");
	err = cell_spawn_task(all->root, sweep_task, all)
		      ?: cell_spawn_task(all->root, watch_task, all);
	if (!err)
		err = due_queue_watch(&all->queue);
	if (err)
		cell_loop_stop(all->root); /* the next instance tries again */
	return err;
}

static int on_open(struct cell_call *call, void *all)
{
	return sweep_open(all, call);
}

int sweep_serve(struct payments *all)
{
	all->queue = (struct due_queue){ .cell = PAYMENT_CELL,
					 .root = all->root,
					 .table = &store_queue_table,
					 .wake = &all->wake,
					 .open = on_open,
					 .userdata = all };
	return due_queue_serve(&all->queue);
}

int sweep_resume(struct payments *all)
{
	return deployed_mark_exists() ? tasks_start(all) : 0;
}

int sweep_open(struct payments *all, struct cell_call *call)
{
	/* Steps and outboxes try again after this status. */
	if (store_open(&all->store, call) < 0 || due_clock_open(all->root, call) < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "payment has no tables");
	if (all->is_started)
		return 0;
	return deployed_mark_put(cell_error_slot(call)) ?: tasks_start(all);
}

int sweep_open_existing(struct payments *all, struct cell_call *call)
{
	const int err = all->is_started ? 0 : store_probe(call);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "there is no payment yet");
	return err ?: sweep_open(all, call);
}
