/* Starts a round of `cell alert` after each pause. Without alerts it sleeps. */
#include "backup.h"

#include <cell/extend.h>
#include <cell/internal/alert.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/mesh_setting.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>

#define RUN_MS      300000
#define SETTINGS_MS 5000
#define RETRY_MS    10000
/* A round may fail while a cell restarts. */
#define FAILED_ROUNDS_MAX 3

int watcher_run(const struct backups *self, struct cell_call *call, const char *option)
{
	struct program program;
	int status = 0;
	int err = program_start_alert(&program, self, call, option)
			  ?: program_wait(&program, cell_within_ms(call, RUN_MS), &status);

	if (!err && status) {
		const char *printed = program_printed(&program, call);

		err = cell_refuse(call, CELL_UNAVAILABLE, "%.*s", (int)strcspn(printed, "\n"),
				  *printed ? printed : "`cell alert` was killed");
	}
	program_end(&program, call);
	return err;
}

/* The cell then starts with its node, also if no other server asks for it. */
static void deployed_mark(const struct backups *self, struct cell_call *call)
{
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/" CELL_DEPLOYED_FILE, self->folder);

	if (path && !path_exists(path))
		(void)path_put(path, "", 0, 0600, PUT_SYNC | PUT_SYNC_NAME);
}

static int settings_follow(struct backups *self, struct cell_call *call)
{
	struct watcher *watcher = &self->watcher;
	struct config_setting setting;
	struct alert_settings settings;
	int err =
		mesh_setting_get(cell_within_ms(call, SETTINGS_MS), ALERT_SETTING, &setting);

	if (err)
		return err;
	if (!*setting.used) {
		watcher->pause_ms = 0;
		watcher->n_failed = 0;
		return 0;
	}
	err = message_decode(cell_arena(call), &alert_settings_type,
			     (struct cell_bytes){ .at = setting.hidden,
						  .len = setting.n_hidden },
			     &settings, cell_error_slot(call));
	if (err)
		return err;
	deployed_mark(self, call);
	if (setting.serial != watcher->serial)
		watcher->due_ms = 0;
	watcher->serial = setting.serial;
	watcher->pause_ms = alert_pause_ms(settings.after_ms);
	return 0;
}

static void round_run(struct backups *self, struct cell_call *call)
{
	struct watcher *watcher = &self->watcher;
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	watcher->is_in_round = true;
	if (watcher_run(self, call, "--round") == 0) {
		watcher->n_failed = 0;
	} else if (!cell_call_is_cancelled(call)) {
		watcher->failure = *cell_error(call);
		if (++watcher->n_failed == FAILED_ROUNDS_MAX)
			cell_log(CELL_LOG_ERR, "alert", "rounds_fail", "reason=\"%s\"",
				 cell_log_quote(quoted, sizeof quoted,
						watcher->failure.text));
	}
	watcher->is_in_round = false;
	watcher->due_ms = clock_ms(CLOCK_MONOTONIC) + watcher->pause_ms;
}

static void watch_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct backups *self = userdata;
	struct watcher *watcher = &self->watcher;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		const int err = settings_follow(self, call);
		const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
		struct cell_call *waiting = call;

		if (watcher->pause_ms && now_ms >= watcher->due_ms) {
			round_run(self, call);
		} else {
			if (watcher->pause_ms)
				waiting = cell_within_ms(call, watcher->due_ms - now_ms);
			else if (err)
				waiting = cell_within_ms(call, RETRY_MS);
			(void)cell_event_wait(waiting, &watcher->wake);
		}
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

static const char *trouble_find(const struct backups *self, struct cell_call *call)
{
	const struct watcher *watcher = &self->watcher;
	const struct alert_ledger *mesh = watcher->mesh.ledger, *own = watcher->own.ledger;

	if (!watcher->pause_ms)
		return NULL;
	if (watcher->n_failed >= FAILED_ROUNDS_MAX)
		return cell_arena_printf(cell_arena(call),
					 "this server can send no alerts: %s",
					 watcher->failure.text)
			       ?: watcher->failure.text;
	if (own && *own->trouble)
		return own->trouble;
	if (mesh && *mesh->trouble && strcmp(mesh->sender, self->node) == 0)
		return mesh->trouble;
	return NULL;
}

const char *watcher_health(const struct backups *self, struct cell_call *call,
			   const char *other)
{
	const char *trouble = trouble_find(self, call);

	if (!trouble || !other)
		return trouble ?: other;
	return cell_arena_printf(cell_arena(call), "%s; %s", other, trouble) ?: other;
}

int watcher_start(struct backups *self, struct cell_call *call)
{
	static const struct alert_keeper_handlers keeper = { .get = ledgers_get,
							     .put = ledger_put,
							     .put_own = ledger_put_own,
							     .publish = samples_publish };
	static const struct ops_metrics_handlers metrics = { .collect = samples_collect };
	const int err = cell_serve(call, &alert_keeper_service, &keeper, self)
				?: cell_serve(call, &ops_metrics_service, &metrics, self);

	if (err)
		return err;
	ledgers_load(self, call);
	self->watcher.put_ms = self->watcher.published_ms = clock_ms(CLOCK_MONOTONIC);
	return cell_spawn_task(call, watch_task, self);
}

void watcher_deinit(struct watcher *watcher)
{
	cell_arena_deinit(&watcher->mesh.arena);
	cell_arena_deinit(&watcher->own.arena);
	cell_arena_deinit(&watcher->samples_arena);
}
