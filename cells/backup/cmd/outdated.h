/*
 * After `cell restore --to`, local state is older than the rest. Its waiting work may have
 * been done since, so the owner must decide about it. All functions block.
 */
#pragma once

#include "backup.h"

/* Tell the node in STATEDIR of the restored moment; see <cell/internal/replayed.h>. */
int outdated_tell(struct command *command, const char *statedir, uint64_t moment_ms,
		  uint64_t skipped_ms);

/* Let all entries of the running node's local outboxes fail. No program runs yet. */
int outdated_fail_entries(struct command *command, const char *statedir);
