/*
 * Calls by their caller, and HTTP requests by their route: StatsByCaller of proto/ops.proto.
 *
 * A connection remembers the tally of its last method, so most calls cost two additions.
 */
#pragma once

#include "server.h"

#include <ops.cell.h>

/* The calls of one method by one caller that have ended. */
struct tally {
	uint64_t calls, sum_ns;
	uint64_t failed[WIRE_STATUSES];
	const struct method_entry *entry;
	struct tally *next;
};

/* Make conn->tally that of ENTRY. It allocates once for each caller and method. */
void tally_choose(struct connection *conn, const struct method_entry *entry);

static inline void tally_add(struct connection *conn, const struct method_entry *entry,
			     uint64_t took_ns)
{
	if (CELL_UNLIKELY(conn->tallied != entry))
		tally_choose(conn, entry);
	conn->tally->calls++;
	conn->tally->sum_ns += took_ns;
}

/* 0, or an error that CALL has. */
int tally_report(struct cell_call *call, const struct runtime *rt,
		 struct ops_stats_by_caller *out);

/*
 * The instance has drained: give its counts to the cell that serves Intake, if that runs on
 * this node. Waits for a second at most, and keeps CALL's error.
 */
void tally_hand_over(struct cell_call *call, struct runtime *rt);

void tally_free(struct runtime *rt);
