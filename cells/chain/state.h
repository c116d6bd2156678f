/* The state of the cell chain, and its parts. A function with a call may wait. */
#pragma once

#include "store.h"

#include <cell/cell.h>
#include <cell/internal/due_health.h>
#include <cell/internal/due_queue.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/condition.h>
#include <cell/internal/manifest.h>
#include <ops_checks.cell.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>

struct chains {
	struct cell_call *root;
	struct store store;
	struct due_queue queue;    /* its hold is read in each round, and before each send */
	bool is_started;           /* the tasks of watch.c run */
	struct cell_error trouble; /* of those */
	/* The last call of a cell that found no account. */
	struct {
		struct cell_error error;
		char use[256]; /* "CELL ACCOUNT CONTRACT" */
		cell_time time;
	} denial;
	struct list workers, waiters;
	uint64_t n_signed, n_raised, n_events;
};

/* How the reading of one contract's events goes. */
struct reader {
	struct list node;
	char contract[CELL_NAME_MAX + 1];
	uint64_t span;      /* blocks in one request for logs */
	struct due_lag lag; /* in blocks */
};

/* The task that works for one account. */
struct worker {
	struct list node;
	struct chains *all;
	char account[CELL_NAME_MAX + 1];
	struct cell_event wake; /* the tables have changed */
	bool has_news;          /* a round is due now */
	cell_time due;          /* of the next round otherwise */
	uint64_t version;       /* of the account after the last round */
	bool is_able;           /* this node has the key, and reaches the server */
	struct cell_error trouble, alert;
	struct cell_error held, overdue; /* of its transactions */
	struct list readers;
	uint64_t head; /* the newest block, and when it was first seen */
	uint64_t head_seen_ns;
	unsigned n_idle_left; /* so many rounds may look only for new events */
};

/* A call that waits for a change of one record. */
struct waiter {
	struct list node;
	const char *id;
	struct cell_event changed;
};

extern const struct chain_api_handlers chains_api;
extern const struct chain_admin_handlers chains_admin;
extern const struct ops_checks_handlers chains_checks;
extern const struct ops_eraser_handlers chains_eraser;
extern const struct ops_metrics_handlers chains_metrics;

/* ---- watch.c ---- */

/* Serve the hold of the queue. Never waits. */
int watch_serve(struct chains *all);
/* Work for the accounts if this node has done so before. Never waits. */
int watch_resume(struct chains *all);
/* Open the store, and work for them from now on, also after a restart of the node. */
int watch_open(struct chains *all, struct cell_call *call);
/* The same, but CELL_NOT_FOUND if the mesh has never had an account. */
int watch_open_existing(struct chains *all, struct cell_call *call);

/* ---- worker.c; these never wait ---- */

/* Have the worker of ACCOUNT read the tables. With HAS_NEWS it also asks the server. */
void worker_wake(struct chains *all, const char *account, bool has_news);
void workers_report_health(struct chains *all);

/* ---- account.c ---- */

int account_set(struct chains *all, struct cell_call *call,
		const struct chain_account *change);
int account_set_contract(struct chains *all, struct cell_call *call,
			 const struct chain_contract_change *change);
/* Give ACCOUNT a copy of its contracts that may be changed, with room for one more. */
int contracts_edit(struct cell_call *call, struct chain_account *account,
		   struct chain_contract **ret_contracts);

/* ---- recover.c; see the verbs `resume` and `skip` in cell-chain(1) ---- */

int recover_resume(struct chains *all, struct cell_call *call, const char *name);
int recover_skip(struct chains *all, struct cell_call *call, const char *name);
