#include "help.h"

#include "dht/kad/memtable.h"
#include "dht/kad/storage.h"

#include <stdio.h>

static struct kad_memtable table;
static struct kad_record winner;

static void before(void)
{
	kad_memtable_init(&table);
}

static void after(void)
{
	kad_memtable_clear(&table);
}

#define STORAGE_TEST(claim) TEST(claim, .before = before, .after = after)

static enum kad_verdict offer_at(const struct made *made, bool is_exclusive, uint64_t now_ms)
{
	const struct kad_offer offer = { &made->record, &made->slot,
					 .is_exclusive = is_exclusive };

	return kad_storage_offer(&table.map, &offer, now_ms, &winner);
}

static enum kad_verdict offer(const struct made *made)
{
	return offer_at(made, false, NOW_MS);
}

STORAGE_TEST(refuses_an_old_sequence_number_and_shows_the_new_one)
{
	struct made old, new;

	make(&old, "a", (struct kad_record){ .sequence = 1 });
	make(&new, "a", (struct kad_record){ .sequence = 2 });
	ck_assert_int_eq(offer(&old), KAD_STORED);
	ck_assert_int_eq(offer(&new), KAD_STORED);
	ck_assert_int_eq(offer(&old), KAD_STALE);
	ck_assert_uint_eq(winner.sequence, 2);
	ck_assert_int_eq(offer(&new), KAD_STORED);
	ck_assert_uint_eq(table.n, 1);
}

STORAGE_TEST(refuses_a_forged_signature)
{
	struct made made;

	make(&made, "a", (struct kad_record){ VALUE("x") });
	made.bytes[made.record.len - 1] ^= 1;
	ck_assert_int_eq(offer(&made), KAD_REFUSED);
	ck_assert_uint_eq(table.n, 0);
}

STORAGE_TEST(a_tie_ends_the_same_in_either_order)
{
	struct made made[2];
	uint8_t kept[2];

	make(&made[0], "a", (struct kad_record){ VALUE("x") });
	make(&made[1], "a", (struct kad_record){ VALUE("y") });
	for (unsigned first = 0; first < 2; first++) {
		(void)offer(&made[first]);
		(void)offer(&made[!first]);
		ck_assert(kad_storage_get(&table.map, &made[0].slot, NOW_MS, &winner));
		kept[first] = winner.value[0];
		kad_memtable_clear(&table);
	}
	ck_assert_int_eq(kept[0], kept[1]);
}

STORAGE_TEST(an_exclusive_offer_loses_every_tie_but_may_be_repeated)
{
	struct made made[2];

	make(&made[0], "a", (struct kad_record){ VALUE("x") });
	make(&made[1], "a", (struct kad_record){ VALUE("y") });
	for (unsigned first = 0; first < 2; first++) {
		ck_assert_int_eq(offer_at(&made[first], true, NOW_MS), KAD_STORED);
		ck_assert_int_eq(offer_at(&made[!first], true, NOW_MS), KAD_STALE);
		ck_assert_int_eq(offer_at(&made[first], true, NOW_MS), KAD_STORED);
		kad_memtable_clear(&table);
	}
}

STORAGE_TEST(a_deletion_hides_an_old_version_for_all_of_its_life)
{
	struct made old, deletion;

	make(&old, "a", (struct kad_record){ .expires_ms = NOW_MS + 1000 });
	make(&deletion, "a",
	     (struct kad_record){ .sequence = 2, .forget_ms = NOW_MS + 1000 });
	ck_assert_int_eq(offer(&deletion), KAD_STORED);
	ck_assert_int_eq(offer_at(&old, false, NOW_MS + 999), KAD_STALE);
	ck_assert(!kad_record_is_visible(&winner, NOW_MS));
	ck_assert_int_eq(offer_at(&old, false, NOW_MS + 1000), KAD_REFUSED);
}

STORAGE_TEST(refuses_a_life_of_more_than_seven_days)
{
	struct made made;

	make(&made, "a",
	     (struct kad_record){ .expires_ms = NOW_MS + KAD_TTL_MAX_MS * 8 / 7 });
	ck_assert_int_eq(offer(&made), KAD_REFUSED);
	make(&made, "a", (struct kad_record){ .expires_ms = NOW_MS + KAD_TTL_MAX_MS });
	ck_assert_int_eq(offer(&made), KAD_STORED);
}

static enum kad_verdict announce(unsigned owner, struct kad_record fields)
{
	struct made made;
	char name[16];

	(void)snprintf(name, sizeof name, "%u", owner);
	fields.kind = KAD_ANNOUNCEMENT;
	make(&made, name, fields);
	return offer(&made);
}

STORAGE_TEST(earlier_announcers_keep_their_places)
{
	for (unsigned i = 0; i < KAD_PROVIDERS_MAX; i++)
		ck_assert_int_eq(announce(i, (struct kad_record){ 0 }), KAD_STORED);
	ck_assert_int_eq(announce(99, (struct kad_record){ 0 }), KAD_FULL);
	ck_assert_int_eq(announce(0, (struct kad_record){ .sequence = 2 }), KAD_STORED);
	ck_assert_int_eq(announce(0, (struct kad_record){ .sequence = 3,
							  .forget_ms = NOW_MS + 1 }),
			 KAD_STORED);
	ck_assert_int_eq(announce(99, (struct kad_record){ 0 }), KAD_STORED);
}

STORAGE_TEST(a_withdrawn_announcer_needs_room_to_come_back)
{
	ck_assert_int_eq(announce(99, (struct kad_record){ .forget_ms = NOW_MS + 1 }),
			 KAD_STORED);
	for (unsigned i = 0; i < KAD_PROVIDERS_MAX; i++)
		ck_assert_int_eq(announce(i, (struct kad_record){ 0 }), KAD_STORED);
	ck_assert_int_eq(announce(99, (struct kad_record){ .sequence = 2 }), KAD_FULL);
}

STORAGE_TEST(announcements_that_are_over_do_not_pile_up)
{
	for (unsigned i = 0; i < 100; i++) {
		struct made made;

		make(&made, (char[]){ (char)(1 + i), 0 },
		     (struct kad_record){ KAD_ANNOUNCEMENT, .expires_ms = NOW_MS + i + 1 });
		ck_assert_int_eq(offer_at(&made, false, NOW_MS + i), KAD_STORED);
	}
	ck_assert_uint_eq(table.n, 1);
}
