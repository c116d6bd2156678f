#include <cell/internal/table/sql_enum.h>

#include "test.h"

#include <string.h>

static const struct table_enum_value values[] = { { .name = "NEW", .number = 0 },
						  { .name = "PAID", .number = 7 } };

#define COLUMN(its_name, its_type, its_native)                                               \
	{ .name = its_name,                                                                  \
	  .type = TABLE_COLUMN_TYPE_##its_type,                                              \
	  .native = its_native,                                                              \
	  .computed = "",                                                                    \
	  .values = values,                                                                  \
	  .n_values = 2 }

static const struct table_column bill[] = { COLUMN("id", INT64, ""), COLUMN("s", ENUM, ""),
					    COLUMN("label", ENUM, "mood") };
static const struct table_column note[] = { COLUMN("id", INT64, ""), COLUMN("s", TEXT, "") };
static const struct table_table tables[] = {
	{ .name = "bill", .schema = "", .columns = bill, .n_columns = 3 },
	{ .name = "note", .schema = "", .columns = note, .n_columns = 2 },
};

/* WANTED has no spaces. */
static void check(const char *text, const char *wanted)
{
	struct cell_arena arena;
	struct sql_enums sql = { .text = text,
				 .syntax = SQL_SYNTAX_POSTGRES,
				 .is_exec = true,
				 .tables = tables,
				 .n_tables = 2,
				 .arena = &arena };
	char found[200] = "";
	size_t n = 0;

	cell_arena_init(&arena, 0);
	ck_assert_msg(sql_enums_rewrite(&sql) == 0, "%s: %s", text, sql.error.text);
	ck_assert_uint_eq(strlen(sql.rewritten), strlen(text));
	for (const char *at = sql.rewritten; *at; at++)
		if (*at != ' ')
			found[n++] = *at;
	if (wanted)
		ck_assert_msg(strstr(found, wanted), "%s", sql.rewritten);
	else
		ck_assert_str_eq(sql.rewritten, text);
	cell_arena_deinit(&arena);
}

TEST(a_name_becomes_its_number)
{
	check("SELECT 1 FROM bill WHERE s NOT IN ('NEW', 'PAID')", "(0,7)");
	check("SELECT 1 FROM bill WHERE s BETWEEN 'NEW' AND 'PAID'", "0AND7");
	check("SELECT 1 FROM bill WHERE s IS DISTINCT FROM 'PAID'", "FROM7");
	check("SELECT 1 FROM bill b, note n WHERE b.s = 'PAID' AND n.s = 'PAID'",
	      "=7ANDn.s='PAID'");
	check("SELECT 1 FROM bill b WHERE EXISTS (SELECT 1 WHERE 'PAID' <> b.s)", "7<>");
	check("SELECT CASE s WHEN 'PAID' THEN 'NEW' END FROM bill", "WHEN7THEN'NEW'");
	check("INSERT INTO bill VALUES (1, 'NEW', 'NEW'), (2, 'PAID', 'NEW')",
	      "0,'NEW'),(2,7,");
	check("INSERT INTO bill (s, id) SELECT 'PAID', id FROM note WHERE s = 'PAID'",
	      "7,idFROMnoteWHEREs='PAID'");
	check("INSERT INTO bill (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET s = 'PAID'",
	      "s=7");
}

TEST(other_texts_stay)
{
	check("SELECT 1 FROM bill WHERE label = 'PAID' OR s = '7'", NULL);
	check("SELECT 1 FROM bill WHERE s::text = 'x' OR 'a' || s = 'x'", NULL);
	check("SELECT 1 FROM bill WHERE s = CASE WHEN id = 1 THEN 'none' ELSE 1 END", NULL);
	check("SELECT 1 FROM bill WHERE EXISTS (SELECT 1 FROM other WHERE s = 'x')", NULL);
	check("SELECT 1 FROM (SELECT 'x' AS s FROM bill) t WHERE s = 'x' AND t.s = 'x'",
	      NULL);
	check("WITH bill AS (SELECT 'x' AS s) SELECT 1 FROM bill WHERE s = 'x'", NULL);
	check("SELECT 1 FROM archive.bill WHERE s = 'x'", NULL);
	check("UPDATE note SET s = 'PAID' FROM bill", NULL);
}
