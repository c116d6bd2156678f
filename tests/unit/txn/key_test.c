/* The competition for a key is in tests/sim/txn_test.c. */
#include "txn/key.h"

#include <string.h>

#include "test.h"

#define KEY "txn/decision/6b30000000000007/000102030405060708090a0b0c0d0eff"

static struct key_orphan orphan;

static bool is_orphan(const char *key, const char *value, uint64_t lease)
{
	const struct kv_pair pair = { .n_key = strlen(key),
				      .key = (const uint8_t *)key,
				      .n_value = strlen(value),
				      .value = (const uint8_t *)value,
				      .lease = lease };

	return key_read_orphan(&pair, &orphan);
}

TEST(a_commit_is_read_as_it_was_written)
{
	struct decide_view view = { .id = orphan.id, .n_parts = 2 };
	struct key_change change;

	ck_assert(is_orphan(KEY, "commit celldb/raft celldb/shard-7", 0));
	ck_assert_uint_eq(orphan.lease, key_lease(0x6b300000, 7));
	ck_assert_uint_eq(orphan.n_participants, 2);
	view.lease = orphan.lease;
	view.parts[0].participant = orphan.participants[0];
	view.parts[1].participant = orphan.participants[1];
	key_commit(&change, &view);
	ck_assert_str_eq(change.key, KEY);
	ck_assert_str_eq(change.value, "commit celldb/raft celldb/shard-7");
}

TEST(a_commit_waits_for_the_participants_of_its_own_node)
{
	ck_assert(!is_orphan(KEY, "commit celldb/raft postgres", 0));
	ck_assert(!is_orphan(KEY, "commit celldb celldb/raft", 0));
}

TEST(other_keys_are_left_alone)
{
	ck_assert(!is_orphan(KEY, "commit celldb/raft", 7));
	ck_assert(!is_orphan(KEY, "commit", 0));
	ck_assert(!is_orphan(KEY, "abort", 0));
	ck_assert(!is_orphan(KEY, "commit celldb/raft celldb/raft", 0));
	ck_assert(!is_orphan("txn/decision/1", "commit celldb/raft", 0));
	ck_assert(!is_orphan("txn/decision/6b3000000000000x/000102030405060708090a0b0c0d0eff",
			     "commit celldb/raft", 0));
}

TEST(keys_of_older_leases_come_first)
{
	char end[KEY_SIZE];

	(void)key_end(end, 0x6b300001);
	ck_assert_int_lt(strcmp(KEY, end), 0);
	(void)key_end(end, 0x6b300000);
	ck_assert_int_gt(strcmp(KEY, end), 0);
}
