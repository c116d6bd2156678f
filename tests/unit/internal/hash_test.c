#include <cell/internal/hash.h>

#include "test.h"

#define N 1000

struct item {
	unsigned number;
	struct hash_link link;
};

static struct hash hash;
static struct item items[N];

static struct item *item_of(struct hash_link *link)
{
	return (struct item *)(void *)((char *)link - offsetof(struct item, link));
}

static struct item *find(unsigned number, uint64_t value)
{
	struct hash_link *link = hash_first(&hash, value);

	while (link && item_of(link)->number != number)
		link = hash_next(link);
	return link ? item_of(link) : NULL;
}

static void fill(uint64_t (*value_of)(unsigned number))
{
	for (unsigned i = 0; i < N; i++) {
		items[i].number = i;
		ck_assert_int_eq(hash_add(&hash, &items[i].link, value_of(i)), 0);
	}
	ck_assert_uint_eq(hash.n, N);
}

static uint64_t spread(unsigned number)
{
	return hash_bytes(0, &number, sizeof number);
}

/* Many are equal. */
static uint64_t crowded(unsigned number)
{
	return number % 7;
}

static void try_all(uint64_t (*value_of)(unsigned number))
{
	size_t n = 0;

	ck_assert_ptr_null(hash_first(&hash, 1));
	ck_assert_ptr_null(hash_each(&hash, NULL));
	fill(value_of);
	for (unsigned i = 0; i < N; i++)
		ck_assert_ptr_eq(find(i, value_of(i)), &items[i]);
	for (unsigned i = 0; i < N; i += 2)
		hash_remove(&hash, &items[i].link);
	for (unsigned i = 0; i < N; i++)
		ck_assert_ptr_eq(find(i, value_of(i)), i % 2 ? &items[i] : NULL);
	/* Each once, though it is removed when it has been seen. */
	for (struct hash_link *link = hash_each(&hash, NULL), *next; link; link = next) {
		next = hash_each(&hash, link);
		hash_remove(&hash, link);
		n++;
	}
	ck_assert_uint_eq(n, N / 2);
	ck_assert_uint_eq(hash.n, 0);
	hash_deinit(&hash);
	hash_deinit(&hash);
}

TEST(finds_what_is_in_it)
{
	try_all(spread);
}

TEST(finds_what_has_an_equal_hash)
{
	try_all(crowded);
}
