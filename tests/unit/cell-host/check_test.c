/* The check must see a request as the program's parser will, however it is encoded. */
#include "cell-host/assist/check.h"
#include "test.h"

#include <cell/cell.h>

static const struct validate_rules positive = { .has_min = true, .min = 1 };
static const struct validate_rules one_item = { .has_max_length = true, .max_length = 1 };

static struct type_field inner_fields[] = {
	{ .name = "n", .number = 1, .type = FIELD_UINT32, .rules = &positive },
	{ .name = "list",
	  .number = 2,
	  .type = FIELD_INT32,
	  .is_repeated = true,
	  .rules = &one_item },
};
static const struct type_message inner_message = { .fields = inner_fields, .n_fields = 2 };
static const struct type inner = { .name = "Inner",
				   .message = &inner_message,
				   .is_proto3 = true };

static struct type_field outer_fields[] = {
	{ .name = "inner", .number = 1, .type = FIELD_MESSAGE, .checked = &inner },
};
static const struct type_message outer_message = { .fields = outer_fields, .n_fields = 1 };
static const struct type outer = { .name = "Outer",
				   .message = &outer_message,
				   .is_proto3 = true };

/* BYTES have no NUL. FAULT is "" if they pass. */
static void expect(const struct type *type, const char *bytes, const char *fault)
{
	struct cell_call *call = cell_open("test");
	const struct cell_bytes message = { .at = (const uint8_t *)bytes,
					    .len = strlen(bytes) };
	const int r = check_message(call, type, message);

	ck_assert_str_eq(r < 0 ? cell_error(call)->text : "", fault);
	cell_close(call);
}

TEST(cuts_a_long_varint_to_the_width_of_its_field)
{
	expect(&inner, "\x08\x81\x80\x80\x80\x10", "");
	expect(&inner, "\x08\x80\x80\x80\x80\x10", "n: 0 is less than 1");
}

TEST(merges_the_parts_of_a_message)
{
	expect(&outer, "\x0a\x02\x08\x01\x0a\x02\x10\x07", "");
	expect(&outer, "\x0a\x04\x08\x01\x10\x07\x0a\x04\x08\x01\x10\x07",
	       "inner.list: 2 items, at most 1");
}
