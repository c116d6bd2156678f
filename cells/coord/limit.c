#include "limit.h"

/* A node draws ahead at most this part of what is left, so that others get some. */
#define SHARE 4
/* But this part of the limit is not too much: the last permits would need many draws. */
#define SHARE_OF_LIMIT 16
/* A window is ample if it has so many batches left, also after they have been stretched. */
#define AMPLE_BATCHES 16
#define STRETCH_MAX   8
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

static struct coord_drawn lend(struct limit *limit, uint64_t wanted, uint64_t arrived_ns,
			       uint64_t now_ns)
{
	uint64_t until_ns = MIN(limit->until_ns, now_ns + limit->stretch * LIMIT_AHEAD_NS);
	uint32_t n = (uint32_t)MIN(wanted * limit->stretch, limit->permits);

	if (!n || until_ns <= now_ns)
		return (struct coord_drawn){ 0 };
	limit->permits -= n;
	limit->lent += n;
	limit->lent_until_ns = MAX(limit->lent_until_ns, until_ns);
	return (struct coord_drawn){
		.loan = limit->loan,
		.lent = n,
		.valid_ns = until_ns - arrived_ns,
		.renewable = limit->is_ample,
	};
}

bool limit_take(struct limit *limit, const struct coord_draw_request *request,
		uint64_t arrived_ns, uint64_t now_ns, struct coord_drawn *ret_drawn)
{
	uint64_t recheck_ns =
		MIN(limit->drawn_ns + RECHECK_NS, now_ns + limit_left_ns(limit, now_ns));

	/* A renewal can wait for a draw, whose permits last longest. */
	if (request->renews) {
		if (limit->planned_ns < arrived_ns)
			return false;
		*ret_drawn = lend(limit, request->wanted, arrived_ns, now_ns);
		return true;
	}
	if (limit->permits && arrived_ns <= limit->until_ns) {
		limit->permits--;
		*ret_drawn = lend(limit, request->wanted - 1, arrived_ns, now_ns);
		ret_drawn->admitted = true;
		limit->used += 1 + ret_drawn->lent;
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

/* Until when any permit that was drawn may be used. */
static uint64_t last_use_ns(const struct limit *limit)
{
	return MAX(limit->until_ns, limit->lent_until_ns);
}

bool limit_is_in_use(const struct limit *limit)
{
	return limit->permits || limit->unused || limit->has_carry;
}

bool limit_wants_draw(const struct limit *limit, uint64_t now_ns)
{
	return limit_is_in_use(limit) && now_ns > last_use_ns(limit);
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

/* A node that has lost the window has also forgotten its loans. */
static void plan_opening(const struct limit *limit, struct limit_draw *draw)
{
	uint64_t carried = draw->other_carries;

	if (!limit->window || draw->planned_ns <= last_use_ns(limit))
		carried += draw->own_carry;
	draw->opens = true;
	draw->window = (struct coord_window){ .taken = (uint32_t)MIN(carried, limit->count) };
}

static uint32_t left_of(const struct limit *limit, const struct coord_window *window)
{
	return limit->count - MIN(window->taken, limit->count);
}

static uint64_t demand(const struct limit *limit, const struct limit_draw *draw)
{
	uint64_t lasted_ns = draw->planned_ns - limit->drawn_ns;
	uint64_t at_pace = batch_size(0, limit->used, lasted_ns, LIMIT_AHEAD_NS);

	if (!draw->wanted || limit->count <= LIMIT_EXACT_MAX)
		return 0;
	/* At least the loans that are asked for, and the next ones. */
	return MAX(at_pace, 2 * draw->wanted - draw->waiting);
}

static void plan_batch(const struct limit *limit, struct limit_draw *draw)
{
	uint64_t left = left_of(limit, &draw->window);
	uint64_t share = MIN(left, MAX(left / SHARE, limit->count / SHARE_OF_LIMIT));
	uint64_t wanted = demand(limit, draw);
	uint64_t stretch = wanted > 1 ? left / wanted / AMPLE_BATCHES : 0;

	draw->is_ample = stretch > 0;
	draw->stretch = (uint32_t)MIN(MAX(stretch, 1), STRETCH_MAX);
	wanted *= draw->stretch;
	/* It adds to what the node has, but at least one permit, which renews them all. */
	if (wanted && !draw->opens)
		wanted -= MIN(limit->permits, wanted - 1);
	draw->drawn = (uint32_t)MAX(MIN(wanted, share), MIN(draw->waiting, left));
	draw->is_ahead = draw->drawn > draw->waiting;
}

/*
 * Permits for calls that waited need no carry: the window was current while they did. Others
 * last at most a period, so only one more window has to count them.
 */
static uint64_t plan_until_ns(const struct limit *limit, const struct limit_draw *draw)
{
	uint64_t until_ns = draw->planned_ns + MIN(LIMIT_LIFE_NS, limit->period_ms * MS_NS);

	if (!draw->is_ahead)
		return draw->planned_ns;
	if (!draw->is_ample && !draw->opens)
		until_ns = MIN(until_ns, end_ns(limit));
	return until_ns - 1;
}

static uint32_t plan_carry(const struct limit *limit, const struct limit_draw *draw)
{
	uint32_t lent = draw->planned_ns <= limit->lent_until_ns ? limit->lent : 0;
	bool ends_in_time = MAX(last_use_ns(limit), draw->until_ns) < end_ns(limit);

	if (draw->opens || (limit->is_opener && ends_in_time))
		return 0;
	return lent + limit->permits + (draw->is_ahead ? draw->drawn : 0);
}

void limit_plan(struct limit *limit, struct limit_draw *draw, uint64_t now_ns)
{
	struct coord_window *window = &draw->window;

	see(limit, window->id, now_ns);
	expire(limit, now_ns);
	draw->planned_ns = now_ns;
	if (draw->wanted && !limit_left_ns(limit, now_ns)) {
		plan_opening(limit, draw);
	} else {
		draw->returned = limit->unused;
		window->taken -= MIN(limit->unused, window->taken);
	}
	plan_batch(limit, draw);
	window->taken += draw->drawn;
	if (draw->opens || draw->drawn) {
		window->limit = limit->count;
		window->period_ms = limit->period_ms;
	}
	draw->until_ns = plan_until_ns(limit, draw);
	draw->carry = plan_carry(limit, draw);
	draw->writes = draw->opens || draw->drawn || draw->returned ||
		       (window->id && draw->carry < draw->own_carry);
}

void limit_drawn(struct limit *limit, const struct limit_draw *draw, uint64_t now_ns)
{
	uint64_t kept_ns = 2 * LIMIT_AHEAD_NS * draw->stretch;

	see(limit, draw->window.id, draw->planned_ns);
	limit->is_opener |= draw->opens;
	limit->is_used_up = !left_of(limit, &draw->window);
	limit->has_carry = draw->carry > 0;
	limit->unused -= draw->returned;
	limit->permits += draw->drawn;
	if (draw->drawn)
		limit->until_ns = MIN(draw->until_ns, now_ns + kept_ns - 1);
	limit->is_ample = draw->is_ample;
	limit->stretch = draw->stretch;
	limit->planned_ns = draw->planned_ns;
	limit->drawn_ns = now_ns;
	limit->used = 0;
}

void limit_failed(struct limit *limit, uint64_t now_ns)
{
	expire(limit, now_ns);
	limit->unused = 0;
	limit->has_carry = false;
}
