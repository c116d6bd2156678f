/* One group: its life, and the way of committed entries to its owner. */
#include "inside.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

/* On their way to one member. Half of what peers.c lets wait for it. */
#define WINDOW_BYTES    ((size_t)2 << 20)
#define WINDOW_MESSAGES 64
#define BATCH_BYTES     ((size_t)256 << 10)
/* A member that commits do not need lags by so much: several writes of a fast disk. */
#define BATCH_MS 4
/* In a named log, it lags by so much while nobody reads there: a burst of commits. */
#define UNREAD_BATCH_MS 20
/* Proposals that no majority has yet. More are refused. */
#define UNCOMMITTED_BYTES ((size_t)64 << 20)
/* Applied in one turn. */
#define APPLY_ENTRIES 512
#define APPLY_BYTES   ((size_t)1 << 20)
/* A member has caught up when it lacks no more entries than this. */
#define BEHIND_MAX 1024

/* ---- what there is to see ---- */

struct raft_status group_status(const struct group *group)
{
	struct raft_status status = { 0 };

	if (!group->is_dropped)
		raft_get_status(group->raft, &status);
	return status;
}

const struct consensus_member *group_find_member(const struct group *group, uint64_t id)
{
	struct consensus_members members = group_status(group).members;

	for (size_t i = 0; i < members.n_members; i++)
		if (members.members[i].id == id)
			return &members.members[i];
	return NULL;
}

const char *group_leader_node(const struct group *group)
{
	const struct consensus_member *leader = group_find_member(group, group->leader);

	return leader ? leader->node : peers_node(group->groups->peers, group->leader);
}

bool group_get_progress(const struct group *group, uint64_t member,
			struct raft_progress *ret_progress)
{
	return !group->is_dropped && raft_get_progress(group->raft, member, ret_progress);
}

bool group_has_caught_up(const struct group *group, uint64_t member)
{
	struct raft_progress progress;

	return group_get_progress(group, member, &progress) && progress.match &&
	       progress.match + BEHIND_MAX >= group->commit &&
	       groups_hear(group->groups, member);
}

bool group_leads(const struct group *group)
{
	return group->leads;
}

uint64_t group_applied(const struct group *group)
{
	return group->applied;
}

const struct raft_log *group_log(const struct group *group)
{
	return &group->log;
}

struct condition *group_news(struct group *group)
{
	return &group->news;
}

/* ---- the end of a turn ---- */

static int apply_one(struct group *group, const struct consensus_entry *entry,
		     struct cell_error *err)
{
	const struct group_owner *owner = &group->owner;
	struct request *request = request_of(group, entry);
	int r = 0;

	cell_assert(entry->index == group->applied + 1 && entry->index <= group->commit);
	if (owner->apply)
		r = owner->apply(owner->self, entry, request ? request->asker : NULL, err);
	if (r < 0)
		return r;
	if (request)
		request_end(request, 0);
	group->applied = entry->index;
	group->applied_bytes += sizeof *entry + entry->n_data;
	if (group->applied_bytes >= owner->keep_bytes) {
		group->keep[0] = group->keep[1];
		group->keep[1] = entry->index;
		group->applied_bytes = 0;
	}
	return 0;
}

static void apply_some(struct group *group)
{
	struct groups *groups = group->groups;
	struct consensus_entry entries[APPLY_ENTRIES];
	uint64_t left = group->commit - group->applied;
	struct cell_error err;
	size_t n = group->log.read(group->log.self, group->applied + 1, APPLY_BYTES, entries,
				   left < APPLY_ENTRIES ? left : APPLY_ENTRIES,
				   &groups->scratch);
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = apply_one(group, &entries[i], &err);
	cell_arena_reset(&groups->scratch);
	if (r < 0)
		trouble_fail(groups->config.trouble, &err);
	else if (n && group->applied < group->commit)
		turn_touch(group);
}

/* A member that the log does not reach knows its leader only from notices. */
static uint64_t leader_of(const struct group *group, const struct raft_status *status)
{
	if (status->leader && (!group->is_asleep || status->role == RAFT_LEADER))
		return status->leader;
	return group->notice.leader;
}

/* Returns whether the leader, its term or this member's part has changed. */
static bool note_leader(struct group *group)
{
	struct raft_status status = group_status(group);
	uint64_t leader = leader_of(group, &status);
	bool is_new = leader != group->leader || status.hard.term != group->term;
	bool has_led = group->leads, was_removed = group->is_removed;

	if (is_new || !status.is_ready)
		group->ready_index = 0;
	if (status.is_ready && !group->ready_index)
		group->ready_index = status.commit;
	group->leads = group->ready_index && group->applied >= group->ready_index &&
		       !group->groups->config.trouble->fatal.code;
	group->is_removed = status.is_removed;
	group->leader = leader;
	group->term = status.hard.term;
	if (is_new && leader)
		cell_log(group->number == GROUP_STORE ? CELL_LOG_INFO : CELL_LOG_DEBUG,
			 "raft", "leader", "group=%" PRIu64 " term=%" PRIu64 " node=%s",
			 group->number, group->term, group_leader_node(group));
	return is_new || has_led != group->leads || was_removed != group->is_removed;
}

void group_settle(struct group *group)
{
	struct groups *groups = group->groups;
	uint64_t applied = group->applied;
	bool is_news;

	/* Entries are read only if an owner or a proposer waits for them. */
	if (!group->owner.apply && list_is_empty(&group->proposals))
		group->applied = group->commit;
	if (group->applied < group->commit && !groups->config.trouble->fatal.code)
		apply_some(group);
	is_news = note_leader(group);
	requests_settle(group);
	if (!is_news && applied == group->applied)
		return;
	if (group->owner.on_progress)
		group->owner.on_progress(group->owner.self);
	condition_wake(&group->news);
	if (group == groups->store && (is_news || applied < group->members_index))
		condition_wake(groups->config.news);
}

/* ---- life ---- */

static int open_log(struct group *group, const struct consensus_members *members,
		    struct cell_error *err)
{
	struct wal *wal = group->groups->config.wal;
	int r = wal_get_group(wal, group->number, &group->wal, err);

	if (r < 0)
		return r;
	group->log = wal_group_log(group->wal);
	if (!group->log.last(group->log.self) && wal_reset(group->wal, 0, 0, members) < 0)
		return no_memory(err, "a group of the log");
	group->applied = group->log.first(group->log.self) - 1;
	if (group->applied < group->owner.applied)
		group->applied = group->owner.applied;
	group->commit = group->keep[1] = group->past[0] = group->past[1] = group->applied;
	return 0;
}

static int open_raft(struct group *group, struct cell_error *err)
{
	const struct groups_config *all = &group->groups->config;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	const struct raft_config config = {
		.group = group->number,
		.id = all->member,
		.heartbeat_ns = all->heartbeat_ms * NS_PER_MS,
		.election_ns = all->election_ms * NS_PER_MS,
		.batch_ns = BATCH_MS * NS_PER_MS,
		.unread_batch_ns =
			group->number > GROUP_CATALOG ? UNREAD_BATCH_MS * NS_PER_MS : 0,
		.seed = all->member ^ now_ns,
		.window_bytes = WINDOW_BYTES,
		.window_messages = WINDOW_MESSAGES,
		.batch_bytes = BATCH_BYTES,
		.uncommitted_bytes = UNCOMMITTED_BYTES,
		.log = group->log,
		.hard = wal_group_hard(group->wal),
		.applied = group->applied,
		.committed = wal_group_seen(group->wal).committed,
	};

	return raft_new(&group->raft, &config, now_ns, err);
}

int group_open(struct groups *groups, uint64_t number,
	       const struct consensus_members *members, const struct group_owner *owner,
	       struct group **ret_group, struct cell_error *err)
{
	struct group *group = calloc(1, sizeof *group);
	int r;

	if (!group)
		return no_memory(err, "a group");
	*group = (struct group){ .groups = groups, .number = number, .owner = *owner };
	list_init(&group->proposals);
	list_init(&group->reads);
	r = open_log(group, members, err);
	if (r == 0)
		r = open_raft(group, err);
	if (r == 0 && hash_add(&groups->by_number, &group->link, number) < 0)
		r = no_memory(err, "a group");
	if (r < 0) {
		group_free(group);
		return r;
	}
	list_append(&groups->all, &group->in_all);
	if (number == GROUP_STORE)
		groups->store = group;
	beat_set_pace(groups, group);
	peers_list(groups->peers, group_status(group).members);
	history_load(group);
	turn_touch(group);
	*ret_group = group;
	return 0;
}

void group_place(struct group *group, bool is_placed, bool is_held)
{
	group->is_placed = is_placed;
	group->is_asleep = !is_held;
	group->groups->must_list_peers = true;
	condition_wake(&group->news);
	turn_touch(group);
}

bool group_is_placed(const struct group *group)
{
	return group->is_placed;
}

void group_close(struct group *group)
{
	struct groups *groups = group->groups;

	group->is_dropped = true;
	group->leads = false;
	requests_settle(group);
	condition_wake(&group->news);
	list_unlink(&group->in_touched);
	list_move(&groups->dropped, &group->in_all);
	hash_remove(&groups->by_number, &group->link);
	raft_free(cell_steal(&group->raft));
	raft_output_deinit(&group->out);
	group->out = (struct raft_output){ 0 };
}

void group_free(struct group *group)
{
	raft_free(group->raft);
	raft_output_deinit(&group->out);
	free(group);
}
