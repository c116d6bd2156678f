/*
 * Reading, on the loop's thread: the newest snapshot, begun anew only when there has been a
 * commit since, and snapshots of their own for what waits.
 */
#pragma once

#include "pulse.h"
#include "view.h"

#define READER_SPARES_MAX 4

/* A cache for other threads. The first that takes it makes it. */
struct reader_spare {
	atomic_bool is_taken;
	struct cell_store_cache *cache;
};

struct reader {
	struct cell_store *store;
	struct pulse *pulse;
	const struct mesh_clock *clock; /* by which rows expire; NULL = this node's */
	struct cell_store_txn txn;
	struct view view;
	uint64_t commits, catalog, seals; /* of the pulse, when they were last looked at */
	uint64_t gets, scans;
	struct reader_spare spares[READER_SPARES_MAX];
};

/* A moment that is kept while a handler waits. Look its tables up before the first wait. */
struct snapshot {
	struct reader *reader;
	struct cell_store_txn txn;
	struct view view;
	struct catalog_pin pin;
	struct reader_spare *spare;
};

/* SEAL_PATH is the file of keys. */
int reader_open(struct reader **ret, struct cell_store *store, struct pulse *pulse,
		const char *seal_path, struct cell_error *err);
void reader_close(struct reader *reader);

/*
 * What is there now. *ret is good until the handler waits, and so is all that it gives. An
 * atomic load unless there has been a commit. Returns 0 or what the store says.
 */
int reader_view(struct reader *reader, const struct view **ret, struct cell_error *err);

/* Let go of what is older than the last commit: it keeps the store from reusing its pages. */
void reader_refresh(struct reader *reader);

int snapshot_open(struct reader *reader, struct snapshot *ret, struct cell_error *err);
void snapshot_close(struct snapshot *snapshot);
/*
 * From any thread: a cache for the one that reads the snapshot now. NULL if none is free.
 * There are few, so take it late and release it early. Closing the snapshot releases it too.
 */
struct cell_store_cache *snapshot_take_cache(struct snapshot *snapshot);
void snapshot_release_cache(struct snapshot *snapshot);
/* To be called after a wait: keys may be others. */
const struct view *snapshot_view(struct snapshot *snapshot);
