/*
 * The *holder* is the server that has the schedule of the mesh. It notes in consensus when
 * its next backup is due. If that time passes and the nucleus finds the holder dead, a server
 * without a schedule claims this one *turn*. Two backups at once do no harm: one waits for
 * the other.
 */
#include "backup.h"

#include "config.cell.h"
#include "kv.cell.h"
#include "nucleus.cell.h"

#include <cell/internal/due.h>
#include <cell/internal/due_health.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/kv_swap.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define TURN_KEY "cell.backup/turn"
#define ASK_MS   5000
/* The holder has so long to begin, as it may be starting again. The others then look so
 * often. */
#define GRACE_US (60 * CELL_TIME_SECOND)
/* The wall clock may be set meanwhile. */
#define LOOK_US (600 * CELL_TIME_SECOND)

/* ---- the key ---- */

struct stored {
	struct backup_turn turn; /* without a time if the key is missing or damaged */
	uint64_t modified;
};

static int turn_read(struct cell_call *call, struct stored *ret)
{
	const struct kv_range_request request = { .key = (const uint8_t *)TURN_KEY,
						  .n_key = strlen(TURN_KEY) };
	struct kv_range_reply reply;
	struct backup_turn turn;
	const int err = kv_key_value_range(cell_within_ms(call, ASK_MS), &request, &reply);

	if (err)
		return err;
	*ret = (struct stored){ .turn.failed_on = "" };
	if (!reply.n_pairs)
		return 0;
	ret->modified = reply.pairs->modified;
	if (message_decode(cell_arena(call), &backup_turn_type,
			   (struct cell_bytes){ .len = reply.pairs->n_value,
						.at = reply.pairs->value },
			   &turn, NULL) == 0 &&
	    turn.due_us > 0 && turn.due_us < CELL_TIME_MAX)
		ret->turn = turn;
	return 0;
}

/* CELL_ABORTED if the key is no longer as in STORED. */
static int turn_replace(struct cell_call *call, const struct stored *stored,
			struct backup_turn turn)
{
	const struct cell_bytes value =
		message_encode(cell_arena(call), &backup_turn_type, &turn);
	const struct kv_swap swap = { .key = { .at = (const uint8_t *)TURN_KEY,
					       .len = strlen(TURN_KEY) },
				      .value = value,
				      .modified = stored->modified };
	struct kv_outcome outcome;
	int err;

	if (!value.at)
		return no_memory(cell_error_slot(call), "a turn");
	err = kv_swap_commit(cell_within_ms(call, ASK_MS), swap, &outcome);
	if (!err && !outcome.held)
		return cell_refuse(call, CELL_ABORTED, "another server has taken the turn");
	return err;
}

/* ---- the holder ---- */

static int turn_announce(const struct backups *self, struct cell_call *call,
			 const struct stored *stored)
{
	const cell_time due = schedule_due(self);

	if (llabs(due - stored->turn.due_us) < DUE_SKEW_US && !*stored->turn.failed_on)
		return 0;
	return turn_replace(call, stored, (struct backup_turn){ .due_us = due });
}

/* ---- a backup in its place ---- */

/* One claimed turn. Its task frees it. */
struct claim {
	struct backups *self;
	struct cell_arena arena; /* has SCHEDULE */
	struct backup_schedule schedule;
	cell_time began, next_due; /* the key has the second while the claim stands */
};

static void claim_free(struct claim *claim)
{
	cell_arena_deinit(&claim->arena);
	free(claim);
}

/* If this fails, the claim stays, and the next backup comes after a whole period. */
static int result_note(const struct claim *claim, struct cell_call *call, bool has_failed)
{
	const struct backup_turn turn = {
		.due_us = claim->began + schedule_pause_us(&claim->schedule, has_failed),
		.failed_on = has_failed ? claim->self->node : "",
	};
	struct stored stored;
	const int err = turn_read(call, &stored);

	if (err || stored.turn.due_us != claim->next_due)
		return err;
	return turn_replace(call, &stored, turn);
}

static void claim_task(struct cell_call *call, void *userdata)
{
	struct claim *claim = userdata;
	struct backups *self = claim->self;
	const char *failure, *warnings;

	cell_idle_begin(call);
	failure = schedule_attempt(self, call, &claim->schedule, &warnings);
	cell_log(*failure ? CELL_LOG_ERR : CELL_LOG_INFO, "schedule",
		 *failure ? "stand_in_failed" : "stand_in_done", "took_ms=%" PRId64,
		 (due_clock_now() - claim->began) / 1000);
	(void)result_note(claim, call, *failure);
	cell_idle_end(call);
	claim_free(claim);
	self->is_standing_in = false;
	cell_event_set(&self->review_wake);
}

static int claim_start(struct claim *claim, struct cell_call *call,
		       const struct stored *stored)
{
	struct backups *self = claim->self;
	struct backup_turn turn = stored->turn;
	int err;

	claim->next_due = claim->began + schedule_pause_us(&claim->schedule, false);
	turn.due_us = claim->next_due;
	err = turn_replace(call, stored, turn);
	if (err)
		return err;
	self->is_standing_in = true;
	err = cell_spawn_task(self->root, claim_task, claim);
	if (err)
		self->is_standing_in = false;
	return err;
}

static int turn_claim(struct backups *self, struct cell_call *call,
		      const struct backup_schedule *schedule, const struct stored *stored)
{
	struct claim *claim = calloc(1, sizeof *claim);
	int err;

	if (!claim)
		return no_memory(cell_error_slot(call), "a turn");
	claim->self = self;
	claim->began = due_clock_now();
	err = message_copy(&claim->arena, &backup_schedule_type, schedule, &claim->schedule,
			   cell_error_slot(call))
		      ?: claim_start(claim, call, stored);
	if (err)
		claim_free(claim);
	return err;
}

/* ---- the other servers ---- */

static bool is_alive(const struct nucleus_node_list *mesh, const char *node)
{
	for (size_t i = 0; i < mesh->n_nodes; i++)
		if (strcmp(mesh->nodes[i].name, node) == 0)
			return mesh->nodes[i].state < NUCLEUS_NODE_STATE_DEAD;
	return false;
}

static void trouble_note(struct backups *self, const char *holder, struct backup_turn turn)
{
	static const struct due_words words = { .item = "the next backup of the mesh",
						.list = "cell backup --schedule" };
	struct cell_error late;

	self->turn_trouble.code = 0;
	if (*turn.failed_on)
		(void)cell_fail(
			&self->turn_trouble, CELL_UNAVAILABLE,
			"a backup in the place of %s has failed (see `cell logs backup` on %.64s); start that server, or remove it",
			holder, turn.failed_on);
	else if (turn.due_us &&
		 due_health_check_age(&words, turn.due_us, due_clock_now(), &late) < 0)
		(void)cell_fail(&self->turn_trouble, late.code, "%s on %s", late.text,
				holder);
}

static int turn_follow(struct backups *self, struct cell_call *call,
		       const struct config_setting *shared, const struct stored *stored,
		       cell_time *next)
{
	const struct cell_bytes bytes = { .len = shared->n_hidden, .at = shared->hidden };
	const cell_time at = stored->turn.due_us + GRACE_US, now = due_clock_now();
	struct backup_schedule schedule;
	struct nucleus_node_list mesh;
	int err = message_decode(cell_arena(call), &backup_schedule_type, bytes, &schedule,
				 cell_error_slot(call));

	if (err)
		return err;
	trouble_note(self, shared->value, stored->turn);
	if (due_is_pending(at, now, schedule_pause_us(&schedule, false) + GRACE_US)) {
		*next = MIN(at, now + LOOK_US);
		return 0;
	}
	*next = now + GRACE_US;
	/* The record of the last scheduled backup has room for only one schedule. */
	if (self->schedule.n_words || self->is_standing_in)
		return 0;
	err = nucleus_nodes(call, &mesh);
	if (err || is_alive(&mesh, shared->value))
		return err;
	return turn_claim(self, call, &schedule, stored);
}

static int turn_look(struct backups *self, struct cell_call *call,
		     const struct config_setting *shared, cell_time *next)
{
	struct stored stored;
	const int err = due_clock_open(self->root, call) ?: turn_read(call, &stored);

	if (err)
		return err;
	if (strcmp(shared->value, self->node) != 0)
		return turn_follow(self, call, shared, &stored, next);
	self->turn_trouble.code = 0;
	return turn_announce(self, call, &stored);
}

int stand_in_look(struct backups *self, struct cell_call *call,
		  const struct config_setting *shared, cell_time *next)
{
	int err;

	if (!*shared->value || shared->is_refused) {
		self->turn_trouble.code = 0;
		return 0;
	}
	err = turn_look(self, call, shared, next);
	if (err && err != CELL_ABORTED)
		(void)cell_fail(&self->turn_trouble, err,
				"no server can stand in for the backups of %s: %s",
				shared->value, cell_error(call)->text);
	return err;
}
