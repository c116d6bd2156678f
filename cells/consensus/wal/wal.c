#include "wal.h"

#include <cell/internal/memory.h>
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cell/cell.h>

#include "group.h"

#define FILE_BYTES  ((size_t)16 * 1024 * 1024)
#define CACHE_BYTES ((size_t)4 * 1024 * 1024)
/* What is read of older files at once. */
#define OLD_BYTES   ((size_t)256 * 1024)

/* ---- Groups ------------------------------------------------------------------------- */

struct wal_group *wal_group_find(struct wal *wal, uint64_t number, bool make)
{
	struct wal_group *group, **grown;
	size_t at = wal->n_groups;

	while (at > 0 && wal->groups[at - 1]->number >= number)
		at--;
	if (at < wal->n_groups && wal->groups[at]->number == number)
		return wal->groups[at];
	if (!make)
		return NULL;
	grown = realloc(wal->groups, (wal->n_groups + 1) * sizeof *wal->groups);
	if (!grown)
		return NULL;
	wal->groups = grown;
	group = calloc(1, sizeof *group);
	if (!group)
		return NULL;
	group->wal = wal;
	group->number = number;
	group->index.first = 1;
	memmove(grown + at + 1, grown + at, (wal->n_groups - at) * sizeof *grown);
	grown[at] = group;
	wal->n_groups++;
	return group;
}

static void group_free(struct wal_group *group)
{
	wal_index_deinit(&group->index);
	wal_changes_deinit(&group->changes);
	free(group);
}

static int set_members(struct wal_group *group, const struct consensus_members *members)
{
	size_t room = consensus_members_type.bound(members);
	uint8_t *bytes = room == SIZE_MAX ? NULL : malloc(room + 1);
	int r;

	if (!bytes)
		return -ENOMEM;
	r = wal_changes_reset(
		&group->changes, bytes,
		(size_t)(consensus_members_type.encode(members, bytes) - bytes));
	free(bytes);
	return r;
}

/* ---- What the log says; under the tail's lock --------------------------------------- */

static int put_state(struct wal_group *group)
{
	struct wal_state state = { .first = group->index.first,
				   .last = group->index.last,
				   .before_term = group->index.before_term,
				   .hard_term = group->hard.term,
				   .hard_vote = group->hard.vote };
	struct iovec body[2] = { { &state, sizeof state },
				 { (void *)(uintptr_t)group->changes.items[0].bytes,
				   group->changes.items[0].len } };
	uint64_t place, from;
	int r = wal_tail_add(&group->wal->tail,
			     (struct wal_record){ .kind = WAL_GROUP, .group = group->number },
			     body, &place, &from);

	if (r == 0)
		group->is_changed = false;
	return r;
}

/* A new file begins with what all groups are, so that those before it may go. */
static int turn(struct wal *wal)
{
	uint64_t needed = wal->tail.file ? wal->tail.file : 1;
	int r;

	for (size_t i = 0; i < wal->n_groups; i++) {
		uint64_t needs = wal_index_needs(&wal->groups[i]->index);

		if (needs < needed)
			needed = needs;
	}
	r = wal_tail_turn(&wal->tail, needed);
	for (size_t i = 0; r == 0 && i < wal->n_groups; i++)
		if (!wal->groups[i]->is_dropped)
			r = put_state(wal->groups[i]);
	return r;
}

static int reserve(struct wal *wal, size_t len)
{
	return wal_tail_has_room(&wal->tail, wal_record_bytes(len)) ? 0 : turn(wal);
}

/* All that changed, so that entries that follow make sense. */
static int settle(struct wal_group *group)
{
	int r = reserve(group->wal, sizeof(struct wal_state) + group->changes.items[0].len);

	return r == 0 && group->is_changed ? put_state(group) : r;
}

static int put_entry(struct wal_group *group, const struct consensus_entry *entry)
{
	struct wal_record record = { .kind = WAL_ENTRY,
				     .entry_kind = (uint8_t)entry->kind,
				     .group = group->number,
				     .index = entry->index,
				     .term = entry->term };
	struct iovec body[2] = { { (void *)(uintptr_t)entry->data, entry->n_data } };
	uint64_t place, from;
	int r = reserve(group->wal, entry->n_data);

	if (r == 0)
		r = wal_tail_add(&group->wal->tail, record, body, &place, &from);
	if (r == 0 && entry->kind == CONSENSUS_ENTRY_KIND_MEMBERS)
		r = wal_changes_add(&group->changes, entry->index, entry->data, entry->n_data);
	if (r == 0)
		r = wal_index_add(&group->index, entry->term, place,
				  (uint32_t)wal_record_bytes(entry->n_data), from);
	return r;
}

static uint64_t here(const struct wal *wal)
{
	return wal_place(wal->tail.file, wal->tail.at);
}

/* ---- As raft.h wants it ------------------------------------------------------------- */

static uint64_t log_first(void *self)
{
	return ((struct wal_group *)self)->index.first;
}

static uint64_t log_last(void *self)
{
	return ((struct wal_group *)self)->index.last;
}

static uint64_t log_term(void *self, uint64_t index)
{
	return wal_index_term(&((struct wal_group *)self)->index, index);
}

static void log_truncate(void *self, uint64_t from)
{
	struct wal_group *group = self;

	if (from > group->index.last)
		return;
	wal_index_truncate(&group->index, from, here(group->wal));
	wal_changes_truncate(&group->changes, from);
	group->is_changed = true;
}

static uint64_t log_members(void *self, uint64_t index, struct consensus_members *ret_members)
{
	const struct wal_members *members =
		wal_changes_at(&((struct wal_group *)self)->changes, index);

	*ret_members = members->members;
	return members->index;
}

static int log_append(void *self, const struct consensus_entry *entries, size_t n)
{
	struct wal_group *group = self;
	struct wal_tail *tail = &group->wal->tail;
	uint64_t last = group->index.last;
	int r = 0;

	for (size_t i = 0; i < n; i++)
		if (entries[i].index != last + 1 + i || entries[i].n_data > WAL_ENTRY_MAX ||
		    entries[i].n_data > group->wal->files.file_bytes / 2)
			return CELL_INVALID_ARGUMENT;
	wal_tail_lock(tail);
	if (group->is_changed)
		r = settle(group);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = put_entry(group, &entries[i]);
	wal_tail_unlock(tail);
	if (r < 0) {
		/* What is in the log of them goes again. */
		wal_index_truncate(&group->index, last + 1, here(group->wal));
		wal_changes_truncate(&group->changes, last + 1);
		group->is_changed = true;
	}
	return r;
}

/* The entries of RUN from FROM on, out of its bytes AT. */
struct pick {
	struct wal_group *group;
	struct consensus_entry *entries;
	size_t max, n;
	uint64_t from;
	size_t bytes, sum;
	struct cell_arena *arena; /* for what does not stay */
};

static bool has_enough(const struct pick *pick)
{
	uint64_t next = pick->from + pick->n;

	return pick->n == pick->max || next > pick->group->index.last ||
	       (pick->n && pick->sum >= pick->bytes);
}

static bool is_wanted(const struct pick *pick, const struct wal_record *record)
{
	return record->group == pick->group->number &&
	       record->index == pick->from + pick->n &&
	       (record->kind == WAL_ENTRY || record->kind == WAL_CARRIED);
}

/* False: no memory for a copy of it. */
static bool pick_one(struct pick *pick, const struct wal_record *record, bool is_copied)
{
	const uint8_t *data = (const uint8_t *)(record + 1);

	if (is_copied) {
		uint8_t *copy = cell_arena_alloc(pick->arena, record->len);

		if (!copy) {
			pick->max = pick->n;
			return false;
		}
		data = memcpy(copy, data, record->len);
	}
	pick->entries[pick->n++] = (struct consensus_entry){
		.index = record->index,
		.term = record->term,
		.kind = (enum consensus_entry_kind)record->entry_kind,
		.n_data = record->len,
		.data = data,
	};
	pick->sum += wal_record_bytes(record->len);
	return true;
}

/* Take what RUN has of them, out of its BYTES. False: it was damaged, at *RET_BAD. */
static bool pick_run(struct pick *pick, const struct wal_run *run, const uint8_t *bytes,
		     bool is_checked, uint64_t *ret_bad)
{
	uint64_t store = pick->group->wal->files.store;
	uint64_t end = run->index + run->n;

	for (size_t at = 0; at < run->bytes && pick->from + pick->n < end;) {
		const struct wal_record *record =
			(const struct wal_record *)(const void *)(bytes + at);

		*ret_bad = run->place + at;
		if (!is_checked &&
		    !wal_record_at(bytes + at, run->bytes - at, store, run->place + at))
			return false;
		if (is_wanted(pick, record)) {
			if (has_enough(pick))
				return true;
			if (!pick_one(pick, record, !is_checked))
				return true;
		}
		at += wal_record_bytes(record->len);
	}
	return pick->from + pick->n == end;
}

static int fail_read(struct wal *wal, int r, uint64_t place)
{
	struct cell_error err;

	if (r == CELL_DATA_LOSS)
		(void)wal_files_damaged(&wal->files, place >> 32, place & UINT32_MAX, &err);
	else
		(void)cell_fail(&err, r, "reading the log in '%s': %s", wal->files.dir,
				strerror(-r));
	wal_tail_fail(&wal->tail, r, &err);
	return r;
}

/* Read from PLACE on, at least BYTES; *ret_bytes is how many are there. */
static int read_old(struct wal *wal, uint64_t place, size_t bytes, const uint8_t **ret_at,
		    size_t *ret_bytes)
{
	size_t at = place & UINT32_MAX, from = at / WAL_BLOCK * WAL_BLOCK;
	size_t len = at - from + bytes;
	int r;

	if (len < OLD_BYTES)
		len = OLD_BYTES;
	if (len > wal->files.file_bytes - from)
		len = wal->files.file_bytes - from;
	len = (len + WAL_BLOCK - 1) / WAL_BLOCK * WAL_BLOCK;
	if (len > wal->old_bytes || wal->old_bytes > 4 * OLD_BYTES) {
		free(wal->old);
		wal->old_bytes = len > OLD_BYTES ? len : OLD_BYTES;
		wal->old = aligned_alloc(WAL_BLOCK, wal->old_bytes);
		if (!wal->old) {
			wal->old_bytes = 0;
			return -ENOMEM;
		}
	}
	r = wal_files_read(&wal->files, place >> 32, wal->old, len, from);
	*ret_at = wal->old + (at - from);
	*ret_bytes = len - (at - from);
	return r;
}

/* As many as one look into a file gives. */
static size_t pick_old(struct pick *pick, const struct wal_run *run)
{
	struct wal *wal = pick->group->wal;
	uint64_t place = run->place, bad = place;
	const uint8_t *bytes;
	size_t len;
	int r = read_old(wal, place, run->bytes, &bytes, &len);

	if (r < 0) {
		(void)fail_read(wal, r, place);
		return 0;
	}
	while (run && run->place >= place && run->place - place + run->bytes <= len &&
	       !wal_tail_read(&wal->tail, run->place, run->bytes)) {
		if (!pick_run(pick, run, bytes + (run->place - place), false, &bad)) {
			(void)fail_read(wal, CELL_DATA_LOSS, bad);
			return 0;
		}
		if (has_enough(pick))
			break;
		run = wal_index_find(&pick->group->index, pick->from + pick->n);
	}
	return pick->n;
}

static size_t log_read(void *self, uint64_t from, size_t bytes,
		       struct consensus_entry *entries, size_t max, struct cell_arena *arena)
{
	struct wal_group *group = self;
	struct pick pick = { .group = group,
			     .entries = entries,
			     .max = max,
			     .from = from,
			     .bytes = bytes,
			     .arena = arena };
	uint64_t bad;

	if (from < group->index.first)
		return 0;
	while (!has_enough(&pick)) {
		const struct wal_run *run = wal_index_find(&group->index, from + pick.n);
		const uint8_t *at;

		if (!run)
			break;
		at = wal_tail_read(&group->wal->tail, run->place, run->bytes);
		if (!at)
			return pick.n ? pick.n : pick_old(&pick, run);
		if (!pick_run(&pick, run, at, true, &bad)) {
			(void)fail_read(group->wal, CELL_DATA_LOSS, bad);
			break;
		}
	}
	return pick.n;
}

struct raft_log wal_group_log(struct wal_group *group)
{
	return (struct raft_log){ .self = group,
				  .first = log_first,
				  .last = log_last,
				  .term = log_term,
				  .read = log_read,
				  .append = log_append,
				  .truncate = log_truncate,
				  .members = log_members };
}

/* ---- For their owner ---------------------------------------------------------------- */

uint64_t wal_next_group(const struct wal *wal, uint64_t after)
{
	for (size_t i = 0; i < wal->n_groups; i++)
		if (wal->groups[i]->number > after && !wal->groups[i]->is_dropped)
			return wal->groups[i]->number;
	return 0;
}

int wal_get_group(struct wal *wal, uint64_t number, struct wal_group **ret_group,
		  struct cell_error *err)
{
	struct wal_group *group = wal_group_find(wal, number, true);
	int r = group && !group->changes.n
			? set_members(group, &(struct consensus_members){ 0 })
			: 0;

	if (!group || r < 0)
		return no_memory(err, "a group of the log");
	if (group->is_dropped || !group->index.last) {
		group->is_dropped = false;
		group->is_changed = true;
	}
	*ret_group = group;
	return 0;
}

void wal_drop_group(struct wal_group *group)
{
	struct wal_tail *tail = &group->wal->tail;
	struct wal_record record = { .kind = WAL_DROP, .group = group->number };
	uint64_t place, from;
	int r;

	wal_index_reset(&group->index, 0, 0, here(group->wal));
	(void)set_members(group, &(struct consensus_members){ 0 });
	group->hard = (struct raft_hard){ 0 };
	group->is_dropped = true;
	group->is_changed = false;
	wal_tail_lock(tail);
	r = reserve(group->wal, 0);
	if (r == 0)
		r = wal_tail_add(tail, record, (struct iovec[2]){ 0 }, &place, &from);
	wal_tail_unlock(tail);
	if (r < 0)
		(void)fail_read(group->wal, r, 0);
}

struct raft_hard wal_group_hard(const struct wal_group *group)
{
	return group->hard;
}

void wal_set_hard(struct wal_group *group, const struct raft_hard *hard)
{
	if (group->hard.term == hard->term && group->hard.vote == hard->vote)
		return;
	group->hard = *hard;
	group->is_changed = true;
}

int wal_compact(struct wal_group *group, uint64_t keep_from)
{
	struct wal_index *index = &group->index;

	if (keep_from > index->last + 1)
		keep_from = index->last + 1;
	if (keep_from <= index->first)
		return 0;
	wal_index_compact(index, keep_from, wal_index_term(index, keep_from - 1));
	group->is_changed = true;
	return wal_changes_compact(&group->changes, keep_from, NULL, 0);
}

int wal_reset(struct wal_group *group, uint64_t index, uint64_t term,
	      const struct consensus_members *members)
{
	int r = set_members(group, members);

	if (r < 0)
		return r;
	wal_index_reset(&group->index, index, term, here(group->wal));
	group->is_changed = true;
	return 0;
}

/* ---- Writing ------------------------------------------------------------------------ */

uint64_t wal_write(struct wal *wal)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < wal->n_groups; i++) {
		struct wal_group *group = wal->groups[i];

		if (!group->is_changed || group->is_dropped)
			continue;
		wal_tail_lock(&wal->tail);
		r = settle(group);
		wal_tail_unlock(&wal->tail);
	}
	if (r < 0)
		(void)fail_read(wal, r, 0);
	return wal_tail_write(&wal->tail);
}

int wal_fd(const struct wal *wal)
{
	return wal->tail.fd;
}

uint64_t wal_written(struct wal *wal, int *ret_failed, bool *ret_waits, struct cell_error *err)
{
	struct wal_tail *tail = &wal->tail;
	uint64_t count, written;

	(void)!read(tail->fd, &count, sizeof count);
	wal_tail_lock(tail);
	written = tail->written;
	*ret_failed = tail->failed;
	*ret_waits = tail->waits;
	if (tail->failed && err)
		*err = tail->err;
	wal_tail_unlock(tail);
	return written;
}

void wal_get_stat(const struct wal *wal, struct wal_stat *ret_stat)
{
	struct wal_tail *tail = &((struct wal *)(uintptr_t)wal)->tail;
	struct wal_stat stat = { 0 };

	for (size_t i = 0; i < wal->n_groups; i++)
		stat.entries +=
			wal->groups[i]->index.last + 1 - wal->groups[i]->index.first;
	stat.file_bytes = wal_files_bytes(tail->files);
	wal_tail_lock(tail);
	stat.syncs = tail->syncs;
	stat.sync_ns = tail->sync_ns;
	wal_tail_unlock(tail);
	*ret_stat = stat;
}

/* ---- Begin and end ------------------------------------------------------------------ */

/*
 * An entry of a later term says what the term is at least. That this member voted in it was
 * not durable, so nobody was told.
 */
static void raise_terms(struct wal *wal)
{
	for (size_t i = 0; i < wal->n_groups; i++) {
		struct wal_group *group = wal->groups[i];
		uint64_t term = wal_index_term(&group->index, group->index.last);

		if (term > group->hard.term)
			group->hard = (struct raft_hard){ .term = term };
	}
}

/*
 * Write what all groups are: this covers what a write left behind that came to no end, and
 * shows whether the disk takes anything.
 */
static int begin(struct wal *wal, struct cell_error *err)
{
	struct pollfd ready = { .fd = wal->tail.fd, .events = POLLIN };
	uint64_t asked;
	int failed = 0;
	bool waits = false;

	for (size_t i = 0; i < wal->n_groups; i++)
		wal->groups[i]->is_changed = !wal->groups[i]->is_dropped;
	wal_tail_lock(&wal->tail);
	failed = wal->tail.file ? 0 : turn(wal);
	wal->tail.has_more = true;
	wal_tail_unlock(&wal->tail);
	if (failed < 0)
		return no_memory(err, "the log");
	asked = wal_write(wal);
	while (wal_written(wal, &failed, &waits, err) < asked && !failed && !waits)
		(void)poll(&ready, 1, -1);
	return waits ? wal_files_failed(&wal->files, -ENOSPC, err) : failed;
}

static void wal_closep(struct wal **wal)
{
	wal_close(*wal);
}

int wal_open(struct wal **ret_wal, const char *dir, const struct wal_options *options,
	     struct cell_error *err)
{
	cell_cleanup(wal_closep) struct wal *wal = calloc(1, sizeof *wal);
	size_t file_bytes = options && options->file_bytes ? options->file_bytes : FILE_BYTES;
	size_t cache = options && options->cache_bytes ? options->cache_bytes : CACHE_BYTES;
	struct wal_end end;
	int r;

	if (!wal)
		return no_memory(err, "the log in '%s'", dir);
	r = wal_files_open(&wal->files, dir, file_bytes, err);
	if (r == 0)
		r = wal_replay(wal, &end, err);
	if (r < 0)
		return r;
	raise_terms(wal);
	r = wal_tail_init(&wal->tail, &wal->files, cache, end.file, end.at, end.block,
			  end.number);
	if (r < 0)
		return cell_fail(err, r, "opening the log in '%s': %s", dir, strerror(-r));
	r = begin(wal, err);
	if (r < 0)
		return r;
	*ret_wal = cell_steal(&wal);
	return 0;
}

void wal_close(struct wal *wal)
{
	if (!wal)
		return;
	wal_tail_deinit(&wal->tail);
	wal_files_close(&wal->files);
	for (size_t i = 0; i < wal->n_groups; i++)
		group_free(wal->groups[i]);
	free(wal->groups);
	free(wal->old);
	free(wal);
}
