/* A copy of an image is the message, and shares nothing with it. */
#include "cache/client/image.h"

#include "cache.cell.h"
#include "test.h"

#include <cell/internal/encode.h>

TEST(copies_texts_and_lists_of_messages)
{
	const struct cache_status status = {
		.n_cells = 1,
		.cells = &(struct cache_usage){ .cell = "shop", .hits = 7 },
		.redis = "there",
	};
	struct cache_status copy;
	struct memo_image image;
	struct cell_arena arena;
	size_t len;

	cell_arena_init(&arena, 0);
	len = memo_image_make(&cache_status_type,
			      message_encode(&arena, &cache_status_type, &status), &image);
	ck_assert_uint_gt(len, 0);
	ck_assert(memo_image_copy(&image.pointers, len, &copy, sizeof copy, &arena));
	explicit_bzero(&image, sizeof image);
	ck_assert_str_eq(copy.redis, "there");
	ck_assert_str_eq(copy.redis_error, "");
	ck_assert_uint_eq(copy.n_cells, 1);
	ck_assert_str_eq(copy.cells[0].cell, "shop");
	ck_assert_uint_eq(copy.cells[0].hits, 7);
	cell_arena_deinit(&arena);
}

TEST(a_message_that_takes_much_memory_has_none)
{
	const struct cache_status status = { .n_cells = 9,
					     .cells = (struct cache_usage[9]){ { 0 } } };
	struct memo_image image;
	struct cell_arena arena;

	cell_arena_init(&arena, 0);
	ck_assert(!memo_image_make(&cache_status_type,
				   message_encode(&arena, &cache_status_type, &status),
				   &image));
	cell_arena_deinit(&arena);
}
