/* When to send. The watches and the next due time say so; nothing polls. */
#include "mailer.h"
#include "queue_clock.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/deployed_mark.h>

#define PAUSE_FIRST_MS 100
#define PAUSE_MAX_MS   3000
/* Changes within this time share one look at the queue. */
#define GATHER_MS 20

struct look {
	struct mailer *mailer;
	cell_time next; /* when the next look is due */
};

static int on_queued(struct cell_call *call, const struct entry *entry, void *userdata)
{
	struct look *look = userdata;

	if (!entry_is_due(entry)) {
		if (entry->due < look->next)
			look->next = entry->due;
		return STORE_STOP;
	}
	/* The end of an attempt causes the next look. */
	if (deliveries_are_full(look->mailer))
		return STORE_STOP;
	return delivery_start(look->mailer, call, &entry->summary);
}

static int queue_look(struct cell_call *call, void *userdata)
{
	struct look *look = userdata;
	struct mailer *mailer = look->mailer;
	int err = store_open(&mailer->store, call) ?: queue_clock_open(mailer->root, call);

	if (err)
		return err;
	deliveries_renew(mailer, call, &look->next);
	if (mailer->is_draining)
		return 0;
	err = store_walk_queue(&mailer->store, call, on_queued, look);
	if (err)
		return err;
	return peers_invite(mailer, call) ?: health_update(mailer, call);
}

static void change_wait(struct mailer *mailer, struct cell_call *call, cell_time until)
{
	const cell_time left = until - queue_clock_now();

	if (until == MAIL_NEVER)
		(void)cell_event_wait(call, &mailer->wake);
	else if (left > 0)
		(void)cell_event_wait(cell_within_ms(call, (uint64_t)left / 1000 + 1),
				      &mailer->wake);
}

static void queue_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct mailer *mailer = userdata;
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, pause_ms ?: GATHER_MS) == 0) {
		struct look look = { .mailer = mailer, .next = MAIL_NEVER };
		const int err = cell_call_apart(call, queue_look, &look);

		if (err) {
			(void)cell_wrap(cell_error_slot(call), err,
					"this node sends no mail");
			cell_set_health(call, cell_error(call)->text);
			pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
		} else {
			pause_ms = 0;
			change_wait(mailer, call, look.next);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

/* A look follows the start of each watch, so no change is missed. It also reports faults. */
static void table_watch(struct mailer *mailer, struct cell_call *call,
			const struct cell_table *const *table)
{
	const struct cell_arena_mark mark = cell_mark(call);
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	do {
		if (store_open(&mailer->store, call) == 0) {
			struct cell_cursor cursor =
				cell_table_watch(call, *table, UINT64_MAX);

			cell_event_set(&mailer->wake);
			while (cell_cursor_next(&cursor)) {
				cell_event_set(&mailer->wake);
				pause_ms = 0;
			}
			(void)cell_cursor_end(&cursor);
		}
		cell_rewind(call, mark);
		pause_ms = backoff_next(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}

static void mails_task(struct cell_call *call, void *userdata)
{
	struct mailer *mailer = userdata;

	table_watch(mailer, call, &mailer->store.mails);
}

static void settings_task(struct cell_call *call, void *userdata)
{
	struct mailer *mailer = userdata;

	table_watch(mailer, call, &mailer->store.settings);
}

static int tasks_start(struct mailer *mailer)
{
	static void (*const tasks[])(struct cell_call *, void *) = { queue_task, mails_task,
								     settings_task };

	mailer->is_started = true;
	for (size_t i = 0; i < sizeof tasks / sizeof *tasks; i++) {
		const int err = cell_spawn_task(mailer->root, tasks[i], mailer);

		if (err) {
			cell_loop_stop(mailer->root); /* the next instance tries again */
			return err;
		}
	}
	return 0;
}

int queue_resume(struct mailer *mailer)
{
	return deployed_mark_exists() ? tasks_start(mailer) : 0;
}

int queue_open(struct mailer *mailer, struct cell_call *call)
{
	int err = store_open(&mailer->store, call) ?: queue_clock_open(mailer->root, call);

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
