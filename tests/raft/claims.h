/*
 * Raft's invariants, checked from outside the core: on its status, its log, its disk and its
 * messages. A broken one prints the seed and ends the process with status 1.
 */
#pragma once

#include "cluster.h"

void claims_reset(void);
/* The last entry that any member has committed. */
uint64_t claims_committed(void);
uint64_t claims_n_leaders(void);
/* The hash of a log that ends with ENTRY, from the hash of the log BEFORE it. */
uint64_t claims_hash(uint64_t before, const struct consensus_entry *entry);

/* The member's log, with a check on every change. */
struct raft_log claims_watch_log(const struct member *member);
void claims_on_step(struct member *member);
void claims_on_send(const struct member *member, const struct consensus_message *message);
void claims_on_apply(const struct member *member);
/* Right before a snapshot up to INDEX replaces the log. */
void claims_on_snapshot(const struct member *member, uint64_t index);
void claims_on_disk(const struct member *member);
void claims_on_crash(const struct member *member);
