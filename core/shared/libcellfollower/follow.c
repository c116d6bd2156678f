/* The task that follows the log. It runs on each holder, also on the leader. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

/* ---- where the log is ---- */

int follower_open_log(struct follower *follower, struct cell_call *call)
{
	struct logs_log log;
	int r = logs_open(call, &follower->name, &log);

	if (r < 0)
		return r;
	if (log.incarnation != follower->log.incarnation)
		follower->is_ahead = false;
	follower->log = log;
	return 0;
}

int follower_locate(struct follower *follower, struct cell_call *call,
		    struct logs_location *ret)
{
	int r = logs_locate(call, &follower->name, ret);

	if (r < 0)
		return r;
	follower->was_lost = ret->was_lost;
	follower_note(follower, ret->leader, ret->nodes, ret->n_nodes);
	return 0;
}

void follower_note(struct follower *follower, const char *leader, const char *const *nodes,
		   size_t n)
{
	struct follower_place *place = &follower->place;
	const bool has_new_leader = strcmp(place->leader, leader) != 0;

	if (has_new_leader)
		(void)snprintf(place->leader, sizeof place->leader, "%s", leader);
	if (n > FOLLOWER_HOLDERS_MAX)
		n = FOLLOWER_HOLDERS_MAX;
	if (n)
		place->n_holders = n;
	for (size_t i = 0; i < n; i++)
		(void)snprintf(place->holders[i], sizeof place->holders[i], "%s", nodes[i]);
	if (has_new_leader || n)
		condition_wake(follower->news);
}

/* If this fails, consensus moves the lead once the owner has gone. */
void follower_hand_over(struct follower *follower, struct cell_call *call)
{
	const struct follower_place *place = &follower->place;

	if (place->n_holders > 1 && strcmp(place->leader, follower->self) == 0)
		(void)logs_hand_over(call, &follower->log, &(struct logs_done){ 0 });
}

/* ---- the copy ---- */

void follower_forget(struct follower *follower)
{
	follower->applied = 0;
	follower->is_ahead = false;
	follower->trim = (struct follower_trim){ 0 };
}

static int copy_discard(struct follower *follower, struct cell_call *call)
{
	int r;

	follower->cause = FOLLOWER_CAUSE_COPY;
	r = follower->ops->discard(follower, call);
	return r < 0 ? r : FOLLOWER_AGAIN;
}

uint64_t follower_hash(const struct logs_entry *entry)
{
	uint8_t key[crypto_shorthash_siphash24_KEYBYTES] = { 0 };
	uint8_t hash[crypto_shorthash_siphash24_BYTES];

	cell_store_u64(key, entry->term);
	(void)crypto_shorthash_siphash24(hash, entry->data, entry->n_data, key);
	return cell_load_u64(hash) | 1;
}

/* Set `is_ahead` if the log has another entry at INDEX than the copy. A gap proves nothing.
 */
static int last_entry_compare(struct follower *follower, struct cell_call *call,
			      uint64_t index)
{
	const struct logs_position from = { .log = follower->log.log, .index = index - 1 };
	struct logs_follow_cursor cursor = logs_follow(call, &from);
	const struct logs_batch *batch;
	int end;

	do
		batch = logs_follow_next(&cursor);
	while (batch && !batch->gap && batch->index < index);
	if (batch && !batch->gap)
		follower->is_ahead = !batch->n_entries || batch->entries[0].index != index ||
				     follower_hash(batch->entries) != follower->last_hash;
	end = logs_follow_end(&cursor);
	if (batch)
		return 0;
	return end ?: cell_refuse(call, CELL_UNAVAILABLE, "consensus has stopped");
}

/*
 * Consensus may have older files than the cell, as after a restore of only one of them. The
 * copy would skip the entries that replace the lost ones. So it stays unfit when the log has
 * grown again.
 */
static int copy_check_position(struct follower *follower, struct cell_call *call)
{
	const uint64_t stored = follower->ops->stored(follower);
	struct logs_position committed;
	int r;

	if (!stored)
		return 0;
	r = logs_barrier(call, &follower->log, &committed);
	if (r < 0)
		return r;
	if (committed.index < stored)
		follower->is_ahead = true;
	if (!follower->is_ahead && follower->last_hash)
		r = last_entry_compare(follower, call, stored);
	if (r < 0 || !follower->is_ahead)
		return r;
	(void)cell_refuse(call, CELL_DATA_LOSS,
			  "the copy has entries that the log has lost; if no member goes on, "
			  "run: cell consensus drop %" PRIu64,
			  follower->log.log);
	return copy_discard(follower, call);
}

static int copy_open(struct follower *follower, struct cell_call *call)
{
	int r;

	follower->cause = FOLLOWER_CAUSE_COPY;
	r = follower->ops->open(follower, call);
	/* Another node has the same state. */
	if (r == CELL_DATA_LOSS && follower->place.n_holders > 1)
		return copy_discard(follower, call);
	if (r < 0)
		return r;
	follower->cause = FOLLOWER_CAUSE_CONSENSUS;
	return copy_check_position(follower, call);
}

/* ---- following ---- */

void follower_stop(struct follower *follower)
{
	follower->is_following = false;
	follower->ops->on_stop(follower);
}

static int batch_take(struct follower *follower, struct cell_call *call,
		      const struct logs_batch *batch)
{
	const bool is_new_term = !follower->is_following || batch->term != follower->term ||
				 strcmp(batch->leader, follower->place.leader) != 0;
	int r;

	follower->term = batch->term;
	follower_note(follower, batch->leader, batch->nodes, batch->n_nodes);
	if (batch->gap)
		return follower_cross_gap(follower, call, batch->gap->index);
	follower->is_following = true;
	follower->cause = FOLLOWER_CAUSE_COPY;
	r = follower->ops->apply(follower, call, batch, is_new_term);
	if (r)
		return r;
	follower->cause = FOLLOWER_CAUSE_CONSENSUS;
	*follower->source = '\0';
	if (follower->applied < batch->index)
		follower->applied = batch->index;
	condition_wake(follower->news);
	follower_count(follower, batch);
	return 0;
}

static void retry_reset(struct follower *follower)
{
	follower->retry = (struct follower_retry){ .well_ms = clock_ms(CLOCK_MONOTONIC) };
}

static int batches_take(struct follower *follower, struct cell_call *call)
{
	const struct logs_position from = { .log = follower->log.log,
					    .index = follower->ops->stored(follower) };
	struct logs_follow_cursor cursor = logs_follow(call, &from);
	const struct cell_arena_mark mark = cell_mark(call);
	const struct logs_batch *batch;
	bool has_progress = false;
	struct cell_error why;
	int r = 0, end;

	while (r == 0 && (batch = logs_follow_next(&cursor))) {
		r = batch_take(follower, call, batch);
		has_progress |= r == 0;
		cell_rewind(call, mark);
	}
	follower_stop(follower);
	if (has_progress)
		retry_reset(follower);
	why = *cell_error(call);
	end = logs_follow_end(&cursor);
	if (r) {
		*cell_error_slot(call) = why;
		return r;
	}
	if (end < 0)
		return end;
	return cell_refuse(call, CELL_UNAVAILABLE, "consensus has stopped");
}

/* Returns FOLLOWER_AGAIN, FOLLOWER_END or an error. */
static int follow_once(struct follower *follower, struct cell_call *call)
{
	int r;

	follower->cause = FOLLOWER_CAUSE_CONSENSUS;
	r = follower->ops->find(follower, call);
	/* The cell refuses a log that was lost. That does not pass by itself. */
	if (r == CELL_DATA_LOSS)
		follower->cause = FOLLOWER_CAUSE_COPY;
	if (r)
		return r;
	r = copy_open(follower, call);
	if (r)
		return r;
	follower_upkeep_start(follower, call);
	r = batches_take(follower, call);
	if (r != FOLLOWER_FOREIGN)
		return r;
	(void)cell_refuse(call, CELL_DATA_LOSS, "the copy has another history than the log");
	return copy_discard(follower, call);
}

/* Tell the cell, and pause. Returns whether to try again. */
static bool failure_take(struct follower *follower, struct cell_call *call, int status)
{
	struct cell_error failure = *cell_error(call);
	const bool is_lasting = follower_retry_is_lasting(&follower->retry, follower->cause,
							  clock_ms(CLOCK_MONOTONIC));

	if (cell_call_is_cancelled(call) && !follower->is_abandoned)
		return false;
	failure.code = status;
	if (!follower->ops->on_failure(follower, &failure, is_lasting))
		return false;
	(void)cell_sleep_ms(call, follower_retry_pause(&follower->retry, follower->cause));
	return true;
}

static void follow_task(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct follower *follower = userdata;
	bool goes_on = true;

	cell_idle_begin(call);
	while (goes_on && !cell_call_is_cancelled(call)) {
		const int r = follow_once(follower, call);

		if (r == FOLLOWER_AGAIN)
			retry_reset(follower);
		else
			goes_on = r < 0 && failure_take(follower, call, r);
		cell_rewind(call, mark);
	}
	cell_idle_end(call);
	follower->is_running = false;
	cell_event_set(&follower->upkeep_due);
	/* A cancelled task cannot wait again, so another one takes its place. */
	if (follower->is_abandoned)
		follower_start(follower);
}

void follower_start(struct follower *follower)
{
	if (follower->is_running)
		return;
	retry_reset(follower);
	follower->is_abandoned = false;
	follower->is_running = cell_spawn_task(follower->root, follow_task, follower) == 0;
}
