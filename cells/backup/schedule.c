#include "backup.h"

#include "last.h"
#include "names.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/due.h>
#include <cell/internal/due_health.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#define FILE_NAME      SCHEDULE_FILE
#define FILE_MAX_BYTES (1024 * 1024)
#define EVERY_MIN_MS   1000
/* A failed backup is tried again so soon, unless the schedule is quicker. */
#define RETRY_MS (10 * 60 * 1000)
/* The wall clock may be set meanwhile, or the machine may sleep. */
#define LOOK_US (600 * CELL_TIME_SECOND)
/* A thousand years. Sums of such times do not overflow. */
#define TIME_MAX_MS (UINT64_C(365000) * 86400 * 1000)
/* In a backup's name; see cell-backup(1). */
#define NAME_TIME "-[0-9]???????[-]??????.???"

/* Make a copy of SCHEDULE the one in memory. */
static int schedule_take(struct backups *self, struct cell_call *call,
			 const struct backup_schedule *schedule)
{
	const struct backup_schedule *copy =
		state_keep(call, &self->arena, &backup_schedule_type, schedule);

	if (!copy)
		return cell_error(call)->code;
	self->schedule = *copy;
	return 0;
}

static int file_put(const struct backups *self, struct cell_call *call, const char *name,
		    struct cell_bytes bytes)
{
	const char *path = state_path(self, call, name);
	int r = path_put(path, bytes.at, bytes.len, 0600, PUT_SYNC | PUT_SYNC_NAME);

	return r < 0 ? path_fail(cell_error_slot(call), r, "write", path) : 0;
}

int schedule_check_owner(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the node's owner may see or change its schedule");
}

int schedule_put(struct backups *self, struct cell_call *call,
		 const struct backup_schedule *in)
{
	const struct backup_schedule schedule = {
		.every_ms = in->every_ms,
		.words = in->words,
		.n_words = in->n_words,
	};
	const struct cell_bytes bytes =
		message_encode(cell_arena(call), &backup_schedule_type, &schedule);
	int err;

	if (in->every_ms && in->every_ms < EVERY_MIN_MS)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the time between backups must be 1s or more");
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a schedule");
	err = file_put(self, call, CELL_DEPLOYED_FILE, (struct cell_bytes){ 0, bytes.at });
	if (err)
		return err;
	err = file_put(self, call, FILE_NAME, bytes);
	if (err)
		return err;
	err = schedule_take(self, call, &schedule);
	if (err)
		return err;
	self->file_error.code = 0;
	self->n_changes++;
	cell_event_set(&self->changed);
	return 0;
}

int schedule_set(struct cell_call *call, void *self, const struct backup_schedule *in)
{
	return schedule_check_owner(call) ?: schedule_put(self, call, in);
}

/* The start of the names that the schedule's backups get. */
static const char *stem_of(const struct backups *self, struct cell_call *call)
{
	const bool is_mesh =
		strings_have(self->schedule.words, self->schedule.n_words, "--mesh");
	char *copy = NULL;
	size_t len;

	(void)path_read(state_path(self, call, COPY_NAME), COPY_DIGITS + 1, cell_arena(call),
			&copy, &len, NULL);
	return cell_arena_printf(cell_arena(call), "%s%s%.*s%s", self->node, copy ? "." : "",
				 COPY_DIGITS, copy ?: "", is_mesh ? MESH_MARK : "")
		       ?: "";
}

/* Whether the schedule may have given NAME from TIME on. The owner may have compressed it. */
static bool is_backup_since(const struct backups *self, struct cell_call *call,
			    const char *name, const char *time)
{
	const char *end = text_after(name, stem_of(self, call));

	return end && fnmatch(NAME_TIME ".tar*", end, 0) == 0 && strcmp(end + 1, time) >= 0;
}

/* Why the last whole backup is lost, in CALL; or NULL. Only a folder can be checked. */
static const char *loss_find(const struct backups *self, struct cell_call *call)
{
	const struct backup_schedule *schedule = &self->schedule;
	const time_t tried_s = (time_t)(schedule->tried_ms / 1000);
	struct cell_error error = { 0 };
	const char *folder, *own, **names;
	struct last_backup last;
	char time[64];
	struct tm utc;
	size_t n, len;

	if (!schedule->n_words || !schedule->tried_ms || *schedule->failure)
		return NULL;
	folder = schedule->words[schedule->n_words - 1];
	if (*folder != '/' || !gmtime_r(&tried_s, &utc))
		return NULL;
	len = strftime(time, sizeof time, "%Y%m%d-%H%M%S", &utc);
	(void)snprintf(time + len, sizeof time - len, ".%03" PRIu64,
		       schedule->tried_ms % 1000);
	if (folder_list(folder, "*" NAME_TIME ".*", cell_arena(call), &names, &n, &error) < 0)
		return cell_arena_strdup(cell_arena(call), error.text) ?: "no memory";
	/* An older release has left no record. A running backup may have removed that file.
	 */
	own = self->is_running ? NULL
			       : scheduled_read(&last, self->folder, schedule->tried_ms);
	for (size_t i = 0; i < n; i++)
		if (is_backup_since(self, call, names[i], time) &&
		    (!own || starts_with(names[i], base_name(own))))
			return NULL;
	return cell_arena_printf(cell_arena(call), "its file is no longer in '%s'", folder)
		       ?: "its file is gone";
}

int schedule_get(struct cell_call *call, void *userdata, struct backup_schedule *out)
{
	const struct backups *self = userdata;
	const char *loss;
	int err = schedule_check_owner(call);

	if (err)
		return err;
	err = message_copy(cell_arena(call), &backup_schedule_type, &self->schedule, out,
			   cell_error_slot(call));
	loss = loss_find(self, call);
	if (loss)
		out->failure = loss;
	return err;
}

/* ---- following it ---- */

int64_t schedule_pause_us(const struct backup_schedule *schedule, bool has_failed)
{
	const uint64_t longest_ms = has_failed ? RETRY_MS : TIME_MAX_MS;

	return (int64_t)MIN(schedule->every_ms, longest_ms) * 1000;
}

/* The names of backups have this machine's time, and so has the schedule's file. */
cell_time schedule_due(const struct backups *self)
{
	const bool has_failed = !self->is_running && *self->schedule.failure;
	const uint64_t began_ms = self->is_running ? self->began_ms : self->schedule.tried_ms;
	const int64_t age_us = (int64_t)clock_us(CLOCK_REALTIME) -
			       (int64_t)MIN(began_ms, TIME_MAX_MS) * 1000;

	if (!began_ms)
		return due_clock_now();
	return due_clock_now() - age_us + schedule_pause_us(&self->schedule, has_failed);
}

const char *schedule_failure_of(struct cell_call *call, const char *printed, int status)
{
	size_t len = strlen(printed);
	const char *line;

	while (len && printed[len - 1] == '\n')
		len--;
	line = memrchr(printed, '\n', len);
	line = line ? line + 1 : printed;
	line = text_after(line, "cell backup: ") ?: line;
	if (line == printed + len)
		return cell_arena_printf(cell_arena(call), "it has ended with status %d",
					 subprocess_code(status));
	return cell_arena_printf(cell_arena(call), "%.*s", (int)(printed + len - line), line);
}

static void printed_log(const char *printed)
{
	char line[CELL_ERROR_TEXT_MAX], quoted[2 * CELL_ERROR_TEXT_MAX];

	while (*printed) {
		const size_t len = strcspn(printed, "\n");

		(void)snprintf(line, sizeof line, "%.*s", (int)len, printed);
		cell_log(CELL_LOG_INFO, "schedule", "printed", "text=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, line));
		printed += len + (printed[len] == '\n');
	}
}

const char *schedule_attempt(const struct backups *self, struct cell_call *call,
			     const struct backup_schedule *schedule, const char **warnings)
{
	const char *printed, *failure = "";
	struct program program;
	int status = 0;
	int err = program_start(&program, self, call, schedule->words, schedule->n_words, -1,
				-1);

	if (!err)
		err = program_wait(&program, call, &status);
	printed = program_printed(&program, call);
	printed_log(printed);
	*warnings = status ? "" : printed;
	if (err)
		failure = cell_arena_strdup(cell_arena(call), cell_error(call)->text);
	else if (status)
		failure = schedule_failure_of(call, printed, status);
	program_end(&program, call);
	return failure ?: "no memory";
}

/* The result counts even if the disk is full. */
static int result_keep(struct backups *self, struct cell_call *call, const char *failure,
		       const char *warnings)
{
	struct backup_schedule schedule = self->schedule;
	struct cell_bytes bytes;

	schedule.tried_ms = self->began_ms;
	schedule.failure = failure;
	schedule.warnings = warnings;
	bytes = message_encode(cell_arena(call), &backup_schedule_type, &schedule);
	self->schedule.tried_ms = self->began_ms;
	if (!bytes.at)
		return no_memory(cell_error_slot(call), "a schedule");
	return schedule_take(self, call, &schedule) ?: file_put(self, call, FILE_NAME, bytes);
}

static void backup_run(struct backups *self, struct cell_call *call)
{
	const uint64_t n_changes = self->n_changes;
	const char *warnings;
	const char *failure = schedule_attempt(self, call, &self->schedule, &warnings);

	if (cell_call_is_cancelled(call) || self->n_changes != n_changes)
		return;
	cell_log(*failure ? CELL_LOG_ERR : CELL_LOG_INFO, "schedule",
		 *failure ? "backup_failed" : "backup_done", "took_ms=%" PRIu64,
		 clock_ms(CLOCK_REALTIME) - self->began_ms);
	self->file_error.code = 0;
	if (result_keep(self, call, failure, warnings) < 0)
		self->file_error = *cell_error(call);
}

/* A look cannot be cancelled, so a backup has a task of its own. */
static void backup_task(struct cell_call *call, void *userdata)
{
	struct backups *self = userdata;

	cell_idle_begin(call);
	if (self->schedule.every_ms)
		backup_run(self, call);
	cell_idle_end(call);
	self->is_running = false;
	cell_event_set(&self->changed);
	cell_event_set(&self->review_wake);
	cell_event_set(&self->shipping_wake);
}

static int look(struct cell_call *, void *userdata, cell_time *next)
{
	struct backups *self = userdata;
	const int64_t pause_us = schedule_pause_us(&self->schedule, *self->schedule.failure);
	const cell_time due = schedule_due(self), now = due_clock_now();
	int err;

	if (!self->schedule.every_ms || self->is_running)
		return 0;
	if (self->schedule.tried_ms && due_is_pending(due, now, pause_us)) {
		*next = MIN(due, now + LOOK_US);
		return 0;
	}
	self->began_ms = clock_ms(CLOCK_REALTIME);
	self->is_running = true;
	cell_event_set(&self->review_wake);
	err = cell_spawn_task(self->root, backup_task, self);
	if (err)
		self->is_running = false;
	return err;
}

static void schedule_task(struct cell_call *call, void *userdata)
{
	struct backups *self = userdata;

	due_work(call, (struct due_worker){ .look = look,
					    .userdata = self,
					    .wake = &self->changed,
					    .failure = "no backup can begin" });
}

static int file_load(struct backups *self, struct cell_call *call, const char *path)
{
	struct backup_schedule schedule;

	return state_read(call, path, FILE_MAX_BYTES, &backup_schedule_type, &schedule)
		       ?: schedule_take(self, call, &schedule);
}

int schedule_start(struct backups *self, struct cell_call *call)
{
	const char *path = state_path(self, call, FILE_NAME);

	self->schedule.failure = self->schedule.warnings = "";
	if (path_exists(path) && file_load(self, call, path) < 0)
		(void)cell_fail(&self->file_error, CELL_DATA_LOSS,
				"'%s' is damaged; set the schedule again: %s", path,
				cell_error(call)->text);
	return cell_spawn_task(call, schedule_task, self);
}

const char *schedule_failure(const struct backups *self, struct cell_call *call)
{
	const char *loss = loss_find(self, call);

	if (*self->schedule.failure) {
		const char *text = cell_arena_printf(
			cell_arena(call),
			"the last backup has failed (see `cell logs backup`): %s",
			self->schedule.failure);

		return text ?: "the last backup has failed";
	}
	if (loss) {
		const char *text = cell_arena_printf(
			cell_arena(call),
			"the last backup is lost (`cell backup --schedule` shows how to make another): %s",
			loss);

		return text ?: "the last backup is lost";
	}
	return NULL;
}

bool schedule_has_file(const struct backups *self, struct cell_call *call, const char *path)
{
	const struct backup_schedule *schedule = &self->schedule;
	const char *rest;

	if (!schedule->n_words || !schedule->tried_ms)
		return false;
	rest = text_after(path, schedule->words[schedule->n_words - 1]);
	return rest && rest + 1 == base_name(path) &&
	       is_backup_since(self, call, rest + 1, "");
}

const char *schedule_trouble(const struct backups *self, struct cell_call *call)
{
	static const struct due_words words = { .item = "the next backup",
						.list = "cell logs backup" };
	const char *trouble = schedule_failure(self, call);
	struct cell_error late;

	if (trouble)
		return trouble;
	if (!self->schedule.every_ms && self->schedule.n_words)
		return "a restore has paused the backup schedule; on its node, `cell backup --schedule` shows "
		       "how to resume it, and `cell backup --every 0` drops it";
	if (self->is_running && self->schedule.every_ms &&
	    due_health_check_age(&words, schedule_due(self), due_clock_now(), &late) < 0)
		return cell_arena_printf(
			       cell_arena(call),
			       "%s; to end the one that runs: cell retire backup && cell run backup",
			       late.text)
			       ?: "a backup is late";
	if (self->file_error.code)
		return self->file_error.text;
	return self->turn_trouble.code ? self->turn_trouble.text : NULL;
}
