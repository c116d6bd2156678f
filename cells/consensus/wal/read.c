/* Reads entries: the newest from the tail's memory, older ones from their file. */
#include "group.h"

#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>

/* One read of a file. */
#define WINDOW_BYTES ((size_t)256 * 1024)

struct reading {
	struct wal_group *group;
	struct consensus_entry *entries;
	size_t n, max;
	uint64_t next;
	size_t bytes, max_bytes;
	struct cell_arena *arena;
};

static bool has_enough(const struct reading *reading)
{
	return reading->n == reading->max ||
	       (reading->n && reading->bytes >= reading->max_bytes);
}

static bool is_next(const struct reading *reading, const struct wal_record *record)
{
	return (record->kind == WAL_ENTRY || record->kind == WAL_CARRIED) &&
	       record->group == reading->group->number && record->index == reading->next;
}

static int entry_take(struct reading *reading, const struct wal_record *record, bool copies,
		      struct cell_error *err)
{
	const void *data = record + 1;

	if (copies && record->len) {
		void *copy = cell_arena_alloc(reading->arena, record->len);

		if (!copy)
			return no_memory(err, "an entry of the log");
		data = memcpy(copy, data, record->len);
	}
	reading->entries[reading->n++] = (struct consensus_entry){
		.index = record->index,
		.term = record->term,
		.kind = (enum consensus_entry_kind)record->entry_kind,
		.n_data = record->len,
		.data = record->len ? data : "",
	};
	reading->next++;
	reading->bytes += wal_record_bytes(record->len);
	return 0;
}

/* BYTES are those of RUN. If they come from a file, they are checked and copied. */
static int run_take(struct reading *reading, const struct wal_run *run, const uint8_t *bytes,
		    bool is_from_file, struct cell_error *err)
{
	struct wal_files *files = &reading->group->wal->files;
	size_t at = 0;
	int r = 0;

	while (r == 0 && reading->next < run->index + run->n && !has_enough(reading)) {
		const struct wal_record *record = (const void *)(bytes + at);

		if (at >= run->bytes ||
		    (is_from_file && !wal_record_at(bytes + at, run->bytes - at, files->store,
						    run->place + at)))
			return wal_files_damaged(files, run->place + at, err);
		if (is_next(reading, record))
			r = entry_take(reading, record, is_from_file, err);
		at += wal_record_bytes(record->len);
	}
	return r;
}

static bool window_has(const struct wal_window *window, const struct wal_run *run)
{
	return run->place >= window->from && run->place + run->bytes <= window->to;
}

/* Read RUN and what follows it. */
static int window_move(struct wal *wal, const struct wal_run *run, struct cell_error *err)
{
	struct wal_window *window = &wal->window;
	size_t at = wal_block_of(wal_place_at(run->place));
	size_t len = wal_block_of(wal_place_at(run->place) + run->bytes + WAL_BLOCK - 1) - at;
	uint64_t written;
	int r;

	len = len > WINDOW_BYTES ? len : WINDOW_BYTES;
	window->from = window->to = wal_place(wal_place_file(run->place), at);
	if (len != window->room) {
		free(window->bytes);
		window->bytes = aligned_alloc(WAL_BLOCK, len);
		window->room = window->bytes ? len : 0;
	}
	if (!window->bytes)
		return no_memory(err, "%zu bytes of the log", len);
	wal_tail_lock(&wal->tail);
	written = wal->tail.written_place;
	wal_tail_unlock(&wal->tail);
	window->reads++;
	r = wal_files_read(&wal->files, window->bytes, len, window->from, err);
	if (r == 0)
		window->to = window->from + len < written ? window->from + len : written;
	return r;
}

static int run_read(struct reading *reading, const struct wal_run *run,
		    struct cell_error *err)
{
	struct wal *wal = reading->group->wal;
	const uint8_t *bytes = wal_tail_read(&wal->tail, run->place, run->bytes);
	int r = 0;

	if (bytes)
		return run_take(reading, run, bytes, false, err);
	if (!window_has(&wal->window, run)) {
		/* One call waits for the disk at most once, for its first entry. */
		if (reading->n) {
			reading->max = reading->n;
			return 0;
		}
		r = window_move(wal, run, err);
	}
	if (r < 0)
		return r;
	return run_take(reading, run, wal->window.bytes + (run->place - wal->window.from),
			true, err);
}

size_t wal_read(void *self, uint64_t from, size_t bytes, struct consensus_entry *entries,
		size_t max, struct cell_arena *arena)
{
	struct wal_group *group = self;
	struct reading reading = { .group = group,
				   .entries = entries,
				   .max = max,
				   .next = from,
				   .max_bytes = bytes,
				   .arena = arena };
	const struct wal_run *run;
	struct cell_error err;
	int r = 0;

	while (r == 0 && !has_enough(&reading) &&
	       (run = wal_index_find(&group->index, reading.next)))
		r = run_read(&reading, run, &err);
	if (r < 0 && !reading.n) {
		wal_tail_lock(&group->wal->tail);
		wal_tail_fail(&group->wal->tail, &err);
		wal_tail_unlock(&group->wal->tail);
	}
	return reading.n;
}
