/* A rate limit in the store: its window, and the carries of nodes. Both functions wait. */
#pragma once

#include <cell/call.h>

struct limit_draw;

/* Where one draw reads and writes. */
struct window_place {
	const char *name;
	uint64_t ticket;   /* of the own carry */
	uint64_t modified; /* the window's revision, as it was read */
};

/* All carries that a coord writes within a short time share a lease. Zero it to begin. */
struct carry_lease {
	uint64_t id;
	uint64_t stale_ns; /* monotonic: from then on it may end before a carry's permits */
};

/* Another node changed it first, or a lease has ended. */
enum { WINDOW_CHANGED = 1 };

/* Random, 1 to 2^63 - 1. */
uint64_t window_new_id(void);

/* Fill in what DRAW has of the store. */
int window_read(struct cell_call *call, struct window_place *place, struct limit_draw *draw);
/* Store what DRAW plans. Returns 0, WINDOW_CHANGED, or an error of store.h. */
int window_write(struct cell_call *call, const struct window_place *place,
		 struct limit_draw *draw, struct carry_lease *lease);
