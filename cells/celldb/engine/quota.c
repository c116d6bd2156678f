#include "quota.h"

#include <stdatomic.h>

#define PAGE_BYTES 4096
/* Of a key, a checksum and the head of a record. */
#define ENTRY_BYTES 64
/* Of a row's values and its place in a draft. */
#define DRAFT_BYTES 512

static atomic_size_t all_bytes;

/* The store gives a long value whole pages. */
static size_t stored_size(size_t len)
{
	len += ENTRY_BYTES;
	if (len < PAGE_BYTES / 2)
		return len;
	return (len + PAGE_BYTES - 1) / PAGE_BYTES * PAGE_BYTES;
}

/* The draft has the old row, the table the new one, and the log of changes both. */
size_t quota_of_row(size_t len)
{
	return DRAFT_BYTES + len + stored_size(len) + stored_size(2 * len);
}

int quota_take(struct quota *quota, size_t bytes, size_t commit_bytes, struct cell_error *err)
{
	if (commit_bytes <= QUOTA_FREE_BYTES)
		return 0;
	if (commit_bytes > QUOTA_BYTES)
		return cell_fail(err, CELL_RESOURCE_EXHAUSTED,
				 "the rows of this commit need more than %zu MiB of memory; "
				 "nothing was changed: change fewer rows at a time",
				 QUOTA_BYTES >> 20);
	if (atomic_load(&all_bytes) + bytes > QUOTA_BYTES)
		return cell_fail(
			err, CELL_ABORTED,
			"large commits use all of their %zu MiB of memory; try again, "
			"or change fewer rows at a time",
			QUOTA_BYTES >> 20);
	quota_force(quota, bytes);
	return 0;
}

void quota_force(struct quota *quota, size_t bytes)
{
	quota->bytes += bytes;
	atomic_fetch_add(&all_bytes, bytes);
}

void quota_release(struct quota *quota)
{
	if (quota->bytes)
		atomic_fetch_sub(&all_bytes, quota->bytes);
	quota->bytes = 0;
}
