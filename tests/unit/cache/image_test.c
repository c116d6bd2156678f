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

struct person {
	uint64_t id;
	const char *name, *city;
};

#define COLUMN(member, n, of_kind)                                                           \
	{                                                                                    \
		.name = #member, .number = (n), .kind = (of_kind),                           \
		.offset = offsetof(struct person, member), .has_offset = UINT32_MAX,         \
		.count_offset = UINT32_MAX                                                   \
	}

static const struct cell_table people = {
	.name = "person",
	.row_size = sizeof(struct person),
	.columns = (const struct cell_column[]){ COLUMN(id, 1, CELL_COLUMN_UINT64),
						 COLUMN(name, 2, CELL_COLUMN_TEXT),
						 COLUMN(city, 3, CELL_COLUMN_TEXT) },
	.n_columns = 3,
};

TEST(copies_a_row_and_refuses_a_damaged_one)
{
	static const uint8_t row[] = { 1 << 3, 7, 2 << 3 | 2, 3, 'A', 'd', 'a' };
	struct cell_arena arena = { 0 };
	struct memo_image image;
	struct person copy;
	const size_t len =
		memo_image_of_row(&people,
				  (struct cell_bytes){ .len = sizeof row, .at = row },
				  &image);

	ck_assert_uint_gt(len, 0);
	ck_assert(memo_image_copy(&image.pointers, len, &copy, sizeof copy, &arena));
	explicit_bzero(&image, sizeof image);
	ck_assert_uint_eq(copy.id, 7);
	ck_assert_str_eq(copy.name, "Ada");
	ck_assert_str_eq(copy.city, "");
	ck_assert(!memo_image_of_row(&people,
				     (struct cell_bytes){ .len = sizeof row - 1, .at = row },
				     &image));
	cell_arena_deinit(&arena);
}
