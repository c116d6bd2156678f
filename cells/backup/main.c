/* backup: runs `cell backup` on a schedule, and for other servers. See cell-backup(8). */
#include "backup.h"

#include <cell/internal/health.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/state.h>
#include <limits.h>
#include <stdio.h>

static bool is_restoring(const struct backups *self)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof path, "%s/" RESTORING_FILE, self->folder);
	return path_exists(path);
}

static void on_health(struct cell_call *call, void *userdata)
{
	struct backups *self = userdata;
	const struct cell_arena_mark mark = cell_mark(call);

	/* The nucleus asks when the servers or their settings have changed. */
	cell_event_set(&self->review_wake);
	cell_event_set(&self->changed);
	cell_event_set(&self->watcher.wake);
	if (is_restoring(self))
		cell_set_health(call,
				"a restore is not finished, so the front door is shut; "
				"if none runs, run `cell restore` with the same file again");
	else
		cell_set_health(call,
				watcher_health(self, call,
					       schedule_trouble(self, call)
						       ?: shipping_trouble(self, call)));
	cell_rewind(call, mark);
}

static int serve(struct backups *self, struct cell_call *call)
{
	static const struct backup_handlers handlers = {
		.session = session_serve,
		.set_schedule = successor_set,
		.get_schedule = schedule_get,
		.get_mesh_schedule = successor_get,
		.await_round = shipping_await,
	};
	static const struct ops_checks_handlers checks = { .report = backups_report };
	int err;

	if (!self->folder)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run backup");
	err = program_find(self, call);
	if (err)
		return err;
	err = schedule_start(self, call);
	if (err)
		return err;
	err = cell_serve(call, &backup_service, &handlers, self);
	if (err)
		return err;
	err = cell_serve(call, &ops_checks_service, &checks, self);
	if (err)
		return err;
	err = watcher_start(self, call);
	if (err)
		return err;
	health_on_ask(call, on_health, self);
	err = successor_start(self) ?: shipping_start(self);
	return err ?: cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("backup");
	struct backups self = { .root = call, .folder = cell_state_folder() };
	int exit_code = cell_exit(call, serve(&self, call));

	cell_arena_deinit(&self.arena);
	watcher_deinit(&self.watcher);
	return exit_code;
}
