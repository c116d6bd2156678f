#include "group.h"

#include <cell/internal/memory.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

struct replay {
	struct wal *wal;
	uint64_t file;
	uint8_t *bytes; /* of the file */
	struct wal_group *group; /* of the last record */
	uint64_t number;
};

static void freep(uint8_t **bytes)
{
	free(*bytes);
}

/* What the group is now. Entries that it had before the first file are in none of them. */
static int take_state(struct wal_group *group, const uint8_t *body, size_t len, uint64_t place)
{
	struct wal_index *index = &group->index;
	struct wal_state state;
	bool is_new = !group->changes.n;
	int r;

	if (len < sizeof state)
		return CELL_DATA_LOSS;
	memcpy(&state, body, sizeof state);
	if (state.first == 0 || state.last + 1 < state.first)
		return CELL_DATA_LOSS;
	body += sizeof state;
	len -= sizeof state;
	if (is_new || state.first < index->first || state.first > index->last + 1) {
		wal_index_reset(index, state.first - 1, state.before_term, place);
		r = wal_changes_reset(&group->changes, body, len);
	} else {
		wal_index_compact(index, state.first, state.before_term);
		wal_changes_truncate(&group->changes, state.last + 1);
		r = wal_changes_compact(&group->changes, state.first, body, len);
	}
	wal_index_truncate(index, state.last + 1, place);
	if (state.last > index->last) {
		if (!is_new)
			return CELL_DATA_LOSS;
		index->last = state.last;
	}
	group->hard = (struct raft_hard){ state.hard_term, state.hard_vote };
	group->is_dropped = false;
	return r;
}

static int take_entry(struct wal_group *group, const struct wal_record *record, uint64_t place,
		      uint32_t bytes)
{
	int r = 0;

	if (record->entry_kind == CONSENSUS_ENTRY_KIND_MEMBERS)
		r = wal_changes_add(&group->changes, record->index,
				    (const uint8_t *)(record + 1), record->len);
	return r < 0 ? r : wal_index_add(&group->index, record->term, place, bytes, 0);
}

static void drop(struct wal_group *group)
{
	wal_index_reset(&group->index, 0, 0, 0);
	wal_changes_deinit(&group->changes);
	group->is_dropped = true;
}

static int take_record(struct replay *replay, const struct wal_record *record, size_t at)
{
	uint32_t bytes = (uint32_t)wal_record_bytes(record->len);
	uint64_t place = wal_place(replay->file, at);
	struct wal_group *group = replay->group;

	if (record->kind == WAL_WRITE)
		return 0;
	if (!group || group->number != record->group)
		group = replay->group = wal_group_find(replay->wal, record->group, true);
	if (!group)
		return -ENOMEM;
	switch ((enum wal_kind)record->kind) {
	case WAL_GROUP:
		return take_state(group, (const uint8_t *)(record + 1), record->len, place);
	case WAL_ENTRY:
		if (record->index != group->index.last + 1 || !group->changes.n)
			return CELL_DATA_LOSS;
		return take_entry(group, record, place, bytes);
	case WAL_CARRIED:
		return wal_index_carry(&group->index, record->index, record->term, place,
				       bytes, 0);
	case WAL_DROP:
		drop(group);
		return 0;
	case WAL_WRITE:
		break;
	}
	return 0;
}

/* One write, which is whole. *RET_AT is where it went wrong. */
static int take_write(struct replay *replay, size_t at, size_t len, size_t *ret_at)
{
	for (size_t end = at + len; at < end;) {
		const struct wal_record *record =
			(const struct wal_record *)(const void *)(replay->bytes + at);
		int r = take_record(replay, record, at);

		*ret_at = at;
		if (r < 0)
			return r;
		at += wal_record_bytes(record->len);
	}
	return 0;
}

static bool has_more(const struct replay *replay, size_t at, size_t room)
{
	return room > at + 8 && wal_write_find(replay->bytes + at + 8, room - at - 8,
					       replay->wal->files.store,
					       wal_place(replay->file, at + 8));
}

/*
 * Writes follow each other, each only when the one before it is durable. So if another comes
 * behind one that is not whole, that one was damaged later; else it never came to its end.
 */
static int take_file(struct replay *replay, size_t *ret_end, struct cell_error *err)
{
	struct wal_files *files = &replay->wal->files;
	uint64_t newest = wal_files_newest(files);
	size_t room = replay->file == newest
			      ? files->file_bytes
			      : wal_files_head(files, replay->file + 1).previous;
	size_t at = sizeof(struct wal_head), len, bad;
	int r;

	if (room > files->file_bytes)
		return wal_files_damaged(files, replay->file + 1, 0, err);
	r = wal_files_read(files, replay->file, replay->bytes, files->file_bytes, 0);
	if (r < 0)
		return cell_fail(err, r, "reading the log in '%s': %s", files->dir,
				 strerror(-r));
	while (wal_write_check(replay->bytes + at, room - at, files->store,
			       wal_place(replay->file, at), &len, &bad)) {
		replay->number =
			((const struct wal_record *)(const void *)(replay->bytes + at))->index;
		r = take_write(replay, at, len, &bad);
		if (r == CELL_DATA_LOSS || r == CELL_INVALID_ARGUMENT)
			return wal_files_damaged(files, replay->file, bad, err);
		if (r < 0)
			return no_memory(err, "the log in '%s'", files->dir);
		at += len;
	}
	if (replay->file == newest ? has_more(replay, at, room) : at != room)
		return wal_files_damaged(files, replay->file, at + bad, err);
	*ret_end = at;
	return 0;
}

int wal_replay(struct wal *wal, struct wal_end *ret_end, struct cell_error *err)
{
	cell_cleanup(freep) uint8_t *bytes = NULL;
	struct replay replay = { .wal = wal };
	uint64_t newest = wal_files_newest(&wal->files);
	size_t at = 0;

	*ret_end = (struct wal_end){ 0 };
	if (!newest)
		return 0;
	replay.bytes = bytes = aligned_alloc(WAL_BLOCK, wal->files.file_bytes);
	if (!bytes)
		return no_memory(err, "a file of the log");
	for (replay.file = wal->files.needed; replay.file <= newest; replay.file++) {
		int r = take_file(&replay, &at, err);

		if (r < 0)
			return r;
	}
	for (size_t i = 0; i < wal->n_groups; i++)
		if (!wal_index_is_whole(&wal->groups[i]->index))
			return wal_files_damaged(&wal->files, wal->files.needed, 0, err);
	ret_end->file = newest;
	ret_end->at = at;
	ret_end->number = replay.number;
	memcpy(ret_end->block, bytes + at / WAL_BLOCK * WAL_BLOCK, at % WAL_BLOCK);
	return 0;
}
