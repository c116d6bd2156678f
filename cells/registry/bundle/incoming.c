#include "incoming.h"

#include "../base/disk.h"
#include "pieces.h"
#include "shelf.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/statvfs.h>

/* With more entries than this, syncing the whole file system is quicker than syncing each. */
#define SYNC_EACH_MAX 64
/* A bundle does not take the disk's last bytes from the node's other cells. */
#define SPARE_BYTES ((uint64_t)1 << 20)

static int fail(const struct incoming *incoming, int code, const char *path,
		struct cell_error *err)
{
	if (code != -ENOSPC && code != -EDQUOT)
		return path_fail(err, code, "write", path);
	return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
			 "the disk is full: %s needs %" PRIu64 " MiB in %s; free some space",
			 incoming->inventory.content.cell,
			 ((incoming->inventory.size_bytes + SPARE_BYTES) >> 20) + 1,
			 incoming->state);
}

static const char *path_of(const struct incoming *incoming, const char *name)
{
	return string_concat(incoming->folder, "/", name);
}

/* Make PATH hold BYTES, durably, unless it does. */
static int put(const struct incoming *incoming, const char *path, struct cell_bytes bytes,
	       struct cell_error *err)
{
	char *old;
	size_t len;
	int r;

	if (path_read(path, bytes.len, memory_arena(), &old, &len, NULL) == 0 &&
	    len == bytes.len && memcmp(old, bytes.at ?: (const void *)"", len) == 0)
		return 0;
	r = path_put(path, bytes.at, bytes.len, 0644, PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? fail(incoming, r, path, err) : 0;
}

/* The newest whole bundle of the same cell. Without one, it has no entries. */
static struct inventory previous_of(const struct incoming *incoming)
{
	struct inventory previous = { 0 };
	struct shelf_items list = { 0 };

	(void)shelf_list(incoming->state, &list, NULL);
	for (size_t i = 0; i < list.n && !previous.hash; i++)
		if (list.items[i].is_whole &&
		    strcmp(list.items[i].cell, incoming->inventory.content.cell) == 0)
			(void)shelf_read(incoming->state, list.items[i].hash, &previous,
					 NULL);
	return previous;
}

/* Nobody writes to a bundle's files, so two versions can share one. */
static bool share(const struct incoming *incoming, const struct inventory *previous,
		  const struct registry_entry *entry, const char *path)
{
	const struct registry_entry *old = inventory_find(&previous->content, entry->path);

	return old && old->mode == entry->mode && entry->size_bytes &&
	       old->size_bytes == entry->size_bytes &&
	       memcmp(old->hashes, entry->hashes, entry->n_hashes) == 0 &&
	       link(string_concat(shelf_path(incoming->state, SHELF_BUNDLES, previous->hash),
				  "/", entry->path),
		    path) == 0;
}

static bool is_made(const struct registry_entry *entry, const char *path)
{
	char target[TREE_PATH_MAX + 2] = "";
	struct stat status;

	if (lstat(path, &status) < 0 || (status.st_mode & S_IFMT) != (entry->mode & S_IFMT))
		return false;
	if (entry->mode == TREE_LINK)
		return readlink(path, target, sizeof target - 1) > 0 &&
		       strcmp(target, entry->target) == 0;
	return entry->mode == TREE_FOLDER || (!((status.st_mode ^ entry->mode) & S_IXUSR) &&
					      (uint64_t)status.st_size <= entry->size_bytes);
}

static int make_entry(struct incoming *incoming, const struct inventory *previous,
		      const struct registry_entry *entry, struct cell_error *err)
{
	const char *path = path_of(incoming, entry->path);
	cell_cleanup(fd_close) int fd = -1;
	int r = 0;

	if (is_made(entry, path))
		return 0;
	incoming->is_durable = false;
	(void)path_remove(path, NULL);
	if (entry->mode == TREE_FOLDER)
		r = mkdir(path, 0755);
	else if (entry->mode == TREE_LINK)
		r = symlink(entry->target, path);
	else if (!share(incoming, previous, entry, path))
		r = fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
			      entry->mode & 0777);
	return r < 0 ? fail(incoming, -errno, path, err) : 0;
}

static int make_entries(struct incoming *incoming, struct cell_error *err)
{
	const struct registry_inventory *content = &incoming->inventory.content;
	struct inventory previous = { 0 };
	int r = put(incoming,
		    shelf_path(incoming->state, SHELF_INVENTORIES, incoming->inventory.hash),
		    incoming->inventory.bytes, err);

	if (r == 0 && mkdir(incoming->folder, 0755) < 0 && errno != EEXIST)
		return fail(incoming, -errno, incoming->folder, err);
	if (r == 0)
		r = put(incoming, path_of(incoming, string_concat(content->cell, ".cell")),
			(struct cell_bytes){ .at = content->manifest,
					     .len = content->n_manifest },
			err);
	if (r == 0 && !incoming->is_durable)
		previous = previous_of(incoming);
	for (size_t i = 0; r == 0 && i < content->n_entries; i++)
		r = make_entry(incoming, &previous, &content->entries[i], err);
	return r;
}

static int find_pieces(struct incoming *incoming, struct cell_error *err)
{
	uint8_t *bytes = memory_alloc(PIECE_BYTES);
	uint64_t missing_bytes = 0;
	struct statvfs disk;

	for (size_t i = 0; i < incoming->inventory.n_pieces; i++) {
		const struct piece *piece = &incoming->inventory.pieces[i];

		incoming->has[i] = piece_read(path_of(incoming, piece->place.path),
					      &piece->place, bytes) &&
				   piece_matches(piece, bytes);
		missing_bytes += incoming->has[i] ? 0 : piece->place.size_bytes;
	}
	if (!missing_bytes)
		return 0;
	incoming->is_durable = false;
	/* Some file systems do not know their size. */
	if (statvfs(incoming->folder, &disk) == 0 && disk.f_blocks &&
	    missing_bytes + SPARE_BYTES > (uint64_t)disk.f_bavail * disk.f_frsize)
		return fail(incoming, -ENOSPC, incoming->folder, err);
	return 0;
}

int incoming_open(struct incoming *incoming, struct cell_error *err)
{
	const char *hash = incoming->inventory.hash;
	const char *whole = shelf_path(incoming->state, SHELF_BUNDLES, hash);
	struct cell_arena_mark mark;
	int r;

	incoming->is_durable = path_exists(whole);
	incoming->folder = incoming->is_durable
				   ? whole
				   : shelf_path(incoming->state, SHELF_INCOMING, hash);
	incoming->has = memory_alloc(incoming->inventory.n_pieces * sizeof *incoming->has);
	mark = cell_arena_mark(memory_arena());
	r = make_entries(incoming, err);
	cell_arena_rewind(memory_arena(), mark);
	if (r == 0)
		r = find_pieces(incoming, err);
	cell_arena_rewind(memory_arena(), mark);
	return r;
}

int incoming_write(const struct incoming *incoming, const struct registry_piece *piece,
		   const void *bytes, struct cell_error *err)
{
	const char *path = path_of(incoming, piece->path);
	cell_cleanup(fd_close) int fd = open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	int r = fd < 0 ? -errno
		       : fd_write_all_at(fd, bytes, piece->size_bytes, piece->offset);

	/* The disk works while the next piece travels. */
	if (r == 0 && piece->size_bytes == PIECE_BYTES)
		(void)sync_file_range(fd, (off_t)piece->offset, piece->size_bytes,
				      SYNC_FILE_RANGE_WRITE);
	return r < 0 ? fail(incoming, r, path, err) : 0;
}

static int sync_path(const struct incoming *incoming, const char *path, int (*sync_fn)(int),
		     struct cell_error *err)
{
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_CLOEXEC);

	return fd < 0 || sync_fn(fd) < 0 ? fail(incoming, -errno, path, err) : 0;
}

int incoming_finish(const struct incoming *incoming, struct cell_error *err)
{
	const struct registry_inventory *content = &incoming->inventory.content;
	const char *whole =
		shelf_path(incoming->state, SHELF_BUNDLES, incoming->inventory.hash);
	bool syncs_each = content->n_entries <= SYNC_EACH_MAX;
	int r = 0;

	if (incoming->is_durable)
		return sync_path(incoming, path_parent(whole), fsync, err);
	for (size_t i = 0; r == 0 && syncs_each && i < content->n_entries; i++)
		if (content->entries[i].mode != TREE_LINK)
			r = sync_path(incoming, path_of(incoming, content->entries[i].path),
				      fsync, err);
	if (r == 0)
		r = sync_path(incoming, incoming->folder, syncs_each ? fsync : syncfs, err);
	return r < 0 ? r : path_rename(incoming->folder, whole, err);
}
