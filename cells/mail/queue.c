/* When to send. The watches and the next due time say so; nothing polls. */
#include "mailer.h"
#include "outcome.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/table/hints.h>
#include <sys/param.h>

#define GATHER_MS 20
/*
 * All servers hear of a due mail, and all but one would claim it in vain. So one that has
 * lost a claim leaves each mail to the others for this time, until it wins again.
 */
#define YIELD_MS 500
/* The health takes more reads than a mail does, so not each look updates it. */
#define HEALTH_NS UINT64_C(500000000)

struct look {
	struct mailer *mailer;
	cell_time waits_until; /* the first mail that is not due */
	bool has_stalled;
};

static bool is_left_to_others(const struct mailer *mailer, const struct entry *entry)
{
	const cell_time now = due_clock_now();

	return mailer->yields && entry->due <= now && now < entry->due + YIELD_MS * 1000;
}

static int on_queued(struct cell_call *call, const struct entry *stored, void *userdata)
{
	struct look *look = userdata;
	const struct places *places = &look->mailer->places;
	struct entry entry = *stored;

	if (entry_step(&entry) == DUE_WAIT) {
		look->waits_until = MIN(look->waits_until, entry.due);
		return STORE_STOP;
	}
	if (is_left_to_others(look->mailer, &entry)) {
		look->waits_until = MIN(look->waits_until, entry.due + YIELD_MS * 1000);
		return STORE_STOP;
	}
	/* The attempt reports a mail that does not open. */
	if (places_need_domain(places) && entry_open(call, &entry) < 0)
		entry = *stored;
	if (places_admit(places, &entry.summary, cell_now_ns()))
		return delivery_start(look->mailer, call, &entry.summary);
	if (places_are_stalled(places, &entry.summary, cell_now_ns()))
		look->has_stalled = true;
	/* An attempt that ends or turns slow causes the next look. */
	return places_are_full(places, cell_now_ns()) ? STORE_STOP : 0;
}

static int deliveries_start(struct mailer *mailer, struct cell_call *call, cell_time *next)
{
	struct look look = { .mailer = mailer, .waits_until = MAIL_NEVER };
	bool is_held;
	int err = due_queue_is_held(&mailer->queue, call, "", &is_held);

	if (err || is_held)
		return err;
	err = store_walk_queue(&mailer->store, call, 0, 0, on_queued, &look);
	mailer->has_stalled = look.has_stalled;
	if (err || look.waits_until == MAIL_NEVER)
		return err;
	*next = MIN(*next, look.waits_until);
	return store_walk_queue(&mailer->store, call,
				due_horizon(&mail_rules, due_clock_now()) + 1, 0, on_queued,
				&look);
}

static int health_update_if_due(struct mailer *mailer, struct cell_call *call,
				cell_time *next)
{
	const uint64_t now_ns = cell_now_ns();
	int err;

	if (now_ns < mailer->health_at_ns) {
		*next = MIN(*next, due_clock_now() +
					   (cell_time)(mailer->health_at_ns - now_ns) / 1000);
		return 0;
	}
	err = due_queue_invite_soon(&mailer->queue, call) ?: health_update(mailer, call);
	if (!err)
		mailer->health_at_ns = now_ns + HEALTH_NS;
	return err;
}

/* The watches tell of each later change, so its reads are causal. */
static int queue_look(struct cell_call *call, void *userdata, cell_time *next)
{
	struct mailer *mailer = userdata;
	int err = store_open(&mailer->store, call) ?: due_clock_open(mailer->root, call);

	if (err)
		return err;
	deliveries_renew(mailer, call, next);
	/* The mails of this time share one look. */
	if (mailer->yields && list_is_empty(&mailer->deliveries))
		(void)cell_sleep_ms(call, YIELD_MS / 2);
	if (mailer->is_draining)
		return 0;
	call = causal_call(call);
	return deliveries_start(mailer, call, next)
		       ?: health_update_if_due(mailer, call, next);
}

static void queue_task(struct cell_call *call, void *userdata)
{
	struct mailer *mailer = userdata;

	due_work(call, (struct due_worker){ .look = queue_look,
					    .userdata = mailer,
					    .wake = &mailer->wake,
					    .gather_ms = GATHER_MS,
					    .failure = "this node sends no mail" });
}

static const struct cell_table *mails_open(struct cell_call *call, void *userdata)
{
	struct store *store = userdata;

	return store_open(store, call) == 0 ? store->mails : NULL;
}

static void mails_task(struct cell_call *call, void *userdata)
{
	struct mailer *mailer = userdata;

	due_watch(call, mails_open, &mailer->store, &mailer->wake);
}

static int tasks_start(struct mailer *mailer)
{
	int err;

	mailer->is_started = true;
	err = cell_spawn_task(mailer->root, queue_task, mailer)
		      ?: cell_spawn_task(mailer->root, mails_task, mailer);
	if (!err)
		err = due_queue_watch(&mailer->queue);
	if (err)
		cell_loop_stop(mailer->root); /* the next instance tries again */
	return err;
}

static int hold_ask(struct cell_call *peer)
{
	return mail_admin_get_hold(peer, &(struct mail_hold){ 0 });
}

static int on_open(struct cell_call *call, void *mailer)
{
	return queue_open(mailer, call);
}

/* The owner may ask for the health next. The queue's task reports a failure. */
static void on_hold(struct cell_call *call, void *mailer)
{
	(void)health_update(mailer, call);
}

void queue_init(struct mailer *mailer)
{
	mailer->queue = (struct due_queue){ .cell = MAIL_CELL,
					    .root = mailer->root,
					    .table = &store_settings,
					    .wake = &mailer->wake,
					    .open = on_open,
					    .on_hold = on_hold,
					    .userdata = mailer,
					    .ask_hold = hold_ask,
					    .ask_join = mail_admin_join };
}

int queue_resume(struct mailer *mailer)
{
	return deployed_mark_exists() ? tasks_start(mailer) : 0;
}

int queue_open(struct mailer *mailer, struct cell_call *call)
{
	int err = store_open(&mailer->store, call) ?: due_clock_open(mailer->root, call);

	/* An outbox keeps trying after this status. */
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "mail has no tables");
	if (mailer->is_started)
		return 0;
	return deployed_mark_put(cell_error_slot(call)) ?: tasks_start(mailer);
}

int queue_open_existing(struct mailer *mailer, struct cell_call *call)
{
	const int err = mailer->is_started ? 0 : store_probe(call);

	if (err == CELL_NOT_FOUND)
		return cell_refuse(call, err, "no program has sent mail yet");
	return err ?: queue_open(mailer, call);
}
