/*
 * The memory of SQL that writes. A short request may change many long rows, and the store
 * holds all changed pages until it commits. So all databases of the process share one limit.
 */
#pragma once

#include <cell/error.h>
#include <stddef.h>

/* It leaves an eighth of the manifest's memory for all else. */
#define QUOTA_BYTES ((size_t)896 << 20)
/* A commit that needs less is never refused. */
#define QUOTA_FREE_BYTES ((size_t)256 << 10)

/* The share of one owner, on one thread. A zeroed one is empty. */
struct quota {
	size_t bytes;
};

/* The memory that it takes to change a stored row of LEN bytes. */
size_t quota_of_row(size_t len);

/*
 * Add BYTES for a commit that then needs COMMIT_BYTES in all. Returns 0, CELL_ABORTED if
 * other commits have the memory now, or CELL_RESOURCE_EXHAUSTED if this one can never have
 * it.
 */
int quota_take(struct quota *quota, size_t bytes, size_t commit_bytes,
	       struct cell_error *err);
/* Add BYTES that cannot be refused. */
void quota_force(struct quota *quota, size_t bytes);
void quota_release(struct quota *quota);
