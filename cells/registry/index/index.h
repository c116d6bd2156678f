/*
 * The user's indexes. Fetching an index verifies it and writes a snapshot. Lookups read only
 * the snapshot. Results live until the command ends.
 */
#pragma once

#include "listing.h"

enum index_freshness {
	INDEX_OFFLINE, /* never fetch */
	INDEX_RECENT,  /* fetch if the snapshot is old; use it anyway if nobody answers */
	INDEX_FRESH    /* fetch, or fail */
};

struct index {
	const char *name;
	const char *address;
	const struct snapshot *snapshot; /* NULL until it is open */
	const char *warning;             /* why the snapshot may be old; or NULL */
};

struct indexes {
	struct index *items;
	size_t n;
};

/*
 * Read the user's list of indexes and open each one. Blocks.
 *
 * Returns 0, CELL_FAILED_PRECONDITION if the list is empty, CELL_UNAVAILABLE, CELL_DATA_LOSS
 * or CELL_PERMISSION_DENIED for an index that fails its check, or -errno.
 */
int indexes_open(struct indexes *ret_indexes, enum index_freshness freshness,
		 struct cell_error *err);

/* The same for only the index NAME, unless that is NULL; CELL_NOT_FOUND if there is none. */
int indexes_open_named(struct indexes *ret_indexes, const char *name,
		       enum index_freshness freshness, struct cell_error *err);

/* The same for an index that need not be in the list. */
int index_open(struct index *index, enum index_freshness freshness, struct cell_error *err);

/*
 * Find the package NAME in the index INDEX_NAME, or with NULL in the only index that has it.
 * Takes microseconds.
 *
 * Returns 0, CELL_NOT_FOUND, CELL_ALREADY_EXISTS if two indexes have it, or CELL_DATA_LOSS.
 */
int indexes_find(const struct indexes *indexes, const char *index_name, const char *name,
		 const struct index **ret_index, struct listing *ret_listing,
		 struct cell_error *err);

/* Check the NAME of an index or a package. Returns 0 or CELL_INVALID_ARGUMENT. */
int index_check_name(const char *name, struct cell_error *err);
