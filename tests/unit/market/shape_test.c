#include "market/shape.h"

#include "test.h"

#define FITS(text)                                                                           \
	shape_fits(&tree, (struct cell_bytes){ .at = (const uint8_t *)(text),                \
					       .len = sizeof(text) - 1 })

static const struct shape tree = {
	.n_fields = 4,
	.fields =
		(struct shape_field[]){
			{ .number = 1, .kind = FIELD_STRING },
			{ .number = 2, .kind = FIELD_MESSAGE, .message = &tree },
			{ .number = 3, .kind = FIELD_INT32, .is_repeated = true },
			{ .number = 4, .kind = FIELD_FLOAT, .is_repeated = true },
		},
};

TEST(takes_unknown_fields_and_both_forms_of_a_list)
{
	ck_assert(shape_fits(&tree, (struct cell_bytes){ 0 }));
	ck_assert(FITS("\x12\x03\x0a\x01z\x2a\x01\xff"));
	ck_assert(FITS("\x18\x01\x1a\x02\x80\x01\x22\x04wxyz\x25wxyz"));
}

TEST(refuses_cut_values_wrong_types_and_bad_text)
{
	ck_assert(!FITS("\x0a\x02z"));
	ck_assert(!FITS("\x1a\x01\x80"));
	ck_assert(!FITS("\x22\x03xyz"));
	ck_assert(!FITS("\x08\x01"));
	ck_assert(!FITS("\x00\x01"));
	ck_assert(!FITS("\x12\x03\x0a\x01\xff"));
}
