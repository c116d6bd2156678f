/*
 * All that txn asks of consensus: leases, and the keys of key.h. Nothing here runs before the
 * first transaction with replicated tables.
 */
#pragma once

#include "decide.h"

#include <cell/internal/list.h>

struct cell_call;
struct txn;

/* Changes of keys, which one task sends until consensus has answered them. */
struct agree_queue {
	struct txn *txn;
	struct list jobs;
	bool is_running;
};

struct agree {
	struct agree_queue proposals, releases;
	uint64_t lease;      /* for new transactions; 0 = none */
	uint64_t granted_ms; /* when it was asked for */
	bool is_granting, is_sweeping;
	bool is_failing; /* that was logged */
};

void agree_init(struct agree *agree, struct txn *txn);
void agree_deinit(struct agree *agree);

/* Queue a DECIDE_PROPOSE or DECIDE_RELEASE. Its end is an event for txn_step(). */
void agree_add(struct agree *agree, const struct decide_effect *effect);
/* Start the tasks for what is queued. */
void agree_run(struct agree *agree);

/* These wait for consensus. They return 0, or CELL_UNAVAILABLE with its text in CALL. */

/* A lease that lasts for a transaction, and for a minute after its commit. */
int agree_lease(struct txn *txn, struct cell_call *call, uint64_t *ret_lease);
/* Abort a transaction of any node, unless it is committed. */
int agree_resolve(struct cell_call *call, const uint8_t *id, uint64_t lease,
		  bool *ret_is_commit);
