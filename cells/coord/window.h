/*
 * A rate limit in the store: its window, and the carries of nodes. Both functions wait.
 *
 * Each period of a name has its own window. That is under the key of the name, where older
 * releases look for it. Only if another period has that key, it is under the key of its
 * period. Each write checks that the other key is still the one it read, so no period gets
 * both.
 */
#pragma once

#include "key.h"

#include <cell/call.h>

struct limit_draw;

/* Where one draw reads and writes. */
struct window_place {
	const char *name;
	uint32_t period_ms;
	uint64_t ticket; /* of the own carry */

	/* As it was read: */
	struct key key, other_key;
	uint64_t modified;      /* the revision of KEY, which has the window */
	uint64_t other_created; /* that of OTHER_KEY's creation */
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
