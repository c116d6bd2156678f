/* coord's keys, and the order of a queue. */
#include "coord/key.h"

#include "test.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <stdlib.h>

TEST(keeps_a_name_apart_from_longer_ones)
{
	struct key a = key_of_name(COORD_KIND_MUTEX, "a");
	struct key own = key_of_place(COORD_KIND_MUTEX, "a", 1);
	struct key other = key_of_place(COORD_KIND_MUTEX, "a/b", 1);

	ck_assert_mem_eq(own.bytes, a.bytes, a.len);
	ck_assert_mem_ne(other.bytes, a.bytes, a.len);
	ck_assert_uint_eq(key_name_hash(own.bytes, own.len), key_name_hash(a.bytes, a.len));
	ck_assert_str_eq(key_name(COORD_KIND_MUTEX, other.bytes, other.len), "a/b");
}

TEST(finds_no_name_in_foreign_keys)
{
	struct key key = key_of_name(COORD_KIND_MARK, "a");

	ck_assert_ptr_null(key_name(COORD_KIND_LIMIT, key.bytes, key.len));
	for (size_t len = 0; len < key.len; len++)
		ck_assert_ptr_null(key_name(COORD_KIND_MARK, key.bytes, len));
}

/* The file has a key on each line: a window, that of a further period, and a carry. */
TEST(makes_the_keys_of_a_limit_as_version_1)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct key keys[] = { key_of_name(COORD_KIND_LIMIT, "api"),
				    key_of_period("api", 60000),
				    key_of_place(COORD_KIND_LIMIT, "api", 0xab) };
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/coord-limit-1.keys",
					     getenv("CELL_TOP") ?: ".");
	size_t len, at = 0;
	char *file;

	ck_assert_int_eq(path_read(path, 4096, &arena, &file, &len, NULL), 0);
	for (size_t i = 0; i < 3; i++) {
		ck_assert_uint_lt(at + keys[i].len, len);
		ck_assert_mem_eq(file + at, keys[i].bytes, keys[i].len);
		ck_assert_int_eq(file[at + keys[i].len], '\n');
		ck_assert_int_eq(key_is_carry(keys[i].bytes, keys[i].len), i == 2);
		at += keys[i].len + 1;
	}
}

static struct queue seen_from(uint64_t created)
{
	static const uint8_t revisions[] = { 40, 20, 7, 90, 31 };
	struct queue queue = { .created = created };

	for (size_t i = 0; i < sizeof revisions; i++)
		queue_add(&queue, &revisions[i], 1, revisions[i]);
	return queue;
}

TEST(orders_a_queue_by_creation)
{
	struct queue queue = seen_from(40);

	ck_assert(queue.has_own && key_is(&queue.ahead, (uint8_t[]){ 31 }, 1));
	ck_assert_uint_eq(seen_from(31).ahead_created, 20);
	ck_assert_uint_eq(seen_from(7).ahead_created, 0);
	ck_assert(!seen_from(5).has_own);
}
