/* Turns entries and the states of groups into records at the tail. */
#include "group.h"

#include <errno.h>

#include <cell/cell.h>

/* Entries are refused while this much waits for the disk. */
#define WAITING_MAX ((size_t)64 << 20)
/* Each write carries about so much out of the oldest file, and reads it at most so often. */
#define CARRY_BYTES   ((size_t)256 << 10)
#define CARRY_READS   2
#define CARRY_ENTRIES 128

/* ---- Records, under the tail's lock ---- */

/* Memory and the log no longer agree, because of the error R. */
static int stop(struct wal *wal, int r)
{
	struct cell_error err;

	(void)wal_files_failed(&wal->files, r, &err);
	wal_tail_fail(&wal->tail, &err);
	return r;
}

static int state_put(struct wal_group *group)
{
	struct wal_state state = { .first = group->index.first,
				   .last = group->index.last,
				   .before_term = group->index.before_term,
				   .hard_term = group->hard.term,
				   .hard_vote = group->hard.vote };
	struct wal_record record = { .kind = WAL_DROP, .group = group->number };
	struct iovec body[2] = { 0 };
	struct wal_spot spot;
	int r;

	if (!group->is_dropped) {
		const struct wal_members *members = wal_changes_at(&group->changes, 0);

		record.kind = WAL_GROUP;
		record.index = group->seen.committed;
		record.term = group->seen.contradicted;
		body[0] = (struct iovec){ &state, sizeof state };
		body[1] = (struct iovec){ (void *)(uintptr_t)members->bytes, members->len };
	}
	r = wal_tail_add(&group->wal->tail, record, body, &spot);
	if (r == 0)
		group->is_changed = false;
	return r;
}

int wal_next_file(struct wal *wal)
{
	int r = wal_tail_next_file(&wal->tail);

	if (r < 0)
		return r;
	for (size_t i = 0; r == 0 && i < wal->n_groups; i++)
		if (!wal->groups[i]->is_dropped || wal->groups[i]->is_changed)
			r = state_put(wal->groups[i]);
	return r < 0 ? stop(wal, r) : 0;
}

static int state_update(struct wal_group *group)
{
	int r = group->is_changed ? state_put(group) : 0;

	return r == -EFBIG ? wal_next_file(group->wal) : r;
}

static int entry_put(struct wal_group *group, enum wal_kind kind,
		     const struct consensus_entry *entry)
{
	struct wal_record record = { .kind = (uint8_t)kind,
				     .entry_kind = (uint8_t)entry->kind,
				     .group = group->number,
				     .index = entry->index,
				     .term = entry->term };
	struct iovec body[2] = { { (void *)(uintptr_t)entry->data, entry->n_data } };
	struct wal *wal = group->wal;
	struct wal_spot spot;
	int r = wal_tail_has_room(&wal->tail, entry->n_data) ? 0 : wal_next_file(wal);

	if (r == 0)
		r = wal_tail_add(&wal->tail, record, body, &spot);
	if (r < 0)
		return r;
	r = kind == WAL_ENTRY
		    ? wal_index_add(&group->index, entry->term, spot)
		    : wal_index_carry(&group->index, entry->index, entry->term, spot);
	return r < 0 ? stop(wal, r) : 0;
}

/* ---- New entries ---- */

/* Check all of them, and take their members, before any can reach the disk. */
static int entries_prepare(struct wal_group *group, const struct consensus_entry *entries,
			   size_t n)
{
	uint64_t term = wal_index_term(&group->index, group->index.last);

	for (size_t i = 0; i < n; term = entries[i++].term) {
		const struct consensus_entry *entry = &entries[i];
		int r = 0;

		if (group->is_dropped || entry->index != group->index.last + 1 + i ||
		    entry->term < term || (unsigned)entry->kind > UINT8_MAX ||
		    entry->n_data > WAL_ENTRY_MAX ||
		    entry->n_data > group->wal->files.file_bytes / 2)
			return CELL_INVALID_ARGUMENT;
		if (entry->kind == CONSENSUS_ENTRY_KIND_MEMBERS)
			r = wal_changes_set(&group->changes, entry->index, entry->data,
					    entry->n_data);
		if (r < 0)
			return r == -ENOMEM ? r : CELL_INVALID_ARGUMENT;
	}
	return 0;
}

int wal_append(void *self, const struct consensus_entry *entries, size_t n)
{
	struct wal_group *group = self;
	struct wal_tail *tail = &group->wal->tail;
	uint64_t last = group->index.last;
	int r = entries_prepare(group, entries, n);

	wal_tail_lock(tail);
	if (r == 0)
		r = tail->waiting_bytes < WAITING_MAX ? state_update(group)
						      : CELL_RESOURCE_EXHAUSTED;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = entry_put(group, WAL_ENTRY, &entries[i]);
	wal_tail_unlock(tail);
	if (r < 0) {
		group->is_changed |= group->index.last != last;
		wal_index_truncate(&group->index, last + 1, wal_place(tail->file, tail->at));
		wal_changes_truncate(&group->changes, last + 1);
	}
	return r;
}

/* ---- Old entries: a quiet group must not keep all files after its own ---- */

static uint64_t oldest_file(struct wal *wal)
{
	uint64_t oldest = wal->tail.file;

	for (size_t i = 0; i < wal->n_groups; i++) {
		uint64_t needs = wal_index_needs(&wal->groups[i]->index);

		if (needs < oldest)
			oldest = needs;
	}
	return oldest;
}

/* Whether the files from OLDEST on are less than half filled with live entries. */
static bool is_sparse(const struct wal *wal, uint64_t oldest)
{
	uint64_t bytes = wal->files.file_bytes;

	for (size_t i = 0; i < wal->n_groups; i++)
		bytes += 2 * wal->groups[i]->index.bytes;
	return (wal->tail.file - oldest) * wal->files.file_bytes > bytes;
}

static bool run_carry(struct wal_group *group, struct wal_run run)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct consensus_entry entries[CARRY_ENTRIES];
	size_t n = run.n < CARRY_ENTRIES ? run.n : CARRY_ENTRIES;
	int r = 0;

	cell_arena_init(&arena, 0);
	n = wal_read(group, run.index, SIZE_MAX, entries, n, &arena);
	wal_tail_lock(&group->wal->tail);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = entry_put(group, WAL_CARRIED, &entries[i]);
	wal_tail_unlock(&group->wal->tail);
	return n && r == 0;
}

static void carry(struct wal *wal, uint64_t file)
{
	uint64_t reads = wal->window.reads + CARRY_READS;
	size_t bytes = 0;

	for (size_t i = 0; i < wal->n_groups; i++) {
		struct wal_group *group = wal->groups[i];
		const struct wal_run *run;
		uint64_t after = 0;

		while ((run = wal_index_in_file(&group->index, file, after))) {
			after = run->index;
			bytes += run->bytes;
			if (!run_carry(group, *run) || bytes >= CARRY_BYTES ||
			    wal->window.reads >= reads)
				return;
		}
	}
}

/* Add the changed states. The records then need no file that memory does not need. */
static void states_update(struct wal *wal)
{
	int r = 0;

	wal_tail_lock(&wal->tail);
	for (size_t i = 0; r == 0 && i < wal->n_groups; i++)
		r = state_update(wal->groups[i]);
	if (r < 0)
		(void)stop(wal, r);
	else
		wal_tail_release(&wal->tail, oldest_file(wal));
	wal_tail_unlock(&wal->tail);
}

uint64_t wal_write(struct wal *wal)
{
	states_update(wal);
	if (wal->tail.has_more && is_sparse(wal, wal->tail.needed)) {
		carry(wal, wal->tail.needed);
		states_update(wal);
	}
	return wal_tail_write(&wal->tail);
}
