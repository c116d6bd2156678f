#include "sqlite/sql/types.h"

#include <math.h>
#include <string.h>

#include "test.h"

static struct cell_arena arena;

static int text_read(struct value *ret, const struct table_column *column, const char *text)
{
	const struct query_value in = { .kind = QUERY_VALUE_KIND_TEXT,
					.bytes = (const uint8_t *)text,
					.n_bytes = strlen(text) };

	return types_read(ret, column, &in, &arena);
}

static void comes_back(enum table_column_type type, struct value value,
		       enum query_value_kind kind)
{
	const struct table_column column = { .type = type };
	struct query_value stored;
	struct value again;

	ck_assert_int_eq(types_write(&stored, &column, &value, &arena), 0);
	ck_assert_int_eq(stored.kind, kind);
	ck_assert_int_eq(types_read(&again, &column, &stored, &arena), 0);
	ck_assert(value_equal(&value, &again));
}

TEST(values_at_the_edges_come_back)
{
	comes_back(TABLE_COLUMN_TYPE_UINT64,
		   (struct value){ .kind = VALUE_UINT, .natural = INT64_MAX },
		   QUERY_VALUE_KIND_INTEGER);
	comes_back(TABLE_COLUMN_TYPE_UINT64,
		   (struct value){ .kind = VALUE_UINT, .natural = 1ull << 63 },
		   QUERY_VALUE_KIND_BLOB);
	comes_back(TABLE_COLUMN_TYPE_DOUBLE,
		   (struct value){ .kind = VALUE_REAL, .real = NAN }, QUERY_VALUE_KIND_TEXT);
	comes_back(TABLE_COLUMN_TYPE_BYTES, (struct value){ .kind = VALUE_BYTES },
		   QUERY_VALUE_KIND_BLOB);
}

static int list_try(enum table_column_type type, const char *json)
{
	const struct table_column column = { .type = type, .repeated = true };
	struct query_value stored;
	struct value list;
	int r = text_read(&list, &column, json);

	if (r)
		return r;
	ck_assert_int_eq(types_write(&stored, &column, &list, &arena), 0);
	ck_assert_str_eq((const char *)stored.bytes, json);
	return 0;
}

TEST(a_list_is_an_array_of_json)
{
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_BOOL, "[true,false]"), 0);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_INT32, "[-1,7]"), 0);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_UINT64, "[1,\"18446744073709551615\"]"),
			 0);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_FLOAT, "[1.5,\"-inf\"]"), 0);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_BYTES, "[\"\",\"AAH/\"]"), 0);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_TEXT, "[]"), 0);
}

TEST(a_foreign_value_must_fit)
{
	const struct table_column text = { .type = TABLE_COLUMN_TYPE_TEXT };
	struct value value;

	ck_assert_int_eq(text_read(&value, &text, "caf\xe9"), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_INT32, "[3000000000]"),
			 CELL_OUT_OF_RANGE);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_TEXT, "[1]"), CELL_FAILED_PRECONDITION);
	ck_assert_int_eq(list_try(TABLE_COLUMN_TYPE_TEXT, "red,green"),
			 CELL_FAILED_PRECONDITION);
}

TEST(a_column_fits_by_its_affinity)
{
	const struct table_column text = { .type = TABLE_COLUMN_TYPE_TEXT };

	ck_assert(types_fit(&text, "nvarchar(40)"));
	ck_assert(types_fit(&text, "DATETIME"));
	ck_assert(!types_fit(&text, "BIGINT"));
	ck_assert(!types_fit(&text, "DOUBLE PRECISION"));
}
