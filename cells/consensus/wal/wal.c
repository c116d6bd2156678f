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

int wal_fd(const struct wal *wal)
{
	return wal->tail.fd;
}

uint64_t wal_written(struct wal *wal, int *ret_failed, bool *ret_waits,
		     struct cell_error *err)
{
	struct wal_tail *tail = &wal->tail;
	uint64_t count, written;

	(void)!read(tail->fd, &count, sizeof count);
	wal_tail_lock(tail);
	written = tail->written;
	*ret_failed = tail->failed.code;
	*ret_waits = tail->is_disk_full;
	if (tail->failed.code && err)
		*err = tail->failed;
	wal_tail_unlock(tail);
	return written;
}

void wal_get_stat(const struct wal *wal, struct wal_stat *ret_stat)
{
	struct wal_tail *tail = &((struct wal *)(uintptr_t)wal)->tail;
	struct wal_stat stat = { 0 };

	for (size_t i = 0; i < wal->n_groups; i++)
		stat.entries += wal->groups[i]->index.last + 1 - wal->groups[i]->index.first;
	stat.file_bytes = wal_files_bytes(tail->files);
	wal_tail_lock(tail);
	stat.syncs = tail->syncs;
	stat.sync_ns = tail->sync_ns;
	wal_tail_unlock(tail);
	*ret_stat = stat;
}

/*
 * An entry may reach the disk one write before its term does. A vote in that term was then
 * not durable, so it was never sent.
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
 * Write the state of all groups: the newest file lacks it if its first write was torn. An
 * existing log opens on a full disk, too.
 */
static int begin(struct wal *wal, struct cell_error *err)
{
	struct pollfd ready = { .fd = wal->tail.fd, .events = POLLIN };
	bool waits, is_new = !wal->tail.file;
	uint64_t asked;
	int r;

	for (size_t i = 0; i < wal->n_groups; i++)
		wal->groups[i]->is_changed = !wal->groups[i]->is_dropped;
	wal_tail_lock(&wal->tail);
	r = is_new ? wal_next_file(wal) : 0;
	wal_tail_unlock(&wal->tail);
	if (r < 0)
		return wal_files_failed(&wal->files, r, err);
	wal->tail.has_more = true;
	asked = wal_write(wal);
	while (wal_written(wal, &r, &waits, err) < asked && r == 0 && !waits)
		(void)poll(&ready, 1, -1);
	return waits && is_new ? wal_files_failed(&wal->files, -ENOSPC, err) : r;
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
	r = wal_files_sync(&wal->files);
	if (r == 0)
		r = wal_tail_init(&wal->tail, &wal->files, cache, &end);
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
	if (wal->tail.worker.is_running)
		(void)wal_write(wal);
	wal_tail_deinit(&wal->tail);
	wal_files_close(&wal->files);
	for (size_t i = 0; i < wal->n_groups; i++)
		wal_group_free(wal->groups[i]);
	free(wal->groups);
	free(wal->window.bytes);
	free(wal);
}
