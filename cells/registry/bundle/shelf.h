/*
 * The bundles in the cell's state folder, which STATE names. Each function blocks.
 *
 *	inventories/HEX      written first; its time is that of the last transfer
 *	inventories/HEX.new  it was uploaded, and no Keep has named it since
 *	incoming/HEX/        its files, until all of them are checked and durable
 *	bundles/HEX/         its files from then on
 *	trash/               what is being deleted
 */
#pragma once

#include "inventory.h"

#define SHELF_INVENTORIES "inventories"
#define SHELF_INCOMING    "incoming"
#define SHELF_BUNDLES     "bundles"
#define SHELF_TRASH       "trash"
#define SHELF_NEW         ".new"

struct shelf_item {
	const char *hash;
	const char *cell; /* "" if its inventory is damaged */
	uint64_t size_bytes;
	uint64_t used_ms; /* wall clock */
	bool is_whole;
	bool is_new;
};

struct shelf_items {
	struct shelf_item *items; /* the newest first */
	size_t n;
};

/* STATE/PART/HEX. */
const char *shelf_path(const char *state, const char *part, const char *hash);

/* The inventory of HASH, whole or not. Returns 0, -errno or CELL_DATA_LOSS. */
int shelf_read(const char *state, const char *hash, struct inventory *ret_inventory,
	       struct cell_error *err);

int shelf_list(const char *state, struct shelf_items *ret_items, struct cell_error *err);

/* Move all of HASH to the trash. That is quick, whatever its size. 0 or -errno. */
int shelf_discard(const char *state, const char *hash, struct cell_error *err);
void shelf_empty_trash(const char *state);
