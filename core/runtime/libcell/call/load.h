/* How calls end, and how busy the instance is: Ops.Load, and the statuses in Ops.Stats. */
#pragma once

#include "server.h"

#include <ops.cell.h>

/* The reply of Ops.Stats as we send it: some messages, one after the other. */
struct full_stats {
	struct ops_stats_report report;
	struct ops_stats_by_status by_status;
	struct ops_stats_by_caller by_caller;
	struct cell_bytes more; /* encoded, from the hooks */
};
extern const struct cell_message_type full_stats_type;

/* SERVED's handler has returned STATUS, but has failed, was cancelled, or was late. */
void load_count_trouble(struct served *served, int status);

uint64_t load_in_flight(const struct method_stats *stats);
/* Add to SUM the handlers' time of all unary methods that count as load. */
void load_add_handler_time(const struct runtime *rt, struct latency *sum);

/* 0, or an error that CALL has. */
int load_by_status(struct cell_call *call, const struct runtime *rt,
		   struct ops_stats_by_status *out);

/* Ops.Load with the reply that we send, and its handler. */
extern const struct cell_method full_load_method;
int load_report(struct cell_call *call, void *self, struct ops_load_report *out);
