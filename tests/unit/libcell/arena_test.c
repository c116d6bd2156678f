#include <cell/arena.h>

#include <cell/internal/array.h>
#include <string.h>

#include "arena_fixture.h"
#include "test.h"

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

TEST(holds_nothing_before_the_first_allocation)
{
	ck_assert_uint_eq(arena.held_bytes, 0);
	ck_assert_ptr_nonnull(cell_arena_alloc(&arena, 0));
	ck_assert_uint_eq(arena.held_bytes, 0);
	cell_arena_reset(&arena);
	ck_assert_uint_eq(arena.held_bytes, 0);
}

TEST(a_zeroed_one_may_be_released)
{
	struct cell_arena zeroed = { .at = NULL };

	cell_arena_deinit(&zeroed);
	ck_assert_ptr_nonnull(cell_arena_alloc(&zeroed, 10));
	cell_arena_deinit(&zeroed);
	cell_arena_deinit(&zeroed);
}

TEST(every_allocation_is_aligned_and_apart)
{
	uint8_t *last = NULL;
	size_t last_size = 0;

	for (size_t size = 0; size < 5000; size += size < 40 ? 1 : 111) {
		uint8_t *at = cell_arena_alloc(&arena, size);

		ck_assert_ptr_nonnull(at);
		ck_assert_uint_eq((uintptr_t)at % CELL_ARENA_ALIGN, 0);
		memset(at, 0x5a, size);
		if (last && size)
			ck_assert(at >= last + last_size || at + size <= last);
		last = at;
		last_size = size;
	}
}

TEST(what_was_written_stays_while_it_grows)
{
	enum { N = 3000 };
	static uint32_t *items[N];

	for (uint32_t i = 0; i < N; i++) {
		items[i] = cell_arena_alloc(&arena, 64);
		*items[i] = i;
	}
	for (uint32_t i = 0; i < N; i++)
		ck_assert_uint_eq(*items[i], i);
}

TEST(a_chunk_is_used_to_its_last_byte)
{
	size_t held;

	(void)cell_arena_alloc(&arena, 8);
	held = arena.held_bytes;
	ck_assert_uint_eq(held, CELL_ARENA_CHUNK);
	(void)cell_arena_alloc(&arena, (size_t)(arena.end - arena.at));
	ck_assert_uint_eq(arena.held_bytes, held);
	(void)cell_arena_alloc(&arena, 1);
	ck_assert_uint_gt(arena.held_bytes, held);
}

TEST(a_reset_keeps_one_chunk)
{
	void *first = cell_arena_alloc(&arena, 16);

	for (int i = 0; i < 1000; i++)
		(void)cell_arena_alloc(&arena, 1000);
	ck_assert_uint_gt(arena.held_bytes, 1000000);
	cell_arena_reset(&arena);
	ck_assert_uint_eq(arena.held_bytes, CELL_ARENA_CHUNK);
	ck_assert_ptr_eq(cell_arena_alloc(&arena, 16), first);
}

TEST(a_large_first_allocation_is_not_what_is_kept)
{
	memset(cell_arena_alloc(&arena, 10000000), 1, 10000000);
	cell_arena_reset(&arena);
	ck_assert_uint_eq(arena.held_bytes, CELL_ARENA_CHUNK);
}

TEST(a_rewind_frees_what_came_since)
{
	struct cell_arena_mark mark;
	char *kept = cell_arena_strdup(&arena, "kept");
	void *next;
	size_t held = arena.held_bytes;

	mark = cell_arena_mark(&arena);
	next = cell_arena_alloc(&arena, 100);
	for (int i = 0; i < 100; i++)
		(void)cell_arena_alloc(&arena, 3000);
	cell_arena_rewind(&arena, mark);
	ck_assert_uint_eq(arena.held_bytes, held);
	ck_assert_ptr_eq(cell_arena_alloc(&arena, 100), next);
	ck_assert_str_eq(kept, "kept");
}

TEST(marks_nest)
{
	struct cell_arena_mark outer, inner;
	char *a, *b;

	a = cell_arena_strdup(&arena, "a");
	outer = cell_arena_mark(&arena);
	(void)cell_arena_alloc(&arena, 9000);
	b = cell_arena_strdup(&arena, "b");
	inner = cell_arena_mark(&arena);
	(void)cell_arena_alloc(&arena, 90000);
	cell_arena_rewind(&arena, inner);
	ck_assert_str_eq(b, "b");
	cell_arena_rewind(&arena, outer);
	ck_assert_str_eq(a, "a");
	ck_assert_uint_eq(arena.held_bytes, CELL_ARENA_CHUNK);
}

TEST(what_a_rewind_would_free_is_known)
{
	struct cell_arena_mark empty = cell_arena_mark(&arena), mark;
	char *before = cell_arena_strdup(&arena, "before"), *same, *later;

	mark = cell_arena_mark(&arena);
	same = cell_arena_strdup(&arena, "same chunk");
	(void)cell_arena_alloc(&arena, 9000);
	later = cell_arena_strdup(&arena, "later chunk");
	ck_assert(!cell_arena_is_behind(&arena, mark, before));
	ck_assert(cell_arena_is_behind(&arena, mark, same));
	ck_assert(cell_arena_is_behind(&arena, mark, later));
	ck_assert(cell_arena_is_behind(&arena, empty, before));
	ck_assert(!cell_arena_is_behind(&arena, mark, &arena));
}

TEST(a_mark_of_an_empty_arena_frees_all_but_one_chunk)
{
	struct cell_arena_mark mark = cell_arena_mark(&arena);

	(void)cell_arena_alloc(&arena, 100000);
	cell_arena_rewind(&arena, mark);
	ck_assert_uint_le(arena.held_bytes, CELL_ARENA_CHUNK);
	ck_assert_ptr_nonnull(cell_arena_alloc(&arena, 1));
}

TEST(the_limit_holds)
{
	size_t got = 0;

	cell_arena_deinit(&arena);
	cell_arena_init(&arena, 100000);
	while (cell_arena_alloc(&arena, 100)) {
		got += 100;
		ck_assert_uint_le(arena.held_bytes, 100000);
	}
	/* What it may hold is of use nearly to the end. */
	ck_assert_uint_ge(got, 90000);
	ck_assert_ptr_null(cell_arena_alloc(&arena, 100000));
	cell_arena_reset(&arena);
	ck_assert_ptr_nonnull(cell_arena_alloc(&arena, 50000));
	ck_assert_ptr_null(cell_arena_alloc(&arena, 60000));
	/* A refusal harms nothing. */
	ck_assert_ptr_nonnull(cell_arena_alloc(&arena, 1000));
}

TEST(small_limits_are_limits)
{
	for (size_t limit = 1; limit < 200; limit++) {
		cell_arena_deinit(&arena);
		cell_arena_init(&arena, limit);
		ck_assert_ptr_null(cell_arena_alloc(&arena, limit));
		(void)cell_arena_alloc(&arena, 1);
		ck_assert_uint_le(arena.held_bytes, limit);
	}
}

TEST(sizes_that_overflow_are_refused)
{
	ck_assert_ptr_null(cell_arena_alloc(&arena, SIZE_MAX));
	ck_assert_ptr_null(cell_arena_alloc(&arena, SIZE_MAX - 6));
	ck_assert_ptr_null(cell_arena_alloc(&arena, SIZE_MAX / 2));
	ck_assert_ptr_null(cell_arena_calloc(&arena, SIZE_MAX / 2, 3));
	ck_assert_ptr_null(cell_arena_strndup(&arena, "", SIZE_MAX));
	ck_assert_ptr_nonnull(cell_arena_alloc(&arena, 1));
}

TEST(calloc_clears)
{
	uint8_t *at = cell_arena_alloc(&arena, 100);

	memset(at, 0xff, 100);
	cell_arena_reset(&arena);
	at = cell_arena_calloc(&arena, 25, 4);
	for (size_t i = 0; i < 100; i++)
		ck_assert_uint_eq(at[i], 0);
}

TEST(text_is_copied)
{
	char source[] = "some text";
	char *copy = cell_arena_strdup(&arena, source);
	char *part = cell_arena_strndup(&arena, source, 4);

	source[0] = 'S';
	ck_assert_str_eq(copy, "some text");
	ck_assert_str_eq(part, "some");
	ck_assert_str_eq(cell_arena_strndup(&arena, NULL, 0), "");
	ck_assert_uint_eq(cell_arena_strndup(&arena, "a\0b", 3)[2], 'b');
	ck_assert_str_eq(cell_arena_printf(&arena, "%d of %s", 7, "nine"), "7 of nine");
	ck_assert_uint_eq(strlen(cell_arena_printf(&arena, "%9000d", 1)), 9000);
	cell_arena_deinit(&arena);
	cell_arena_init(&arena, 100);
	ck_assert_ptr_null(cell_arena_printf(&arena, "%9000d", 1));
}

static int *ints_add(const int *ints, size_t n, int more)
{
	return arena_extend(&arena, ints, n * sizeof more, &more, sizeof more);
}

TEST(lists_that_grow_in_turn_seldom_move)
{
	int *lists[3] = { NULL }, moves = 0;

	for (int n = 0; n < 100000; n++)
		for (int i = 0; i < 3; i++) {
			int *before = lists[i];

			lists[i] = ints_add(before, (size_t)n, 3 * n + i);
			moves += lists[i] != before;
			(void)cell_arena_strdup(&arena, "between");
		}
	ck_assert_int_le(moves, 3 * 17);
	for (int n = 0; n < 300000; n++)
		if (lists[n % 3][n / 3] != n)
			ck_abort_msg("item %d", n);
}

TEST(a_list_of_others_is_copied_before_it_grows)
{
	static const int fixed[] = { 1, 2, 3 };
	int *one = ints_add(fixed, 3, 4), *longer = ints_add(one, 4, 5),
	    *fork = ints_add(one, 4, 6);

	ck_assert_ptr_eq(longer, one);
	ck_assert_mem_eq(longer, ((int[]){ 1, 2, 3, 4, 5 }), 5 * sizeof(int));
	ck_assert_mem_eq(fork, ((int[]){ 1, 2, 3, 4, 6 }), 5 * sizeof(int));
}

TEST(a_list_that_was_freed_lends_no_room)
{
	for (int way = 0; way < 3; way++) {
		struct cell_arena_mark mark;
		int *old, *same;
		char *start;

		cell_arena_reset(&arena);
		start = cell_arena_alloc(&arena, 8);
		mark = cell_arena_mark(&arena);
		old = ints_add(NULL, 0, 1);
		if (way == 2)
			(void)cell_arena_alloc(&arena, 2 * CELL_ARENA_CHUNK);
		way ? cell_arena_rewind(&arena, mark) : cell_arena_reset(&arena);
		(void)cell_arena_alloc(&arena, (size_t)((char *)old - start) - (way ? 8 : 0));
		same = cell_arena_calloc(&arena, 1, sizeof *same);
		ck_assert_ptr_eq(same, old);
		(void)ints_add(NULL, 0, 2);
		ck_assert_ptr_ne(ints_add(same, 1, 3), same);
	}
}
