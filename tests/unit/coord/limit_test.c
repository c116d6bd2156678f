/* Three nodes share a rate limit. Their clocks are hours apart. */
#include "coord/limit.h"

#include "test.h"

#define NODES 3

struct world {
	uint32_t count;
	struct limit nodes[NODES];
	struct coord_window stored;
	uint64_t now_ms, opened_ms;
	unsigned reads, writes;
};

static void draw(struct world *world, struct limit *limit, uint64_t now_ms)
{
	struct coord_window window = world->stored;
	uint32_t n = limit_plan(limit, &window, now_ms);

	if (!window.id) {
		ck_assert(!world->stored.id || world->now_ms - world->opened_ms >= 1000);
		window.id = world->stored.id + 1;
		world->opened_ms = world->now_ms;
	}
	world->reads++;
	if (n) {
		world->writes++;
		world->stored = window;
	}
	limit_drawn(limit, window.id, n, now_ms);
}

static bool call(struct world *world, unsigned node)
{
	uint64_t now_ms = world->now_ms + node * 3600000ull;
	struct limit *limit = &world->nodes[node];
	enum limit_verdict verdict;

	limit->count = world->count;
	limit->period_ms = 1000;
	while ((verdict = limit_take(limit, now_ms)) == LIMIT_DRAW)
		draw(world, limit, now_ms);
	return verdict == LIMIT_ADMIT;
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

TEST(draws_single_permits_at_a_low_rate)
{
	struct world world = { .count = 100 };

	for (; world.now_ms < 1000; world.now_ms += 200)
		ck_assert(call(&world, 0));
	ck_assert_uint_eq(world.stored.taken, 5);
}

TEST(refuses_when_the_limit_was_lowered_below_what_is_taken)
{
	ck_assert(
		!call(&(struct world){ .count = 5, .stored = { .id = 1, .taken = 50 } }, 0));
}
