/*
 * Reads entries that a named log has committed, beside its follower. It is for the log's
 * owner, on a node that holds the log. Both functions wait.
 */
#pragma once

#include "logs.cell.h"

/* follower_hash() of the entry at INDEX, which is committed. 0 if the log does not have it.
 */
int follower_past_hash(struct cell_call *call, uint64_t log, uint64_t index,
		       uint64_t *ret_hash);

/* It may wait. ENTRY is good until it returns. Its error ends the reading. */
typedef int follower_past_fn(void *userdata, const struct logs_entry *entry);

/* Call FN for each entry after AFTER, up to UNTIL. CELL_OUT_OF_RANGE: some are trimmed. */
int follower_past_read(struct cell_call *call, uint64_t log, uint64_t after, uint64_t until,
		       follower_past_fn *fn, void *userdata);
