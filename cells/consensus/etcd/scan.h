/* Reads a span as of one revision, page by page: etcd limits answers by keys, not by bytes.
 */
#pragma once

#include "job.h"

/* Keys in the first page, while their size is unknown. */
#define SCAN_FIRST_PAGE 32

/* Set the first fields, zero the rest, and end with scan_deinit(). */
struct scan {
	struct job *job;
	struct etcd_span span;
	uint64_t revision; /* 0 = the latest; the first page then sets it */
	uint64_t wanted;   /* a hint: the caller stops after so many; 0 = unknown */
	bool keys_only, stale;
	bool needs_leases; /* also with KEYS_ONLY */

	int error; /* why scan_next() returned false; CELL_ABORTED if compaction overtook it
		    */
	struct cell_arena arena;
	struct etcd_range_reply page;
	size_t at;
};

/* The next pair, good until the next call. False at the end, or after an error. */
bool scan_next(struct scan *scan, struct kv_pair *ret_pair);
/* After scan_next(): whether another pair follows. */
bool scan_has_more(const struct scan *scan);
void scan_deinit(struct scan *scan);
