/* cell_store_get_many() with a cache answers as cell_store_get() does. */
#include "stored_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "libcellstore/cache.h"
#include "test.h"

#define KEYS 150

static struct cell_store_cache *cache;
static char names[KEYS][16];
static struct cell_store_bytes keys[KEYS];

static void setup(void)
{
	stored_init(&s);
	for (unsigned i = 0; i < KEYS; i++) {
		(void)snprintf(names[i], sizeof names[i], "key %u", i);
		keys[i] = stored_text(names[i]);
	}
}

static void teardown(void)
{
	cell_store_cache_free(cache);
	stored_deinit(&s);
}

static bool is_same(struct cell_store_bytes a, struct cell_store_bytes b)
{
	return a.len == b.len &&
	       (a.at && b.at ? memcmp(a.at, b.at, a.len) == 0 : a.at == b.at);
}

/* Twice: the first time fills the cache. */
static void compare(struct cell_store_txn *txn)
{
	struct cell_store_bytes values[KEYS];
	unsigned wrong = 0;

	for (int pass = 0; pass < 2; pass++) {
		ck_ok(cell_store_get_many(txn, cache, keys, KEYS, values, &s.err));
		for (unsigned i = 0; i < KEYS; i++) {
			struct cell_store_bytes value = { 0 };

			wrong += cell_store_get(txn, keys[i], &value, &s.err) < 0 ||
				 !is_same(value, values[i]);
		}
	}
	ck_assert_uint_eq(wrong, 0);
}

/* Delete some keys, and give others values that are empty, short, or longer than a page. */
static void change(struct cell_store_txn *txn, unsigned round)
{
	static const size_t sizes[] = { 0, 10, 60, 1980, 2040, 5000 };
	char value[5000];

	memset(value, 'a' + (int)round, sizeof value);
	for (unsigned i = round % 2; i < KEYS; i += 2)
		if ((i + round) % 7 == 0)
			(void)cell_store_delete(txn, keys[i], &s.err);
		else
			(void)cell_store_put(txn, keys[i],
					     (struct cell_store_bytes){
						     value, sizes[(i / 2 + round) % 6] },
					     &s.err);
}

TEST_DEFAULTS(.before = setup, .after = teardown, .timeout_s = 30);

/* Without and with a journal; with a cache of one set, and one that holds all. */
TEST(old_and_new_transactions_share_a_cache, .times = 4)
{
	struct cell_store_txn old, txn;

	s.journal_bytes = _i & 1 ? 1 << 20 : 0;
	stored_open(&s, 0);
	ck_ok(cell_store_cache_new(&cache, _i & 2 ? 1 << 16 : 0, &s.err));
	for (unsigned round = 0; round < 8; round++) {
		ck_ok(cell_store_read(s.store, &old, &s.err));
		ck_ok(cell_store_write(s.store, &txn, &s.err));
		if (round % 4 == 3)
			ck_ok(cell_store_make_direct(&txn, &s.err));
		compare(&txn);
		change(&txn, round);
		compare(&txn);
		ck_ok(cell_store_commit(&txn, &s.err));
		if (round % 3)
			ck_ok(cell_store_settle(s.store, &s.err));
		ck_ok(cell_store_read(s.store, &txn, &s.err));
		compare(&old);
		compare(&txn);
		compare(&old);
		cell_store_abort(&txn);
		cell_store_abort(&old);
	}
}

TEST(a_key_with_the_hash_of_another_is_told_apart)
{
	static const char page[] = "mine0123456789";
	struct cell_store_bytes stored = { page + 4, 10 }, guess;
	struct cache_view view;

	ck_ok(cell_store_cache_new(&cache, 0, &s.err));
	view = cache_view_of(cache, 1);
	cache_add(&view, stored_text("mine"), 7, stored);
	guess = cache_guess(&view, stored_text("ours"), 7);
	ck_assert_ptr_eq(guess.at, stored.at);
	ck_assert(cache_is_of_key(guess, stored_text("mine")));
	ck_assert(!cache_is_of_key(guess, stored_text("ours")));
	ck_assert_ptr_null(cache_guess(&view, stored_text("ine"), 7).at);
}

static void damage(const char *text)
{
	int fd = open(stored_path(&s, "data.mdb"), O_RDWR | O_CLOEXEC);
	struct stat status;
	char *file, *at;

	ck_assert_int_eq(fstat(fd, &status), 0);
	file = mmap(NULL, (size_t)status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	ck_assert_ptr_ne(file, MAP_FAILED);
	at = memmem(file, (size_t)status.st_size, text, strlen(text));
	ck_assert_ptr_nonnull(at);
	*at ^= 1;
	(void)munmap(file, (size_t)status.st_size);
	(void)close(fd);
}

TEST(damage_to_a_cached_value_is_detected)
{
	struct cell_store_bytes value;
	struct cell_store_txn txn;

	stored_open(&s, 0);
	ck_ok(cell_store_cache_new(&cache, 0, &s.err));
	ck_ok(stored_put(&s, names[0], "a precious value"));
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	ck_ok(cell_store_get_many(&txn, cache, keys, 1, &value, &s.err));
	damage("precious");
	ck_assert_int_eq(cell_store_get_many(&txn, cache, keys, 1, &value, &s.err),
			 CELL_DATA_LOSS);
	cell_store_abort(&txn);
}

TEST(an_empty_key_is_refused)
{
	struct cell_store_bytes values[2];
	struct cell_store_txn txn;

	stored_open(&s, 0);
	ck_ok(cell_store_cache_new(&cache, 0, &s.err));
	ck_ok(cell_store_read(s.store, &txn, &s.err));
	keys[1].len = 0;
	ck_assert_int_eq(cell_store_get_many(&txn, cache, keys, 2, values, &s.err),
			 CELL_INVALID_ARGUMENT);
	cell_store_abort(&txn);
}
