/*
 * Who belongs to the group, and what a majority is (chapter 4). A configuration counts as
 * soon as it is in the log. A change of one voter takes one entry. A larger one takes two:
 * the joint configuration and, once that is committed, the final one.
 */
#include "inside.h"

#include <errno.h>
#include <stdlib.h>

static uint64_t majority(const struct raft *raft, raft_measure_fn *measure, bool is_outgoing)
{
	uint64_t values[RAFT_PEERS_MAX]; /* highest first */
	size_t n = 0;

	raft_each_peer(peer, raft) {
		uint64_t value;
		size_t at;

		if (!(is_outgoing ? peer->voted : peer->votes))
			continue;
		value = measure(raft, peer);
		for (at = n++; at > 0 && values[at - 1] < value; at--)
			values[at] = values[at - 1];
		values[at] = value;
	}
	return n ? values[n / 2] : 0;
}

uint64_t raft_quorum(const struct raft *raft, raft_measure_fn *measure)
{
	uint64_t incoming = majority(raft, measure, false);
	uint64_t outgoing = raft->is_joint ? majority(raft, measure, true) : incoming;

	return MIN(incoming, outgoing);
}

struct raft_peer *raft_find_peer(struct raft *raft, uint64_t id)
{
	raft_each_peer(peer, raft)
		if (peer->id == id)
			return peer;
	return NULL;
}

bool raft_members_are_valid(const struct consensus_members *members)
{
	uint64_t id = 0;
	bool has_voter = false;

	for (size_t i = 0; i < members->n_members; i++) {
		const struct consensus_member *member = &members->members[i];

		if (member->id <= id || (member->leaves && member->votes))
			return false;
		id = member->id;
		has_voter |= member->votes;
	}
	return has_voter && members->n_members <= RAFT_MEMBERS_MAX;
}

static uint64_t members_at(const struct raft *raft, uint64_t index,
			   struct consensus_members *ret_members)
{
	return raft->config.log.members(raft->config.log.self, index, ret_members);
}

static const struct consensus_member *find_member(const struct consensus_members *members,
						  uint64_t id)
{
	for (size_t i = 0; i < members->n_members; i++)
		if (members->members[i].id == id)
			return &members->members[i];
	return NULL;
}

static bool is_voter(const struct consensus_members *members, uint64_t id)
{
	const struct consensus_member *member = find_member(members, id);

	return member && (member->votes || member->voted);
}

void raft_tell_removed(struct raft *raft, uint64_t member)
{
	raft_send(raft, &(struct consensus_message){
				.kind = CONSENSUS_MESSAGE_KIND_REMOVED,
				.to = member,
				.index = raft->commit,
				.index_term = raft_term_at(raft, raft->commit) });
}

static void drop_peer(struct raft *raft, struct raft_peer *peer)
{
	if (raft->role == RAFT_LEADER && !raft_is_self(raft, peer))
		raft_tell_removed(raft, peer->id);
	*peer = raft->peers[--raft->n_peers];
}

static void add_peers(struct raft *raft, const struct consensus_members *members)
{
	for (size_t i = 0; i < MIN(members->n_members, RAFT_MEMBERS_MAX); i++) {
		struct raft_peer *peer;

		if (raft_find_peer(raft, members->members[i].id))
			continue;
		peer = &raft->peers[raft->n_peers++];
		*peer = (struct raft_peer){ .id = members->members[i].id };
		raft_replica_init(raft, &peer->replica);
	}
}

void raft_load_members(struct raft *raft)
{
	struct consensus_members latest, before = { 0 };

	raft->members_index = members_at(raft, raft_last(raft), &latest);
	if (raft->members_index > raft->commit)
		(void)members_at(raft, raft->members_index - 1, &before);
	for (size_t i = raft->n_peers; i-- > 0;)
		if (!find_member(&latest, raft->peers[i].id) &&
		    !find_member(&before, raft->peers[i].id))
			drop_peer(raft, &raft->peers[i]);
	add_peers(raft, &latest);
	add_peers(raft, &before);

	raft->is_joint = false;
	raft_each_peer(peer, raft) {
		const struct consensus_member *member = find_member(&latest, peer->id);

		peer->is_member = member != NULL;
		peer->votes = member && member->votes;
		peer->voted = member && member->voted;
		raft->is_joint |= peer->voted;
	}
	/* A removed voter may be the only one that can commit its own removal (4.2.2). */
	raft->may_campaign =
		is_voter(&latest, raft->config.id) || is_voter(&before, raft->config.id);
}

static int compare_members(const void *a, const void *b)
{
	const struct consensus_member *left = a, *right = b;

	return (left->id > right->id) - (left->id < right->id);
}

static int append_members(struct raft *raft, struct consensus_member *list, size_t n)
{
	const struct consensus_members members = { .n_members = n, .members = list };
	size_t bound = consensus_members_type.bound(&members);
	uint8_t *bytes, *end;

	qsort(list, n, sizeof *list, compare_members);
	if (bound == SIZE_MAX || !raft_members_are_valid(&members))
		return CELL_INVALID_ARGUMENT;
	bytes = cell_arena_alloc(&raft->out->arena, bound);
	if (!bytes)
		return -ENOMEM;
	end = consensus_members_type.encode(&members, bytes);
	return raft_append_own(raft, CONSENSUS_ENTRY_KIND_MEMBERS, bytes,
			       (size_t)(end - bytes));
}

static struct consensus_member incoming(const struct consensus_member *member)
{
	return (struct consensus_member){ .id = member->id,
					  .node = member->node,
					  .votes = member->votes };
}

int raft_append_final_members(struct raft *raft)
{
	struct consensus_member list[RAFT_MEMBERS_MAX];
	struct consensus_members latest;
	size_t n = 0;

	(void)members_at(raft, raft_last(raft), &latest);
	for (size_t i = 0; i < MIN(latest.n_members, RAFT_MEMBERS_MAX); i++)
		if (!latest.members[i].leaves)
			list[n++] = incoming(&latest.members[i]);
	return append_members(raft, list, n);
}

/* How many vote in THESE but not in THOSE. */
static size_t count_extra_voters(const struct consensus_members *these,
				 const struct consensus_members *those)
{
	size_t n = 0;

	for (size_t i = 0; i < these->n_members; i++)
		n += these->members[i].votes && !is_voter(those, these->members[i].id);
	return n;
}

/* Add the voters of OLD as the outgoing half to the N members in LIST. Returns the new N. */
static size_t make_joint(struct consensus_member *list, size_t n,
			 const struct consensus_members *old)
{
	const struct consensus_members wanted = { .n_members = n, .members = list };

	for (size_t i = 0; i < n; i++)
		list[i].voted = is_voter(old, list[i].id);
	for (size_t i = 0; i < MIN(old->n_members, RAFT_MEMBERS_MAX); i++) {
		const struct consensus_member *member = &old->members[i];

		if (member->votes && !find_member(&wanted, member->id))
			list[n++] = (struct consensus_member){ .id = member->id,
							       .node = member->node,
							       .voted = true,
							       .leaves = true };
	}
	return n;
}

int raft_change(struct raft *raft, const struct consensus_members *wanted)
{
	struct consensus_member list[RAFT_PEERS_MAX];
	struct consensus_members old,
		new = { .n_members = wanted->n_members, .members = list };
	int r;

	if (raft->role != RAFT_LEADER || raft->leading.transfer_to)
		return CELL_ABORTED;
	/* Until this term has a commit, an earlier leader's unseen change can still win. */
	if (!raft_is_ready(raft) || raft_is_changing(raft))
		return CELL_FAILED_PRECONDITION;
	if (new.n_members > RAFT_MEMBERS_MAX)
		return CELL_INVALID_ARGUMENT;
	for (size_t i = 0; i < new.n_members; i++)
		list[i] = incoming(&wanted->members[i]);
	(void)members_at(raft, raft_last(raft), &old);
	if (count_extra_voters(&old, &new) + count_extra_voters(&new, &old) > 1)
		new.n_members = make_joint(list, new.n_members, &old);
	r = append_members(raft, list, new.n_members);
	if (r == 0)
		raft->out->proposed = raft_last(raft);
	return r;
}
