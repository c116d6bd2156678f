/*
 * A file of the log of consensus. It is opened as it is, and again with its checksums mended,
 * which a fuzzer cannot do. A log that opens must give all of its entries, and open again.
 */
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cell/cell.h>

#include "consensus/wal/record.h"
#include "consensus/wal/wal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The states that each opening adds still fit into the same file. */
static _Alignas(8) uint8_t file[WAL_FILE_BYTES_MIN / 4];

static void mend(size_t size)
{
	struct wal_head *head = (void *)file;
	struct wal_record *first = NULL;
	size_t first_at = 0;

	head->file_bytes = WAL_FILE_BYTES_MIN;
	wal_head_seal(head);
	for (size_t bytes, at = sizeof *head; at + sizeof *first <= size; at += bytes) {
		struct wal_record *record = (void *)(file + at);

		bytes = wal_record_bytes(record->len);
		if (bytes > size - at || (!first && record->kind != WAL_WRITE))
			return;
		if (record->kind == WAL_WRITE) {
			first = record;
			first_at = at;
			first->write.sums = 0;
		} else {
			first->write.sums += wal_record_seal(file + at, head->store,
							     wal_place(head->file, at));
		}
		first->write.bytes = at + bytes - first_at;
		(void)wal_record_seal(file + first_at, head->store,
				      wal_place(head->file, first_at));
	}
}

static void group_read(struct wal *wal, uint64_t number)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct consensus_members members;
	struct consensus_entry entry;
	struct wal_group *group;
	struct raft_log log;

	cell_assert(wal_get_group(wal, number, &group, NULL) == 0);
	log = wal_group_log(group);
	for (uint64_t index = log.first(log.self); index <= log.last(log.self); index++) {
		cell_assert(log.read(log.self, index, 1, &entry, 1, &arena) == 1);
		cell_assert(entry.index == index &&
			    log.members(log.self, index, &members) <= index);
	}
}

static bool opens(const char *dir)
{
	struct wal_options options = { .file_bytes = WAL_FILE_BYTES_MIN };
	struct wal *wal;
	int r = wal_open(&wal, dir, &options, NULL);

	cell_assert(r == 0 || r == CELL_DATA_LOSS || r == CELL_FAILED_PRECONDITION);
	if (r < 0)
		return false;
	for (uint64_t number = 0; (number = wal_next_group(wal, number));)
		group_read(wal, number);
	wal_close(wal);
	return true;
}

static void file_try(size_t size)
{
	char path[64], dir[] = "/dev/shm/wal_fuzz.XXXXXX";
	cell_cleanup(fd_close) int fd = -1;

	cell_assert(mkdtemp(dir));
	(void)snprintf(path, sizeof path, "%s/log.1", dir);
	fd = creat(path, 0600);
	cell_assert(fd_write_all(fd, file, size) == 0);
	if (opens(dir))
		cell_assert(opens(dir));
	cell_assert(unlink(path) == 0 && rmdir(dir) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	(void)cell_log_set("err");
	size = size < sizeof file ? size : sizeof file;
	memcpy(file, data, size);
	file_try(size);
	mend(size);
	file_try(size);
	return 0;
}
