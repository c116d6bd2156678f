/*
 * The node's records on the disk, in the folder `store`. Changes wait in memory for a moment,
 * and a thread commits them in batches.
 *
 * Format 1: the key "\0" has the value "1". Every other key is that of a record (20 bytes),
 * followed by the owner (32) for an announcement. Its value is stored_ms (8, little-endian)
 * and the record of kad/record.h.
 */
#pragma once

#include "kad/map.h"

#include <cell/call.h>

struct store;

/* In DIR. From MAX_BYTES on it takes no new keys. The error is in CALL, the root. */
int store_open(struct store **ret_store, struct cell_call *call, const char *dir,
	       uint64_t max_bytes);
/* Commits what is left. The root call has been closed. Accepts NULL. */
void store_close(struct store *store);

struct kad_map *store_map(struct store *store);

/* Wait until all changes are on the disk. Fails if any since store_mark() has been lost. */
uint64_t store_mark(const struct store *store);
int store_sync(struct store *store, struct cell_call *call, uint64_t mark);

/* Why the last commit has failed, or any read; else code 0 and no text. */
const struct cell_error *store_trouble(const struct store *store);

/* Of what has been committed. */
int store_count(struct store *store, uint64_t *ret_records, uint64_t *ret_bytes,
		struct cell_error *err);
