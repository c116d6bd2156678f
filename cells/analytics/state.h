/* The state of the cell analytics, and its parts. A function with a call may wait. */
#pragma once

#include "event.h"

#include <analytics_sink.cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/own_topic.h>
#include <ops_erase.cell.h>
#include <ops_metrics.cell.h>

#define ANALYTICS_CELL "analytics"

/* proto/analytics_sink.proto names them, too. */
#define TOPIC          "cell-analytics"
#define GROUP_COUNTS   "counts"
#define GROUP_MIXPANEL "mixpanel"

#define USER_KEY_BYTES 32

struct analytics;

/* One subscriber. */
struct sink {
	/* REFUSALS has a place for each event, and gets the reasons of those that fail for
	 * good. */
	int (*write)(struct analytics *analytics, struct cell_call *call,
		     const struct analytics_batch *batch, const char **refusals);
	struct list waiting;      /* deliveries, the oldest first */
	struct task_lock writing; /* held by the delivery that writes for all */
};

struct analytics {
	struct own_topic topic;
	struct sink counts, mixpanel;
	/* After a failure, Mixpanel gets no request for a while. */
	uint64_t pause_ms, retry_at_ns;
	struct cell_error failure;
	uint64_t n_counted, n_sent, n_refused; /* events */
};

extern const struct analytics_handlers rpc_handlers;
extern const struct analytics_admin_handlers admin_handlers;
extern const struct analytics_sink_handlers sink_handlers;
extern const struct ops_eraser_handlers eraser_handlers;
extern const struct ops_metrics_handlers metrics_handlers;

/* ---- store.c ---- */

/* Its URL is "" if none is set. This creates no table. */
int store_get_mixpanel(struct cell_call *call, struct analytics_mixpanel *ret_mixpanel);
int store_put_mixpanel(struct cell_call *call, const struct analytics_mixpanel *mixpanel);
/* The mesh's key for the hashes of users. The first call makes it. */
int store_get_user_key(struct cell_call *call, uint8_t key[static USER_KEY_BYTES]);

/* ---- counts.c ---- */

int counts_write(struct analytics *analytics, struct cell_call *call,
		 const struct analytics_batch *batch, const char **refusals);
/* Create the table, so that the next two know that there may be events. */
int counts_open(struct cell_call *call);
/* Both give CELL_NOT_FOUND if the mesh never had an event. */
int counts_list(struct cell_call *call, const struct analytics_query *query,
		struct analytics_counts *counts);
int counts_have(struct cell_call *call, const char *program, bool *ret_has);
int counts_drop(struct cell_call *call, const char *program);

/* ---- export.c ---- */

int export_write(struct analytics *analytics, struct cell_call *call,
		 const struct analytics_batch *batch, const char **refusals);
/* Try the address and the login. */
int export_probe(struct cell_call *call, const struct analytics_mixpanel *mixpanel);
