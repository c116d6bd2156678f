/*
 * A group follows the cluster's members, unless it is placed. Its leader adds new ones as
 * learners. When all of them have caught up, one change gives them their votes and drops
 * those that have left.
 */
#include "inside.h"
#include "roster.h"

#include <string.h>

bool group_has_members(const struct group *group, const struct consensus_members *wanted)
{
	struct raft_status status = group_status(group);

	if (status.members.n_members != wanted->n_members || status.is_changing)
		return false;
	for (size_t i = 0; i < wanted->n_members; i++) {
		const struct consensus_member *a = &wanted->members[i];
		const struct consensus_member *b = &status.members.members[i];

		if (a->id != b->id || a->votes != b->votes || strcmp(a->node, b->node) != 0)
			return false;
	}
	return true;
}

bool group_is_aligned(const struct group *group)
{
	struct consensus_members cluster = group_status(group->groups->store).members;

	return group->is_placed || group_has_members(group, &cluster);
}

bool groups_have_placed(const struct groups *groups)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		if (group->is_placed)
			return true;
	return false;
}

void group_note_home(struct group *group)
{
	group->has_home = true;
}

bool groups_have_home(const struct groups *groups)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		if (group->has_home)
			return true;
	return false;
}

bool groups_are_aligned(const struct groups *groups)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all)
		if (!group_is_aligned(group))
			return false;
	return true;
}

static bool has_majority_without(const struct group *group, const char *node)
{
	struct consensus_members members = group_status(group).members;
	const struct groups *groups = group->groups;
	size_t n_voters = 0, n_staying = 0;

	for (size_t i = 0; i < members.n_members; i++) {
		const struct consensus_member *member = &members.members[i];

		n_voters += member->votes;
		n_staying += member->votes && strcmp(member->node, node) != 0 &&
			     group_find_member(groups->store, member->id) &&
			     groups_hear(groups, member->id);
	}
	return n_staying > n_voters / 2;
}

/* A named log keeps its old members until the owners on all new ones have caught up. */
uint64_t groups_needing(const struct groups *groups, const char *node, bool is_replaced)
{
	const struct group *group;

	list_walk(group, &groups->all, struct group, in_all) {
		bool may_lag = !group_is_aligned(group) ||
			       (is_replaced && group->number > GROUP_CATALOG);

		if (may_lag && !group->is_placed && !has_majority_without(group, node))
			return group->number;
	}
	return 0;
}

static void change(struct group *group, const struct consensus_members *members)
{
	/* If this is refused, the next heartbeat tries again. */
	(void)turn_step(group, &(struct raft_event){ RAFT_CHANGE, .members = members });
}

static void add_learner(struct group *group, struct consensus_member learner)
{
	struct roster roster = roster_of(group_status(group).members);

	learner.votes = false;
	if (roster_put(&roster, &learner))
		change(group, roster_members(&roster));
}

/* The owner of a log that is on all members, and still whole, can catch up at any time. */
static bool is_ready(const struct group *group, uint64_t member)
{
	bool needs_owner = group->owner.attend &&
			   (group->is_placed || group->log.first(group->log.self) > 1);

	return group_has_caught_up(group, member) &&
	       (!needs_owner || lead_owner_is_ready(group, member));
}

void group_steer(struct group *group, const struct consensus_members *members)
{
	bool must_wait = false;
	size_t n_ready = 0;

	for (size_t i = 0; i < members->n_members; i++) {
		const struct consensus_member *wanted = &members->members[i];
		const struct consensus_member *member = group_find_member(group, wanted->id);

		if (!member) {
			add_learner(group, *wanted);
			return;
		}
		if (is_ready(group, member->id))
			n_ready++;
		else
			must_wait |= wanted->votes && !member->votes;
	}
	/* The holders that stay must be able to do without those that go. */
	if (!must_wait && (!group->is_placed || n_ready > members->n_members / 2))
		change(group, members);
}

void align_group(struct group *group)
{
	const struct groups *groups = group->groups;
	struct raft_status cluster = group_status(groups->store);

	if (cluster.is_removed) {
		(void)lead_hand_over(group, group_successor(group));
		return;
	}
	if (group_is_aligned(group) || cluster.is_changing)
		return;
	/* A member that lags in the store's group may know old members. */
	if (!beat_hears_leader(groups) || cluster.commit < groups->leader_commit)
		return;
	group_steer(group, &cluster.members);
}
