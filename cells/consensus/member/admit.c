#include "admit.h"

#include <cell/internal/memory.h>
#include <string.h>

#define INVITE_MS 3000
/* How far a learner has come is looked at so often. */
#define LOOK_MS 10
/* It votes once it is no further behind than this many entries. */
#define BEHIND_MAX 64

struct admission {
	struct cell_call *call;
	struct group *group;
	const char *node, *replaces;
	uint64_t member;
};

static bool is_replaced(const struct admission *admission,
			const struct consensus_member *member)
{
	return member->id != admission->member &&
	       (strcmp(member->node, admission->node) == 0 ||
		strcmp(member->node, admission->replaces) == 0);
}

static const struct consensus_member *find_member(const struct raft_status *status,
						  uint64_t id)
{
	for (size_t i = 0; i < status->members.n_members; i++)
		if (status->members.members[i].id == id)
			return &status->members.members[i];
	return NULL;
}

/* Those that there are, with the new one; if it VOTES, without those whose place it takes. */
static int change(const struct admission *admission, bool votes)
{
	struct cell_call *call = admission->call;
	const struct consensus_member new = { admission->member, admission->node, votes,
					      false, false };
	struct consensus_member *members;
	struct raft_status status;
	size_t n = 0;
	bool is_in = false;

	group_get_status(admission->group, &status);
	members = cell_arena_calloc(cell_arena(call), status.members.n_members + 1,
				    sizeof *members);
	if (!members)
		return no_memory(cell_error_slot(call), "%zu members",
				 status.members.n_members);
	for (size_t i = 0; i < status.members.n_members; i++) {
		const struct consensus_member *member = &status.members.members[i];

		if (!is_in && member->id >= new.id) {
			members[n++] = new;
			is_in = true;
		}
		if (member->id == new.id || (votes && is_replaced(admission, member)))
			continue;
		members[n] = *member;
		members[n++].voted = false;
	}
	if (!is_in)
		members[n++] = new;
	return group_change(admission->group, call,
			    &(struct consensus_members){ .n_members = n,
							 .members = members });
}

static int await_learner(const struct admission *admission)
{
	struct cell_call *call = admission->call;
	struct raft_progress progress;
	struct raft_status status;
	int err = 0;

	while (!err) {
		group_get_status(admission->group, &status);
		if (!group_get_progress(admission->group, admission->member, &progress))
			return cell_refuse(
				call, CELL_ABORTED,
				"the leader changed while %s was learning; it stays "
				"a learner until it is added again",
				admission->node);
		if (progress.match && progress.match + BEHIND_MAX >= status.commit)
			return 0;
		err = cell_sleep_ms(call, LOOK_MS);
	}
	return err;
}

static int invite(struct admission *admission, const uint8_t cluster[16])
{
	struct cell_call *call = admission->call;
	const char *where =
		cell_arena_printf(cell_arena(call), "consensus@%s", admission->node);
	struct consensus_invitation invitation = { .n_cluster = 16, .cluster = cluster };
	struct consensus_standing standing;
	int err;

	if (!where)
		return no_memory(cell_error_slot(call), "a name");
	err = consensus_invite(cell_within_ms(cell_to(call, where, 0), INVITE_MS),
			       &invitation, &standing);
	admission->member = standing.member;
	return err;
}

int admit(struct cell_call *call, struct group *group, const uint8_t cluster[16],
	  const char *node, const char *replaces)
{
	struct admission admission = { call, group, node, replaces, 0 };
	const struct consensus_member *member;
	struct raft_status status;
	int err;

	group_get_status(group, &status);
	if (status.role != RAFT_LEADER)
		return cell_refuse(call, CELL_ABORTED, "this member does not lead");
	err = invite(&admission, cluster);
	if (err)
		return err;
	group_get_status(group, &status);
	member = find_member(&status, admission.member);
	if (member && member->votes)
		return 0;
	if (!member)
		err = change(&admission, false);
	if (!err)
		err = await_learner(&admission);
	return err ? err : change(&admission, true);
}
