/* The JSON of a nested column, as other programs may write it. */
#include "test.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/table/nested.h>
#include <stdlib.h>

static const struct table_enum_value entries[] = {
	{ "$ map struct", 0 },
	{ "$.key one int32", 0 },
	{ "$.value one struct", 0 },
	{ "$.value.n optional uint32 count", 0 },
	{ "$.value.s optional chars", 4 },
	{ "$.value.f optional float", 0 },
	{ "$.value.e optional enum", 0 },
	{ "$.value.e.RED label - ROSE", 0 },
	{ "$.value.gone dropped -", 0 },
};

static const struct {
	const char *json, *result;
} cases[] = {
	{ " { \"10\" : null , \"9\" : { \"count\" : 5.0 } } ",
	  "{\"9\":{\"n\":5},\"10\":{}}" },
	{ "{\"1\":{\"s\":\"\\ud83d\\ude00\"}}", "{\"1\":{\"s\":\"😀\"}}" },
	{ "{\"1\":{\"e\":\"ROSE\",\"f\":0.1}}", "{\"1\":{\"f\":0.1,\"e\":\"RED\"}}" },
	{ "{\"1\":{\"gone\":[1],\"other\":0}}", "{\"1\":{}}" },
	{ "{\"1\":{\"other\":1}}", "x.value: has no member 'other'" },
	{ "{\"1\":{},\"01\":{}}", "x: has a key twice" },
	{ "{\"2147483648\":{}}", "x.key: expected a whole number that fits int32" },
	{ "{\"1\":{\"n\":-1}}", "x.value.n: expected a whole number that fits uint32" },
	{ "{\"1\":{\"n\":1.5}}", "x.value.n: expected a whole number that fits uint32" },
	{ "{\"1\":{\"f\":1e39}}", "x.value.f: expected a number that fits a float" },
	{ "{\"1\":{\"other\":{\"a\":0}}}", "x.value: has no member 'other'" },
	{ "{\"1\":{\"e\":0}}", "x.value.e: expected the name of one of its enumerators" },
	{ "{\"1\":{\"s\":\"abcde\"}}", "x.value.s: expected a string that fits its array" },
	{ "{\"1\":{\"s\":\"\\u0000\"}}", "x.value.s: not UTF-8 text, or with a NUL in it" },
	{ "{\"1\":{\"s\":\"\\ude00\"}}", "x.value.s: not UTF-8 text, or with a NUL in it" },
	{ "[]", "x: expected an object" },
	{ "{\"1\":{},}", "x: is not JSON" },
	{ "{}{}", "x: is not JSON" },
	{ "", "x: is not JSON" },
};

TEST(json_becomes_canonical_or_names_its_fault)
{
	const struct table_column column = { .name = "x",
					     .type = TABLE_COLUMN_TYPE_TEXT,
					     .values = entries,
					     .n_values = sizeof entries / sizeof *entries };
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const struct cell_nested *shape;
	struct cell_error err;

	ck_assert_int_eq(nested_shape(&shape, &column, &arena, &err), 0);
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct value value = { .kind = VALUE_TEXT,
				       .bytes = (const uint8_t *)cases[i].json,
				       .len = strlen(cases[i].json) };
		const char *result = err.text;

		if (nested_finish(shape, &value, NESTED_REFUSE, &arena, &err) == 0)
			result = cell_arena_strndup(&arena, (const char *)value.bytes,
						    value.len);
		ck_assert_str_eq(result, cases[i].result);
	}
}

/* The file has a line for each entry of the declaration, and then a value. */
TEST(a_stored_union_is_read)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/nested-oneof-1",
					     getenv("CELL_TOP") ?: ".");
	struct table_enum_value stored[5] = { 0 };
	const struct table_column column = {
		.name = "x", .type = TABLE_COLUMN_TYPE_TEXT, .values = stored, .n_values = 5
	};
	struct value value = { .kind = VALUE_TEXT };
	const struct cell_nested *shape;
	char *text;

	ck_assert_int_eq(path_read(path, 4096, &arena, &text, &value.len, NULL), 0);
	for (size_t i = 0; i < column.n_values; i++)
		stored[i].name = strsep(&text, "\n");
	value.bytes = (const uint8_t *)text;
	value.len = strlen(text);
	ck_assert_int_eq(nested_shape(&shape, &column, &arena, NULL), 0);
	ck_assert_int_eq(nested_finish(shape, &value, NESTED_REFUSE, &arena, NULL), 0);
	ck_assert_str_eq(cell_arena_strndup(&arena, (const char *)value.bytes, value.len),
			 "[{\"points\":0},{},{\"card\":{\"bank\":\"b\"}},{}]");
}
