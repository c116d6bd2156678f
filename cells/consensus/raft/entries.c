/* The owner's log, and the state that must follow each change of it. */
#include "inside.h"

uint64_t raft_first(const struct raft *raft)
{
	return raft->config.log.first(raft->config.log.self);
}

uint64_t raft_last(const struct raft *raft)
{
	return raft->config.log.last(raft->config.log.self);
}

uint64_t raft_term_at(const struct raft *raft, uint64_t index)
{
	return raft->config.log.term(raft->config.log.self, index);
}

bool raft_has_entry(const struct raft *raft, uint64_t index, uint64_t term)
{
	if (index > raft_last(raft))
		return false;
	return index < raft_first(raft) - 1 || raft_term_at(raft, index) == term;
}

/* Terms never fall along a log, which also tells of entries that we do not have. */
bool raft_excludes(const struct raft *raft, uint64_t known, uint64_t index, uint64_t term)
{
	uint64_t oldest = raft_first(raft) - 1;

	if (!known || known < oldest)
		return false;
	if (index > known)
		return term < raft_term_at(raft, known);
	if (index < oldest)
		return term > raft_term_at(raft, oldest);
	return term != raft_term_at(raft, index);
}

uint64_t raft_last_up_to(const struct raft *raft, uint64_t index, uint64_t term)
{
	uint64_t known = raft_first(raft) - 1, last = raft_last(raft);
	uint64_t low = 0, high = MIN(index, last);

	while (low < high) {
		uint64_t middle = high - (high - low) / 2;

		if (middle < known || raft_term_at(raft, middle) <= term)
			low = middle;
		else
			high = middle - 1;
	}
	return low;
}

int raft_append(struct raft *raft, const struct consensus_entry *entries, size_t n)
{
	int r = raft->config.log.append(raft->config.log.self, entries, n);
	bool has_members = false;

	if (r < 0)
		return r;
	raft->must_write_log = true;
	for (size_t i = 0; i < n; i++)
		has_members |= entries[i].kind == CONSENSUS_ENTRY_KIND_MEMBERS;
	if (has_members)
		raft_load_members(raft);
	return 0;
}

int raft_append_own(struct raft *raft, enum consensus_entry_kind kind, const void *data,
		    size_t len)
{
	const struct consensus_entry entry = { .index = raft_last(raft) + 1,
					       .term = raft->hard.term,
					       .kind = kind,
					       .n_data = len,
					       .data = data };

	cell_assert(raft->role == RAFT_LEADER);
	return raft_append(raft, &entry, 1);
}

void raft_truncate(struct raft *raft, uint64_t from)
{
	cell_assert(raft->role == RAFT_FOLLOWER && from > raft->commit);
	raft->config.log.truncate(raft->config.log.self, from);
	raft->must_write_log = true;
	raft->cuts++;
	raft->durable_index = MIN(raft->durable_index, from - 1);
	if (raft->members_index >= from)
		raft_load_members(raft);
}

void raft_commit_to(struct raft *raft, uint64_t index)
{
	bool commits_members =
		raft->commit < raft->members_index && raft->members_index <= index;

	if (raft->role == RAFT_LEADER && index > raft->commit)
		cell_assert(index >= raft->leading.first_index);
	raft->commit = MAX(raft->commit, index);
	raft->settled = MAX(raft->settled, index);
	if (commits_members)
		raft_load_members(raft);
}
