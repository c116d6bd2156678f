/* Whether a recovered database has all commits of a former copy. */
#include "base.h"

#include "celldb/raft/fork.h"
#include "test.h"

#define ORIGIN 77

static struct base base;

static void setup(void)
{
	base_init(&base);
	base_begin(&base);
}

static void teardown(void)
{
	base_end(&base);
	base_deinit(&base);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

static void lead(uint64_t term, uint64_t index)
{
	BASE_OK(&base, fork_note(&base.engine->txn, term, index, &base.err));
}

/* The database as it is now, if its log ends at INDEX. */
static struct replica_head head_at(uint64_t index)
{
	struct replica_fork *fork = cell_arena_alloc(&base.arena, sizeof *fork);

	BASE_OK(&base, fork_read(&base.engine->txn, fork, &base.err));
	return (struct replica_head){ .origin = ORIGIN, .index = index, .fork = fork };
}

static bool contains(struct replica_head now, struct replica_head copy)
{
	return fork_contains(&now, &copy);
}

TEST(elections_are_no_recovery)
{
	const struct replica_head copy = head_at(50);

	lead(2, 10);
	lead(900, 40);
	ck_assert_uint_eq(head_at(60).fork->term, 0);
	ck_assert(contains(head_at(50), copy));
	ck_assert(!contains(head_at(49), copy));
	ck_assert(contains((struct replica_head){ .origin = ORIGIN, .index = 50 }, copy));
	ck_assert(!contains((struct replica_head){ .origin = 1, .index = 50 }, copy));
}

TEST(a_recovery_keeps_only_the_copies_up_to_its_index)
{
	const struct replica_head level = head_at(40), ahead = head_at(41);
	struct replica_head later;

	lead(1000003, 40);
	later = head_at(70);
	lead(1000004, 80);
	ck_assert(contains(head_at(90), level));
	ck_assert(!contains(head_at(90), ahead));
	ck_assert(contains(head_at(90), later));

	lead(2000004, 100);
	ck_assert(contains(head_at(110), later));
	ck_assert(!contains(head_at(110), ahead));
}

TEST(a_stored_fork_is_read_and_gives_way_to_that_of_another_log)
{
	base_format_put(&base, "raft-fork-1");
	ck_assert_uint_eq(head_at(130).fork->term, 2000007);
	ck_assert_uint_eq(head_at(130).fork->index, 120);
	ck_assert_uint_eq(head_at(130).fork->former_term, 1000003);

	lead(2, 0);
	lead(1000002, 5);
	ck_assert_uint_eq(head_at(6).fork->index, 5);
}
