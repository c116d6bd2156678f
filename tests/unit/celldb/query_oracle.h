/* The rows of a statement: from SQLite on a copy of the data, and from a query. */
#pragma once

#include "asked.h"

#include <cell/internal/array.h>
#include <cell/internal/text.h>

#define text(...) cell_arena_printf(&base.arena, __VA_ARGS__)

static sqlite3 *copy;

static const char *expected_of(const char *sql)
{
	struct strbuf rows = strbuf_new(&base.arena);
	sqlite3_stmt *stmt;
	int code;

	ck_assert_msg(!sqlite3_prepare_v2(copy, sql, -1, &stmt, NULL), "%s: %s", sql,
		      sqlite3_errmsg(copy));
	while ((code = sqlite3_step(stmt)) == SQLITE_ROW)
		for (int i = 0, n = sqlite3_column_count(stmt); i < n; i++) {
			struct query_value value = { .kind = sqlite3_column_type(stmt, i) %
							     SQLITE_NULL };

			value.integer = sqlite3_column_int64(stmt, i);
			value.real = sqlite3_column_double(stmt, i);
			value.bytes = sqlite3_column_blob(stmt, i);
			value.n_bytes = (size_t)sqlite3_column_bytes(stmt, i);
			asked_put(&rows, &value);
			strbuf_put(&rows, i + 1 < n ? "|" : "\n");
		}
	ck_assert_int_eq(code, SQLITE_DONE);
	sqlite3_finalize(stmt);
	return rows.text;
}

/* The rows of SQL, once it is changed as each refusal advises; or the error that stays. */
static const char *rows_as_advised(const struct table_table *tables, size_t n,
				   const char *sql)
{
	struct cell_bytes *bodies = cell_arena_calloc(&base.arena, n, sizeof *bodies);
	struct asked asked = { 0 };

	for (size_t i = 0; i < n; i++)
		bodies[i] = message_encode(&base.arena, &table_table_type, &tables[i]);
	for (int i = 0; asked_run(&asked, context.call, tables, n, sql) < 0; i++) {
		const char *error = text("%s", cell_error(context.call)->text);
		const char *right = text_after(strstr(error, "write ") ?: "", "write ");
		const char *wrong = strstr(error, " in place of ");
		struct query_description out;
		int offset, len;

		if (!right || !wrong || i == 10)
			return text("%s: %s", sql, error);
		len = (int)(wrong - right);
		wrong = text_after(wrong, " in place of ");
		ck_assert(!query_describe(&context, context.call,
					  &(struct query_describe_request){ sql, n, bodies },
					  &out));
		/* An error of a run has no offset. */
		offset = *out.error ? out.offset : (int)(strstr(sql, wrong) - sql);
		sql = text("%.*s %.*s%s", offset, sql, len, right,
			   sql + offset + strlen(wrong));
	}
	return asked.text.text;
}
