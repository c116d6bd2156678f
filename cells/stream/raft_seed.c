/*
 * After a restore, or after `cell consensus drop`, the copies are of a log that is gone. The
 * new log then begins with a seed: an entry that names one copy. That copy stays, and the
 * other members fetch it.
 *
 * The copies may differ, and each member numbers its logs in its own way. But the offsets of
 * a topic only grow. So the copy that has seen most messages is the newest.
 */
#include "raft.h"

#include "stream.h"

#include <cell/extend.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>

#define ASK_MS 3000
/* A leader that has taken another member's seed answers only when it has fetched that copy.
 */
#define PROPOSE_MS 1000

/* ---- this node's offer ---- */

int seed_prepare(struct raft *raft, struct cell_call *call, uint64_t incarnation,
		 uint64_t index)
{
	struct store *store = &raft->copy.store;
	struct topics_candidate offer = { .log = raft->follower.log.log };

	if (incarnation) {
		/* No log has the copy's entries any more, and a crash must not change it. */
		int r = store_flush(store, call)
				?: store_count_appends(store, call, &offer.messages);

		if (r < 0)
			return r;
		offer.incarnation = incarnation;
		offer.index = index;
	}
	raft->offer = offer;
	condition_wake(&raft->copy.changed);
	return 0;
}

int seed_offer(struct raft *raft, struct cell_call *call, uint64_t log,
	       struct topics_candidate *ret_offer)
{
	int r = 0;

	follower_start(&raft->follower);
	while (r == 0 && raft->offer.log != log)
		r = condition_wait(&raft->copy.changed, call);
	*ret_offer = raft->offer;
	return r;
}

/* ---- choosing ---- */

/* Returns 1 if the log has no entry of `stream` yet, else 0 or an error. */
static int log_is_empty(struct raft *raft, struct cell_call *call)
{
	const struct logs_position from = { .log = raft->follower.log.log };
	struct logs_follow_cursor cursor;
	struct logs_position committed;
	const struct logs_batch *batch;
	bool is_empty;
	int r = logs_barrier(call, &raft->follower.log, &committed);

	if (r < 0)
		return r;
	cursor = logs_follow(call, &from);
	do {
		batch = logs_follow_next(&cursor);
		is_empty = batch && !batch->gap && !batch->n_entries;
	} while (is_empty && batch->index < committed.index);
	r = logs_follow_end(&cursor);
	if (batch)
		return is_empty;
	return r ?: cell_refuse(call, CELL_UNAVAILABLE, "consensus has stopped");
}

/* Positive if OFFER is newer than OTHER, and 0 if they are equal. */
static int offer_compare(const struct topics_candidate *offer,
			 const struct topics_candidate *other)
{
	if (offer->messages != other->messages)
		return offer->messages > other->messages ? 1 : -1;
	return (offer->index > other->index) - (offer->index < other->index);
}

/* The members' nodes are in PLACE. `seed` stays NULL if none has a copy. */
static int newest_find(struct raft *raft, struct cell_call *call,
		       const struct follower_place *place, struct topics_entry *ret_seed)
{
	const struct topics_candidate question = { .log = raft->follower.log.log };
	struct topics_candidate newest = { 0 };
	const char *silent = NULL, *remedy = NULL;

	for (size_t i = 0; i < place->n_holders; i++) {
		const char *node = place->holders[i];
		struct topics_candidate offer = raft->offer;
		int r = 0;

		if (strcmp(node, raft->self->node) != 0)
			r = topics_fellow_offer(cell_within_ms(raft_fellow(call, node),
							       ASK_MS),
						&question, &offer);
		if (r < 0) {
			silent = node;
			remedy = r == CELL_UNIMPLEMENTED ? "upgrade Cell" : "start stream";
		}
		if (r < 0 || !offer.incarnation)
			continue;
		/* Of equal copies, all members choose the one whose node sorts first. */
		if (ret_seed->seed &&
		    (offer_compare(&offer, &newest) ?: strcmp(ret_seed->seed, node)) < 0)
			continue;
		newest = offer;
		*ret_seed = (struct topics_entry){ .seed = node,
						   .seed_incarnation = offer.incarnation,
						   .seed_index = offer.index };
	}
	/* The very first log must not wait for all members. */
	if (!silent || !ret_seed->seed)
		return 0;
	return cell_refuse(
		call, CELL_UNAVAILABLE,
		"%s may have a newer copy: %s there, or lose it with: cell consensus remove %s",
		silent, remedy, silent);
}

static int seed_append(struct raft *raft, struct cell_call *call,
		       const struct topics_entry *seed)
{
	const struct cell_bytes entry =
		message_encode(cell_arena(call), &topics_entry_type, seed);

	if (!entry.at)
		return no_memory(cell_error_slot(call), "an entry");
	return raft_propose(raft, cell_within_ms(call, PROPOSE_MS), entry, false, 0, NULL);
}

int seed_propose(struct raft *raft, struct cell_call *call)
{
	const struct follower_place place = raft->follower.place;
	struct topics_entry seed = { 0 };
	struct cell_error failure;
	int r = log_is_empty(raft, call);

	if (r <= 0)
		return r;
	r = newest_find(raft, call, &place, &seed);
	if (r == 0 && seed.seed)
		r = seed_append(raft, call, &seed);
	if (r == 0)
		return 0;
	failure = *cell_error(call);
	if (log_is_empty(raft, call) == 0)
		return 0;
	*cell_error_slot(call) = failure;
	return r;
}
