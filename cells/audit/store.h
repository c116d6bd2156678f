/* The chain in raft tables. Each function waits, and returns 0 or an error in CALL. */
#pragma once

#include "chain.h"

#define AUDIT_CELL "audit"

/* An entry on its way into the chain. */
struct entry {
	uint64_t origin, number;
	uint32_t retention_s;
	struct cell_bytes bytes;
};

/* CELL_NOT_FOUND if the mesh has no chain. All other functions create it. */
int store_probe(struct cell_call *call);

/* Add those of N ENTRIES that the chain lacks, in one commit. *DUE sinks to their first
 * expiry. */
int store_append(struct cell_call *call, const struct chain_signer *signer,
		 const struct entry *entries, size_t n, cell_time *due);

int store_read(struct cell_call *call, const struct audit_range *range,
	       struct audit_page *ret_page);

/* Remove some of the entries that have expired. *DUE sinks to the time for the next call. */
int store_expire(struct cell_call *call, cell_time *due);
