#include <cell/internal/table/personal.h>
#include <cell/internal/table/personal_sql.h>

#include "test.h"

#include <cell/cell.h>
#include <stdio.h>
#include <stdlib.h>

static struct cell_arena arena;

/* The table c has id, the subject owner, and the personal mail. In p, mail is plain. */
static const struct table_table *tables_read(void)
{
	static const struct table_column plain[] = { { .name = "c" }, { .name = "mail" } };
	static struct table_table tables[] = {
		[1] = { .name = "p", .columns = plain, .n_columns = 2 }
	};
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/personal-table-1",
					     getenv("CELL_TOP") ?: ".");
	FILE *file = fopen(path, "re");
	uint8_t bytes[512];
	size_t len;

	ck_assert_ptr_nonnull(file);
	len = fread(bytes, 1, sizeof bytes, file);
	fclose(file);
	ck_assert_int_eq(table_table_type.decode(tables, bytes, len, 0, &arena, NULL), 0);
	return tables;
}

/* NULL if TEXT is refused. */
static const char *rewrite(const char *text, bool is_exec)
{
	struct sql_personal sql = { .text = text,
				    .is_exec = is_exec,
				    .tables = tables_read(),
				    .n_tables = 2,
				    .arena = &arena };
	struct sql_exec exec;

	if (sql_personal_rewrite(&sql) < 0)
		return NULL;
	if (is_exec) {
		ck_assert_int_eq(sql_exec_read(&exec, sql.syntax, sql.rewritten, &arena), 0);
		ck_assert_int_eq(sql_exec_plan(&exec, sql.tables), 0);
	}
	return sql_personal_finish(&sql, is_exec ? &exec : NULL) < 0 ? NULL : sql.rewritten;
}

TEST(a_stored_declaration_keeps_its_meaning)
{
	const struct table_table *table = tables_read();
	const struct value row[] = {
		[1] = { .kind = VALUE_UINT, .natural = 7 },
		[2] = { .kind = VALUE_TEXT, .bytes = (const uint8_t *)"hi", .len = 2 },
	};

	ck_assert_str_eq(personal_subject_print(table, row, &arena), "shop/customer:7");
	ck_assert(personal_is_member(table, "mail") && personal_is_audited(table, "mail"));
	ck_assert_int_eq(personal_member_of(table, 4), 2);
	ck_assert_uint_eq(personal_stamp_of(table), 1203750308);
	ck_assert_mem_eq(personal_value_encode(&table->columns[2], &row[2], &arena).at,
			 "\n\2hi", 4);
}

TEST(results_and_equality_use_the_hidden_columns)
{
	ck_assert_pstr_eq(rewrite("SELECT MAIL FROM c WHERE ($1 IS NULL OR $1 <> c.mail)",
				  false),
			  "SELECT \"mail__sealed\" AS \"mail\" FROM c "
			  "WHERE ($1 IS NULL OR $1 <> c.\"mail__hash\")");
	ck_assert_pstr_eq(rewrite("UPDATE c SET mail = $1 WHERE mail = $2", true),
			  "UPDATE c SET mail = $1 WHERE \"mail__hash\" = $2");
}

TEST(a_namesake_stays_as_it_is)
{
	static const char *const texts[] = {
		"SELECT mail, c FROM p ORDER BY mail",
		"SELECT x.mail FROM p x JOIN c ON c.id = x.c WHERE x.mail > 'mail'",
		"SELECT count(*), 2 * id FROM c WHERE id IN (SELECT c FROM p WHERE mail > $1)",
		"SELECT * FROM p WHERE EXISTS (SELECT * FROM c) ORDER BY mail",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_pstr_eq(rewrite(texts[i], false), texts[i]);
}

TEST(a_query_that_needs_the_value_is_refused)
{
	static const char *const texts[] = {
		"SELECT id FROM c WHERE mail > $1",
		"SELECT id FROM c WHERE mail = 'a'",
		"SELECT id FROM c WHERE mail = $1 || 'a'",
		"SELECT id FROM c WHERE mail = $1 COLLATE nocase",
		"SELECT id FROM c WHERE $1 = '' OR mail = $1",
		"SELECT id FROM p, main.c AS x WHERE lower(x.\"mail\") = $1",
		"SELECT mail AS m FROM c ORDER BY m",
		"SELECT * FROM c ORDER BY 3",
		"SELECT DISTINCT mail FROM c",
		"SELECT mail FROM p UNION SELECT mail FROM c",
		"SELECT mail FROM (SELECT * FROM c)",
		"SELECT * FROM c JOIN p ON p.c = id",
		"SELECT id FROM p JOIN c USING (mail)",
		"SELECT id FROM p NATURAL JOIN c",
		"UPDATE c SET id = 1, mail = $1",
		"UPDATE c SET owner = 2",
		"UPDATE c SET (id, owner) = (1, 2)",
		"INSERT INTO c VALUES (1, 2, $1)",
		"INSERT INTO p SELECT id, mail FROM c",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_msg(!rewrite(texts[i], false), "%s", texts[i]);
}

TEST(a_write_of_clear_text_is_refused)
{
	static const char *const texts[] = {
		"UPDATE c SET mail = 'a'",
		"UPDATE c SET mail = $1 WHERE mail = $1",
		"UPDATE c SET owner = 2",
		"UPDATE c SET mail__hash = NULL",
		"INSERT INTO c VALUES (1, 2, $1), (2, 3, 'a')",
		"INSERT INTO c SELECT c, c, mail FROM p",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_msg(!rewrite(texts[i], true), "%s", texts[i]);
}
