/*
 * A member that starts from an older copy of its files can help to elect a leader that lacks
 * committed entries. Raft cannot prevent that. A member that has seen them committed keeps
 * its files as they are, and takes no part until its owner has chosen one of the two
 * histories.
 *
 * The commit index is saved with the next entries, within two heartbeats, and at the end. So
 * no commit waits for it.
 */
#include "inside.h"

#include <cell/internal/node.h>

uint64_t group_seen_committed(const struct group *group)
{
	return group->seen;
}

void history_save(struct group *group)
{
	struct wal_seen seen = wal_group_seen(group->wal);

	seen.committed = group->seen;
	wal_set_seen(group->wal, seen);
}

static void stand_aside(struct groups *groups)
{
	groups->is_contradicted = groups->is_cut_off = true;
	groups_halt(groups);
	trouble_set(
		groups->config.trouble, TROUBLE_CONTRADICTED,
		"the cluster lost changes that this member has: a server may have started "
		"from an older copy of its state; to accept that, run here: cell consensus "
		"reset --force; to keep them, see cell-consensus(8)");
	condition_wake(groups->config.news);
}

void history_load(struct group *group)
{
	struct wal_seen seen = wal_group_seen(group->wal);

	group->seen = seen.committed;
	if (seen.contradicted)
		stand_aside(group->groups);
}

/* The store's group keeps the mark: it is the first that a start opens. */
void history_check(struct group *group, const struct consensus_message *message)
{
	struct groups *groups = group->groups;
	const struct wal_seen seen = { .committed = groups->store->seen,
				       .contradicted = group->number };

	if (!group->out.contradicted)
		return;
	cell_log(CELL_LOG_ERR, "raft", "contradicted",
		 "group=%" PRIu64 " index=%" PRIu64 " term=%" PRIu64 " leader=%s",
		 group->number, group->out.contradicted, message->term,
		 peers_node(groups->peers, message->from));
	wal_set_seen(groups->store->wal, seen);
	(void)wal_write(groups->config.wal);
	stand_aside(groups);
}
