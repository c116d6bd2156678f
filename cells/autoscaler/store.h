/*
 * The wanted state: in memory, and in consensus under DEPLOYMENT_PREFIX. Without a cluster a
 * change is durable once the node's nucleus has taken it. Functions with a call may wait, and
 * need the autoscaler's lock.
 */
#pragma once

#include "autoscaler.h"

/* NULL if CELL was never deployed. */
struct deployment *store_find(const struct store *store, const char *cell);

/* Use KIND from now on, and read the cluster's records if they are not loaded. */
int store_open(struct store *store, struct cell_call *call, enum store_kind kind);

/*
 * Store WANTED, with a generation above its own, unless that is what the store has.
 * CELL_FAILED_PRECONDITION: there is no place for it.
 */
int store_put(struct store *store, struct cell_call *call,
	      const struct deploy_deployment *wanted);

void store_deinit(struct store *store);
