/*
 * Whether the owner of a named log on this node is there: it follows the log, and it reads
 * what it is sent. Only such an owner can serve beside the leader.
 */
#pragma once

#include "group/group.h"

/* One call of Logs.Follow. */
struct attendant {
	struct list node;
	struct cell_call *call;
	uint64_t index;    /* it was told all up to here */
	uint64_t sent;     /* to its connection, as of an earlier look */
	unsigned n_misses; /* looks in a row at which it had not read that */
	bool must_probe;   /* it needs a batch, to show that it reads */
};

struct attendance {
	struct list all;
	unsigned n_resting; /* looks until the owner takes leads that others want to shed */
};

/* Between two calls of attendance_look(). */
#define ATTENDANCE_LOOK_MS 500

void attendance_join(struct attendance *attendance, struct attendant *attendant);
/* The owner has given the lead away, and shall not get it back soon. */
void attendance_rest(struct attendance *attendance);

/* *ret_index: how far it has followed. */
enum consensus_owner attendance_state(const struct attendance *attendance,
				      uint64_t *ret_index);

/* *PROBED is the instance that this round has probed last, or 0: one probe serves all its
 * logs. */
void attendance_look(struct attendance *attendance, uint64_t *probed);
