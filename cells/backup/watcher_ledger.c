/* Keeps the ledgers of `cell alert`. They count also if the disk is full: that needs an
 * alert. */
#include "backup.h"

#include <cell/internal/alert.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/owner.h>
#include <cell/internal/path.h>

#define FILE_NAME      "alerts"
#define FILE_MAX_BYTES (16 * 1024 * 1024)

static int ledger_keep(struct kept_ledger *kept, struct cell_call *call,
		       const struct alert_ledger *ledger)
{
	const struct alert_ledger *copy =
		state_keep(call, &kept->arena, &alert_ledger_type, ledger);

	if (!copy)
		return cell_error(call)->code;
	kept->ledger = copy;
	return 0;
}

static int file_read(struct watcher *watcher, struct cell_call *call, const char *path)
{
	struct alert_state state;
	int err = state_read(call, path, FILE_MAX_BYTES, &alert_state_type, &state);

	if (!err && state.mesh)
		err = ledger_keep(&watcher->mesh, call, state.mesh);
	if (!err && state.own)
		err = ledger_keep(&watcher->own, call, state.own);
	return err;
}

void ledgers_load(struct backups *self, struct cell_call *call)
{
	const char *path = state_path(self, call, FILE_NAME);
	char quoted[2 * CELL_ERROR_TEXT_MAX];

	if (path_exists(path) && file_read(&self->watcher, call, path) < 0)
		cell_log(CELL_LOG_WARN, "alert", "ledger_lost", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
}

static void file_write(struct backups *self, struct cell_call *call)
{
	struct watcher *watcher = &self->watcher;
	const struct alert_state state = { .mesh = watcher->mesh.ledger,
					   .own = watcher->own.ledger };
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &alert_state_type, &state);
	const bool has_failed =
		!bytes.at || path_put(state_path(self, call, FILE_NAME), bytes.at, bytes.len,
				      0600, PUT_SYNC | PUT_SYNC_NAME | PUT_ONLY_WRITER) < 0;

	if (has_failed && !watcher->is_unsaved)
		cell_log(CELL_LOG_WARN, "alert", "ledger_unsaved", NULL);
	watcher->is_unsaved = has_failed;
}

static int ledger_replace(struct backups *self, struct cell_call *call,
			  struct kept_ledger *kept, const struct alert_ledger *next)
{
	const bool is_new = !kept->ledger || kept->ledger->term != next->term ||
			    kept->ledger->version != next->version;
	const int err = ledger_keep(kept, call, next);

	if (!err && (is_new || self->watcher.is_unsaved))
		file_write(self, call);
	return err;
}

int ledgers_get(struct cell_call *call, void *userdata, struct alert_state *out)
{
	const struct backups *self = userdata;
	const struct watcher *watcher = &self->watcher;
	const int err = session_check_caller(call);

	if (err)
		return err;
	return message_copy(cell_arena(call), &alert_state_type,
			    &(struct alert_state){
				    .mesh = watcher->mesh.ledger,
				    .own = watcher->own.ledger,
				    .age_ms = clock_ms(CLOCK_MONOTONIC) - watcher->put_ms,
				    .is_in_round = watcher->is_in_round,
				    .is_saving = self->is_running || self->n_sessions,
			    },
			    out, cell_error_slot(call));
}

int ledger_put(struct cell_call *call, void *userdata, const struct alert_ledger *in)
{
	struct backups *self = userdata;
	const struct alert_ledger *old;
	const int err = session_check_caller(call);

	if (err)
		return err;
	old = self->watcher.mesh.ledger;
	if (old && !alert_ledger_is_later(in, old))
		return cell_refuse(call, CELL_ABORTED, "another server sends the alerts");
	self->watcher.put_ms = clock_ms(CLOCK_MONOTONIC);
	return ledger_replace(self, call, &self->watcher.mesh, in);
}

int ledger_put_own(struct cell_call *call, void *userdata, const struct alert_ledger *in)
{
	struct backups *self = userdata;

	return owner_check(call) ?: ledger_replace(self, call, &self->watcher.own, in);
}
