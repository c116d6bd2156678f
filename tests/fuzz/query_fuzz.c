/*
 * The tokens and the type check of a query.
 *
 * Input: a statement over the table "t". After a NUL may follow text for its parameters.
 * The tokenizer gets every input. The type check gets those that SQLite accepts.
 */
#include "celldb/query/statement.h"
#include <cell/internal/table/exec.h>
#include <cell/internal/table/personal_sql.h>
#include <cell/internal/table/sql_enum.h>
#include <cell/internal/table/specialize.h>

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct table_enum_value values[] = { { "OPEN", 0 }, { "PAID", 1 } };
static const struct table_column columns[] = {
	{ .number = 1, .name = "i", .type = TABLE_COLUMN_TYPE_INT64 },
	{ .number = 2, .name = "s", .type = TABLE_COLUMN_TYPE_TEXT },
	{ .number = 3, .name = "b", .type = TABLE_COLUMN_TYPE_BOOL },
	{ .number = 4, .name = "t", .type = TABLE_COLUMN_TYPE_TIME },
	{ .number = 5,
	  .name = "e",
	  .type = TABLE_COLUMN_TYPE_ENUM,
	  .n_values = 2,
	  .values = values },
	{ .number = 6,
	  .name = "u",
	  .type = TABLE_COLUMN_TYPE_BYTES,
	  .length = 16,
	  .fixed = true },
};
static const struct table_index key = { .n_columns = 1, .columns = &columns[0].number };
static const struct table_table declared = { .store = "fuzz",
					     .name = "t",
					     .n_columns = sizeof columns / sizeof *columns,
					     .columns = columns,
					     .key = &key };

static void require(bool holds)
{
	if (!holds)
		abort();
}

static void tokens_check(const char *text, struct cell_arena *arena)
{
	const struct sql_token *token = sql_tokens(text, arena);

	require(token);
	for (; token->kind != SQL_END; token++)
		require(token->start < token->end && token->end <= token[1].start &&
			token->next > token);
	require(token->end == text + strlen(text));
}

static void specialize_check(enum sql_syntax syntax, const char *text,
			     const struct value *row, struct cell_arena *arena)
{
	static const struct table_column types[] = {
		{ .number = 1, .type = TABLE_COLUMN_TYPE_TEXT },
		{ .number = 2, .type = TABLE_COLUMN_TYPE_UINT64, .repeated = true },
		{ .number = 3, .type = TABLE_COLUMN_TYPE_TEXT, .repeated = true },
	};
	struct sql_bound bound = { .text = text,
				   .types = types,
				   .n_types = 3,
				   .parameters = { .at = row->bytes, .len = row->len } };
	struct cell_error err;

	require(sql_specialize(&bound, syntax, arena, &err) != -ENOMEM);
	require(strlen(bound.text) >= strlen(text));
}

static void statement_check(const char *text, const struct value *parameter,
			    struct source *source)
{
	struct statement *statement;
	struct cell_error err;
	int32_t offset;
	int r = statement_new(&statement, text, &source, 1, &offset, &err);

	require(r != CELL_FAILED_PRECONDITION); /* SQLite is missing */
	require(offset >= -1 && offset <= (int32_t)strlen(text));
	for (uint32_t i = 1; r == 0 && i <= statement->n_parameters; i++)
		(void)late_check_parameter(statement, &(struct table_column){ .number = i },
					   parameter, &err);
	statement_free(statement);
}

static void enums_check(enum sql_syntax syntax, const char *text, const struct schema *schema,
			struct cell_arena *arena)
{
	struct sql_enums sql = { .text = text,
				 .syntax = syntax,
				 .is_exec = true,
				 .tables = schema->told,
				 .n_tables = 1,
				 .arena = arena };

	if (sql_enums_rewrite(&sql) == 0)
		require(strlen(sql.rewritten) >= strlen(text));
	require(sql.error_offset <= strlen(text));
}

static void exec_check(enum sql_syntax syntax, const char *text, const struct schema *schema,
		       struct cell_arena *arena)
{
	struct sql_exec exec;

	enums_check(syntax, text, schema, arena);
	if (sql_exec_read(&exec, syntax, text, arena) == 0 &&
	    sql_exec_plan(&exec, schema->told) == 0) {
		require(sql_exec_select(&exec) == 0);
		require(sql_exec_offset(&exec, exec.select.len) <= strlen(text));
	}
	require(exec.error_offset <= strlen(text));
}

/* As if "s" were personal data. */
static void personal_check(const char *text, struct cell_arena *arena)
{
	static const struct table_column stored[] = {
		{ .name = "i" },       { .name = "s" },           { .name = "s__sealed" },
		{ .name = "s__hash" }, { .name = "cell__stamp" },
	};
	const struct table_table table = { .name = "t",
					   .columns = stored,
					   .n_columns = 5,
					   .dropped = (const char *[]){ "subject i a/t" },
					   .n_dropped = 1 };
	struct sql_personal sql = {
		.text = text, .tables = &table, .n_tables = 1, .arena = arena
	};

	require((sql_personal_rewrite(&sql) ?: sql_personal_finish(&sql, NULL)) != -ENOMEM);
	require(sql.error_offset <= strlen(text));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	char *text = strndup((const char *)data, size);
	size_t skipped = strlen(text) + (strlen(text) < size);
	const struct value parameter = { .kind = VALUE_TEXT,
					 .bytes = data + skipped,
					 .len = size - skipped };
	uint8_t body[1024];
	size_t len = (size_t)(table_table_type.encode(&declared, body) - body);
	struct catalog_index *indexes;
	struct catalog_table table;
	struct source source = { .table = &table };
	struct cell_error err;

	require(schema_new(&schema, body, len, &err) == 0);
	require(catalog_wants(schema, &arena, &indexes, &source.n_indexes) == 0);
	table = (struct catalog_table){ .schema = schema, .indexes = indexes };
	source.declared = schema;
	tokens_check(text, &arena);
	personal_check(text, &arena);
	specialize_check(SQL_SYNTAX_SQLITE, text, &parameter, &arena);
	specialize_check(SQL_SYNTAX_POSTGRES, text, &parameter, &arena);
	exec_check(SQL_SYNTAX_SQLITE, text, schema, &arena);
	exec_check(SQL_SYNTAX_POSTGRES, text, schema, &arena);
	statement_check(text, &parameter, &source);
	free(text);
	return 0;
}
