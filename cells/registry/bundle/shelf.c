#include "shelf.h"

#include "../base/disk.h"
#include "../base/text.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *shelf_path(const char *state, const char *part, const char *hash)
{
	return string_concat(state, "/", part, "/", strchr(hash, ':') + 1);
}

int shelf_read(const char *state, const char *hash, struct inventory *ret_inventory,
	       struct cell_error *err)
{
	const char *path = shelf_path(state, SHELF_INVENTORIES, hash);
	char *bytes;
	size_t len;
	int r = path_read(path, INVENTORY_MAX_BYTES, memory_arena(), &bytes, &len, err);

	if (r < 0)
		return r;
	if (strcmp(text_hash(bytes, len), hash) != 0)
		return cell_fail(err, CELL_DATA_LOSS, "%s is damaged; deploy the cell again",
				 path);
	return inventory_parse((struct cell_bytes){ .at = (uint8_t *)bytes, .len = len },
			       ret_inventory, err);
}

/* Only one inventory is in memory at a time. */
static void item_read(const char *state, struct shelf_item *item)
{
	struct cell_arena_mark mark = cell_arena_mark(memory_arena());
	struct inventory inventory;
	char cell[64] = "";

	if (shelf_read(state, item->hash, &inventory, NULL) == 0) {
		(void)snprintf(cell, sizeof cell, "%s", inventory.content.cell);
		item->size_bytes = inventory.size_bytes;
	}
	cell_arena_rewind(memory_arena(), mark);
	item->cell = string_copy(cell);
}

static int by_age(const void *a, const void *b)
{
	const struct shelf_item *left = a, *right = b;

	return (left->used_ms < right->used_ms) - (left->used_ms > right->used_ms);
}

int shelf_list(const char *state, struct shelf_items *ret_items, struct cell_error *err)
{
	struct shelf_items list = { 0 };
	struct strings names = { 0 };
	int r = folder_names(string_concat(state, "/" SHELF_INVENTORIES), &names, err);

	for (size_t i = 0; i < names.n; i++) {
		struct shelf_item item = { .hash = string_concat("sha256:", names.items[i]) };
		const char *path = shelf_path(state, SHELF_INVENTORIES, item.hash);
		struct stat status;

		if (!text_is_hash(item.hash) || stat(path, &status) < 0)
			continue;
		item.used_ms = (uint64_t)status.st_mtim.tv_sec * 1000 +
			       (uint64_t)status.st_mtim.tv_nsec / 1000000;
		item.is_whole = path_exists(shelf_path(state, SHELF_BUNDLES, item.hash));
		item.is_new = path_exists(string_concat(path, SHELF_NEW));
		item_read(state, &item);
		array_add(list.items, list.n, item);
	}
	if (list.n)
		qsort(list.items, list.n, sizeof *list.items, by_age);
	*ret_items = list;
	return r;
}

int shelf_discard(const char *state, const char *hash, struct cell_error *err)
{
	const char *inventory = shelf_path(state, SHELF_INVENTORIES, hash);
	/* The inventory goes last: after a crash, it leads to what is left. */
	const char *const paths[] = { shelf_path(state, SHELF_BUNDLES, hash),
				      shelf_path(state, SHELF_INCOMING, hash),
				      string_concat(inventory, SHELF_NEW), inventory };
	struct stat status;

	for (size_t i = 0; i < sizeof paths / sizeof *paths; i++)
		if (lstat(paths[i], &status) == 0 &&
		    rename(paths[i], string_format("%s/" SHELF_TRASH "/%ju", state,
						   (uintmax_t)status.st_ino)) < 0)
			return path_fail(err, -errno, "remove", paths[i]);
	return 0;
}

void shelf_empty_trash(const char *state)
{
	const char *trash = string_concat(state, "/" SHELF_TRASH "/");
	const struct strings names = folder_matches(trash, "*");

	for (size_t i = 0; i < names.n; i++)
		(void)path_remove(string_concat(trash, names.items[i]), NULL);
}
