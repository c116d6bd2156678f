/*
 * One node's share of a rate limit.
 *
 * The store has the current window and how many of its permits are taken. A node draws
 * permits in batches that grow with its demand, and lends them to its processes. It may open
 * the next window when it has known the current one for a whole period, so no two clocks are
 * ever compared.
 *
 * Only the node that opened a window knows when it ends. Any other may still use permits
 * after that. So may the opener while the limit is far, so that no call has to wait for the
 * next window. Such a node stores how many permits it has, as its carry, and the next window
 * begins with all carries taken.
 */
#pragma once

#include "client/stock.h"

/* A node draws the permits of so much time, and lends them for so long, unless stretched. */
#define LIMIT_AHEAD_NS (100 * MS_NS)
/* No permit is used later than this after its draw was planned. A carry must last as long. */
#define LIMIT_LIFE_NS (800 * MS_NS)
/* Limits up to this get permits only for calls that wait, so none is ever unused. */
#define LIMIT_EXACT_MAX 20

/* Set the first three, zero the rest. Times are of one monotonic clock. */
struct limit {
	uint32_t count, period_ms;
	uint64_t loan; /* random at first; then another for each window */

	uint64_t window;  /* the id of the last one seen */
	uint64_t seen_ns; /* when that was first seen */
	bool is_opener, is_used_up, has_carry;

	uint32_t permits;  /* drawn, and neither used nor lent */
	uint64_t until_ns; /* they are for calls that arrive by then */
	uint32_t lent;     /* in loans that have not been ended */
	uint64_t lent_until_ns;
	uint32_t unused; /* to give back to the window */

	/* Of the last draw: */
	bool is_ample;
	uint32_t stretch;
	uint64_t planned_ns, drawn_ns;
	uint32_t used; /* since then, without renewals */
};

/* Answer REQUEST, which wants permits: all of *RET_DRAWN but the text. False: draw first. */
bool limit_take(struct limit *limit, const struct coord_draw_request *request,
		uint64_t arrived_ns, uint64_t now_ns, struct coord_drawn *ret_drawn);
/* End the loan that REQUEST names, unless it is of another window or another coord. */
void limit_end_loan(struct limit *limit, const struct coord_draw_request *request);

/* Whether to draw although nobody waits, in order to give back. */
bool limit_wants_draw(const struct limit *limit, uint64_t now_ns);
/* False if only a call can make it want to. */
bool limit_is_in_use(const struct limit *limit);

/* One draw: read the store, plan, write if the plan says so, and tell how it went. */
struct limit_draw {
	/* As the store has them; zero if it has none. */
	struct coord_window window;
	uint32_t own_carry;
	uint64_t other_carries;
	/* The calls that wait, and the permits that they and renewals want together. */
	uint32_t waiting;
	uint64_t wanted;

	/* The plan. It also changes WINDOW. */
	bool writes; /* WINDOW and CARRY, unless the window has changed since it was read */
	bool opens;  /* WINDOW needs a new id, and a lease */
	uint32_t carry;
	uint32_t drawn, returned;
	bool is_ample;    /* the window has so many permits left that nobody misses these */
	uint32_t stretch; /* then a factor on the size and time of the batch and its loans */
	bool is_ahead;    /* of the calls that wait */
	uint64_t planned_ns, until_ns;
};

void limit_plan(struct limit *limit, struct limit_draw *draw, uint64_t now_ns);
/* After a lost race, call neither of these, and begin again. */
void limit_drawn(struct limit *limit, const struct limit_draw *draw, uint64_t now_ns);
/* The store did not answer. Unused permits are lost, which is on the safe side. */
void limit_failed(struct limit *limit, uint64_t now_ns);

/* Until the window ends, at most. */
uint64_t limit_left_ns(const struct limit *limit, uint64_t now_ns);
