/*
 * Linearizable reads without a write: ReadIndex (6.4). A read is ready once a majority has
 * answered a message that was sent after it. No clock is trusted.
 *
 * One round is under way at a time, and the reads that arrive meanwhile share the next. A
 * round goes only to the majority that answered the last one first. The regular heartbeat
 * completes a round that is stuck, and lets all voters compete again.
 *
 * A member that passes a read on says its term. That counts as its answer to a round, so in a
 * group of three such a read needs no round.
 */
#include "inside.h"

int raft_read(struct raft *raft)
{
	if (raft->role != RAFT_LEADER)
		return CELL_ABORTED;
	raft->out->reads_asked = ++raft->reads.asked;
	return 0;
}

static uint64_t measure_quick(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) || peer->replica.is_quick;
}

static uint64_t measure_round(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) ? raft->reads.asked : peer->replica.round;
}

void raft_reads_start_round(struct raft *raft)
{
	struct raft_reads *reads = &raft->reads;
	bool are_quick_enough;

	if (reads->asked == reads->done || reads->sent > reads->done)
		return;
	reads->sent = reads->asked;
	are_quick_enough = raft_quorum(raft, measure_quick);
	raft_each_peer(peer, raft)
		if ((peer->votes || peer->voted) &&
		    (peer->replica.is_quick || !are_quick_enough))
			peer->replica.needs_heartbeat = true;
}

void raft_reads_confirm(struct raft *raft)
{
	uint64_t round;

	if (raft->reads.asked == raft->reads.done)
		return;
	round = raft_quorum(raft, measure_round);
	if (round <= raft->reads.done)
		return;
	cell_assert(raft_is_ready(raft) && round <= raft->reads.asked);
	raft->reads.done = round;
	raft->out->reads_ready = round;
	raft->out->read_index = raft->commit;
	raft_each_peer(peer, raft)
		peer->replica.is_quick = peer->replica.round >= round;
}

static uint64_t measure_witness(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) || peer->replica.is_witness;
}

bool raft_confirms_read(struct raft *raft, uint64_t member, uint64_t term)
{
	if (!raft_is_ready(raft) || term != raft->hard.term)
		return false;
	raft_each_peer(peer, raft)
		peer->replica.is_witness = peer->id == member;
	return raft_quorum(raft, measure_witness);
}

void raft_reads_fail(struct raft *raft)
{
	raft->out->reads_failed = raft->reads.asked;
	raft->reads.done = raft->reads.asked;
}
