/*
 * This cell's part in cell-alert(1): proto/alert.proto. The checks need the rights of the
 * node's owner, which only a command of this cell has. So that command does all the work.
 */
#pragma once

#include "alert.cell.h"

#include <cell/cell.h>
#include <cell/server.h>

struct backups;

struct kept_ledger {
	struct cell_arena arena;
	const struct alert_ledger *ledger; /* NULL: none yet */
};

struct watcher {
	/* watcher.c */
	struct cell_event wake; /* the settings may have changed */
	uint64_t pause_ms;      /* between rounds; 0: there are no alerts */
	uint64_t serial;        /* of the settings */
	uint64_t due_ms;        /* monotonic, as all times here */
	bool is_in_round;
	unsigned n_failed; /* rounds in a row */
	struct cell_error failure;

	/* watcher_ledger.c */
	struct kept_ledger mesh, own;
	uint64_t put_ms;
	bool is_unsaved;

	/* watcher_metrics.c */
	struct cell_arena samples_arena;
	const struct ops_sample_list *samples; /* NULL: none yet */
	uint64_t published_ms, measured_ms;
	bool is_measuring;
};

/* ---- watcher.c ---- */

/* Serve the ledgers and the metrics, and start the task of the rounds. */
int watcher_start(struct backups *self, struct cell_call *call);
void watcher_deinit(struct watcher *watcher);

/* Run `cell alert OPTION`, and wait for its end. */
int watcher_run(const struct backups *self, struct cell_call *call, const char *option);

/* OTHER, which may be NULL, and the trouble of alerts: in CALL, or NULL. Never waits. */
const char *watcher_health(const struct backups *self, struct cell_call *call,
			   const char *other);

/* ---- watcher_ledger.c ---- */

/* A damaged file counts as empty, so alerts are repeated. */
void ledgers_load(struct backups *self, struct cell_call *call);
int ledgers_get(struct cell_call *call, void *self, struct alert_state *out);
int ledger_put(struct cell_call *call, void *self, const struct alert_ledger *in);
int ledger_put_own(struct cell_call *call, void *self, const struct alert_ledger *in);

/* ---- watcher_metrics.c ---- */

int samples_publish(struct cell_call *call, void *self, const struct ops_sample_list *in);
/* It answers with the last results, and lets the checks run again. */
int samples_collect(struct cell_call *call, void *self, struct ops_sample_list *out);
