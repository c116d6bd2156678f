#include <cell/cell.h>
#include <cell/internal/array.h>

#include "test.h"

TEST(reserves_or_changes_nothing)
{
	uint32_t *items = NULL;
	size_t room = 0, before;

	ck_assert(array_reserve(items, room, 0));
	ck_assert_ptr_nonnull(items);
	items[0] = 7;
	before = room;
	ck_assert(array_reserve(items, room, before + 1));
	ck_assert_uint_eq(room, 2 * before);
	ck_assert(array_reserve(items, room, 5000));
	ck_assert(!array_reserve(items, room, SIZE_MAX / 2));
	ck_assert_uint_eq(room, 5000);
	ck_assert_uint_eq(items[0], 7);
	free(items);
}

TEST(pushes_until_the_arena_is_full)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena;
	size_t *items = NULL, *item, n = 0;

	cell_arena_init(&arena, 65536);
	ck_assert_ptr_nonnull(arena_copy(&arena, NULL, 0));
	while ((item = array_push(&arena, items, n)))
		*item += n;
	ck_assert_uint_ge(n, 1024);
	for (size_t i = 0; i < n; i++)
		ck_assert_uint_eq(items[i], i + 1);
}
