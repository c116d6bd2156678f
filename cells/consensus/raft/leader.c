/* A leader takes proposals, commits them, watches its majority (6.2) and hands over (3.10).
 */
#include "inside.h"

/* All groups of a process beat at the same moments, so their heartbeats share a packet. */
static uint64_t next_heartbeat_ns(const struct raft *raft)
{
	return (raft->now_ns / raft->config.heartbeat_ns + 1) * raft->config.heartbeat_ns;
}

void raft_become_leader(struct raft *raft)
{
	uint64_t last = raft_last(raft);
	int r;

	cell_assert(raft->role == RAFT_CANDIDATE && raft->hard.vote == raft->config.id);
	raft->role = RAFT_LEADER;
	raft->leader = raft->config.id;
	raft->is_removed = false;
	raft->leading = (struct raft_leading){
		.first_index = last + 1,
		.heartbeat_at_ns = next_heartbeat_ns(raft),
		.quorum_until_ns = raft->now_ns + raft->config.election_ns,
	};
	raft_each_peer(peer, raft)
		raft_replica_init(raft, &peer->replica);
	/* Every log begins with its members: those who join later know them from nowhere
	 * else. */
	r = last ? raft_append_own(raft, CONSENSUS_ENTRY_KIND_NOTHING, NULL, 0)
		 : raft_append_final_members(raft);
	if (r < 0)
		raft_become_follower(raft, raft->hard.term);
}

int raft_propose(struct raft *raft, const void *data, size_t len)
{
	struct raft_window *uncommitted = &raft->leading.uncommitted;
	int r;

	if (raft->role != RAFT_LEADER || raft->leading.transfer_to)
		return CELL_ABORTED;
	if (uncommitted->bytes && uncommitted->bytes + len > raft->config.uncommitted_bytes)
		return CELL_RESOURCE_EXHAUSTED;
	r = raft_append_own(raft, CONSENSUS_ENTRY_KIND_DATA, data, len);
	if (r < 0)
		return r;
	raft->out->proposed = raft_last(raft);
	raft_window_add(uncommitted, raft->out->proposed, len);
	return 0;
}

static bool is_responsive(const struct raft *raft, const struct raft_replica *replica)
{
	return replica->flow == RAFT_PIPELINING &&
	       raft->now_ns < replica->heard_ns + 2 * raft->config.heartbeat_ns;
}

static bool is_better_successor(const struct raft *raft, const struct raft_replica *a,
				const struct raft_replica *b)
{
	if (is_responsive(raft, a) != is_responsive(raft, b))
		return is_responsive(raft, a);
	return a->match == b->match ? a->heard_ns > b->heard_ns : a->match > b->match;
}

static const struct raft_peer *choose_successor(const struct raft *raft)
{
	const struct raft_peer *best = NULL;

	raft_each_peer(peer, raft)
		if (peer->votes && !raft_is_self(raft, peer) &&
		    (!best || is_better_successor(raft, &peer->replica, &best->replica)))
			best = peer;
	return best;
}

int raft_transfer(struct raft *raft, uint64_t member)
{
	struct raft_leading *leading = &raft->leading;
	const struct raft_peer *peer;

	if (raft->role != RAFT_LEADER)
		return CELL_ABORTED;
	if (leading->transfer_to)
		return !member || member == leading->transfer_to ? 0 : CELL_ABORTED;
	peer = member ? raft_find_peer(raft, member) : choose_successor(raft);
	if (!peer || !peer->votes)
		return member ? CELL_INVALID_ARGUMENT : CELL_FAILED_PRECONDITION;
	if (raft_is_self(raft, peer))
		return 0;
	leading->transfer_to = peer->id;
	leading->transfer_until_ns = raft->now_ns + raft->config.election_ns;
	leading->is_take_over_sent = false;
	return 0;
}

/* It waits until all entries are committed, so that no proposal ends with an unknown outcome.
 */
static void hand_over(struct raft *raft)
{
	const struct raft_peer *peer = raft_find_peer(raft, raft->leading.transfer_to);

	if (!peer || MIN(peer->replica.match, raft->commit) < raft_last(raft))
		return;
	raft_send(raft, &(struct consensus_message){ .kind = CONSENSUS_MESSAGE_KIND_TAKE_OVER,
						     .to = peer->id });
	raft->leading.is_take_over_sent = true;
	/* The successor asks only voters, so a removed leader would not hear of the new term.
	 */
	if (!raft->may_campaign)
		raft_become_follower(raft, raft->hard.term);
}

/* Entries go out before they are durable here. Our own copy counts only after (10.2.1). */
static uint64_t measure_match(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) ? raft->durable_index : peer->replica.match;
}

void raft_leader_advance(struct raft *raft)
{
	uint64_t index = raft_quorum(raft, measure_match);

	if (index > raft->commit)
		raft_each_peer(peer, raft)
			peer->replica.is_spare = peer->replica.match < index;
	/* A majority does not commit an entry of an earlier term (3.6.2). */
	if (index >= raft->leading.first_index)
		raft_commit_to(raft, index);
	raft_window_release(&raft->leading.uncommitted,
			    MIN(raft->commit, raft->durable_index));
	if (!raft_is_ready(raft))
		return;
	raft_reads_confirm(raft);
	if (raft->is_joint && raft->members_index <= raft->commit)
		(void)raft_append_final_members(raft); /* the next turn tries again */
	if (!raft->may_campaign)
		(void)raft_transfer(raft, 0);
}

static uint64_t measure_heard(const struct raft *raft, const struct raft_peer *peer)
{
	return raft_is_self(raft, peer) ? raft->now_ns
					: MAX(peer->replica.heard_ns, peer->replica.since_ns);
}

static void beat(struct raft *raft)
{
	raft->leading.heartbeat_at_ns = next_heartbeat_ns(raft);
	raft->leading.is_take_over_sent = false;
	raft_each_peer(peer, raft) {
		peer->replica.needs_heartbeat = true;
		peer->replica.is_quick = false;
	}
}

void raft_leader_tick(struct raft *raft)
{
	struct raft_leading *leading = &raft->leading;
	bool has_transfer_failed =
		leading->transfer_to && raft->now_ns >= leading->transfer_until_ns;

	leading->batch_at_ns = 0; /* the flush after this tick sends them */
	leading->quorum_until_ns =
		raft_quorum(raft, measure_heard) + raft->config.election_ns;
	if (raft->now_ns >= leading->quorum_until_ns ||
	    (has_transfer_failed && !raft->may_campaign)) {
		raft_become_follower(raft, raft->hard.term);
		return;
	}
	if (has_transfer_failed)
		leading->transfer_to = 0;
	if (raft->now_ns >= leading->heartbeat_at_ns)
		beat(raft);
}

void raft_leader_flush(struct raft *raft)
{
	/* A sole voter leads before its term is durable. After a crash it may reuse the term.
	 */
	if (!raft_is_term_durable(raft))
		return;
	raft_leader_advance(raft);
	raft_reads_start_round(raft);
	raft->leading.batch_at_ns = 0;
	if (raft->leading.transfer_to)
		raft_announce(raft, 0); /* no later message may come to carry it */
	raft_each_peer(peer, raft)
		if (!raft_is_self(raft, peer))
			raft_replica_flush(raft, peer);
	if (raft->leading.transfer_to && !raft->leading.is_take_over_sent)
		hand_over(raft);
}
