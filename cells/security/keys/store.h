/*
 * The key file: one record in each slot. A key is written once, and is erased by overwriting
 * its slot. The file is never copied, compacted or cut, so no free block has a key.
 *
 * Slot 0 says how many slots were synced. A bad slot among them is damage. A later one is a
 * torn write, whose key nobody has used.
 *
 * Functions return 0 or -errno, unless they say more. They read and write the page cache.
 */
#pragma once

#include "index.h"
#include "lineage.h"

#include <cell/internal/guess.h>
#include <personal.cell.h>

#define STORE_FILE "keys"
/* It divides a sector, so no slot lies in two. */
#define SLOT_BYTES 256
#define KINDS_MAX  128

/* Sorted. */
struct slot_list {
	uint32_t *slots;
	size_t n, room;
};

struct store {
	int fd;
	uint64_t stamp; /* of slot 0 */
	uint64_t next_stamp;
	uint32_t n_slots, n_reserved;
	uint64_t n_writes; /* since it was opened */
	int failure;       /* of an erasure or a sync; the store then takes no more records */

	struct slot_index index;
	struct slot_list notices; /* see record_is_notice() */
	struct slot_list checked; /* the notices that are no tombstones */
	struct slot_list damaged;
	struct history found;
	size_t found_room;

	char kinds[KINDS_MAX]
		  [GUESS_MAX]; /* "STORE/KIND" of the keys, to find typing errors */
	size_t n_kinds;

	uint32_t n_keys, n_tombstones, n_lineages;
	uint64_t oldest_ms; /* of all keys, also erased ones; 0: there is none */
};

/*
 * Open or create the file in FOLDER, and finish the work that a crash has cut short. It
 * blocks. STORE is for store_close(), also after an error. CELL_DATA_LOSS: it is no key file.
 * If the file WAS_USED and is gone, the new one has a damaged slot in place of all records.
 */
int store_open(struct store *store, const char *folder, bool was_used,
	       struct cell_error *err);
void store_close(struct store *store);

/* A lineage alone is nothing to save. */
static inline bool store_is_empty(const struct store *store)
{
	return store->n_slots == 1 + store->n_lineages;
}

/* Whether a node would take on the name of a file with ORIGIN_MS by loading it. */
static inline bool store_needs_fork(const struct store *store, uint64_t origin_ms)
{
	if (store->n_lineages || !origin_ms)
		return false;
	return !store->oldest_ms || origin_ms < store->oldest_ms;
}

/* A damaged slot reads as RECORD_BLANK, and is noted. */
int store_read(struct store *store, uint32_t slot, struct record *ret,
	       struct cell_error *err);

/* The result is valid until the next search or merge. NULL: the error is in ERR. */
const struct history *store_find(struct store *store, const char *name,
				 struct cell_error *err);

/* Allocate room for a new key. */
int store_reserve(struct store *store, struct cell_error *err);

/* Add RECORD unless it is known. A tombstone erases keys, also those that come later. */
int store_merge(struct store *store, const struct record *record, struct cell_error *err);
/* The same for encoded records. CELL_INVALID_ARGUMENT: one is malformed. */
int store_merge_all(struct store *store, struct cell_bytes records, struct cell_error *err);

/* Blank the damaged slots whose records are back or forgotten; or ALL of them. */
int store_clear_damage(struct store *store, bool all, struct cell_error *err);

/* Make all writes durable. It blocks. */
int store_sync(struct store *store, struct cell_error *err);
/* Note the RESULT of an fdatasync() that began when there were N_SLOTS. */
void store_note_sync(struct store *store, uint32_t n_slots, int result);
/* 0, or the lasting failure. */
int store_check(const struct store *store, struct cell_error *err);

/* The cursor behind the first POSITION slots, which are at least one. */
struct personal_cursor store_cursor(struct store *store, uint32_t position);
/* Whether CURSOR, which may be NULL, is of this file. */
bool store_has_cursor(struct store *store, const struct personal_cursor *cursor);

/* The slot of the first notice from POSITION on; `n_slots` if there is none. */
uint32_t store_next_notice(const struct store *store, uint32_t position);
