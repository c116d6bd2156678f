/*
 * Three nodes share a rate limit, each with one process. Their clocks are hours apart, and
 * the store answers at once. tests/sim/limit_test.c adds delays and faults.
 */
#include "coord/limit.h"

#include "test.h"

#define NODES 3

struct world {
	uint32_t count;
	struct limit nodes[NODES];
	struct stock stocks[NODES];
	struct coord_window stored;
	uint32_t carries[NODES];
	uint64_t now_ms, opened_ms;
	unsigned reads, writes, requests, waits;
};

static uint64_t clock_of(const struct world *world, unsigned node)
{
	return (world->now_ms + (node + 1) * 3600000ull) * MS_NS;
}

static void draw(struct world *world, unsigned node, struct coord_draw_request request)
{
	struct limit_draw it = { .window = world->stored,
				 .own_carry = world->carries[node],
				 .waiting = request.wanted && !request.renews,
				 .wanted = request.wanted };

	for (unsigned i = 0; i < NODES; i++)
		it.other_carries += i == node ? 0 : world->carries[i];
	limit_plan(&world->nodes[node], &it, clock_of(world, node));
	if (it.opens) {
		ck_assert(!world->stored.id || world->now_ms - world->opened_ms >= 1000);
		it.window.id = world->stored.id + 1;
		world->opened_ms = world->now_ms;
	}
	world->reads++;
	if (it.writes) {
		world->writes++;
		world->stored = it.window;
		world->carries[node] = it.carry;
	}
	limit_drawn(&world->nodes[node], &it, clock_of(world, node));
}

static void tend(struct world *world, unsigned node)
{
	if (limit_wants_draw(&world->nodes[node], clock_of(world, node)))
		draw(world, node, (struct coord_draw_request){ 0 });
}

/* What coord answers. */
static struct coord_drawn ask(struct world *world, unsigned node,
			      struct coord_draw_request request)
{
	uint64_t now_ns = clock_of(world, node);
	struct limit *limit = &world->nodes[node];
	struct coord_drawn drawn;

	limit->count = limit->count ?: world->count;
	limit->period_ms = 1000;
	world->requests++;
	world->waits += !request.renews;
	limit_end_loan(limit, &request);
	while (!limit_take(limit, &request, now_ns, now_ns, &drawn))
		draw(world, node, request);
	tend(world, node);
	return drawn;
}

static void renew(struct world *world, unsigned node, uint64_t now_ns)
{
	struct stock *stock = &world->stocks[node];
	struct coord_draw_request request = { .renews = true };
	struct coord_drawn drawn;

	stock_ask(stock, &request, now_ns);
	drawn = ask(world, node, request);
	if (!drawn.lent)
		return;
	stock_end_loan(stock, &request);
	limit_end_loan(&world->nodes[node], &request);
	stock_fill(stock, &drawn, now_ns, now_ns);
}

static bool call(struct world *world, unsigned node)
{
	uint64_t now_ns = clock_of(world, node);
	struct stock *stock = &world->stocks[node];
	enum stock_verdict verdict = stock_take(stock, now_ns);
	struct coord_draw_request request = { 0 };
	struct coord_drawn drawn;

	if (verdict == STOCK_ADMIT && stock_wants_renewal(stock, now_ns))
		renew(world, node, now_ns);
	if (verdict != STOCK_DRAW)
		return verdict == STOCK_ADMIT;
	stock_end_loan(stock, &request);
	stock_ask(stock, &request, now_ns);
	drawn = ask(world, node, request);
	stock_fill(stock, &drawn, now_ns, now_ns);
	return drawn.admitted;
}

static unsigned burst(struct world *world, unsigned node, unsigned n)
{
	unsigned admitted = 0;

	while (n--)
		admitted += call(world, node);
	return admitted;
}

/* For ten periods, N calls each GAP_MS, to the nodes in turn. Returns those admitted. */
static unsigned offer(struct world *world, unsigned n, unsigned gap_ms)
{
	unsigned admitted = 0, turn = 0;

	for (; world->now_ms < 10000; world->now_ms += gap_ms)
		for (unsigned i = 0; i < n; i++)
			admitted += call(world, turn++ % NODES);
	return admitted;
}

/* The process gives its loan back, and later the node does. */
static void rest(struct world *world, unsigned node)
{
	struct coord_draw_request request;

	stock_end_loan(&world->stocks[node], &request);
	limit_end_loan(&world->nodes[node], &request);
	world->now_ms += 850;
	tend(world, node);
}

TEST(admits_exactly_the_limit_under_overload)
{
	ck_assert_uint_eq(offer(&(struct world){ .count = 100 }, 30, 1), 1000);
	ck_assert_uint_eq(offer(&(struct world){ .count = 1 }, 30, 1), 10);
}

TEST(refuses_nothing_well_below_the_limit)
{
	ck_assert_uint_eq(offer(&(struct world){ .count = 100 }, 1, 12), 834);
}

TEST(writes_less_than_once_in_500_calls_at_a_high_rate)
{
	struct world world = { .count = 100000 };

	ck_assert_uint_eq(offer(&world, 150, 1), 1000000);
	ck_assert_uint_lt(world.writes, 2000);
	ck_assert_uint_lt(world.reads, 3000);
}

TEST(a_busy_process_seldom_asks_and_only_its_first_calls_wait)
{
	struct world world = { .count = 1000000000 };

	for (; world.now_ms < 10000; world.now_ms++)
		ck_assert_uint_eq(burst(&world, 0, 100), 100);
	ck_assert_uint_lt(world.requests, 80);
	ck_assert_uint_lt(world.waits, 6);
}

TEST(bursts_do_not_make_calls_wait)
{
	struct world world = { .count = 1000000000 };

	for (; world.now_ms < 10000; world.now_ms++)
		(void)burst(&world, 0, world.now_ms % 1500 < 500 ? 200 : 10);
	ck_assert_uint_lt(world.waits, 6);
}

TEST(a_refused_process_asks_each_25_ms_and_when_the_window_ends)
{
	struct world world = { .count = 5 };

	ck_assert_uint_eq(burst(&world, 0, 5), 5);
	for (world.now_ms = 10; world.now_ms < 1000; world.now_ms++)
		ck_assert_uint_eq(burst(&world, 0, 10), 0);
	ck_assert_uint_le(world.requests, 5 + 41);
	ck_assert_uint_eq(world.writes, 5);
	ck_assert(call(&world, 0));
}

TEST(draws_single_permits_at_a_low_rate)
{
	struct world world = { .count = 100 };

	for (; world.now_ms < 1000; world.now_ms += 200)
		ck_assert(call(&world, 0));
	ck_assert_uint_eq(world.stored.taken, 5);
}

TEST(a_small_limit_is_never_drawn_ahead)
{
	struct world world = { .count = LIMIT_EXACT_MAX };

	for (unsigned i = 1; i <= LIMIT_EXACT_MAX; i++) {
		ck_assert(call(&world, i / 8));
		ck_assert_uint_eq(world.stored.taken, i);
	}
	ck_assert(!call(&world, 0));
}

TEST(unused_permits_return_and_then_nothing_is_left_to_do)
{
	struct world world = { .count = 1000 };

	for (unsigned node = 0; node < 2; node++) {
		ck_assert_uint_eq(burst(&world, node, 100), 100);
		ck_assert_uint_gt(world.stocks[node].permits, 0);
		rest(&world, node);
		ck_assert(!limit_is_in_use(&world.nodes[node]));
	}
	ck_assert_uint_eq(world.stored.taken, 200);
	ck_assert_uint_eq(world.carries[1], 0);
	ck_assert_uint_eq(burst(&world, 2, 1000), 800);
}

TEST(a_slow_process_does_not_keep_what_a_burst_drew)
{
	struct world world = { .count = 1000 };

	ck_assert_uint_eq(burst(&world, 0, 100), 100);
	for (unsigned i = 0; i < 10; i++) {
		world.now_ms += 90;
		ck_assert(call(&world, 0));
	}
	ck_assert_uint_le(world.stored.taken, 112);
}

TEST(a_loan_ends_with_its_window_and_does_not_return_to_the_next)
{
	struct world world = { .count = 1000 };

	ck_assert(call(&world, 0));
	world.now_ms = 990;
	ck_assert_uint_eq(burst(&world, 0, 100), 100);
	ck_assert_uint_gt(world.stocks[0].permits, 0);
	world.now_ms = 1000;
	while (ask(&world, 0, (struct coord_draw_request){ .wanted = 1 }).admitted)
		;
	ck_assert_uint_eq(burst(&world, 0, 100), 0);
}

TEST(a_late_reply_brings_no_permits)
{
	struct stock stock = { 0 };

	stock_fill(&stock,
		   &(struct coord_drawn){
			   .admitted = true, .lent = 9, .valid_ns = 100 * MS_NS },
		   0, 100 * MS_NS);
	ck_assert_int_eq(stock_take(&stock, 100 * MS_NS), STOCK_DRAW);
}

TEST(the_next_window_counts_what_a_node_may_still_use)
{
	struct world world = { .count = 1000 };
	unsigned admitted;

	ck_assert(call(&world, 0));
	world.now_ms = 990;
	ck_assert_uint_eq(burst(&world, 1, 100), 100);
	world.now_ms = 1000;
	admitted = burst(&world, 0, 2000);
	ck_assert_uint_lt(admitted, 1000);
	ck_assert_uint_le(admitted + burst(&world, 1, 2000), 1000);
}

TEST(a_restarted_coord_takes_no_loan_back)
{
	struct world world = { .count = 100000 };
	uint32_t lent;

	ck_assert_uint_eq(burst(&world, 0, 100), 100);
	world.nodes[0] = (struct limit){ .loan = 1234 };
	lent = ask(&world, 0, (struct coord_draw_request){ .wanted = 20000 }).lent;
	ck_assert_uint_ge(lent, world.stocks[0].lent);
	rest(&world, 0);
	ck_assert_uint_eq(world.nodes[0].lent, lent);
}

TEST(each_of_two_limits_of_one_name_counts_the_calls_of_both)
{
	struct world world = { .count = 1000, .nodes[1].count = 5 };

	ck_assert_uint_eq(burst(&world, 1, 3), 3);
	ck_assert_uint_eq(burst(&world, 0, 2000), 997);
	ck_assert(!call(&world, 1));
	ck_assert_uint_eq(world.stored.limit, 1000);
}

TEST(refuses_when_the_limit_was_lowered_below_what_is_taken)
{
	ck_assert(
		!call(&(struct world){ .count = 5, .stored = { .id = 1, .taken = 50 } }, 0));
}
