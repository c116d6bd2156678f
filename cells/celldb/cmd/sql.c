/* cell db sql: find the tables of a statement, check it, and explain or run it. */
#include "sql.h"

#include "database.cell.h"

#include <cell/cell.h>
#include <cell/internal/table/engine.h>
#include <cell/codec.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/sql_enum.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct sql {
	struct command *command;
	struct cell_call *call;
	const char *store; /* of --store; NULL = any */
	const char *text;
	bool may_write;
	struct sql_exec exec; /* its table is NULL for a query */
	struct sql_personal personal;
	struct celldb_table_list all;
	struct cell_error unlisted; /* why `all` may lack tables; code 0 = it does not */
	/* One table for each name that occurs in the text. */
	size_t n_tables;
	struct table_table_ref *tables;
	struct table_table *declarations;
	struct cell_bytes *declared; /* the same, encoded */
};

static int text_read(struct sql *sql, char **ret)
{
	const char *typed = command_arg(sql->command, 0);
	size_t size = 0;
	ssize_t len = 0;

	if (typed && strcmp(typed, "-") != 0) {
		*ret = strdup(typed);
		len = (ssize_t)strlen(typed);
	} else {
		FILE *input = command_input(true);

		if (isatty(STDIN_FILENO))
			command_note(sql->command, "type a statement, then Ctrl-D");
		len = input ? getdelim(ret, &size, '\0', input) : 0;
	}
	if (len <= 0 || !*ret)
		return command_fail(sql->command, CELL_INVALID_ARGUMENT,
				    "no statement; try: cell db sql 'SELECT * FROM TABLE'");
	if (!cell_text_is_valid((const uint8_t *)*ret, (size_t)len))
		return command_fail(sql->command, CELL_INVALID_ARGUMENT,
				    "the statement is not UTF-8 text");
	return 0;
}

/* ---- tables ---- */

/* Of the tables with one name, the highest is meant. 0: TABLE is not meant. */
static int rank(const struct sql *sql, const struct celldb_table_info *table,
		const char *name)
{
	if (strcasecmp(table->name, name) != 0)
		return 0;
	return !sql->store || strcmp(table->store, sql->store) == 0 ? 2 : table->shared;
}

/* The first table that NAME may mean, but for BESIDES. */
static const struct celldb_table_info *meant(const struct sql *sql, const char *name,
					     const struct celldb_table_info *besides)
{
	const struct celldb_table_info *best = NULL;
	int least = besides ? rank(sql, besides, name) : 1;

	for (size_t i = 0; i < sql->all.n_tables; i++) {
		const struct celldb_table_info *table = &sql->all.tables[i];

		/* A table that is moving is listed twice. */
		if (besides && strcmp(table->store, besides->store) == 0 &&
		    table->shared == besides->shared)
			continue;
		if (rank(sql, table, name) >= least) {
			best = table;
			least = rank(sql, table, name) + 1;
		}
	}
	return best;
}

static int check_alone(const struct sql *sql, const char *name)
{
	const struct celldb_table_info *one = meant(sql, name, NULL);
	const struct celldb_table_info *other = meant(sql, name, one);

	if (!other)
		return 0;
	return command_fail(sql->command, CELL_INVALID_ARGUMENT,
			    "several stores have a table '%s'; add --store %s or --store %s",
			    name, one->store, other->store);
}

static bool is_named(const char *text, const char *name)
{
	for (const char *at = text; (at = strcasestr(at, name)); at++)
		if (db_sql_keyword(at, name))
			return true;
	return false;
}

/* Without a majority there is no list. Ask this node for each word of the statement. */
static void tables_guess(struct sql *sql)
{
	struct celldb_table_info *all = db_take(sql->call, strlen(sql->text), sizeof *all);

	sql->unlisted = *cell_error(sql->call);
	sql->all = (struct celldb_table_list){ .tables = all };
	for (const char *at = sql->text; *at; at += *at != '\0') {
		char word[SCHEMA_NAME_MAX + 1] = "";
		const struct celldb_table_name in = { .store = sql->store ?: "",
						      .name = word,
						      .max_age_ms = UINT32_MAX };
		struct celldb_table_description found;

		for (size_t n = 0;
		     n < SCHEMA_NAME_MAX && (isalnum((unsigned char)*at) || *at == '_');)
			word[n++] = *at++;
		if (*word && celldb_admin_describe_table(sql->call, &in, &found) == 0 &&
		    found.info)
			all[sql->all.n_tables++] = *found.info;
	}
}

static int tables_find(struct sql *sql)
{
	bool has_store = !sql->store;
	int r = celldb_admin_list_tables(sql->call,
					 &(struct celldb_tables_query){ .store = "" },
					 &sql->all);

	if (r == CELL_UNAVAILABLE)
		tables_guess(sql);
	else if (r < 0)
		return r;
	sql->tables = db_take(sql->call, sql->all.n_tables, sizeof *sql->tables);
	sql->declarations = db_take(sql->call, sql->all.n_tables, sizeof *sql->declarations);
	sql->declared = db_take(sql->call, sql->all.n_tables, sizeof *sql->declared);
	for (size_t i = 0; i < sql->all.n_tables; i++) {
		const struct celldb_table_info *table = &sql->all.tables[i];
		const struct celldb_table_name in = { .store = table->store,
						      .name = table->name };
		struct celldb_table_description found;

		has_store = has_store || strcmp(table->store, sql->store) == 0;
		if (!is_named(sql->text, table->name) ||
		    meant(sql, table->name, NULL) != table)
			continue;
		r = celldb_admin_describe_table(sql->call, &in, &found);
		if (r < 0)
			return r;
		if (!found.table)
			return command_fail(sql->command, CELL_INTERNAL,
					    "celldb described nothing");
		(void)db_engines_note(sql->command, table->store, table->name);
		sql->declarations[sql->n_tables] = *found.table;
		sql->declared[sql->n_tables] =
			message_encode(cell_arena(sql->call), &table_table_type, found.table);
		sql->tables[sql->n_tables++] =
			(struct table_table_ref){ .store = table->store,
						  .name = table->name };
	}
	if (!has_store && !sql->unlisted.code)
		return command_fail(sql->command, CELL_NOT_FOUND,
				    "no store '%.60s' (see: cell db tables)", sql->store);
	return 0;
}

/* Keep the tables that the statement uses: a name may also be that of a column. */
static int tables_narrow(struct sql *sql, const struct query_description *description)
{
	size_t n = 0;
	int r = 0;

	for (size_t i = 0; r == 0 && i < sql->n_tables; i++) {
		/* An error may come from the table of the wrong store. */
		bool is_used = *description->error;

		for (size_t k = 0; k < description->n_tables; k++)
			is_used |= strcmp(description->tables[k], sql->tables[i].name) == 0;
		if (is_used) {
			r = check_alone(sql, sql->tables[i].name);
			sql->tables[n++] = sql->tables[i];
		}
	}
	sql->n_tables = n;
	return r;
}

/* ---- errors and plans ---- */

const char *db_sql_shown(struct cell_call *call, const char *text, size_t len)
{
	char *copy = memcpy(db_take(call, len, 1), text, len);

	for (char *at = copy; (at = strpbrk(at, "\t\r\n"));)
		*at = ' ';
	return out_plain(db_take(call, OUT_PLAIN_SIZE(len), 1), OUT_PLAIN_SIZE(len), copy);
}

/* Show the line of the error, with a mark below the place. */
static int fail_at(const struct sql *sql, const char *typed, size_t offset, const char *error)
{
	const char *line = typed;
	size_t number = 1, width;

	offset = strnlen(typed, offset);
	for (size_t i = 0; i < offset; i++)
		if (typed[i] == '\n') {
			line = typed + i + 1;
			number++;
		}
	width = out_width(db_sql_shown(sql->call, line, (size_t)(typed + offset - line)));
	fprintf(stderr, "  %s\n  %*s^\n", db_sql_shown(sql->call, line, strcspn(line, "\n")),
		(int)width, "");
	return command_fail(sql->command, CELL_INVALID_ARGUMENT, "line %zu, column %zu: %s",
			    number, width + 1, error);
}

static int explain(const struct sql *sql, const struct query_description *description)
{
	if (sql->command->is_json)
		return command_json(sql->command,
				    show_value(&query_description_type, description,
					       "plan whole_reads"));
	for (size_t i = 0; i < description->n_plan; i++)
		puts(db_sql_shown(sql->call, description->plan[i],
				  strlen(description->plan[i])));
	for (size_t i = 0; i < description->n_whole_reads; i++) {
		const struct query_whole_read *read = &description->whole_reads[i];

		for (size_t k = 0; k < read->n_index; k++)
			printf("%s%s", k ? ", " : "An index on (", read->index[k]);
		if (read->n_index)
			printf(") would avoid reading all of %s.\n", read->table);
	}
	return 0;
}

/* Say which tables of the statement only other engines have. */
static void others_note(const struct sql *sql)
{
	struct cell_call *call = command_call(sql->command);

	table_engine_each(engine) {
		struct database_status_report report;

		if (!db_engine_lists(call, engine, &report))
			continue;
		for (size_t i = 0; i < report.n_tables + report.n_external; i++) {
			const char *name = db_engine_table(&report, i)->name;

			if (is_named(sql->text, name) && !meant(sql, name, NULL))
				command_note(
					sql->command,
					"%s is in %s, and this command reaches only the tables of celldb",
					name, engine->name);
		}
	}
}

/* As fail_at(), for an OFFSET in the statement as it is rewritten for personal data. */
static int fail_rewritten(const struct sql *sql, const char *typed, size_t offset,
			  const char *error)
{
	return fail_at(sql, typed,
		       (size_t)(sql->text - typed) +
			       sql_personal_offset(&sql->personal, offset),
		       error);
}

static int fail_personal(const struct sql *sql, const char *typed)
{
	return fail_at(sql, typed, (size_t)(sql->text - typed) + sql->personal.error_offset,
		       sql->personal.error.text);
}

static int personal_read(struct sql *sql, const char *typed)
{
	struct cell_arena *arena = cell_arena(sql->call);
	struct sql_enums enums = {
		.text = sql->text,
		.syntax = SQL_SYNTAX_SQLITE,
		.is_exec = sql_exec_read(&sql->exec, SQL_SYNTAX_SQLITE, sql->text, arena) !=
			   SQL_EXEC_OTHER,
		.tables = sql->declarations,
		.n_tables = sql->n_tables,
		.arena = arena,
	};

	if (sql_enums_rewrite(&enums) < 0)
		return fail_at(sql, typed, (size_t)(sql->text - typed) + enums.error_offset,
			       enums.error.text);
	sql->personal = (struct sql_personal){
		.text = enums.rewritten,
		.syntax = SQL_SYNTAX_SQLITE,
		.is_exec = enums.is_exec,
		.tables = sql->declarations,
		.n_tables = sql->n_tables,
		.arena = arena,
	};
	return sql_personal_rewrite(&sql->personal) < 0 ? fail_personal(sql, typed) : 0;
}

static int sealed_check(const struct sql *sql, size_t i)
{
	struct db_table table = { .command = sql->command,
				  .call = sql->call,
				  .ref = sql->tables[i] };
	int r = db_schema_make(&table, &sql->declarations[i]) ?: db_personal_reveal(&table);

	if (r == 0 && table.stored)
		r = db_personal_need_sealed(&table);
	db_table_done(&table);
	return r;
}

static int personal_finish(struct sql *sql, const char *typed)
{
	struct sql_personal *personal = &sql->personal;
	int r = 0;

	if (sql_personal_finish(personal, sql->exec.table ? &sql->exec : NULL) < 0)
		return fail_personal(sql, typed);
	for (size_t i = 0; i < personal->n_uses; i++)
		if (personal->uses[i].kind == SQL_USE_ASSIGNED)
			return command_fail(
				sql->command, CELL_INVALID_ARGUMENT,
				"'%s' is personal data: set it with cell db put or cell db update",
				personal->uses[i].column->name);
	for (size_t i = 0; r == 0 && personal->n_shifts && i < sql->n_tables; i++)
		if (personal->is_used[i])
			r = sealed_check(sql, i);
	return r;
}

/* If the statement writes, fill `exec`. */
static int write_read(struct sql *sql, const char *typed)
{
	struct sql_exec *exec = &sql->exec;
	size_t i = 0;
	int r = sql_exec_read(exec, SQL_SYNTAX_SQLITE, sql->personal.rewritten,
			      cell_arena(sql->call));

	if (r == SQL_EXEC_OTHER)
		return 0;
	if (!sql->may_write)
		return command_fail(sql->command, CELL_INVALID_ARGUMENT,
				    "this statement changes rows: add --write");
	if (r < 0)
		return fail_rewritten(sql, typed, exec->error_offset, exec->error.text);
	if (!sql_phrase_is_empty(exec->returning))
		return fail_rewritten(
			sql, typed, (size_t)(exec->returning.first[-1].start - exec->text),
			"RETURNING works only in a program: read the rows with a query");
	while (i < sql->n_tables && strcasecmp(sql->tables[i].name, exec->name->text) != 0)
		i++;
	if (i == sql->n_tables && sql->unlisted.code)
		return command_fail(sql->command, CELL_UNAVAILABLE, "%s", sql->unlisted.text);
	if (i == sql->n_tables) {
		others_note(sql);
		return fail_rewritten(sql, typed, (size_t)(exec->name->start - exec->text),
				      "no such table (see: cell db tables)");
	}
	r = check_alone(sql, sql->tables[i].name);
	if (r != 0)
		return r;
	if (sql_exec_plan(exec, &sql->declarations[i]) < 0 || sql_exec_select(exec) < 0)
		return fail_rewritten(sql, typed, exec->error_offset, exec->error.text);
	return 0;
}

/* Check the statement. *ret_request has the SELECT that runs for it. */
static int describe(struct sql *sql, const char *typed, struct query_request *ret_request,
		    struct query_description *ret)
{
	struct query_describe_request in;
	int r = tables_find(sql) ?: personal_read(sql, typed);

	if (r == 0)
		r = write_read(sql, typed) ?: personal_finish(sql, typed);
	if (r != 0)
		return r;
	in = (struct query_describe_request){ .text = sql->exec.select.text
							      ?: sql->personal.rewritten,
					      .n_declared = sql->n_tables,
					      .declared = sql->declared };
	r = query_queries_describe(sql->call, &in, ret) ?: tables_narrow(sql, ret);
	if (r != 0)
		return r;
	if (sql->exec.table && ret->offset >= 0)
		ret->offset = (int32_t)sql_exec_offset(&sql->exec, (size_t)ret->offset);
	if (ret->offset >= 0)
		ret->offset =
			(int32_t)sql_personal_offset(&sql->personal, (size_t)ret->offset);
	*ret_request = (struct query_request){ .text = in.text,
					       .n_tables = sql->n_tables,
					       .tables = sql->tables };
	return 0;
}

/* A value such as [1, 2] is one text here, so "x NOT IN ($1)" would hold for all rows. */
static int lists_check(const struct sql *sql)
{
	const struct sql_token *at = sql_tokens(sql->text, cell_arena(sql->call));

	if (!at)
		return -ENOMEM;
	for (; at->kind != SQL_END; at++) {
		const char *value;

		if (!sql_token_is(at, "IN") || !sql_token_is(at + 1, "(") ||
		    at[2].kind != SQL_PARAMETER || !sql_token_is(at + 3, ")"))
			continue;
		value = command_arg(sql->command, strtoul(at[2].text + 1, NULL, 10));
		if (value && *value == '[')
			return command_fail(
				sql->command, CELL_INVALID_ARGUMENT,
				"%s is one value here; for a list, write IN (SELECT value FROM json_each(%s))",
				at[2].text, at[2].text);
	}
	return 0;
}

static int ask(struct sql *sql, const char *typed, bool is_csv)
{
	const char *plan = db_sql_keyword(typed, "explain"), *query;
	size_t n_given = sql->command->opts.n_args ? sql->command->opts.n_args - 1 : 0;
	struct query_description description;
	struct query_request request;
	int r;

	if (plan && (query = db_sql_keyword(plan, "query")))
		plan = db_sql_keyword(query, "plan") ?: plan;
	if (is_csv && (plan || sql->command->is_json))
		return command_fail(sql->command, CELL_INVALID_ARGUMENT,
				    "--csv or %s: not both", plan ? "EXPLAIN" : "--json");
	sql->text = plan ?: typed;
	sql->may_write |= plan != NULL;
	r = describe(sql, typed, &request, &description);
	if (r != 0)
		return r;
	if (*description.error && sql->unlisted.code)
		return command_fail(sql->command, CELL_UNAVAILABLE,
				    "%s; not all tables are known: %s", description.error,
				    sql->unlisted.text);
	if (*description.error)
		others_note(sql);
	if (*description.error && (size_t)description.offset <= strlen(sql->text))
		return fail_at(sql, typed, (size_t)(sql->text + description.offset - typed),
			       description.error);
	if (*description.error)
		return command_fail(sql->command, CELL_INVALID_ARGUMENT, "%s%s",
				    description.error,
				    n_given && !strchr(typed, '$')
					    ? "; put the statement in quotes"
					    : "");
	if (plan)
		return explain(sql, &description);
	if (n_given != description.parameters)
		return command_fail(
			sql->command, CELL_INVALID_ARGUMENT,
			"the statement takes %u parameter%s, and got %zu; put it in "
			"single quotes, with a value for each $N behind it",
			description.parameters, description.parameters == 1 ? "" : "s",
			n_given);
	r = lists_check(sql);
	if (r != 0)
		return r;
	if (sql->exec.table)
		return db_sql_write(sql->command, &sql->personal, &request, &description,
				    &sql->exec);
	return db_sql_run(sql->command, &sql->personal, &request, &description, is_csv);
}

int db_sql(struct command *command, const struct options *options)
{
	struct sql sql = { .command = command,
			   .call = db_call(command, false),
			   .store = options->store,
			   .may_write = options->writes };
	char *typed = NULL;
	int r = text_read(&sql, &typed);

	if (r == 0)
		r = ask(&sql, typed, options->csv);
	free(typed);
	return r;
}
