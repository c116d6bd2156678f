/*
 * Background work on the store's file, in steps of a few milliseconds. Each function returns
 * 0 when it is done, KV_UPKEEP_MORE, or an error. Both wait for the disk.
 */
#pragma once

#include "view.h"

enum { KV_UPKEEP_MORE = 2 };

/* Delete records whose prefix is dead. */
int kv_sweep(struct cell_store *store, struct cell_error *err);

/* A zeroed one starts a pass. */
struct kv_scrub {
	struct kv_walk walk;
	uint64_t rest; /* the state's hash, less that of the records read so far */
};

/* Read all keys and leases. CELL_DATA_LOSS: they are not those that were applied. */
int kv_scrub(struct kv_scrub *scrub, struct cell_store *store, struct cell_error *err);
void kv_scrub_deinit(struct kv_scrub *scrub);
