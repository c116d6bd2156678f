#include "limit.h"

#include <sys/param.h>

/* A node draws at most this part of what is left, so that others get some. */
#define SHARE 4
/* A used-up window is read again this often: others may give back, or open the next one. */
#define RECHECK_MS 25

static void see(struct limit *limit, uint64_t window, uint64_t now_ms)
{
	if (window != limit->window)
		limit->seen_ms = now_ms;
	limit->window = window;
}

uint64_t limit_left_ms(const struct limit *limit, uint64_t now_ms)
{
	uint64_t end_ms = limit->seen_ms + limit->period_ms;

	return limit->window && now_ms < end_ms ? end_ms - now_ms : 0;
}

enum limit_verdict limit_take(struct limit *limit, uint64_t now_ms)
{
	if (!limit_left_ms(limit, now_ms)) {
		limit->permits = 0;
		return LIMIT_DRAW;
	}
	if (limit->permits) {
		limit->permits--;
		return LIMIT_ADMIT;
	}
	return !limit->batch && now_ms - limit->drawn_ms < RECHECK_MS ? LIMIT_REFUSE
								      : LIMIT_DRAW;
}

uint32_t limit_plan(struct limit *limit, struct coord_window *window, uint64_t now_ms)
{
	/* What the last batch's pace would use in LIMIT_IDLE_MS, and at most twice that
	 * batch. */
	uint64_t lasted_ms = MAX(now_ms - limit->drawn_ms, LIMIT_IDLE_MS / 2);
	uint64_t wanted = MAX((uint64_t)limit->batch * LIMIT_IDLE_MS / lasted_ms, 1);
	uint64_t left;
	uint32_t n;

	see(limit, window->id, now_ms);
	if (!limit_left_ms(limit, now_ms))
		*window = (struct coord_window){ 0 };
	window->limit = limit->count;
	window->period_ms = limit->period_ms;
	left = limit->count - MIN(window->taken, limit->count);
	n = (uint32_t)MIN(wanted, (left + SHARE - 1) / SHARE);
	window->taken += n;
	return n;
}

void limit_drawn(struct limit *limit, uint64_t window, uint32_t n, uint64_t now_ms)
{
	see(limit, window, now_ms);
	limit->permits = limit->batch = n;
	limit->drawn_ms = now_ms;
}
