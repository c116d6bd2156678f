/*
 * An ordered map whose owner does not wait for writes. Changes go into a memtable. The owner
 * freezes the table now and then, and a thread commits it to the file (libcellstore), whole
 * or not at all. If the disk is slow or full, the tables stay in memory. The thread also does
 * the work of upkeep.h.
 */
#pragma once

#include "view.h"

/* Freeze a table when it has this size. */
#define KV_TABLE_BYTES ((size_t)2 << 20)

struct kv_map;

/* The last entry of the log whose changes a table has. */
struct kv_mark {
	uint64_t index, term;
};

/* What the thread reports. */
struct kv_map_status {
	struct kv_mark durable;   /* of the last table in the file; zeros = none yet */
	bool is_disk_full;        /* or nearly so */
	struct cell_error failed; /* why nothing more is written; code 0 = all is well */
	struct cell_error damage; /* what the scrub found; code 0 = nothing */
};

/* Open or create the map in DIR. Waits for the disk. Errors as cell_store_open(). */
int kv_map_open(struct kv_map **ret_map, const char *dir, struct cell_error *err);
/* Waits for a write that is under way, and drops the other tables. Accepts NULL. */
void kv_map_close(struct kv_map *map);

/* The map with all changes. It belongs to MAP. */
struct kv_view *kv_map_view(struct kv_map *map);
/* A view of the map as of the last freeze. It must end before MAP is closed. */
int kv_map_snapshot(struct kv_map *map, struct kv_view *ret_view, struct cell_error *err);
/* Put VALUE, or delete KEY (NULL). 0 or -ENOMEM. */
int kv_map_set(struct kv_map *map, struct cell_store_bytes key,
	       const struct cell_store_bytes *value, struct cell_error *err);

/* Whether KEY was set since the last freeze. */
bool kv_map_has_changed(const struct kv_map *map, struct cell_store_bytes key);
/* The size of the table that takes changes, and the number of frozen tables in memory. */
size_t kv_map_active_bytes(const struct kv_map *map);
size_t kv_map_frozen(const struct kv_map *map);

/* Hand the changes to the thread. 0, -ENOMEM, CELL_RESOURCE_EXHAUSTED (too many wait). */
int kv_map_freeze(struct kv_map *map, struct kv_mark mark, struct cell_error *err);
/* Free the tables that are in the file now. Cheap. It invalidates bytes that were read. */
const struct kv_map_status *kv_map_poll(struct kv_map *map);
/* Wait until all frozen tables are in the file. CELL_RESOURCE_EXHAUSTED: the disk is full. */
int kv_map_wait(struct kv_map *map, struct cell_error *err);
