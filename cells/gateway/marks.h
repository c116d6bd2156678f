/*
 * Notices that this node has started from an older copy of its state. See history.h.
 *
 * Over a new link, each end says which mark of the other it has seen last. A node that lacks
 * this mark is older. It stores that, and goes on telling marks: the newer state, if it comes
 * back, lacks those. A mark is on the disk before it is told, so a crash loses none.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The topic of these parcels. No cell can have this name. */
#define MARKS_TOPIC ":mark"

struct cell_call;
struct gateway;
struct trunk;

/* Of one link. */
struct marks_link {
	bool is_checked; /* the other end has said what it has seen */
	bool has_told;   /* it has told a mark of its own */
};

struct marks {
	bool is_on;
	bool has_run; /* the last run of the history is this process's */
	bool has_task;
	bool has_news;   /* the history has changed since the last round */
	uint64_t floor;  /* the highest mark of this node that a member has seen */
	uint64_t due_ms; /* of the next round, by CLOCK_MONOTONIC */
};

/* TRUNK, a member's, is up. */
void marks_ask(struct trunk *trunk);
/* A parcel of MARKS_TOPIC came over TRUNK, a member's. It may set `lost_mark`. */
void marks_take(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* Store the history with a new mark, and tell that. Waits. Returns 0, or an error in CALL. */
int marks_renew(struct gateway *gateway, struct cell_call *call);
/* Start that in a task, if it is due. */
void marks_tick(struct gateway *gateway);
/* The same at the gateway's end, before its links close. Blocks. */
void marks_stop(struct gateway *gateway);
/* End the raised alarm: the present state is the true one. The caller stores the history. */
void marks_accept(struct gateway *gateway);
