/*
 * One node's share of a rate limit.
 *
 * The store has the current window and how many of its permits are taken. A node draws
 * permits in batches that grow with its demand. It may open the next window when it has known
 * the current one for a whole period, so no two clocks are ever compared.
 */
#pragma once

#include "coord.cell.h"

/* A node without calls for this long gives its permits back. */
#define LIMIT_IDLE_MS 100

/* Set the first two, zero the rest. Times are of one monotonic clock. */
struct limit {
	uint32_t count, period_ms;
	uint64_t window;  /* the id of the last one seen */
	uint64_t seen_ms; /* when that was first seen */
	uint32_t permits; /* drawn from it, and not used */
	uint32_t batch;   /* of the last draw; 0 = the window was used up */
	uint64_t drawn_ms;
};

enum limit_verdict { LIMIT_ADMIT, LIMIT_REFUSE, LIMIT_DRAW };

/* Decide on one call. After LIMIT_DRAW: plan, store, say drawn, and ask again. */
enum limit_verdict limit_take(struct limit *limit, uint64_t now_ms);

/*
 * Change WINDOW, as the store has it (zeroed if it has none), to what it should have. An id
 * of 0 asks for a new one. Returns the permits that this draws; with 0, nothing is to be
 * stored.
 */
uint32_t limit_plan(struct limit *limit, struct coord_window *window, uint64_t now_ms);
void limit_drawn(struct limit *limit, uint64_t window, uint32_t n, uint64_t now_ms);

/* Until the window ends, at most. */
uint64_t limit_left_ms(const struct limit *limit, uint64_t now_ms);
