#include "limit.h"

/* A node draws ahead at most this part of what is left, so that others get some. */
#define SHARE 4
/* But this part of the limit is not too much: the last permits would need many draws. */
#define SHARE_OF_LIMIT 16
/*
 * If the window has so many batches left, nobody will miss one. Batches and loans are then
 * STRETCH times as large and as long. One of REFILL_MIN permits is refilled before it runs
 * out.
 */
#define AMPLE_BATCHES 64
#define STRETCH       4
#define REFILL_MIN    16
/* A used-up window is read again this often: others may give back, or open the next one. */
#define RECHECK_NS (25 * MS_NS)

static uint64_t end_ns(const struct limit *limit)
{
	return limit->seen_ns + limit->period_ms * MS_NS;
}

uint64_t limit_left_ns(const struct limit *limit, uint64_t now_ns)
{
	return limit->window && now_ns < end_ns(limit) ? end_ns(limit) - now_ns : 0;
}

/* --- calls ----------------------------------------------------------------------------- */

static struct coord_drawn admit(struct limit *limit, uint32_t wanted, uint64_t arrived_ns,
				uint64_t now_ns)
{
	uint64_t until_ns = MIN(limit->until_ns, now_ns + limit->stretch * LIMIT_AHEAD_NS);
	uint32_t n = 1;

	if (wanted > 1 && until_ns > now_ns)
		n = (uint32_t)MIN((uint64_t)wanted * limit->stretch, limit->permits);
	limit->permits -= n;
	limit->used += n;
	if (n == 1)
		return (struct coord_drawn){ .admitted = true };
	limit->lent += n - 1;
	limit->lent_until_ns = MAX(limit->lent_until_ns, until_ns);
	return (struct coord_drawn){
		.admitted = true,
		.loan = limit->loan,
		.lent = n - 1,
		.valid_ns = until_ns - arrived_ns,
	};
}

bool limit_take(struct limit *limit, uint32_t wanted, uint64_t arrived_ns, uint64_t now_ns,
		struct coord_drawn *ret_drawn)
{
	uint64_t recheck_ns =
		MIN(limit->drawn_ns + RECHECK_NS, now_ns + limit_left_ns(limit, now_ns));

	if (limit->permits && arrived_ns <= limit->until_ns) {
		*ret_drawn = admit(limit, wanted, arrived_ns, now_ns);
		return true;
	}
	if (!limit->is_used_up || limit->permits || limit->unused || now_ns >= recheck_ns)
		return false;
	*ret_drawn = (struct coord_drawn){ .valid_ns = recheck_ns - arrived_ns };
	return true;
}

void limit_end_loan(struct limit *limit, const struct coord_draw_request *request)
{
	if (request->loan != limit->loan || request->lent > limit->lent)
		return;
	limit->lent -= request->lent;
	limit->unused += MIN(request->unused, request->lent);
}

/* --- draws ----------------------------------------------------------------------------- */

static bool wants_refill(const struct limit *limit, uint64_t now_ns)
{
	return limit->permits < limit->refill_below && now_ns <= limit->until_ns;
}

bool limit_is_in_use(const struct limit *limit)
{
	return limit->permits || limit->unused || limit->has_carry;
}

bool limit_wants_draw(const struct limit *limit, uint64_t now_ns)
{
	if (now_ns <= MAX(limit->until_ns, limit->lent_until_ns))
		return wants_refill(limit, now_ns);
	return limit_is_in_use(limit);
}

static void see(struct limit *limit, uint64_t window, uint64_t now_ns)
{
	if (window == limit->window)
		return;
	*limit = (struct limit){
		.count = limit->count,
		.period_ms = limit->period_ms,
		.loan = limit->loan + 1,
		.window = window,
		.seen_ns = now_ns,
		.used = limit->used,
		.drawn_ns = limit->drawn_ns,
	};
}

static void expire(struct limit *limit, uint64_t now_ns)
{
	if (now_ns <= limit->until_ns)
		return;
	limit->unused += limit->permits;
	limit->permits = 0;
}

/* A node's own permits end with the window as it knows it, unless the lease ends first. */
static void plan_opening(const struct limit *limit, struct limit_draw *draw)
{
	uint64_t carried = draw->other_carries + (draw->window.id ? 0 : draw->own_carry);

	draw->opens = true;
	draw->window = (struct coord_window){ .taken = (uint32_t)MIN(carried, limit->count) };
}

static uint32_t left_of(const struct limit *limit, const struct coord_window *window)
{
	return limit->count - MIN(window->taken, limit->count);
}

static void plan_batch(const struct limit *limit, struct limit_draw *draw, uint64_t now_ns)
{
	uint64_t left = left_of(limit, &draw->window);
	uint64_t share = MIN(left, MAX(left / SHARE, limit->count / SHARE_OF_LIMIT));
	uint64_t wanted =
		batch_size(0, limit->used, now_ns - limit->drawn_ns, LIMIT_AHEAD_NS);

	/* The loans of the calls that wait, and the next ones. */
	wanted = MAX(wanted, 2 * draw->wanted - draw->waiting);
	if (limit->count <= LIMIT_EXACT_MAX ||
	    !(draw->waiting || wants_refill(limit, now_ns)))
		wanted = 0;
	draw->stretch = wanted > 1 && wanted <= left / AMPLE_BATCHES ? STRETCH : 1;
	wanted = MIN(wanted * draw->stretch, share);
	draw->drawn = (uint32_t)MAX(wanted, MIN(draw->waiting, left));
}

static uint32_t plan_carry(const struct limit *limit, const struct limit_draw *draw,
			   uint64_t now_ns)
{
	uint32_t lent = now_ns <= limit->lent_until_ns ? limit->lent : 0;

	if (draw->opens || limit->is_opener)
		return 0;
	return lent + limit->permits + (draw->is_ahead ? draw->drawn : 0);
}

void limit_plan(struct limit *limit, struct limit_draw *draw, uint64_t now_ns)
{
	struct coord_window *window = &draw->window;

	see(limit, window->id, now_ns);
	expire(limit, now_ns);
	draw->planned_ns = now_ns;
	if (draw->waiting && !limit_left_ns(limit, now_ns)) {
		plan_opening(limit, draw);
	} else {
		draw->returned = limit->unused;
		window->taken -= MIN(limit->unused, window->taken);
	}
	plan_batch(limit, draw, now_ns);
	window->taken += draw->drawn;
	if (draw->opens || draw->drawn) {
		window->limit = limit->count;
		window->period_ms = limit->period_ms;
	}
	draw->is_ahead = draw->drawn > draw->waiting;
	draw->carry = plan_carry(limit, draw, now_ns);
	draw->writes = draw->opens || draw->drawn || draw->returned ||
		       (window->id && draw->carry < draw->own_carry);
}

/* Permits for calls that waited need no carry: the window was current while they did. */
static uint64_t usable_until_ns(const struct limit *limit, const struct limit_draw *draw,
				uint64_t now_ns)
{
	uint64_t kept_ns = 2 * LIMIT_AHEAD_NS * draw->stretch;
	uint64_t until_ns = MIN(draw->planned_ns + LIMIT_LIFE_NS, now_ns + kept_ns);

	if (!draw->is_ahead)
		return draw->planned_ns;
	return MIN(until_ns, end_ns(limit)) - 1;
}

void limit_drawn(struct limit *limit, const struct limit_draw *draw, uint64_t now_ns)
{
	bool refills = draw->stretch > 1 && draw->drawn >= REFILL_MIN;

	see(limit, draw->window.id, draw->planned_ns);
	limit->is_opener |= draw->opens;
	limit->is_used_up = !left_of(limit, &draw->window);
	limit->has_carry = draw->carry > 0;
	limit->unused -= draw->returned;
	limit->permits += draw->drawn;
	if (draw->drawn) {
		limit->until_ns = usable_until_ns(limit, draw, now_ns);
		limit->stretch = draw->stretch;
	}
	limit->refill_below = refills ? draw->drawn / 3 : 0;
	limit->used = 0;
	limit->drawn_ns = now_ns;
}

void limit_failed(struct limit *limit, uint64_t now_ns)
{
	expire(limit, now_ns);
	limit->unused = limit->refill_below = 0;
	limit->has_carry = false;
}
