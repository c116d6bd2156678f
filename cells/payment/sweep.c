/* Finishes the payments that their callers have left, and sets the cell's health. */
#include "state.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deployed_mark.h>

#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   3000
/* Changes within this time share one look. */
#define GATHER_MS 50

#define REFUSAL_CHECK_US (2 * CELL_TIME_SECOND)

struct look {
	struct payments *all;
	cell_time next; /* when the next one is due */
};

static void trouble_tell(const struct payment_record *record, struct cell_error *text)
{
	if (*record->error)
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"a payment has an unknown outcome; see `cell payment list --trouble`: %s",
			record->error);
	else if (record->is_unclaimed)
		(void)cell_fail(
			text, CELL_UNAVAILABLE,
			"a payment was made after its caller had left; run `cell payment "
			"refund %s`, or `cell payment dismiss %s`",
			record->id, record->id);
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

static int health_update(struct look *look, struct cell_call *call)
{
	const struct payment_query query = { .in_trouble = true, .limit = 1 };
	struct cell_error trouble = { 0 };
	struct payment_listing listing;
	const int err = store_list(&look->all->store, call, &query, &listing);

	if (err)
		return err;
	if (listing.n_payments) {
		trouble_tell(listing.payments, &trouble);
	} else if (is_still_refused(look->all, call) ||
		   endpoints_check(look->all, call) < 0) {
		trouble = *cell_error(call);
		if (look->next > cell_time_now() + REFUSAL_CHECK_US)
			look->next = cell_time_now() + REFUSAL_CHECK_US;
	}
	cell_set_health(call, trouble.text);
	return 0;
}

static int look_once(struct cell_call *call, void *userdata)
{
	struct look *look = userdata;
	struct store *store = &look->all->store;
	char id[HASH_LEN + 1];
	cell_time due = NEVER;
	int err = store_open(store, call) ?: store_next(store, call, id, &due);

	if (err)
		return err;
	look->next = due;
	err = health_update(look, call);
	if (err || due > cell_time_now())
		return err;
	return settle(look->all, call, &(struct change){ .id = id },
		      &(struct payment_record){ 0 });
}

static void sweep_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct payments *all = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms ?: GATHER_MS) == 0) {
		struct look look = { .all = all };
		const int err = cell_call_apart(call, look_once, &look);
		const cell_time left = look.next - cell_time_now();

		pause_ms = err ? backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS) : 0;
		if (err) {
			(void)cell_wrap(cell_error_slot(call), err,
					"this node cannot finish payments");
			cell_set_health(call, cell_error(call)->text);
		} else if (look.next == NEVER) {
			(void)cell_event_wait(call, &all->wake);
		} else if (left > 0) {
			(void)cell_event_wait(cell_within_ms(call, (uint64_t)left / 1000 + 1),
					      &all->wake);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

/* A look follows the start of each watch, so no change is missed. */
static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct payments *all = userdata;

	cell_idle_begin(call);
	do {
		if (store_open(&all->store, call) == 0) {
			struct cell_cursor cursor =
				cell_table_watch(call, all->store.payments, UINT64_MAX);

			do
				cell_event_set(&all->wake);
			while (cell_cursor_next(&cursor));
			(void)cell_cursor_end(&cursor);
		}
		cell_rewind(call, mark);
	} while (cell_sleep_ms(call, PAUSE_MAX_MS) == 0);
	cell_idle_end(call);
}

static int tasks_start(struct payments *all)
{
	int err;

	all->is_started = true;
	err = cell_spawn_task(all->root, sweep_task, all)
		      ?: cell_spawn_task(all->root, watch_task, all);
	if (err)
		cell_loop_stop(all->root); /* the next instance tries again */
	return err;
}

int sweep_resume(struct payments *all)
{
	return deployed_mark_exists() ? tasks_start(all) : 0;
}

int sweep_open(struct payments *all, struct cell_call *call)
{
	/* Steps and outboxes try again after this status. */
	if (store_open(&all->store, call) < 0)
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
