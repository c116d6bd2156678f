/* The file of a content. */
#include "blob/layout.h"

#include "test.h"

#define ID "0123456789abcdef0123456789abcdef"

TEST(an_id_cannot_name_another_file)
{
	ck_assert(id_is_valid(ID));
	ck_assert(!id_is_valid(ID "/.."));
	ck_assert(!id_is_valid("../3456789abcdef0123456789abcdef"));
	ck_assert(!id_is_valid("01"));
}

TEST(only_the_last_block_is_short)
{
	ck_assert_uint_eq(layout_block_len(0, 0), 0);
	ck_assert_uint_eq(layout_block_len(BLOCK_BYTES, 0), BLOCK_BYTES);
	ck_assert_uint_eq(layout_block_len(BLOCK_BYTES, 1), 0);
	ck_assert_uint_eq(layout_block_len(BLOCK_BYTES + 1, 1), 1);
	ck_assert_uint_eq(layout_block_len(UINT64_MAX, UINT64_MAX), 0);
}

TEST(a_block_in_another_place_has_another_checksum)
{
	const struct cell_bytes block = { .at = (const uint8_t *)"same", .len = 4 };
	const uint64_t checksum = layout_checksum(ID, 0, block);

	ck_assert_uint_ne(layout_checksum(ID, 1, block), checksum);
	ck_assert_uint_ne(layout_checksum("f" ID, 0, block), checksum);
}

TEST(a_footer_fits_one_size_of_file)
{
	uint8_t footer[FOOTER_BYTES];
	uint64_t size_bytes;

	footer_encode(footer, 5);
	ck_assert(footer_decode(footer, 29, &size_bytes));
	ck_assert_uint_eq(size_bytes, 5);
	ck_assert(!footer_decode(footer, 28, &size_bytes));
	footer[FOOTER_BYTES - 1]++;
	ck_assert(!footer_decode(footer, 29, &size_bytes));
}
