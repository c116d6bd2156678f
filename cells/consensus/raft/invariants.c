/* What holds after every step, whatever the other members send. Only tests check it. */
#include "inside.h"

static void log_assert(const struct raft *raft)
{
	const struct raft_log *log = &raft->config.log;
	uint64_t first = raft_first(raft), last = raft_last(raft);
	struct consensus_members members;
	uint64_t members_index = log->members(log->self, last, &members);

	cell_assert(first - 1 <= raft->commit);
	cell_assert(raft_term_at(raft, last) <= raft->hard.term);
	cell_assert(raft->durable_term <= raft->hard.term);
	if (members_index || raft->members_index >= first)
		cell_assert(raft->members_index == members_index);
}

static void follower_assert(const struct raft *raft)
{
	const struct raft_following *following = &raft->following;

	cell_assert(raft->leader != raft->config.id);
	cell_assert(following->match <= raft_last(raft));
	cell_assert(following->acknowledged <= following->match);
	cell_assert(raft->reads.done == raft->reads.asked);
}

static void leader_assert(const struct raft *raft)
{
	uint64_t last = raft_last(raft);

	cell_assert(!raft->has_failed);
	cell_assert(raft_term_at(raft, last) == raft->hard.term);
	raft_each_peer(peer, raft) {
		cell_assert(peer->replica.match <= last);
		cell_assert(peer->replica.next >= 1 && peer->replica.next <= last + 1);
	}
}

void raft_assert(const struct raft *raft)
{
	log_assert(raft);
	if (raft->role == RAFT_LEADER)
		leader_assert(raft);
	else
		follower_assert(raft);
}
