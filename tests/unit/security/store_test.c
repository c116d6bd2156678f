#include "security/keys/store.h"

#include "scratch.h"
#include "test.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#define ADA "shop/customer:7"
#define BOB "shop/customer:8"

static struct store store;
static struct cell_error err;

static void reopen(void)
{
	store_close(&store);
	ck_assert_msg(store_open(&store, scratch, false, &err) == 0, "%s", err.text);
}

static void setup(void)
{
	scratch_setup();
	store = (struct store){ .fd = -1 };
	reopen();
}

static void teardown(void)
{
	store_close(&store);
	scratch_teardown();
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* Each byte of the secret is ID. */
static void add(enum record_kind kind, const char *name, uint32_t generation, uint8_t id)
{
	struct record record = { .kind = kind, .generation = generation, .id = id };

	memset(record.secret, id, sizeof record.secret);
	(void)snprintf(record.name, sizeof record.name, "%s", name);
	ck_assert_int_eq(store_merge(&store, &record, &err), 0);
}

static const struct history *of(const char *name)
{
	return store_find(&store, name, &err);
}

static bool file_has_secret(uint8_t id)
{
	size_t len;
	const char *bytes = file_get(scratch_path(STORE_FILE), &len);
	uint8_t part[6];

	return memmem(bytes, len, memset(part, id, sizeof part), sizeof part);
}

TEST(a_tombstone_wins_in_any_order, .times = 3)
{
	for (int step = 0; step < 3; step++) {
		if (step == _i)
			add(RECORD_TOMBSTONE, ADA, 0, 0);
		else
			add(RECORD_KEY, ADA, 0, (uint8_t)('a' + step));
	}
	ck_assert(history_is_forgotten(of(ADA)));
	ck_assert(!file_has_secret('a') && !file_has_secret('b') && !file_has_secret('c'));
	ck_assert_uint_eq(store.n_keys, 0);
}

TEST(an_old_tombstone_spares_a_new_person)
{
	add(RECORD_KEY, ADA, 1, 'a');
	add(RECORD_TOMBSTONE, ADA, 0, 0);
	reopen();
	ck_assert(!history_is_forgotten(of(ADA)));
	ck_assert(file_has_secret('a'));
}

TEST(a_torn_append_leaves_no_trace, .times = 11)
{
	add(RECORD_KEY, BOB, 0, 'b');
	ck_assert_int_eq(store_sync(&store, &err), 0);
	add(RECORD_KEY, ADA, 0, 'a');
	ck_assert_int_eq(ftruncate(store.fd, 2 * SLOT_BYTES + 1 + 8 * _i), 0);
	reopen();
	ck_assert_uint_eq(store.damaged.n, 0);
	ck_assert_uint_eq(of(ADA)->n, 0);
	ck_assert(!file_has_secret('a'));
	ck_assert(history_key_of(of(BOB), 0));
}

TEST(a_torn_erasure_is_finished, .times = 11)
{
	const size_t n_written = 8 * (size_t)_i;
	uint8_t old[SLOT_BYTES];

	add(RECORD_KEY, ADA, 0, 'a');
	ck_assert_int_eq(store_sync(&store, &err), 0);
	ck_assert_int_eq(pread(store.fd, old, sizeof old, SLOT_BYTES), sizeof old);
	add(RECORD_TOMBSTONE, ADA, 0, 0);
	ck_assert_int_gt(pwrite(store.fd, old + n_written, sizeof old - n_written,
				(off_t)(SLOT_BYTES + n_written)),
			 0);
	reopen();
	ck_assert_uint_eq(store.damaged.n, 0);
	ck_assert(!file_has_secret('a'));
}

TEST(an_erasure_brings_back_its_lost_tombstone)
{
	add(RECORD_KEY, ADA, 0, 'a');
	add(RECORD_TOMBSTONE, ADA, 0, 0);
	ck_assert_int_eq(ftruncate(store.fd, (off_t)2 * SLOT_BYTES), 0);
	reopen();
	ck_assert_uint_eq(store.n_tombstones, 1);
}

TEST(a_synced_slot_that_is_gone_is_damage)
{
	add(RECORD_KEY, ADA, 0, 'a');
	add(RECORD_KEY, BOB, 0, 'b');
	ck_assert_int_eq(store_sync(&store, &err), 0);
	ck_assert_int_eq(ftruncate(store.fd, (off_t)2 * SLOT_BYTES), 0);
	reopen();
	reopen();
	ck_assert_uint_eq(store.damaged.n, 1);
}

TEST(a_cursor_does_not_fit_a_file_that_went_back)
{
	struct personal_cursor cursor;

	add(RECORD_KEY, ADA, 0, 'a');
	add(RECORD_KEY, BOB, 0, 'b');
	cursor = store_cursor(&store, store.n_slots);
	add(RECORD_TOMBSTONE, BOB, 0, 0);
	ck_assert(store_has_cursor(&store, &cursor));
	ck_assert_int_eq(ftruncate(store.fd, (off_t)2 * SLOT_BYTES), 0);
	reopen();
	add(RECORD_KEY, BOB, 0, 'c');
	ck_assert(!store_has_cursor(&store, &cursor));
}

TEST(takes_nothing_after_a_failed_sync)
{
	store_note_sync(&store, store.n_slots, -EIO);
	ck_assert_int_eq(store_sync(&store, &err), -EIO);
	ck_assert_int_eq(store_merge(&store, &(struct record){ .kind = RECORD_KEY }, &err),
			 -EIO);
}
