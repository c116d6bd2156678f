/* The releases that a resolution has selected, and their file cell.lock. Pure. */
#pragma once

#include "../package/package.h"
#include "../release/release.h"

#define LOCK_FILE     "cell.lock"
#define LOCK_FILE_MAX (16 << 20)

/* One selected release. */
struct pin {
	struct release release;
	const char *index;

	/* Set by resolve(). */
	struct pin **needs; /* the selection for each of release.needs */

	/* Set by source_open(). */
	const char *folder; /* its verified tree; do not write there */
	struct tag tag;
	struct package package;

	/* Set by build_pin(). */
	const char *products;
};

/* After resolve(), each pin comes behind those that it needs. */
struct lock {
	struct pin **pins;
	size_t n;
};

/* "NAME VERSION". */
const char *pin_label(const struct pin *pin);
/* "NAME@VERSION". */
const char *pin_file_name(const struct pin *pin);

/* All that PIN needs, directly or not, in the order of a lock. PIN itself is the last. */
struct lock pin_closure(struct pin *pin);

/* The pin of NAME that is compatible with VERSION, or any of NAME if that is NULL; or NULL.
 */
struct pin *lock_find(const struct lock *lock, const char *name, const char *version);

/* The pin with the name, version and index of LIKE, or NULL. */
struct pin *lock_find_same(const struct lock *lock, const struct pin *like);

/* A copy, sorted by name and version. */
struct lock lock_sorted(const struct lock *lock);

const char *lock_encode(const struct lock *lock);

/*
 * PATH is for messages. Returns 0, CELL_INVALID_ARGUMENT with "path:line: what", or
 * CELL_FAILED_PRECONDITION for another version of the format.
 */
int lock_decode(const char *text, size_t len, const char *path, struct lock *ret,
		struct cell_error *err);
