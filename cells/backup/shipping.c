/*
 * A schedule with --continuous also ships the changes, in rounds. The server that has the
 * schedule makes them. While it is down, the first other server does. The folder knows where
 * the last round has ended, and two rounds wait for each other. So no lease is needed.
 */
#include "backup.h"

#include "continuous.h"

#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/mesh_setting.h>
#include <cell/internal/subprocess.h>
#include <cell/internal/text.h>

/* Within CONTINUOUS_LOSS_MS, this leaves time to lose a server and to try again. */
#define ROUND_MS 15000
/* Between two looks at the other server. */
#define LOOK_MS  1000
#define RETRY_MS 3000
/* A full backup that has not helped is not repeated sooner. */
#define BASE_MS (10 * 60 * 1000)
/* A forget waits so long for its round. That is within the usual timeout of its caller. */
#define AWAIT_MS 20000
/* The clocks of two servers differ by less. */
#define SKEW_US (60 * CELL_TIME_SECOND)

struct shipping {
	struct backups *self;
	uint64_t due_ms; /* of the next round; monotonic */
};

static uint64_t now_ms(void)
{
	return clock_ms(CLOCK_MONOTONIC);
}

static bool is_continuous(const struct backup_schedule *schedule)
{
	return schedule->every_ms &&
	       strings_have(schedule->words, schedule->n_words, CONTINUOUS_WORD);
}

/* ---- whose turn ---- */

static int turn_find(const struct backups *self, struct cell_call *call, const char *holder,
		     bool *ret_is_ours)
{
	struct gateway_member_list list;
	const int err = gateway_list_members(call, &list);

	*ret_is_ours = !err;
	for (size_t i = 0; !err && i < list.n_members; i++) {
		const struct gateway_member *member = &list.members[i];

		if (member->server && member->linked && !member->removed &&
		    (strcmp(member->node, holder) == 0 ||
		     strcmp(member->node, self->node) < 0))
			*ret_is_ours = false;
	}
	return err;
}

/* *RET is a copy in CALL of this node's schedule if that is continuous, or else of the
 * mesh's. */
static int schedule_find(const struct backups *self, struct cell_call *call,
			 struct backup_schedule *ret, bool *ret_is_ours)
{
	struct config_setting shared;
	int err;

	*ret = (struct backup_schedule){ 0 };
	*ret_is_ours = is_continuous(&self->schedule);
	if (*ret_is_ours)
		return message_copy(cell_arena(call), &backup_schedule_type, &self->schedule,
				    ret, cell_error_slot(call));
	err = mesh_setting_get(call, "backup", &shared);
	if (err || !*shared.value || shared.is_refused ||
	    strcmp(shared.value, self->node) == 0)
		return err;
	err = message_decode(cell_arena(call), &backup_schedule_type,
			     (struct cell_bytes){ .len = shared.n_hidden,
						  .at = shared.hidden },
			     ret, cell_error_slot(call));
	if (err || !is_continuous(ret))
		return err;
	return turn_find(self, call, shared.value, ret_is_ours);
}

/* ---- a round ---- */

/* Returns the exit code of the command, or -1. *RET_FAILURE says why that is not 0. */
static int round_run(const struct backups *self, struct cell_call *call,
		     const struct backup_schedule *schedule, const char **ret_failure)
{
	const char **words =
		cell_arena_calloc(cell_arena(call), schedule->n_words + 1, sizeof *words);
	struct program program;
	int status = 0, err;

	*ret_failure = "no memory";
	if (!words)
		return -1;
	words[0] = CHANGES_WORD;
	memcpy(words + 1, schedule->words, schedule->n_words * sizeof *words);
	err = program_start(&program, self, call, words, schedule->n_words + 1, -1, -1)
		      ?: program_wait(&program, call, &status);
	if (err)
		*ret_failure =
			cell_arena_strdup(cell_arena(call), cell_error(call)->text) ?: "";
	else
		*ret_failure =
			schedule_failure_of(call, program_printed(&program, call), status)
				?: "";
	program_end(&program, call);
	return err ? -1 : subprocess_code(status);
}

/* The folder of a server that stands in may be its own, and empty. Returns why it has failed.
 */
static const char *base_make(struct backups *self, struct cell_call *call,
			     const struct backup_schedule *schedule, const char *failure)
{
	const char *warnings;

	if (self->is_running || self->is_standing_in || *self->schedule.failure ||
	    (self->based_ms && now_ms() - self->based_ms < BASE_MS))
		return failure;
	self->based_ms = now_ms();
	return schedule_attempt(self, call, schedule, &warnings);
}

/* Returns whether it has succeeded. */
static bool round_take(struct shipping *it, struct cell_call *call,
		       const struct backup_schedule *schedule)
{
	struct backups *self = it->self;
	const uint64_t began_ms = now_ms();
	const bool was_saving = self->is_running;
	const char *failure;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	const int code = round_run(self, call, schedule, &failure);

	if (code == 0) {
		self->shipped_ms = began_ms;
		self->based_ms = 0;
		self->shipping_error.code = 0;
		it->due_ms = began_ms + ROUND_MS;
		return true;
	}
	/* Until the first backup of a schedule is stored, there is nothing to follow. */
	if (code == CHANGES_EXIT_NO_BASE && was_saving && !self->schedule.tried_ms)
		self->shipped_ms = now_ms();
	if (code == CHANGES_EXIT_NO_BASE && !was_saving)
		failure = base_make(self, call, schedule, failure);
	it->due_ms = now_ms() + (code == CHANGES_EXIT_GAP ? ROUND_MS : RETRY_MS);
	if (*failure &&
	    (!self->shipping_error.code || strcmp(failure, self->shipping_error.text) != 0))
		cell_log(CELL_LOG_WARN, "shipping", "round_failed", "reason=\"%s\"",
			 cell_log_quote(quoted, sizeof quoted, failure));
	/* A gap stays until a round succeeds. */
	if (*failure && self->shipping_error.code != CELL_DATA_LOSS)
		(void)cell_fail(&self->shipping_error,
				code == CHANGES_EXIT_GAP ? CELL_DATA_LOSS : CELL_UNAVAILABLE,
				"%s", failure);
	return false;
}

static void round_take_counted(struct shipping *it, struct cell_call *call,
			       const struct backup_schedule *schedule)
{
	struct backups *self = it->self;
	const cell_time began = cell_time_now();

	self->wants_round = false;
	self->n_rounds++;
	if (round_take(it, call, schedule)) {
		self->good_round = self->n_rounds;
		self->shipped_at = began;
	}
	self->ended_round = self->n_rounds;
	condition_wake(&self->round_ended);
}

/* Returns whether the node or its mesh may have such a schedule. */
static bool look(struct shipping *it, struct cell_call *call)
{
	struct backups *self = it->self;
	struct backup_schedule schedule;
	bool is_ours;

	if (schedule_find(self, call, &schedule, &is_ours) < 0)
		return true;
	if (!is_ours) {
		self->shipped_ms = 0;
		self->shipping_error.code = 0;
		return is_continuous(&schedule);
	}
	if (!self->shipped_ms)
		self->shipped_ms = now_ms();
	if (now_ms() >= it->due_ms || self->wants_round)
		round_take_counted(it, call, &schedule);
	return true;
}

static void shipping_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct shipping it = { .self = userdata };

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call)) {
		if (look(&it, call))
			(void)cell_event_wait(cell_within_ms(call, LOOK_MS),
					      &it.self->shipping_wake);
		else
			(void)cell_event_wait(call, &it.self->shipping_wake);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
}

int shipping_start(struct backups *self)
{
	return cell_spawn_task(self->root, shipping_task, self);
}

int shipping_await(struct cell_call *call, void *userdata, const struct backup_forget *in)
{
	struct backups *self = userdata;
	const struct facts *caller = facts_shipped(cell_call_peer(call)->cell);
	/* A round that runs now may have read the keys already. */
	const uint64_t round = self->n_rounds + 1;
	struct cell_call *limited = cell_within_ms(call, AWAIT_MS);

	if (!caller || !facts_get(caller, "backup", "key-file") ||
	    !facts_caller_is(call, caller->name))
		return cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only the cell with the keys of personal data may call this");
	if (!is_continuous(&self->schedule) && !self->shipped_ms)
		return 0;
	/* So a repeated call succeeds, also if each round is slow. */
	if (self->shipped_at && self->shipped_at - SKEW_US > in->forgotten_us)
		return 0;
	self->wants_round = true;
	cell_event_set(&self->shipping_wake);
	while (self->ended_round < round)
		if (condition_wait(&self->round_ended, limited) < 0)
			return cell_refuse(call, CELL_UNAVAILABLE, "its round is slow");
	if (self->good_round >= round)
		return 0;
	if (!self->shipping_error.code)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "it has only just made a full backup");
	return cell_refuse(call, CELL_UNAVAILABLE, "%s", self->shipping_error.text);
}

const char *shipping_trouble(const struct backups *self, struct cell_call *call)
{
	const struct cell_error *error = &self->shipping_error;

	if (error->code == CELL_DATA_LOSS)
		return cell_arena_printf(
			       cell_arena(call),
			       "the continuous backup has a gap (`cell backup --schedule` shows how to begin a new one): %s",
			       error->text)
			       ?: "the continuous backup has a gap";
	if (!self->shipped_ms || now_ms() - self->shipped_ms <= CONTINUOUS_LOSS_MS)
		return NULL;
	return cell_arena_printf(
		       cell_arena(call),
		       "the continuous backup is over a minute behind (see `cell logs backup`): %s",
		       error->code ? error->text : "a round is slow")
		       ?: "the continuous backup is behind";
}
