#include "trainer.h"

#include <cell/extend.h>
#include <cell/internal/deployed_mark.h>

/* Another node may mend the trouble. Without one, the task sleeps. */
#define POLL_MS 2000
#define ASK_MS  10000

/* The first trouble goes to FOUND. */
static int trouble_find(struct trainer *trainer, struct cell_call *call,
			struct cell_error *found)
{
	const struct ml_training *all = NULL;
	size_t n = 0;
	const int err = store_list(cell_within_ms(call, ASK_MS), &all, &n);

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
	return err;
}

static void health_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct trainer *trainer = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		struct cell_error found = { 0 };
		const int err = trouble_find(trainer, call, &found);

		/* The database reports its own troubles. */
		if (!err || found.code)
			trainer->trouble = found;
		(void)cell_event_wait(err ? cell_within_ms(call, POLL_MS) : call,
				      &trainer->health_changed);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int health_resume(struct trainer *trainer, struct cell_call *call)
{
	trainer->is_active = deployed_mark_exists();
	return trainer->is_active ? cell_spawn_task(call, health_task, trainer) : 0;
}

int health_activate(struct trainer *trainer, struct cell_call *call)
{
	cell_event_set(&trainer->health_changed);
	if (trainer->is_active)
		return 0;
	return deployed_mark_put(cell_error_slot(call))
		       ?: health_resume(trainer, trainer->root);
}
