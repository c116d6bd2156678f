/* The state of the cell market. In all its headers, a function with a call may wait. */
#pragma once

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/due_queue.h>
#include <cell/table.h>
#include <market_admin.cell.h>

#define MARKET_CELL "market"
/* Another mesh has so long for an answer that needs no work. */
#define PEER_WAIT_MS 5000

#define CANARY_SLOTS 16

struct market {
	struct cell_call *root;
	const struct cell_table *accounts, *receipts, *unsent, *unsigned_sales;
	const struct cell_table *budgets, *holds;
	struct task_lock catalog_lock;
	bool is_enabled;          /* the tasks of sweep.c run */
	struct cell_event wake;   /* they need to look */
	struct cell_event traded; /* this node has stored a receipt */
	struct due_queue queue;   /* unsent receipts, and expired objects */
	struct list searches;     /* of quotes.c */
	bool has_searched;
	bool are_old_debts_paid;   /* those of prune.c */
	struct cell_error trouble; /* of the last sweep */
	uint64_t n_orders, n_quotes, n_receipts_refused;
	struct seller *sellers; /* of buy/buy.c */
	/* Of catalog.c. */
	uint64_t warned_canaries[CANARY_SLOTS]; /* instances */
	uint64_t canary_check_due_ms;
	/* Of storage/rentals.c. */
	const struct cell_table *space, *rentals;
	struct cell_event rentals_changed;
	struct cell_error rentals_error;
};

/* Serve the hold of the queue. Never waits. */
int market_serve_queue(struct market *market);
/* Start the tasks. From now on the cell starts with its node, so buyers can find it. */
int market_enable(struct market *market, struct cell_call *call);
/* The same, and open the tables. */
int market_open(struct market *market, struct cell_call *call);
/* Start the tasks if this node has done so before. Never waits. */
int market_resume(struct market *market);

/* Other meshes can reach every service of this cell. A handler refuses them with this. */
int market_check_local(struct cell_call *call);
