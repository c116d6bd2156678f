/* What gossip.c and puller.c share. */
#pragma once

#include "exchange.h"
#include "gossip.h"

#include <cell/internal/condition.h>

/* A pull that finds no news ends after this time. */
#define GOSSIP_WAIT_MS 60000

struct gossip {
	struct context *context;
	struct database *db; /* NULL until it is needed */
	struct stamper *stamper;
	struct task_lock opening;
	struct condition changed; /* a transaction has ended, or a copy */
	struct condition called;  /* a node that did not answer has called */
	struct cell_event review; /* tables or nodes may be others */
	struct list pullers;
	struct trouble alone;
};

/* The ledger of TABLE in VIEW, now, for CALL. */
struct ledger gossip_ledger(const struct gossip *gossip, struct cell_call *call,
			    const struct view *view, const struct catalog_table *table);

/* Keep one puller for each table and trusted node, until CALL is cancelled. A task. */
void pullers_keep(struct cell_call *call, void *gossip);
/* NODE has called. */
void pullers_notice(struct gossip *gossip, const char *node);
