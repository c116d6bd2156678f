#include "celldb/upkeep/inventory.h"

#include "test.h"

static const char *two_tables[] = { "local bank/account", "raft bank/entry" };
static const struct inventory before = { .items = two_tables, .n_items = 2 };

TEST(accepts_a_new_table)
{
	const char *items[] = { "local bank/account", "local bank/card", "raft bank/entry" };
	const struct inventory now = { .items = items, .n_items = 3 };

	ck_assert(inventory_keeps(&before, &before));
	ck_assert(inventory_keeps(&now, &before));
}

TEST(notices_a_table_in_another_database)
{
	const char *items[] = { "raft bank/account", "raft bank/entry" };
	const struct inventory now = { .items = items, .n_items = 2 };

	ck_assert(!inventory_keeps(&now, &before));
}

TEST(notices_a_dropped_table)
{
	const struct inventory now = { .items = two_tables, .n_items = 1 };

	ck_assert(!inventory_keeps(&now, &before));
}

TEST(notices_a_move_that_has_begun)
{
	const char *items[] = { "local 7f 1", "local bank/account", "raft bank/entry" };
	const struct inventory now = { .items = items, .n_items = 3, .n_marks = 1 };

	ck_assert(!inventory_keeps(&now, &before));
}

TEST(notices_a_new_cluster)
{
	const struct inventory alone = { .items = two_tables,
					 .n_items = 2,
					 .is_alone = true };

	ck_assert(!inventory_keeps(&before, &alone));
}
