/* Calls that fail by the server's own fault: their marks, their counts, and health. */
#pragma once

#include "server.h"

struct ops_health_report;

/* SERVED's handler has failed with STATUS. Mark and count that, if it is a fault. */
void server_fault_note(struct served *served, int status);

/* Whether SERVED is a delivery that says nothing of this version: see proto/deliver.proto. */
bool server_fault_is_excused(const struct served *served);
/* SERVED has ended with STATUS, which is an error. Count that, if it is excused. */
void server_fault_excuse(struct served *served, int status);
/* The same for the time of its handler, whatever the status. */
void server_fault_excuse_time(struct served *served, uint64_t took_ns);
/* SUM has the times of ENTRY's handler. Take the excused ones out. */
void server_fault_recount_time(const struct method_entry *entry, struct latency *sum);

/*
 * CALLS has ENTRY's calls by status. Move those with a marked error to INTERNAL, and take the
 * excused ones out.
 */
void server_fault_recount(const struct method_entry *entry,
			  uint64_t calls[static WIRE_STATUSES]);

/* Make REPORT unhealthy if a method keeps failing for the web. CALL is the one that asks. */
void server_fault_report(struct cell_call *call, struct ops_health_report *report);
