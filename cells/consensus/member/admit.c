/* The leader's part when members come and go. A new one is invited, learns, and then votes.
 */
#include "../group/peers.h"
#include "../group/roster.h"
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define REACH_MS  2000
#define INVITE_MS 5000
/* A learner that is silent for so long is not waited for. */
#define SILENT_MS 10000
/* The other groups get so long to follow a change, before the owner makes the next one. */
#define ALIGN_MS 5000
#define LOOK_MS  10

static int check_leader(const struct members *members, struct cell_call *call)
{
	return members->store && group_leads(members->store)
		       ? 0
		       : cell_refuse(call, CELL_ABORTED, "%s does not lead",
				     members->config.node);
}

static struct roster roster_now(const struct members *members)
{
	return roster_of(group_status(members->store).members);
}

static int refuse_stranger(struct cell_call *call, const char *node)
{
	return cell_refuse(call, CELL_NOT_FOUND,
			   "'%.63s' is not a member (cell consensus members lists them)",
			   node);
}

static bool has_voter_on(const struct members *members, const char *node)
{
	struct roster roster = roster_now(members);

	for (size_t i = 0; i < roster.n; i++)
		if (roster.members[i].votes && strcmp(roster.members[i].node, node) == 0)
			return true;
	return false;
}

static int check_majority(const struct members *members, struct cell_call *call,
			  const struct roster *roster)
{
	size_t n_voters = 0, n_heard = 0;

	for (size_t i = 0; i < roster->n; i++) {
		n_voters += roster->members[i].votes;
		n_heard += roster->members[i].votes &&
			   groups_hear(members->groups, roster->members[i].id);
	}
	if (n_heard > n_voters / 2)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "only %zu of %zu members would answer: that is not a majority",
			   n_heard, n_voters);
}

/* NODE is to go. If that is this leader, another one must carry the change out. */
static int check_leaver(struct members *members, struct cell_call *call, const char *node,
			bool is_replaced)
{
	uint64_t group = groups_needing(members->groups, node, is_replaced);
	struct roster roster = roster_now(members);
	int err;

	if (!roster_remove(&roster, node, 0))
		return refuse_stranger(call, node);
	if (group > GROUP_CATALOG)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "named log %" PRIu64
				   " would have no majority without %s: first add a "
				   "member, and run the log's owner there",
				   group, node);
	if (group)
		return cell_refuse(call, CELL_ABORTED, "a change of members is under way");
	if (strcmp(node, members->config.node) != 0)
		return 0;
	/* Refuse now: after a handover, the caller cannot tell that nothing was done. */
	err = is_replaced || !roster.n ? 0 : check_majority(members, call, &roster);
	if (!err)
		err = group_transfer(members->store, call, 0);
	return err ? err : cell_refuse(call, CELL_ABORTED, "%s has handed over", node);
}

static int change(struct members *members, struct cell_call *call, struct roster *roster)
{
	int err = check_majority(members, call, roster);

	return err ? err : group_change(members->store, call, roster_members(roster));
}

static void await_aligned(const struct members *members, struct cell_call *call)
{
	struct cell_call *limited = cell_within_ms(call, ALIGN_MS);

	while (!groups_are_aligned(members->groups) && cell_sleep_ms(limited, LOOK_MS) == 0)
		;
}

int members_remove(struct members *members, struct cell_call *call, const char *node)
{
	struct roster roster;
	int err = check_leader(members, call);

	if (!err)
		err = check_leaver(members, call, node, false);
	if (err)
		return err;
	roster = roster_now(members);
	(void)roster_remove(&roster, node, 0);
	err = change(members, call, &roster);
	if (!err)
		await_aligned(members, call);
	return err;
}

/* ---- adding ---- */

struct admission {
	struct list in_all;
	const char *node;
};

static int refuse_full(struct cell_call *call)
{
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "a cluster has at most %d members",
			   RAFT_MEMBERS_MAX);
}

static int check_node(const struct members *members, struct cell_call *call, const char *node)
{
	struct nodes nodes;
	int err = nodes_of_mesh(call, "", &nodes);

	if (err || strcmp(node, members->config.node) == 0)
		return err;
	for (size_t i = 0; i < nodes.n; i++)
		if (strcmp(nodes.names[i], node) == 0)
			return 0;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "the mesh has no node '%.63s' (cell topology lists them)", node);
}

/* An invitation without an answer may have arrived. A question leaves no such doubt. */
static int check_reach(const struct members *members, struct cell_call *call,
		       const char *node)
{
	static const struct consensus_question question;
	struct consensus_standing standing;
	int err = check_node(members, call, node);

	if (err)
		return err;
	err = consensus_ask(cell_within_ms(peers_call(call, node), REACH_MS), &question,
			    &standing);
	if (err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED)
		return cell_wrap(cell_error_slot(call), CELL_ABORTED, "%s does not answer",
				 node);
	if (!err && !standing.places_logs && groups_have_placed(members->groups))
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"%s runs an older release, which keeps each named log on all "
			"members: upgrade Cell there",
			node);
	if (!err && !standing.keeps_homes && groups_have_home(members->groups))
		return cell_refuse(call, CELL_FAILED_PRECONDITION, OLDER_THAN_HOMES, node);
	return err;
}

static int invite(const struct members *members, struct cell_call *call,
		  struct consensus_member *member)
{
	const struct consensus_invitation in = { .n_cluster = 16,
						 .cluster = members->found.record.cluster };
	struct consensus_standing standing = { 0 };
	int err = consensus_invite(cell_within_ms(peers_call(call, member->node), INVITE_MS),
				   &in, &standing);

	if (err == CELL_DEADLINE_EXCEEDED)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s does not answer",
				   member->node);
	member->id = standing.member;
	return err;
}

/* A voter takes the place of its node's old member, and of the one on REPLACES. */
static int put(struct members *members, struct cell_call *call,
	       const struct consensus_member *member, const char *replaces)
{
	const struct consensus_member *known;
	struct roster roster;
	int err = 0;

	while (!err && group_leads(members->store) &&
	       group_status(members->store).is_changing)
		err = condition_wait(group_news(members->store), call);
	known = group_find_member(members->store, member->id);
	if (err || (known && known->votes && !member->votes))
		return err;
	roster = roster_now(members);
	if (member->votes) {
		(void)roster_remove(&roster, member->node, member->id);
		(void)roster_remove(&roster, replaces, member->id);
	}
	return roster_put(&roster, member) ? change(members, call, &roster)
					   : refuse_full(call);
}

static int await_learner(const struct members *members, struct cell_call *call,
			 const struct consensus_member *learner)
{
	uint64_t heard_ms = clock_ms(CLOCK_MONOTONIC);
	int err = 0;

	while (!err && !group_has_caught_up(members->store, learner->id)) {
		if (groups_hear(members->groups, learner->id))
			heard_ms = clock_ms(CLOCK_MONOTONIC);
		if (clock_ms(CLOCK_MONOTONIC) - heard_ms > SILENT_MS)
			return cell_refuse(
				call, CELL_UNAVAILABLE,
				"%s does not answer; it stays a learner until it does",
				learner->node);
		err = cell_sleep_ms(call, LOOK_MS);
		if (!err)
			err = check_leader(members, call);
		if (!err && !group_find_member(members->store, learner->id))
			err = refuse_stranger(call, learner->node);
	}
	return err;
}

static int admit(struct members *members, struct cell_call *call, const char *node,
		 const char *replaces)
{
	struct consensus_member member = { .node = node };
	const struct consensus_member *known;
	int err = invite(members, call, &member);

	if (err)
		return err;
	known = group_find_member(members->store, member.id);
	if (known && strcmp(known->node, node) != 0 &&
	    groups_hear(members->groups, member.id))
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "%s has a copy of the store of %s: empty it first", node,
				   known->node);
	member.votes = known && known->votes;
	if (member.votes && strcmp(known->node, node) == 0 && !*replaces)
		return cell_refuse(call, CELL_ALREADY_EXISTS, "%s is a member already", node);
	err = put(members, call, &member, replaces);
	if (err || member.votes)
		return err;
	member.votes = true;
	err = await_learner(members, call, &member);
	return err ? err : put(members, call, &member, replaces);
}

int members_add(struct members *members, struct cell_call *call, const char *node,
		const char *replaces)
{
	struct admission admission = { .node = node };
	int err = check_leader(members, call);

	if (!err && *replaces)
		err = check_leaver(members, call, replaces, true);
	if (err == CELL_NOT_FOUND && has_voter_on(members, node))
		return cell_refuse(call, CELL_ALREADY_EXISTS,
				   "%s is a member already, and '%.63s' is not", node,
				   replaces);
	if (!err && roster_now(members).n == RAFT_MEMBERS_MAX)
		err = refuse_full(call);
	if (err)
		return err;
	list_append(&members->admissions, &admission.in_all);
	err = check_reach(members, call, node);
	if (!err) {
		err = admit(members, call, node, replaces);
		/* The node is invited, and asks the next leader by itself. */
		if (err == CELL_ABORTED)
			err = cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "adding %s",
					node);
	}
	list_unlink(&admission.in_all);
	if (err)
		return err;
	cell_log(CELL_LOG_INFO, "member", "added", "node=%s", node);
	await_aligned(members, call);
	return 0;
}

int admit_own_name(struct members *members, struct cell_call *call)
{
	const struct consensus_member self = { .id = members->found.record.member,
					       .node = members->config.node,
					       .votes = true };
	const struct consensus_member *known = group_find_member(members->store, self.id);

	return known && strcmp(known->node, self.node) != 0 ? put(members, call, &self, "")
							    : 0;
}

/* ---- nodes that ask for it ---- */

struct seeker {
	struct members *members;
	char node[FOUND_NODE_MAX];
};

static void seeker_task(struct cell_call *call, void *userdata)
{
	struct seeker *seeker = userdata;
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	int err;

	cell_idle_begin(call);
	err = members_add(seeker->members, call, seeker->node, "");
	cell_idle_end(call);
	if (err && err != CELL_ALREADY_EXISTS)
		cell_log(CELL_LOG_WARN, "member", "not_added", "node=%s reason=\"%s\"",
			 seeker->node,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	free(seeker);
}

static bool is_being_added(const struct members *members, const char *node)
{
	const struct admission *admission;

	list_walk(admission, &members->admissions, struct admission, in_all)
		if (strcmp(admission->node, node) == 0)
			return true;
	return false;
}

/* A node that is not added now asks again soon. */
void admit_seeker(struct members *members, const char *node)
{
	struct seeker *seeker;

	if (!members->store || !group_leads(members->store) || is_being_added(members, node))
		return;
	seeker = calloc(1, sizeof *seeker);
	if (!seeker)
		return;
	seeker->members = members;
	(void)snprintf(seeker->node, sizeof seeker->node, "%s", node);
	if (cell_spawn_task(members->config.call, seeker_task, seeker))
		free(seeker);
}
