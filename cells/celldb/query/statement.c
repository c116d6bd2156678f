#include "statement.h"

#include <cell/internal/table/token.h>

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/table/sqlite_decimal.h>
#include <cell/internal/table/sqlite_float.h>
#include <cell/internal/text.h>
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#define TEXT_BYTES_MAX 100000
/* Steps of SQLite's machine between two looks at the deadline. */
#define STEPS_PER_LOOK 200

int statement_fail(struct statement *statement, int code, struct cell_error *err)
{
	const char *text = sqlite3_errmsg(statement->db);

	if (statement->error.code)
		return (*err = statement->error).code;
	if (code == SQLITE_NOMEM || code == SQLITE_TOOBIG)
		return cell_fail(
			err, CELL_RESOURCE_EXHAUSTED,
			"the query needs too much memory: one may take %zu MiB, and all "
			"%zu MiB; sort or group fewer rows, or add an index",
			BUDGET_BYTES >> 20, BUDGET_ALL_BYTES >> 20);
	if (code == SQLITE_MISMATCH)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "LIMIT and OFFSET take a whole number");
	return cell_fail(err,
			 code == SQLITE_RANGE || library_says_overflow(text)
				 ? CELL_OUT_OF_RANGE
				 : CELL_INVALID_ARGUMENT,
			 "%s", text);
}

struct vtab *statement_table(struct statement *statement, const char *name)
{
	for (size_t i = 0; name && i < statement->n_tables; i++)
		if (strcasecmp(statement->tables[i].source->declared->told->name, name) == 0)
			return &statement->tables[i];
	return NULL;
}

struct vtab_column *statement_column(struct statement *statement, const char *table,
				     const char *name)
{
	struct vtab *found = statement_table(statement, table);
	int i;

	if (!found || !found->columns)
		return NULL;
	i = schema_column_by_name(found->source->declared, name);
	return i < 0 ? NULL : &found->columns[i];
}

/* WHAT is NULL for the statement's first word. */
static int refuse(struct statement *statement, const char *what)
{
	const char *word = statement->text + strspn(statement->text, " \t\r\n;");
	int word_len = 0, len = 100;

	while (isalpha((unsigned char)word[word_len]))
		word_len++;
	if (!what && word_len) {
		what = word;
		len = word_len;
	} else if (!what) {
		what = "this statement";
	}
	(void)cell_fail(&statement->error, CELL_PERMISSION_DENIED,
			"%.*s is not allowed: a query is one SELECT, and only reads tables",
			len, what);
	return SQLITE_DENY;
}

/* Whether NAME is a custom table. Then the statement has that error. */
static bool is_custom(struct statement *statement, const char *name)
{
	const struct vtab *table = statement_table(statement, name);

	if (!table || !table_is_custom(table->source->declared->told))
		return false;
	(void)cell_fail(&statement->error, CELL_INVALID_ARGUMENT,
			"SQL cannot use the custom table %s: only its program can merge the "
			"versions; use its functions, or `cell db scan %s`",
			name, name);
	return true;
}

static int on_authorize(void *userdata, int action, const char *first, const char *second,
			const char *, const char *)
{
	struct statement *statement = userdata;
	struct vtab_column *column;

	if (statement->is_declaring)
		return SQLITE_OK;
	switch (action) {
	case SQLITE_SELECT:
	case SQLITE_RECURSIVE: return SQLITE_OK;
	case SQLITE_READ:
		if (is_custom(statement, first))
			return SQLITE_DENY;
		column = second ? statement_column(statement, first, second) : NULL;
		if (column)
			column->n_used++;
		if (strncasecmp(first, "pragma_", 7) == 0 &&
		    !statement_table(statement, first))
			return refuse(statement, first);
		return SQLITE_OK;
	case SQLITE_FUNCTION:
		if (starts_with(second, "load_") || starts_with(second, "fts"))
			return refuse(statement, second);
		return SQLITE_OK;
	case SQLITE_UPDATE:
		/* SQLite 3.40 asks this when it declares json_each. */
		if (strcmp(first, "sqlite_master") != 0)
			return refuse(statement, "UPDATE");
		return SQLITE_OK;
	case SQLITE_INSERT:
	case SQLITE_DELETE:
		if (statement_table(statement, first))
			return refuse(statement,
				      action == SQLITE_INSERT ? "INSERT" : "DELETE");
	}
	return refuse(statement, NULL);
}

static int on_progress(void *)
{
	return worker_is_cancelled();
}

static int db_open(struct statement *statement, struct source *const *sources, size_t n)
{
	static const char *kept[] = { "json_each", "json_tree", NULL };
	int code = sqlite3_open(":memory:", &statement->db);
	sqlite3 *db = statement->db;

	if (code == 0)
		code = sqlite3_exec(db, "PRAGMA temp_store = MEMORY", NULL, NULL, NULL);
	if (code == 0)
		code = sqlite3_drop_modules(db, kept);
	/* A name in double quotes is never text, and parameters never change a plan. */
	if (code == 0)
		code = sqlite3_db_config(db, SQLITE_DBCONFIG_DQS_DML, 0, NULL);
	if (code == 0)
		code = sqlite3_db_config(db, SQLITE_DBCONFIG_ENABLE_QPSG, 1, NULL);
	if (code == 0)
		code = sqlite_decimal_install(db) ?: sqlite_float_install(db);
	if (code == 0)
		code = sqlite3_set_authorizer(db, on_authorize, statement);
	for (size_t i = 0; !code && i < n; i++) {
		struct vtab *table = &statement->tables[statement->n_tables++];

		*table = (struct vtab){ .statement = statement,
					.source = sources[i],
					.declared_version = sources[i]->declared->version,
					.live_version = sources[i]->table->schema->version,
					.n_indexes = sources[i]->n_indexes };
		code = sqlite3_create_module(db, sources[i]->declared->told->name,
					     &vtab_module, table);
	}
	if (!code)
		sqlite3_progress_handler(db, STEPS_PER_LOOK, on_progress, NULL);
	return code;
}

/* SQLite numbers parameters as they appear. */
static int parameters_find(struct statement *statement, int32_t *ret_offset,
			   struct cell_error *err)
{
	int slots[SCHEMA_COLUMNS_MAX] = { 0 };

	for (int i = 1; i <= sqlite3_bind_parameter_count(statement->stmt); i++) {
		const char *name = sqlite3_bind_parameter_name(statement->stmt, i) ?: "?";
		char *end;
		unsigned long n = strtoul(name + 1, &end, 10);

		if (*name != '$' || name[1] == '0' || *end || n - 1 >= SCHEMA_COLUMNS_MAX) {
			*ret_offset =
				(int32_t)(strstr(statement->text, name) - statement->text);
			return cell_fail(
				err, CELL_INVALID_ARGUMENT,
				"'%s' is no parameter: write $1 to $%d, and CAST($1 AS type)",
				name, SCHEMA_COLUMNS_MAX);
		}
		slots[n - 1] = i;
		if (n > statement->n_parameters)
			statement->n_parameters = (uint32_t)n;
	}
	statement->slots = array_copy(&statement->arena, slots, statement->n_parameters, 1,
				      sizeof *slots);
	if (!statement->slots)
		return no_memory(err, "a query");
	return 0;
}

/* Cell prints bytes as 0x0f10. SQLite takes that for a number, and refuses a long one. */
static void long_hex_explain(struct statement *statement, int32_t *ret_offset)
{
	struct cell_arena arena;
	const struct sql_token *at;

	cell_arena_init(&arena, BUDGET_BYTES);
	for (at = sql_tokens(statement->text, &arena); at && at->kind != SQL_END; at++) {
		const char *digits = text_after(at->text, "0x");

		if (at->kind != SQL_CONSTANT || !digits ||
		    strlen(digits) <= 2 * sizeof(int64_t))
			continue;
		*ret_offset = (int32_t)(at->start - statement->text);
		(void)cell_fail(
			&statement->error, CELL_INVALID_ARGUMENT,
			"SQL has another spelling for bytes: write x'%s' in place of %s",
			digits, at->text);
		break;
	}
	cell_arena_deinit(&arena);
}

static int prepare(struct statement *statement, int32_t *ret_offset, struct cell_error *err)
{
	sqlite3_stmt *second = NULL;
	const char *rest;
	int code = sqlite3_prepare_v2(statement->db, statement->text, -1, &statement->stmt,
				      &rest);

	if (code) {
		*ret_offset = sqlite3_error_offset(statement->db);
		if (code == SQLITE_ERROR && !statement->error.code)
			long_hex_explain(statement, ret_offset);
		return statement_fail(statement, code, err);
	}
	if (!statement->stmt)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "the query is empty");
	/* VACUUM and a few others ask no authorizer. */
	if (!sqlite3_stmt_readonly(statement->stmt) ||
	    sqlite3_stmt_isexplain(statement->stmt) ||
	    !sqlite3_column_count(statement->stmt)) {
		code = refuse(statement, NULL);
	} else if (sqlite3_prepare_v2(statement->db, rest, -1, &second, NULL) || second) {
		(void)sqlite3_finalize(second);
		*ret_offset = (int32_t)(rest + strspn(rest, " \t\r\n") - statement->text);
		code = refuse(statement, "a second statement");
	}
	if (code)
		return statement_fail(statement, code, err);
	return parameters_find(statement, ret_offset, err);
}

int statement_new(struct statement **ret, const char *text, struct source *const *sources,
		  size_t n, int32_t *ret_offset, struct cell_error *err)
{
	struct statement *statement = NULL;
	int code, r = library_load(err);

	*ret = NULL;
	*ret_offset = -1;
	if (r < 0)
		return r;
	if (strlen(text) > TEXT_BYTES_MAX)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "a query of %zu bytes, limit %d",
				 strlen(text), TEXT_BYTES_MAX);
	if (strchr(text, PLAN_MARK))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the query has the byte 0x01: write char(1)");
	*ret = statement = calloc(1, sizeof *statement);
	if (!statement || !(statement->text = cell_arena_strdup(&statement->arena, text)) ||
	    !(statement->tables =
		      cell_arena_calloc(&statement->arena, n + 1, sizeof(struct vtab))))
		return no_memory(err, "a query");
	budget_in_use = &statement->budget;
	code = db_open(statement, sources, n);
	if (code)
		return statement_fail(statement, code, err);
	r = prepare(statement, ret_offset, err);
	if (r == 0)
		r = deferred_choose(statement, err);
	if (r == 0)
		r = statement_typecheck(statement, ret_offset, err);
	if (r < 0 || !statement->needs_new_plan)
		return r;
	(void)sqlite3_finalize(cell_steal(&statement->stmt));
	return prepare(statement, ret_offset, err);
}

void statement_reset(struct statement *statement)
{
	if (!statement)
		return;
	budget_in_use = &statement->budget;
	if (statement->stmt) {
		(void)sqlite3_reset(statement->stmt);
		(void)sqlite3_clear_bindings(statement->stmt);
	}
	for (size_t i = 0; i < statement->n_tables; i++)
		vtab_reset(&statement->tables[i]);
	budget_settle(&statement->budget);
	statement->error.code = 0;
	statement->rows_read = 0;
	statement->deferred.n = 0;
	budget_in_use = NULL;
}

void statement_free(struct statement *statement)
{
	if (!statement)
		return;
	statement_reset(statement);
	budget_in_use = &statement->budget;
	(void)sqlite3_finalize(statement->stmt);
	(void)sqlite3_close(statement->db);
	budget_in_use = NULL;
	cell_arena_deinit(&statement->arena);
	free(statement);
}

struct query_result *statement_results(struct statement *statement, struct cell_arena *arena)
{
	sqlite3_stmt *stmt = statement->stmt;
	int n = sqlite3_column_count(stmt);
	struct query_result *results = cell_arena_calloc(arena, (size_t)n, sizeof *results);

	for (int i = 0; results && i < n; i++) {
		struct vtab *table =
			statement_table(statement, sqlite3_column_table_name(stmt, i));
		const struct schema *schema = table ? table->source->declared : NULL;
		const char *origin = sqlite3_column_origin_name(stmt, i);
		int column = schema && origin ? schema_column_by_name(schema, origin) : -1;

		results[i].name =
			cell_arena_strdup(arena, sqlite3_column_name(stmt, i) ?: "");
		results[i].table = column < 0 ? "" : schema->told->name;
		results[i].origin = column < 0 ? NULL : schema->columns[column].told;
		if (!results[i].name)
			return NULL;
	}
	return results;
}
