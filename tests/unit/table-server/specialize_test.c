#include <cell/internal/table/specialize.h>

#include "test.h"

#include <cell/cell.h>

/* $1 is "a", $2 is NULL, and $3 is a list. */
static void check(enum sql_syntax syntax, const char *text, const char *wanted)
{
	static const struct table_column types[] = {
		{ .number = 1, .type = TABLE_COLUMN_TYPE_TEXT },
		{ .number = 2, .type = TABLE_COLUMN_TYPE_INT64, .nullable = true },
		{ .number = 3, .type = TABLE_COLUMN_TYPE_INT64, .repeated = true },
	};
	static const uint8_t row[] = { 0x0a, 1, 'a', 0x1a, 2, 5, 7 };
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct sql_bound bound = { .text = text,
				   .types = types,
				   .n_types = 3,
				   .parameters = { .at = row, .len = sizeof row } };
	struct cell_error err;

	ck_assert_int_eq(sql_specialize(&bound, syntax, &arena, &err), 0);
	ck_assert_str_eq(bound.text, wanted);
}

TEST(a_filter_with_a_value_loses_its_or)
{
	check(SQL_SYNTAX_SQLITE, "($1 IS NULL OR a = $1)", "( 1=1 AND      a = $1)");
	check(SQL_SYNTAX_SQLITE, "($2 is null or a = $2)", "( 1=1 OR       a = $2)");
	check(SQL_SYNTAX_SQLITE, "(a = $1 OR $1 IS NULL)", "(a = $1 AND 1=1      )");
	check(SQL_SYNTAX_SQLITE, "WHERE $1 = '' OR a = $1", "WHERE NOT $1 = '' AND a = $1");
	check(SQL_SYNTAX_SQLITE, "WHERE a = $1 OR $1 = ''", "WHERE a = $1 AND NOT $1 = ''");
	check(SQL_SYNTAX_SQLITE, "($1 = '' OR $1 = '')", "(NOT $1 = '' AND $1 = '')");
}

TEST(a_test_that_is_part_of_more_stays)
{
	static const char *const texts[] = {
		"(b AND $1 IS NULL OR a = $1)",
		"(NOT $1 IS NULL OR a = $1)",
		"(a = $1 OR $1 IS NULL AND b)",
		"($1 = '' || b OR a)",
		"($1 = 'x' OR a)",
		"($2 = '' OR a)",
		"($1 IS NULL OR a)",
		"$1 IS NULL",
		"($9 IS NULL OR a = $9)",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		check(SQL_SYNTAX_SQLITE, texts[i], texts[i]);
}

TEST(quotes_and_comments_stay)
{
	static const char *const texts[] = {
		"SELECT 'a IN ($3)', \"a IN ($3)\" -- a IN ($3)",
		"SELECT E'\\' a IN ($3)'",
		"SELECT $x$ $$ a IN ($3) $x$",
		"SELECT /* /* */ a IN ($3) */",
		"SELECT ARRAY['] a IN ($3)']",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		check(SQL_SYNTAX_POSTGRES, texts[i], texts[i]);
}

TEST(a_list_gets_the_spelling_of_its_database)
{
	check(SQL_SYNTAX_POSTGRES, "ON a IN ($3) OR b NOT IN ($3) OR c IN ($1)",
	      "ON a=ANY($3) OR b <>ALL  ($3) OR c IN ($1)");
	check(SQL_SYNTAX_SQLITE, "ON a IN ($3)", "ON a IN (SELECT value FROM json_each($3))");
}
