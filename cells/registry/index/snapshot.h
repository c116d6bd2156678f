/*
 * A verified index as one text that is searched in place. It is only a cache. Pure.
 *
 * A header comes first, then one row for each package, sorted by name, then the listings.
 */
#pragma once

#include "ledger.h"

struct snapshot {
	const char *start;
	const char *commit; /* "" for a repository without commits */
	const char *hash;   /* of the log's last entry; "" if it has none */
	const char *rows;
	const char *listings;
	const char *end;
};

struct snapshot_row {
	const char *name;
	const char *version; /* the latest; "" if all are yanked */
	const char *keywords;
	const char *summary;
};

/* COMMIT may be NULL. Sorts the ledger's names. */
const char *snapshot_format(struct ledger *ledger, const char *commit);

/*
 * Read the header. BYTES must outlive the snapshot. NULL if it is cut, or of another format.
 */
const struct snapshot *snapshot_parse(const char *bytes, size_t len);

/* Returns 0, CELL_NOT_FOUND without a text, or CELL_DATA_LOSS. */
int snapshot_find(const struct snapshot *snapshot, const char *name,
		  struct listing *ret_listing, struct cell_error *err);

/* The rows that have each of WORDS in their name, keywords or summary, in any case. */
struct snapshot_row *snapshot_search(const struct snapshot *snapshot,
				     const struct strings *words, size_t *ret_n);
