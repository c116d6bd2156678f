/* A placeholder and a row must give the same name. */
#include "cache/client/name.h"

#include "test.h"

static uint64_t of_text(const char *text)
{
	return memo_name_add(MEMO_NAME_EMPTY, text, strlen(text));
}

/* Whether FORMAT gives the key of the LEN bytes at ROW. */
static bool gives(const struct table_table *table, const uint8_t *row, size_t len,
		  const char *format, ...)
{
	struct cell_arena arena = { 0 };
	struct cell_bytes key;
	va_list args;
	bool is_equal;

	va_start(args, format);
	is_equal = memo_name_key(table, format, &args, &arena, &key) && key.len == len &&
		   (!len || memcmp(key.at, row, len) == 0);
	va_end(args);
	cell_arena_deinit(&arena);
	return is_equal;
}

static uint64_t printed(const char *format, ...)
{
	uint64_t name;
	va_list args;

	va_start(args, format);
	name = memo_name_print(&format, &args);
	va_end(args);
	return name;
}

TEST(prints_as_printf_does)
{
	ck_assert(printed("a:%llu:%lld", ~0ull, (long long)INT64_MIN) ==
		  of_text("a:18446744073709551615:-9223372036854775808"));
	ck_assert(printed("%llu/%.*llu/%.*lld", 0ull, 0, 0ull, 1, 0ll) == of_text("0//0"));
	ck_assert(printed("%02x%02x%.*x%.*x", 1, 255, 2, 0, 0, 0) == of_text("01ff00"));
	ck_assert(printed("%s%%%.3s,next", "a,b", "long") == of_text("a,b%lon"));
}

TEST(a_row_has_a_name_for_each_column_of_its_key)
{
	const struct table_column columns[] = {
		{ .number = 1, .type = TABLE_COLUMN_TYPE_TEXT },
		{ .number = 2, .type = TABLE_COLUMN_TYPE_DOUBLE },
		{ .number = 3, .type = TABLE_COLUMN_TYPE_INT32 },
		{ .number = 4, .type = TABLE_COLUMN_TYPE_BYTES }
	};
	const struct table_table table = {
		.name = "t",
		.n_columns = 4,
		.columns = columns,
		.key = &(struct table_index){ .n_columns = 3,
					      .columns = (uint32_t[]){ 3, 1, 4 } },
	};
	static const uint8_t row[] = "\x0a\x02hi"
				     "\x11________"
				     "\x18\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01"
				     "\x22\x02\x0a\xff";
	static const uint8_t key[] = "\x18\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01"
				     "\x0a\x03h:i"
				     "\x22\x02\x0a\xff";
	struct memo_names names;

	ck_assert(gives(&table, key, sizeof key - 1, "t:%lld:h%s:%02x%02x,u:%s", -2ll, ":i",
			10, 255));
	ck_assert(gives(&table, key, 11, "t:-2"));
	ck_assert(gives(&table, key, 0, "t:*,u:1"));
	ck_assert(gives(&table, key, 0, "t"));
	ck_assert(memo_row_names(&table, row, sizeof row - 1, &names));
	ck_assert_uint_eq(names.n, 4);
	ck_assert(names.items[0] == of_text("t"));
	ck_assert(names.items[1] == of_text("t:-2"));
	ck_assert(names.items[3] == of_text("t:-2:hi:0aff"));
	for (size_t len = 0; len < sizeof row - 1; len++)
		ck_assert(!memo_row_names(&table, row, len, &names));
}
