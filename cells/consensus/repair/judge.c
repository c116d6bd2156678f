#include "judge.h"

#include <string.h>

#define refuse(err, ...) cell_fail(err, CELL_FAILED_PRECONDITION, __VA_ARGS__)

static bool is_member(const struct consensus_standing *standing)
{
	return standing->role == CONSENSUS_ROLE_MEMBER && standing->n_cluster == 16;
}

static bool is_member_of(const struct consensus_standing *standing, const uint8_t cluster[16])
{
	return is_member(standing) && memcmp(standing->cluster, cluster, 16) == 0;
}

/* As Raft compares logs in an election. */
static bool is_newer(const struct consensus_standing *a, const struct consensus_standing *b)
{
	return a->last_term != b->last_term ? a->last_term > b->last_term
					    : a->last_index > b->last_index;
}

static int check_member(const struct found_record *record, bool is_copy,
			const struct consensus_standing *member, struct cell_error *err)
{
	if (is_member(member) && found_is_successor(member->cluster, record->cluster))
		return refuse(err, "%s is in a cluster that was recovered already",
			      member->node);
	if (!is_member_of(member, record->cluster) || !member->term)
		return 0;
	if (is_copy)
		return refuse(
			err,
			"%s is a member that answers, and may have a newer log; run there: "
			"cell consensus recover",
			member->node);
	if (!member->last_index)
		return refuse(err,
			      "%s does not tell how new its log is; compare the two with: "
			      "cell consensus backup --stale FILE",
			      member->node);
	return 0;
}

int judge_recovery(const struct found_record *record, const char *node,
		   const struct consensus_answers *answers, struct cell_error *err)
{
	const struct consensus_standing *best = NULL, *own = NULL;

	if (record->has_successor)
		return refuse(err, "a new cluster was recovered without this member");
	if (found_lacks_vote(record))
		return refuse(
			err,
			"this member was removed, or never got a vote, so its files may be "
			"old; recover on a node that was a member to the end");
	if (*answers->doubt)
		return refuse(err, "%s", answers->doubt);
	for (size_t i = 0; i < answers->n_standings; i++) {
		const struct consensus_standing *member = &answers->standings[i];
		int r = check_member(record, !node, member, err);

		if (r < 0)
			return r;
		if (!is_member_of(member, record->cluster))
			continue;
		if (node && strcmp(member->node, node) == 0)
			own = member;
		if (!best || is_newer(member, best))
			best = member;
	}
	if (!own || !is_newer(best, own))
		return 0;
	return refuse(
		err, "%s has a newer log than this node; run there: cell consensus recover%s",
		best->node, best->term ? "" : " --force");
}

bool judge_works_without(const char *node, const uint8_t *cluster,
			 const struct consensus_standing *others, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (others[i].in_contact && *others[i].leader_node &&
		    strcmp(others[i].leader_node, node) != 0 &&
		    (!cluster || is_member_of(&others[i], cluster)))
			return true;
	return false;
}
