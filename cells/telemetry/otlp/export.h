/*
 * The export by OTLP; see cell-otlp(7). Each signal has a queue, and a task that sends it
 * through the cell egress. Without settings there is no struct otlp, no task and no timer.
 */
#pragma once

#include "queue.h"

#include <cell/server.h>

struct telemetry;

enum signal { SIGNAL_TRACES, SIGNAL_METRICS, SIGNAL_LOGS, SIGNALS };

struct sender {
	struct otlp *otlp;
	const char *signal; /* NULL: it is not exported */
	struct queue queue;
	struct cell_event news;
	uint64_t in_flight, sent, rejected, retries;
	char trouble[CELL_ERROR_TEXT_MAX];
	char source_trouble[CELL_ERROR_TEXT_MAX]; /* why nothing gets into the queue */
};

struct otlp {
	struct telemetry *telemetry;
	const char *url, *secret, *node;
	uint64_t every_ms, started_ns;
	struct sender senders[SIGNALS];
};

struct sheet;
struct span;

/* Serve Exports, and start the tasks if the environment has settings. Sets TELEMETRY->otlp.
 */
int otlp_open(struct telemetry *telemetry, struct cell_call *call);
/* After cell_close(). Accepts NULL. */
void otlp_close(struct otlp *otlp);

/* Queue a copy of SPAN. It never waits. OTLP may be NULL. */
void otlp_take_span(struct otlp *otlp, const struct span *span);

/* Add the counts as metrics. OTLP may be NULL. */
void otlp_figures(const struct otlp *otlp, struct sheet *sheet);

/* The task of a struct sender. */
void sender_run(struct cell_call *call, void *userdata);
/* Call it after adding to the queue. */
void sender_wake(struct sender *sender);
/* Set SLOT, one of the sender's two troubles, to TEXT. It updates the health, and logs. */
void sender_report(struct cell_call *call, struct sender *sender, char *slot,
		   const char *text);

/* Keep the task's calls out of traces, or each export would cause the next. */
void task_leave_traces(struct cell_call *call);
