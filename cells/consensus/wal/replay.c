/*
 * Builds the groups from the files. A write starts only when the one before it is durable. So
 * a broken write at the very end was torn by a crash, and is dropped. If another write
 * follows it, it was damaged later, and the log is refused.
 */
#include "group.h"

#include <cell/internal/memory.h>
#include <string.h>
#include <sys/mman.h>

#include <cell/cell.h>

#define HEAD_BYTES sizeof(struct wal_head)

struct replay {
	struct wal *wal;
	struct wal_files *files;
	uint8_t *bytes; /* of one file */
	uint64_t file;
	struct wal_group *group; /* of the last record */
};

/* ---- Records ---- */

/* A group's first state may name entries of older files. Later records drop or carry them. */
static int state_take(struct wal_group *group, const struct wal_record *record,
		      uint64_t place)
{
	const struct wal_state *state = (const void *)(record + 1);
	struct wal_index *index = &group->index;

	if (record->len < sizeof *state || !state->first || state->last + 1 < state->first)
		return CELL_DATA_LOSS;
	if (group->is_dropped || state->last < state->first) {
		wal_index_reset(index, state->first - 1, state->before_term);
		wal_changes_truncate(&group->changes, 1);
		index->last = state->last;
	} else if (state->first < index->first || state->last > index->last) {
		return CELL_DATA_LOSS;
	} else {
		wal_index_truncate(index, state->last + 1, place);
		wal_index_compact(index, state->first, state->before_term);
		wal_changes_truncate(&group->changes, state->last + 1);
		wal_changes_compact(&group->changes, state->first);
	}
	group->hard = (struct raft_hard){ state->hard_term, state->hard_vote };
	group->seen =
		(struct wal_seen){ .committed = record->index, .contradicted = record->term };
	group->is_dropped = false;
	return wal_changes_set(&group->changes, 0, (const uint8_t *)(state + 1),
			       record->len - sizeof *state);
}

static int entry_take(struct wal_group *group, const struct wal_record *record,
		      uint64_t place)
{
	struct wal_spot spot = { .place = place,
				 .bytes = (uint32_t)wal_record_bytes(record->len) };
	struct wal_index *index = &group->index;
	bool is_new = record->kind == WAL_ENTRY;
	int r = 0;

	if (group->is_dropped || record->index < index->first ||
	    record->index == UINT64_MAX ||
	    (is_new ? record->index != index->last + 1 : record->index > index->last))
		return CELL_DATA_LOSS;
	if (record->entry_kind == CONSENSUS_ENTRY_KIND_MEMBERS)
		r = wal_changes_set(&group->changes, record->index,
				    (const uint8_t *)(record + 1), record->len);
	if (r < 0)
		return r;
	return is_new ? wal_index_add(index, record->term, spot)
		      : wal_index_carry(index, record->index, record->term, spot);
}

static int record_take(struct replay *replay, const struct wal_record *record, uint64_t place)
{
	if (!replay->group || replay->group->number != record->group)
		replay->group = wal_group_find(replay->wal, record->group);
	if (!replay->group)
		return -ENOMEM;
	switch (record->kind) {
	case WAL_GROUP: return state_take(replay->group, record, place);
	case WAL_ENTRY:
	case WAL_CARRIED: return entry_take(replay->group, record, place);
	case WAL_DROP: wal_group_clear(replay->group); return 0;
	default: return CELL_DATA_LOSS;
	}
}

/* ---- Files ---- */

static int damaged(struct replay *replay, size_t at, struct cell_error *err)
{
	return wal_files_damaged(replay->files, wal_place(replay->file, at), err);
}

static int file_load(struct replay *replay, uint64_t file, struct cell_error *err)
{
	if (replay->file == file)
		return 0;
	replay->file = file;
	return wal_files_read(replay->files, replay->bytes, replay->files->file_bytes,
			      wal_place(file, 0), err);
}

static const struct wal_record *write_at(const struct replay *replay, size_t at, size_t end,
					 size_t *ret_bad)
{
	return wal_write_at(replay->bytes + at, end - at, replay->files->store,
			    wal_place(replay->file, at), ret_bad);
}

/* Whether a write of FILE starts after AT in the loaded bytes. */
static bool has_write_after(const struct replay *replay, uint64_t file, size_t at)
{
	size_t from = at + 8, end = replay->files->file_bytes;

	return from < end && wal_write_find(replay->bytes + from, end - from,
					    replay->files->store, wal_place(file, from));
}

static int write_take(struct replay *replay, size_t at, size_t end, struct cell_error *err)
{
	for (at += sizeof(struct wal_record); at < end;) {
		const struct wal_record *record = (const void *)(replay->bytes + at);
		int r = record_take(replay, record, wal_place(replay->file, at));

		if (r == -ENOMEM)
			return no_memory(err, "the log in '%s'", replay->files->dir);
		if (r < 0)
			return damaged(replay, at, err);
		at += wal_record_bytes(record->len);
	}
	return 0;
}

/* FILE must have whole writes up to END. */
static int file_take(struct replay *replay, uint64_t file, size_t end, struct cell_error *err)
{
	int r = file_load(replay, file, err);

	for (size_t bad, at = HEAD_BYTES; r == 0 && at < end;) {
		const struct wal_record *first = write_at(replay, at, end, &bad);

		if (!first)
			return damaged(replay, at + bad, err);
		r = write_take(replay, at, at + first->write.bytes, err);
		at += first->write.bytes;
	}
	return r;
}

/* Find the last whole write of the NEWEST file. It says in which file the log starts. */
static int end_find(struct replay *replay, uint64_t newest, struct wal_end *end,
		    struct cell_error *err)
{
	const struct wal_record *first;
	size_t bad, at = HEAD_BYTES;
	int r = file_load(replay, newest, err);

	if (r < 0)
		return r;
	for (; (first = write_at(replay, at, replay->files->file_bytes, &bad));
	     at += first->write.bytes) {
		if (first->write.needed < replay->files->needed ||
		    first->write.needed > newest)
			return damaged(replay, at, err);
		replay->files->needed = first->write.needed;
	}
	if (has_write_after(replay, newest, at))
		return damaged(replay, at + bad, err);
	if (bad)
		cell_log(CELL_LOG_WARN, "log", "tail_repaired", "dir=\"%s\" at=%zu",
			 replay->files->dir, at);
	end->file = newest;
	end->at = at;
	memcpy(end->block, replay->bytes + wal_block_of(at), at % WAL_BLOCK);
	return 0;
}

/* A file without a head was never used, unless it is the newest and has lost its head. */
static int blank_check(struct replay *replay, uint64_t newest, struct cell_error *err)
{
	const uint8_t *bytes = replay->bytes;
	int r;

	if (replay->files->slots[0].head.file)
		return 0;
	r = file_load(replay, 0, err);
	if (r < 0)
		return r;
	/* The very first write lies in the sector of its head, so it cannot be torn. */
	if (newest ? has_write_after(replay, newest + 1, HEAD_BYTES)
		   : memcmp(bytes, bytes + 1, replay->files->file_bytes - 1) != 0)
		return damaged(replay, 0, err);
	return 0;
}

static int files_take(struct replay *replay, struct wal_end *end, struct cell_error *err)
{
	struct wal_files *files = replay->files;
	uint64_t newest = wal_files_newest(files).file;
	int r = blank_check(replay, newest, err);

	if (r == 0 && newest)
		r = end_find(replay, newest, end, err);
	for (uint64_t file = files->needed; r == 0 && file <= newest; file++)
		if (!wal_files_head(files, file).file)
			r = wal_files_damaged(files, wal_place(file, 0), err);
	for (uint64_t file = files->needed; r == 0 && file <= newest; file++)
		r = file_take(replay, file,
			      file == newest ? end->at
					     : wal_files_head(files, file + 1).previous,
			      err);
	for (size_t i = 0; r == 0 && i < replay->wal->n_groups; i++)
		if (!wal_index_is_whole(&replay->wal->groups[i]->index))
			r = wal_files_damaged(files, wal_place(files->needed, 0), err);
	return r;
}

int wal_replay(struct wal *wal, struct wal_end *ret_end, struct cell_error *err)
{
	struct replay replay = { .wal = wal, .files = &wal->files, .file = UINT64_MAX };
	int r;

	*ret_end = (struct wal_end){ 0 };
	if (!wal->files.n_slots)
		return 0;
	/* Not malloc(): after freeing so much, glibc would keep twice as much for good. */
	replay.bytes = mmap(NULL, wal->files.file_bytes, PROT_READ | PROT_WRITE,
			    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (replay.bytes == MAP_FAILED)
		return no_memory(err, "a file of the log");
	r = files_take(&replay, ret_end, err);
	(void)munmap(replay.bytes, wal->files.file_bytes);
	return r;
}
