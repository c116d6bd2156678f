/* Decimals and dates as they are stored in rows and keys. */
#include "table_help.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/table/value_decimal.h>

#include "chance.h"
#include "test.h"

TEST_DEFAULTS(.before = setup_arena, .after = teardown_arena);

static struct cell_bytes format_read(const char *name)
{
	const char *path = cell_arena_printf(&test_arena, "%s/tests/formats/%s",
					     getenv("CELL_TOP"), name);
	char *bytes;
	size_t len;

	ck_assert_int_eq(path_read(path, 1000, &test_arena, &bytes, &len, NULL), 0);
	return (struct cell_bytes){ .at = (const uint8_t *)bytes, .len = len };
}

TEST(a_stored_row_is_read_and_has_its_stored_key)
{
	struct table_column columns[] = {
		{ .number = 1, .name = "total", .type = TABLE_COLUMN_TYPE_DECIMAL },
		{ .number = 2, .name = "due", .type = TABLE_COLUMN_TYPE_DATE },
	};
	const struct table_index key = { .name = "",
					 .n_columns = 2,
					 .columns = (uint32_t[]){ 1, 2 } };
	cell_cleanup(schema_freep) struct schema *schema =
		schema_must(&(struct table_table){ .store = "shop",
						   .name = "bill",
						   .n_columns = 2,
						   .columns = columns_told(columns, 2),
						   .key = &key });
	const struct cell_bytes row = format_read("types-1.row"),
				stored = format_read("types-1.key");
	struct value values[2];
	uint8_t made[64];
	size_t len;

	ck_assert_int_eq(row_decode(schema, row.at, row.len, values, &test_arena, &test_err),
			 0);
	ck_assert_str_eq(row_key_print(schema, schema->keys, values, &test_arena),
			 "total -12.50, due 2031-05-06");
	ck_assert_int_eq(row_key(schema, schema->keys, values, 2, false, made, sizeof made,
				 &len, &test_err),
			 0);
	ck_assert_uint_eq(len, stored.len);
	ck_assert_mem_eq(made, stored.at, len);
}

/* Of few digits and scales, so that many are equal or begin alike. */
static struct value some_decimal(void)
{
	static const int64_t units[] = { 0, 1, 10, 11, 100, 101, 9, 99, INT64_MAX };
	struct value value;

	ck_assert(value_decimal_make(&value,
				     cell_decimal_from_units(units[draw(9)] *
								     (draw(2) ? 1 : -1),
							     (uint8_t)draw(4)),
				     &test_arena));
	return value;
}

TEST(keys_are_ordered_as_their_numbers)
{
	for (int i = 0; i < 3000; i++) {
		const struct value a = some_decimal(), b = some_decimal();
		uint8_t x[VALUE_DECIMAL_KEY_MAX], y[VALUE_DECIMAL_KEY_MAX];
		const size_t len_x = value_decimal_key(&a, x),
			     len_y = value_decimal_key(&b, y);
		const int by_key = memcmp(x, y, len_x < len_y ? len_x : len_y);
		const int by_value = value_compare(&a, &b);

		ck_assert_int_eq((by_key > 0) - (by_key < 0),
				 (by_value > 0) - (by_value < 0));
	}
}
