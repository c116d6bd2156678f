#include "room.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Enough to delete some hundred rows at once; less where store or disk are small. */
#define SPARE_BYTES (UINT64_C(4) << 20)
#define SPARE_MAP   8
#define SPARE_DISK  16
/* A delete copies whole pages, and those of some ARM machines are large. */
#define SPARE_PAGES_MIN 32

uint64_t room_spare(uint64_t max_bytes)
{
	const uint64_t least = SPARE_PAGES_MIN * (uint64_t)getpagesize();
	uint64_t share = max_bytes / SPARE_MAP;

	if (share < least)
		return least;
	return share < SPARE_BYTES ? share : SPARE_BYTES;
}

/* What the disk has, *ret_free, and what of it is kept. False: it does not say. */
static bool disk_read(const struct cell_store *store, uint64_t *ret_free, uint64_t *ret_kept)
{
	uint64_t share, kept = room_spare(store->max_bytes);
	struct statvfs disk;

	if (fstatvfs(store->folder.data_fd, &disk) < 0 || disk.f_blocks == 0)
		return false;
	share = (uint64_t)disk.f_blocks * disk.f_frsize / SPARE_DISK;
	*ret_free = (uint64_t)disk.f_bavail * disk.f_frsize;
	*ret_kept = share < kept ? share : kept;
	return true;
}

/* Pages that hold something; those that are free in the file are not among them. */
static uint64_t bytes_of(const MDB_stat *tree)
{
	return (tree->ms_branch_pages + tree->ms_leaf_pages + tree->ms_overflow_pages) *
	       (uint64_t)tree->ms_psize;
}

uint64_t room_taken(const struct cell_store *store)
{
	struct stat file;

	if (fstat(store->folder.data_fd, &file) < 0)
		return 0;
	return (uint64_t)file.st_blocks * 512;
}

uint64_t room_holes(const struct cell_store *store)
{
	uint64_t end = store->kept_to, taken = room_taken(store);
	struct stat file;

	if (fstat(store->folder.data_fd, &file) == 0 && (uint64_t)file.st_size > end)
		end = (uint64_t)file.st_size;
	return end > taken ? end - taken : 0;
}

/*
 * LMDB fills holes before it goes behind the end of the file. So on a full disk, a file with
 * holes gives up what it keeps there, for one commit. With LMDB's lock for writers.
 */
static void reserve_release(struct cell_store *store)
{
	const int fd = store->folder.data_fd;
	uint64_t free_bytes, kept;
	struct stat file;

	if (!disk_read(store, &free_bytes, &kept) || free_bytes >= kept || !room_holes(store))
		return;
	if (fstat(fd, &file) == 0 && ftruncate(fd, file.st_size) == 0)
		store->kept_to = 0;
}

int room_check(struct cell_store *store, MDB_txn *txn, bool makes_room)
{
	uint64_t is, free_bytes, kept;
	MDB_stat before, after;
	struct stat file;

	if (mdb_env_stat(store->env, &before) != 0 || mdb_stat(txn, store->dbi, &after) != 0)
		return 0;
	is = bytes_of(&after);
	if (makes_room || is <= bytes_of(&before)) {
		reserve_release(store);
		return 0;
	}
	if (is > store->max_bytes)
		return MDB_MAP_FULL;
	if (!disk_read(store, &free_bytes, &kept) || fstat(store->folder.data_fd, &file) < 0)
		return 0;
	return is + kept > (uint64_t)file.st_blocks * 512 + free_bytes ? ENOSPC : 0;
}

bool room_has(struct cell_store *store, uint64_t bytes)
{
	uint64_t free_bytes, kept;

	return !disk_read(store, &free_bytes, &kept) || free_bytes >= bytes + kept;
}

void room_keep(struct cell_store *store)
{
	uint64_t end, free_bytes, kept;
	MDB_envinfo info;

	if (mdb_env_info(store->env, &info) != 0 || !disk_read(store, &free_bytes, &kept))
		return;
	end = (uint64_t)(info.me_last_pgno + 1) * store->page_bytes;
	if (end + kept / 2 <= store->kept_to)
		return;
	/* Where the disk cannot do that, or is full, what others leave has to do. */
	if (fallocate(store->folder.data_fd, FALLOC_FL_KEEP_SIZE, (off_t)end, (off_t)kept) ==
	    0)
		store->kept_to = end + kept;
}

uint64_t cell_store_size(struct cell_store *store)
{
	MDB_stat tree;

	return mdb_env_stat(store->env, &tree) == 0 ? bytes_of(&tree) : 0;
}

uint64_t cell_store_room(struct cell_store *store)
{
	uint64_t free_bytes, kept, is = cell_store_size(store);
	uint64_t room = store->max_bytes > is ? store->max_bytes - is : 0;
	struct stat file;

	if (!disk_read(store, &free_bytes, &kept) || fstat(store->folder.data_fd, &file) < 0)
		return room;
	/* What the file has and does not need is room on the disk, too. */
	free_bytes += (uint64_t)file.st_blocks * 512;
	free_bytes = free_bytes > is + kept ? free_bytes - is - kept : 0;
	return room < free_bytes ? room : free_bytes;
}
