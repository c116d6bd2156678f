/* The steps that run SQL. They do at run time what db::query and db::exec do in a build. */
#include "inside.h"
#include "marks.h"

#include <cell/exec.h>
#include <cell/internal/own_error.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/exec.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/table/sql_enum.h>
#include <ctype.h>

/* The rows of a statement come in one message. */
#define RESULT_BYTES (4u << 20)

/* The text of a step, and the tables that it names. */
struct source {
	const char *text; /* with numbers for the names of enums */
	enum sql_syntax syntax;
	struct cell_ref *ref;
	const struct cell_table **tables;
	struct table_table *told;
	size_t n_tables;
};

/* ---- both kinds ---- */

static bool is_in_name(char c)
{
	return isalnum((unsigned char)c) || c == '_';
}

static bool has_word(const char *text, const char *word)
{
	for (const char *at = text; (at = strcasestr(at, word)); at++)
		if ((at == text || !is_in_name(at[-1])) && !is_in_name(at[strlen(word)]))
			return true;
	return false;
}

/* The statement gets the tables whose names are in its text. They decide the database. */
static int source_read(const struct step *step, const char *noun, struct source *source)
{
	struct cell_arena *arena = cell_arena(step->call);
	const size_t n = step->assist->n_tables;

	*source = (struct source){
		.text = step->in->text,
		.tables = cell_arena_calloc(arena, n + 1, sizeof(struct cell_table *)),
		.told = cell_arena_calloc(arena, n + 1, sizeof *source->told),
	};
	if (!source->tables || !source->told)
		return no_memory(cell_error_slot(step->call), "a %s", noun);
	for (size_t i = 0; i < n; i++) {
		const struct held_table *held = held_at(step->assist, i);

		if (!has_word(source->text, held->table.name))
			continue;
		if (source->ref && source->ref != held->table.ref)
			return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
					   "the %s names %s, and a table of another database",
					   noun, held->table.name);
		source->ref = held->table.ref;
		source->tables[source->n_tables] = &held->table;
		source->told[source->n_tables++] = *held->schema->told;
	}
	if (!source->ref)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "the %s names no table of this program", noun);
	if (!table_engine_has(table_engine_of_cell(source->ref->cell), ENGINE_SOURCE_QUERIES))
		source->syntax = SQL_SYNTAX_POSTGRES;
	return 0;
}

/* After an error, the text stays as it was. */
static int enums_rewrite(struct source *source, bool is_exec, struct cell_arena *arena,
			 struct cell_error *err)
{
	struct sql_enums enums = { .text = source->text,
				   .syntax = source->syntax,
				   .is_exec = is_exec,
				   .tables = source->told,
				   .n_tables = source->n_tables,
				   .arena = arena };
	int r = sql_enums_rewrite(&enums);

	if (r < 0)
		return cell_fail(err, r, "%s", enums.error.text);
	source->text = enums.rewritten;
	return 0;
}

/* PostgreSQL finds the tables by itself. */
static struct cell_statement statement_of(const struct source *source,
					  const struct cell_query *query)
{
	if (source->syntax == SQL_SYNTAX_POSTGRES)
		return (struct cell_statement){ .query = query };
	return (struct cell_statement){ .query = query,
					.tables = source->tables,
					.n_tables = source->n_tables };
}

/* The type of parameter I. PostgreSQL takes no double for a float that EXEC assigns. */
static enum table_column_type parameter_type(const struct step *step, size_t i,
					     const struct sql_exec *exec)
{
	const size_t n = exec && exec->syntax == SQL_SYNTAX_POSTGRES ? exec->n_results : 0;

	for (size_t k = 0; k < n; k++)
		if (exec->results[k].parameter == i + 1 &&
		    exec->results[k].column->type == TABLE_COLUMN_TYPE_FLOAT)
			return TABLE_COLUMN_TYPE_FLOAT;
	return layout_type_of(&step->in->values[i]) ?: TABLE_COLUMN_TYPE_TEXT;
}

static int parameters_make(const struct step *step, const struct sql_exec *exec,
			   struct cell_query *query, void **ret_row)
{
	struct cell_error *err = cell_error_slot(step->call);
	const size_t n = step->in->n_values;
	struct table_column *told =
		cell_arena_calloc(cell_arena(step->call), n + 1, sizeof *told);
	struct layout layout;
	int r;

	if (!told)
		return no_memory(err, "%zu parameters", n);
	for (size_t i = 0; i < n; i++)
		told[i] = (struct table_column){
			.number = (uint32_t)i + 1,
			.name = cell_arena_printf(cell_arena(step->call), "p%zu", i + 1)
					?: "",
			.type = parameter_type(step, i, exec),
			.nullable = true,
		};
	r = layout_init(&layout, "the query", told, n, cell_arena(step->call), err);
	if (r < 0)
		return r;
	*ret_row = row_new(step, &layout);
	if (!*ret_row)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = layout_set(&layout, i, *ret_row, &step->in->values[i], err);
	query->parameters = layout.columns;
	query->n_parameters = n;
	return r;
}

/* The end of the comment or blank at AT. It is AT if there is none. */
static const char *blank_end(const char *at)
{
	const char *end = strncmp(at, "/*", 2) == 0 ? strstr(at + 2, "*/") : NULL;

	if (end)
		return end + 2;
	return strncmp(at, "--", 2) == 0 ? strchrnul(at, '\n') : at + strspn(at, " \t\r\n");
}

/* The end of the quoted text or the one character at AT. NULL if databases may differ. */
static const char *piece_end(const char *at)
{
	const char *end;

	if (*at == '[' || (*at == '$' && !isdigit((unsigned char)at[1])))
		return NULL;
	if (!strchr("'\"`", *at))
		return at + 1;
	end = strchr(at + 1, *at);
	return end && end[-1] != '\\' ? end + 1 : NULL;
}

/* The length of TEXT without its final semicolons, and the comments after them. */
static size_t statement_length(const char *text)
{
	const char *at = text, *semicolon = NULL;
	size_t len;

	while (at && *at) {
		const char *next = blank_end(at);

		if (next == at) {
			semicolon = *at == ';' ? semicolon ?: at : NULL;
			next = piece_end(at);
		}
		at = next;
	}
	len = semicolon ? (size_t)(semicolon - text) : strlen(text);
	while (len && strchr("; \t\r\n", text[len - 1]))
		len--;
	return len;
}

/* A database gives columns by position. An outer SELECT picks them by the fields' names. */
static int results_make(const struct step *step, const char *select, struct cell_query *query,
			struct layout *layout)
{
	struct cell_error *err = cell_error_slot(step->call);
	struct cell_arena *arena = cell_arena(step->call);
	const size_t n = step->type->message->n_fields;
	struct strbuf text = strbuf_new(arena);
	const struct table_column *told = NULL;
	const size_t len = statement_length(select);
	int r = marks_columns(&told, step->type, arena, err);

	r = r ?: layout_init(layout, step->type->name, told, n, arena, err);
	if (r != 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		layout->columns[i].number = (uint32_t)i + 1;
		strbuf_put(&text, "%s result.\"%s\"", i ? "," : "SELECT", told[i].name);
	}
	strbuf_put(&text, " FROM (%.*s\n) AS result", (int)len, select);
	query->text = text.text;
	query->columns = layout->columns;
	query->n_columns = n;
	query->row_size = layout->message.size;
	return text.failed ? no_memory(err, "a query") : 0;
}

/* ---- queries ---- */

/* Inside the outer SELECT, a write would only be called a syntax error. */
static int verb_check(const struct step *step)
{
	static const char *const verbs[] = { "INSERT", "UPDATE", "DELETE" };
	const char *text = step->in->text + strspn(step->in->text, " \t\r\n");

	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
		if (strncasecmp(text, verbs[i], strlen(verbs[i])) == 0)
			return cell_refuse(
				step->call, CELL_INVALID_ARGUMENT,
				"a query cannot %s; use exec, or the table's methods",
				verbs[i]);
	return 0;
}

int step_query(const struct step *step)
{
	struct cell_query query = { 0 };
	struct cell_statement statement;
	struct cell_rows rows = { 0 };
	void *parameters = NULL, *row;
	struct layout layout;
	struct source source;
	size_t bytes = 0;
	int r = verb_check(step) ?: source_read(step, "query", &source);

	if (r != 0)
		return r;
	/* Earlier releases left any text to the database, which may accept it. */
	(void)enums_rewrite(&source, false, cell_arena(step->call),
			    &(struct cell_error){ 0 });
	query.ref = source.ref;
	statement = statement_of(&source, &query);
	r = parameters_make(step, NULL, &query, &parameters)
		    ?: results_make(step, source.text, &query, &layout);
	while (r == 0 && bytes <= RESULT_BYTES &&
	       (row = cell_statement_next(step->call, &statement, parameters, &rows)))
		r = row_give(step, &layout, row, &bytes);
	r = cell_rows_end(&rows) ?: r;
	if (r == 0 && bytes > RESULT_BYTES)
		return call_refuse(step->call, CELL_RESOURCE_EXHAUSTED,
				   "the query gives over %u MiB of %s; add a LIMIT",
				   RESULT_BYTES >> 20, step->type->name);
	return r;
}

/* ---- statements that write ---- */

struct exec {
	const struct step *step;
	struct source source;
	struct sql_exec sql;
	const struct cell_table *table; /* that it writes */
	struct cell_query select;
	void *parameters;
	uint32_t *numbers;
	size_t n_numbers;
	struct cell_query returning;
	struct layout layout; /* of its rows */
};

/* The place of the table that EXEC writes among those of its source, or an error. */
static int target_find(const struct exec *exec)
{
	for (size_t i = 0; i < exec->source.n_tables; i++)
		if (strcasecmp(exec->source.told[i].name, exec->sql.name->text) == 0)
			return (int)i;
	return cell_refuse(exec->step->call, CELL_INVALID_ARGUMENT,
			   "'%.63s' is no table of this program", exec->sql.name->text);
}

static int exec_refuse(const struct exec *exec)
{
	return cell_refuse(exec->step->call, exec->sql.error.code, "%s",
			   exec->sql.error.text);
}

static int exec_plan(struct exec *exec)
{
	struct cell_call *call = exec->step->call;
	struct source *source = &exec->source;
	struct sql_exec *sql = &exec->sql;
	int target, r = source_read(exec->step, "statement", source);

	if (r == 0)
		r = enums_rewrite(source, true, cell_arena(call), cell_error_slot(call));
	if (r != 0)
		return r;
	r = sql_exec_read(sql, source->syntax, source->text, cell_arena(call));
	if (r == SQL_EXEC_OTHER)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"this is no UPDATE, DELETE or INSERT; a SELECT is a query");
	if (r < 0)
		return exec_refuse(exec);
	target = target_find(exec);
	if (target < 0)
		return target;
	exec->table = source->tables[target];
	if (sql_exec_plan(sql, &source->told[target]) < 0 || sql_exec_select(sql) < 0)
		return exec_refuse(exec);
	if (table_engine_of_cell(source->ref->cell) != table_engine_default() &&
	    sql_exec_check_repeatable(sql) < 0)
		return exec_refuse(exec);
	exec->numbers = sql_exec_numbers(sql, &exec->n_numbers);
	if (!exec->numbers)
		return no_memory(cell_error_slot(call), "a statement");
	exec->select = (struct cell_query){ .ref = source->ref, .text = sql->select.text };
	return parameters_make(exec->step, sql, &exec->select, &exec->parameters);
}

static int exec_write(struct cell_call *call, const struct exec *exec, uint64_t *ret_n)
{
	const struct cell_statement statement = statement_of(&exec->source, &exec->select);

	return cell_statement_write(call, &statement, exec->parameters, exec->table,
				    (int)exec->sql.kind, exec->numbers, exec->n_numbers,
				    ret_n);
}

/* One run of the transaction. A result that is too large undoes the writes. */
static int returning_run(struct cell_call *call, void *userdata)
{
	const struct exec *exec = userdata;
	const struct cell_statement statement = statement_of(&exec->source, &exec->returning);
	const struct step *step = exec->step;
	size_t n = 0, bytes = 0;
	void *rows = NULL;
	int r = cell_txn_begin(call);

	if (r < 0)
		return r;
	r = cell_statement_returning(call, exec_write(call, exec, NULL), &statement,
				     exec->table, sql_exec_takes_list(&exec->sql), &n, &rows);
	*step->out = (struct assist_result){ .number = n };
	for (size_t i = 0; r == 0 && i < n && bytes <= RESULT_BYTES; i++)
		r = row_give(step, &exec->layout,
			     (const uint8_t *)rows + i * exec->returning.row_size, &bytes);
	if (r == 0 && bytes > RESULT_BYTES)
		return call_refuse(call, CELL_RESOURCE_EXHAUSTED,
				   "RETURNING gives over %u MiB of %s; nothing was changed: "
				   "change fewer rows at a time",
				   RESULT_BYTES >> 20, step->type->name);
	return r;
}

static int exec_returning(struct exec *exec)
{
	const char *text;
	int r;

	if (sql_exec_returning(&exec->sql, &text) < 0)
		return exec_refuse(exec);
	exec->returning.ref = exec->source.ref;
	r = results_make(exec->step, text, &exec->returning, &exec->layout);
	if (r != 0)
		return r;
	return cell_atomically(exec->step->call, returning_run, exec);
}

int step_exec(const struct step *step)
{
	struct exec exec = { .step = step };
	int r = exec_plan(&exec);

	if (r != 0)
		return r;
	if (sql_phrase_is_empty(exec.sql.returning) && step->type)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "the statement needs RETURNING to give rows of %s",
				   step->type->name);
	if (step->type)
		return exec_returning(&exec);
	if (!sql_phrase_is_empty(exec.sql.returning))
		return cell_refuse(
			step->call, CELL_INVALID_ARGUMENT,
			"RETURNING gives rows; use the function that takes their type");
	return exec_write(step->call, &exec, &step->out->number);
}
