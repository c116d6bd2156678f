/* The state of the cell mail, and its parts. A function with a call may wait. */
#pragma once

#include "places.h"
#include "store.h"

#include <cell/internal/due_worker.h>
#include <cell/internal/list.h>
#include <cell/server.h>
#include <ops_checks.cell.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>

struct mailer {
	struct cell_call *root;
	struct store store;
	struct due_queue queue;
	bool is_started; /* the tasks of the queue run */
	bool is_draining;
	struct cell_event wake; /* the queue needs a look */
	struct list deliveries;
	struct places places;
	bool has_stalled; /* at the last look, stalled attempts kept a mail waiting */
	bool yields;      /* another node has won the last claim; see YIELD_MS in queue.c */
	uint64_t health_at_ns; /* no look updates the health before */
	size_t n_connections;
	struct cell_error claim_trouble; /* why the last attempt could not begin */
	uint64_t n_attempts;
	struct list password_watches; /* of health.c */
};

extern const struct mail_handlers mailer_rpc;
extern const struct mail_admin_handlers mailer_admin;
extern const struct ops_eraser_handlers mailer_eraser;
extern const struct ops_checks_handlers mailer_checks;
extern const struct ops_metrics_handlers mailer_metrics;

/* ---- queue.c ---- */

void queue_init(struct mailer *mailer);
/* Work on the queue if this node has done so before. Never waits. */
int queue_resume(struct mailer *mailer);
/* Open the store, and work on the queue from now on, also after a restart of the node. */
int queue_open(struct mailer *mailer, struct cell_call *call);
/* The same, but CELL_NOT_FOUND if the mesh has never had a mail or a setting. */
int queue_open_existing(struct mailer *mailer, struct cell_call *call);

/* ---- delivery.c ---- */

/* The password of SERVER, in CALL; "" if it has none. */
int delivery_password(struct cell_call *call, const struct mail_server *server,
		      const char **ret_password);
/* Begin an attempt in a task, unless one for the same recipient runs. Never waits. */
int delivery_start(struct mailer *mailer, struct cell_call *call,
		   const struct mail_summary *summary);
/* Renew the leases that need it, and lower *NEXT to the next renewal or change of a place. */
void deliveries_renew(struct mailer *mailer, struct cell_call *call, cell_time *next);

/* ---- urgent.c ---- */

/* The handler of SendNow. */
int urgent_send(struct cell_call *call, void *mailer, const struct mail_urgent *in);

/* ---- health.c ---- */

/* Set the cell's health by the mails and the settings. */
int health_update(struct mailer *mailer, struct cell_call *call);
