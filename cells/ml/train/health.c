/* Reports failed and late runs, and takes late ones over. */
#include "trainer.h"

#include <cell/extend.h>
#include <cell/internal/deployed_mark.h>
#include <cell/internal/due_health.h>
#include <sys/param.h>

/* Without a trouble, the task sleeps until a run is due, or the table changes. */
#define POLL_MS 2000
#define ASK_MS  10000

/* A run that is due has begun after this time, if all is well. */
#define BEGIN_US (10 * CELL_TIME_SECOND)

static const struct due_words words = {
	.work = "a run", .item = "a run", .release = "cell ml release", .list = "cell ml list"
};

/* The first failure goes to FOUND. */
static int failure_find(struct trainer *trainer, const struct ml_training *all, size_t n,
			struct cell_error *found)
{
	for (size_t i = 0; i < n; i++) {
		const char *name = all[i].name, *unloaded = served_trouble(trainer, &all[i]);

		if (training_has_failed(&all[i]) && !*all[i].error)
			return cell_fail(
				found, CELL_FAILED_PRECONDITION,
				"%s has no model any more: its new features do not beat a constant guess; deploy the old ones",
				name);
		if (training_has_failed(&all[i]))
			return cell_fail(
				found, CELL_FAILED_PRECONDITION,
				"a run has failed; `cell ml train %s` starts another: %s",
				name, all[i].error);
		if (unloaded)
			return cell_fail(
				found, CELL_FAILED_PRECONDITION,
				"a promoted model cannot be loaded; `cell ml train %s` replaces a lost one: %s",
				name, unloaded);
	}
	return 0;
}

/* When the first run is due. An order has no time, so it counts from our first sight of it.
 */
static cell_time oldest_find(struct trainer *trainer, const struct ml_training *all, size_t n,
			     bool is_held)
{
	const cell_time now = due_clock_now();
	cell_time oldest = CELL_TIME_MAX;

	for (size_t i = 0; i < n; i++) {
		/* A build declares a training, and starts no run. */
		if (all[i].is_withdrawn || (!all[i].runs && !is_held))
			continue;
		oldest = MIN(oldest, training_due_us(&all[i], now));
	}
	if (oldest) {
		trainer->ordered_since = 0;
		return oldest;
	}
	if (!trainer->ordered_since || trainer->ordered_since > now)
		trainer->ordered_since = now;
	return trainer->ordered_since;
}

/*
 * The task of a late run is on a node that is lost, or waits for the time of a wrong clock.
 * So this node begins one too, once for each due time.
 */
static int late_schedule(struct trainer *trainer, struct cell_call *call,
			 const struct ml_training *all, size_t n)
{
	const cell_time now = due_clock_now(), late = now - BEGIN_US;

	if (trainer->scheduled_until > late)
		trainer->scheduled_until = 0;
	for (size_t i = 0; i < n; i++) {
		const cell_time due = training_due_us(&all[i], now) ?: trainer->ordered_since;
		int err;

		if (all[i].is_withdrawn || !all[i].runs || due > late ||
		    due <= trainer->scheduled_until)
			continue;
		err = schedule_now(call, all[i].name);
		if (err)
			return err;
	}
	trainer->scheduled_until = late;
	return 0;
}

/* The first trouble goes to FOUND. Without one, *NEXT becomes the time of the next look. */
static int trouble_find(struct trainer *trainer, struct cell_call *call,
			struct cell_error *found, cell_time *next)
{
	const struct ml_training *all = NULL;
	bool is_held = false;
	cell_time oldest, now;
	size_t n = 0;
	int err = due_clock_open(trainer->root, call) ?: store_list(call, &all, &n);

	if (!err && n)
		err = due_queue_is_held(&trainer->queue, call, "", &is_held);
	if (err)
		return err;
	oldest = oldest_find(trainer, all, n, is_held);
	now = due_clock_now();
	if (oldest <= now && due_health_check_hold(&words, is_held, oldest, found) < 0)
		return found->code;
	if (oldest != CELL_TIME_MAX)
		*next = MAX(oldest, now) + BEGIN_US;
	err = late_schedule(trainer, call, all, n);
	if (failure_find(trainer, all, n, found) < 0 ||
	    due_health_check_age(&words, oldest, now, found) < 0)
		return found->code;
	return err;
}

static void health_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct trainer *trainer = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		const cell_time began = due_clock_now();
		cell_time next = CELL_TIME_MAX;
		struct cell_error found = { 0 };
		const int err =
			trouble_find(trainer, cell_within_ms(call, ASK_MS), &found, &next);

		/* The database reports its own troubles. */
		if (!err || found.code)
			trainer->trouble = found;
		if (err)
			(void)cell_event_wait(cell_within_ms(call, POLL_MS),
					      &trainer->health_changed);
		else
			due_wait(call, &trainer->health_changed, began, next);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

static const struct cell_table *trainings_open(struct cell_call *call, void *)
{
	const struct cell_table *table;

	return store_find_table(call, &table) == 0 ? table : NULL;
}

static void watch_task(struct cell_call *call, void *userdata)
{
	struct trainer *trainer = userdata;

	due_watch(call, trainings_open, NULL, &trainer->health_changed);
}

int health_resume(struct trainer *trainer, struct cell_call *call)
{
	trainer->is_active = deployed_mark_exists();
	if (!trainer->is_active)
		return 0;
	return cell_spawn_task(call, health_task, trainer)
		       ?: cell_spawn_task(call, watch_task, trainer);
}

int health_activate(struct trainer *trainer, struct cell_call *call)
{
	cell_event_set(&trainer->health_changed);
	if (trainer->is_active)
		return 0;
	return deployed_mark_put(cell_error_slot(call))
		       ?: health_resume(trainer, trainer->root);
}
