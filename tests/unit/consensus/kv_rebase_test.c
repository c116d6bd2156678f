#include "test.h"

#include <inttypes.h>
#include <stdio.h>

#include <cell/cell.h>

#include "consensus/kv/rebase.h"

#define NOW_US UINT64_C(1800000000000000)

#define START(number)                                                                        \
	{                                                                                    \
		KV_BACKUP_START, .revision = (number)                                        \
	}
#define LEASE(id)                                                                            \
	{                                                                                    \
		KV_BACKUP_LEASE, .lease = {.lease = (id), .ttl_ms = 5000 }                   \
	}
#define END                                                                                  \
	{                                                                                    \
		.kind = KV_BACKUP_END                                                        \
	}
#define PAIR(name, id)                                                                       \
	{                                                                                    \
		KV_BACKUP_PAIR, .pair = {                                                    \
			.n_key = sizeof(name) - 1,                                           \
			.key = (const uint8_t *)(name),                                      \
			.modified = 5,                                                       \
			.lease = (id)                                                        \
		}                                                                            \
	}

static char emitted[256];

static int note(void *userdata, const struct kv_backup_item *item)
{
	FILE *out = userdata;

	switch (item->kind) {
	case KV_BACKUP_START: fprintf(out, "%" PRIu64 " ", item->revision); break;
	case KV_BACKUP_LEASE: fprintf(out, "lease%" PRIu64 " ", item->lease.lease); break;
	case KV_BACKUP_PAIR:
		fprintf(out, "%.*s ", (int)item->pair.n_key, item->pair.key);
		break;
	default: fputs("end", out);
	}
	return 0;
}

static int rebase_all(const struct kv_backup_item *items, size_t n)
{
	FILE *out = fmemopen(emitted, sizeof emitted, "w");
	struct kv_rebase rebase = { .now_us = NOW_US, .emit = note, .userdata = out };
	int r = 0;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = kv_rebase_take(&rebase, &items[i], NULL);
	kv_rebase_deinit(&rebase);
	fclose(out);
	return r;
}

#define REBASE(...)                                                                          \
	rebase_all((const struct kv_backup_item[]){ __VA_ARGS__ },                           \
		   sizeof(struct kv_backup_item[]){ __VA_ARGS__ } /                          \
			   sizeof(struct kv_backup_item))

TEST(a_later_restore_of_the_same_backup_begins_above_the_earlier_one)
{
	uint64_t first = kv_rebase_revision(7, NOW_US);

	ck_assert_uint_gt(kv_rebase_revision(7, NOW_US + 1000000), first + 500000);
	/* The backup is of a store that was just restored itself. */
	ck_assert_uint_gt(kv_rebase_revision(first, NOW_US + 2000000),
			  kv_rebase_revision(first, NOW_US + 1000000) + 500000);
}

TEST(the_revision_leaps_also_if_the_clock_is_behind)
{
	ck_assert_uint_ge(kv_rebase_revision(7, 5000000), 1000000007);
	ck_assert_uint_ge(kv_rebase_revision(NOW_US, 5), NOW_US + 1000000000);
}

TEST(locks_and_their_leases_are_left_out_and_all_else_stays)
{
	ck_assert_int_eq(REBASE(START(9), LEASE(4), LEASE(2), LEASE(3), LEASE(1),
				PAIR("a", 3), PAIR("b", 3), PAIR("coord/base", 0),
				PAIR("coord/lock/x", 2), PAIR("coord/lock/y", 4), END),
			 0);
	ck_assert_str_eq(emitted, "1800000000000000 lease3 a b coord/base lease1 end");
}

TEST(a_lease_stays_for_another_key_than_its_lock)
{
	ck_assert_int_eq(REBASE(START(9), LEASE(2), PAIR("coord/lock/x", 2), PAIR("z", 2),
				END),
			 0);
	ck_assert_str_eq(emitted, "1800000000000000 lease2 z end");
}

TEST(items_that_do_not_fit_together_are_refused)
{
	ck_assert_int_eq(REBASE(PAIR("a", 0)), CELL_DATA_LOSS);
	ck_assert_int_eq(REBASE(START(9), START(9)), CELL_DATA_LOSS);
	ck_assert_int_eq(REBASE(START(9), END, START(9)), CELL_DATA_LOSS);
	ck_assert_int_eq(REBASE(START(4), PAIR("a", 0)), CELL_DATA_LOSS);
	ck_assert_int_eq(REBASE(START(9), LEASE(1), PAIR("a", 2)), CELL_DATA_LOSS);
}
