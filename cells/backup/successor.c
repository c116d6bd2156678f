/*
 * The servers share one schedule with --mesh. The setting's value names the server that runs
 * it. The schedule itself is the hidden part, since a command in it may have a password.
 * When that server leaves, the first one without a schedule that asks takes it over.
 */
#include "backup.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/mesh_setting.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define BACKUP_CELL "backup"
#define REVIEW_MS   3000

/* The setting after SHARED, if this node runs its own schedule. It is empty without one. */
static int setting_make(const struct backups *self, struct cell_call *call,
			const struct config_setting *shared, struct config_setting *ret)
{
	const struct backup_schedule schedule = { .every_ms = self->schedule.every_ms,
						  .words = self->schedule.words,
						  .n_words = self->schedule.n_words };
	struct cell_bytes bytes;

	*ret = (struct config_setting){ .cell = BACKUP_CELL,
					.serial = shared->serial,
					.value = "" };
	if (!schedule.every_ms || !strings_have(schedule.words, schedule.n_words, "--mesh"))
		return 0;
	bytes = message_encode(cell_arena(call), &backup_schedule_type, &schedule);
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a schedule");
	ret->value = self->node;
	ret->hidden = bytes.at;
	ret->n_hidden = bytes.len;
	return 0;
}

static bool has_same_schedule(const struct config_setting *a, const struct config_setting *b)
{
	return a->n_hidden == b->n_hidden &&
	       (!a->n_hidden || memcmp(a->hidden, b->hidden, a->n_hidden) == 0);
}

/* After a crash in between, the setting names this node, and the missing file says why. */
static int take_over(struct backups *self, struct cell_call *call, const char *path,
		     struct config_setting shared)
{
	const struct cell_bytes bytes = { .len = shared.n_hidden, .at = shared.hidden };
	const uint64_t n_changes = self->n_changes;
	struct backup_schedule schedule;
	int err = message_decode(cell_arena(call), &backup_schedule_type, bytes, &schedule,
				 cell_error_slot(call))
			  ?: path_remove(path, cell_error_slot(call));

	if (!err && strcmp(shared.value, self->node) != 0) {
		shared.value = self->node;
		err = config_put(call, &shared);
	}
	if (err || self->n_changes != n_changes)
		return err;
	cell_log(CELL_LOG_INFO, "schedule", "taken_over", "every_ms=%" PRIu64,
		 schedule.every_ms);
	return schedule_put(self, call, &schedule);
}

static int review_locked(struct backups *self, struct cell_call *call)
{
	const char *path =
		cell_arena_printf(cell_arena(call), "%s/" SCHEDULE_FILE, self->folder);
	struct config_setting shared, own;
	struct core_servers servers;
	bool is_ours;
	int err;

	if (!path)
		return no_memory(cell_error_slot(call), "a path");
	err = core_get_servers(call, &servers);
	if (err || !servers.n_nodes)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	err = mesh_setting_get(call, BACKUP_CELL, &shared)
		      ?: setting_make(self, call, &shared, &own);
	if (err || shared.is_refused || self->file_error.code)
		return err;
	is_ours = strcmp(shared.value, self->node) == 0;
	if (is_ours && !path_exists(path))
		return take_over(self, call, path, shared);
	if (is_ours)
		return has_same_schedule(&own, &shared) ? 0 : config_put(call, &own);
	if (strings_have(servers.nodes, servers.n_nodes, shared.value))
		return 0;
	if (*own.value)
		return config_put(call, &own);
	if (*shared.value && !self->schedule.n_words && !self->is_standing_in)
		return take_over(self, call, path, shared);
	return 0;
}

static int review(struct backups *self, struct cell_call *call)
{
	int err = task_lock_take(&self->reviewing, call);

	if (err)
		return err;
	err = review_locked(self, call);
	task_lock_release(&self->reviewing);
	return err;
}

static int look(struct cell_call *call, void *userdata, cell_time *next)
{
	struct backups *self = userdata;
	struct config_setting shared;
	const int err = review(self, call) ?: mesh_setting_get(call, BACKUP_CELL, &shared);

	cell_event_set(&self->shipping_wake);
	return err ?: stand_in_look(self, call, &shared, next);
}

static void review_task(struct cell_call *call, void *userdata)
{
	struct backups *self = userdata;

	due_work(call, (struct due_worker){ .look = look,
					    .userdata = self,
					    .wake = &self->review_wake,
					    .failure = "its backup schedule is not shared" });
}

int successor_start(struct backups *self)
{
	return cell_spawn_task(self->root, review_task, self);
}

/* The schedule runs here also if it cannot be shared yet. The check "settings" shows that. */
int successor_set(struct cell_call *call, void *userdata, const struct backup_schedule *in)
{
	struct backups *self = userdata;
	const int err = schedule_set(call, self, in);

	if (err)
		return err;
	(void)review(self, cell_within_ms(call, REVIEW_MS));
	cell_event_set(&self->review_wake);
	return 0;
}

int successor_get(struct cell_call *call, void *userdata, struct backup_mesh_schedule *out)
{
	const struct backups *self = userdata;
	struct backup_schedule *schedule;
	struct config_setting shared;
	int err = schedule_check_owner(call) ?: mesh_setting_get(call, BACKUP_CELL, &shared);

	if (err || !*shared.value || strcmp(shared.value, self->node) == 0)
		return err;
	schedule = cell_arena_alloc(cell_arena(call), sizeof *schedule);
	if (!schedule)
		return no_memory(cell_error_slot(call), "a schedule");
	out->server = shared.value;
	out->schedule = schedule;
	return message_decode(cell_arena(call), &backup_schedule_type,
			      (struct cell_bytes){ .len = shared.n_hidden,
						   .at = shared.hidden },
			      schedule, cell_error_slot(call));
}

void successor_check(struct backups *self, struct checks *checks,
		     const struct core_servers *servers)
{
	struct cell_call *call = checks->call;
	struct config_setting shared;

	if (review(self, cell_within_ms(call, REVIEW_MS)) < 0 ||
	    mesh_setting_get(call, BACKUP_CELL, &shared) < 0) {
		checks_fail(
			checks, "settings",
			checks_text(checks, "its backup schedule is not shared: %s",
				    cell_error(call)->text),
			"upgrade and start all servers; they then share it by themselves");
		return;
	}
	if (*shared.value && !strings_have(servers->nodes, servers->n_nodes, shared.value))
		checks_fail(
			checks, "settings",
			checks_text(checks, "no server has taken over the backups of %s",
				    shared.value),
			"end the schedule of one server with `cell backup --every 0`, or run `cell nucleus follow backup` there");
}
