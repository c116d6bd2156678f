/* The steps that read and write rows. */
#include "inside.h"
#include "marks.h"

#include <cell/internal/own_error.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/table/schema.h>
#include <ctype.h>

/* A page ends after so many bytes. The host's memory counts towards the cell's limit. */
#define PAGE_BYTES (256u << 10)
#define PAGE_ROWS  1000
/* The rows of a query come in one message. */
#define QUERY_BYTES (4u << 20)

/* A zeroed row. NULL: the error is in the call. */
static void *row_new(const struct step *step, const struct layout *layout)
{
	void *row = cell_arena_calloc(cell_arena(step->call), 1, layout->message.size + 1);

	if (!row)
		(void)no_memory(cell_error_slot(step->call), "a row of %s",
				layout->message.name);
	return row;
}

/* Add ROW to the result, and its size to *BYTES. */
static int row_give(const struct step *step, const struct layout *layout, const void *row,
		    size_t *bytes)
{
	struct cell_bytes message = { 0 };
	int r = layout_encode(layout, row, &message, cell_arena(step->call),
			      cell_error_slot(step->call));

	*bytes += message.len + sizeof message;
	return r ?: cell_append(step->call, step->out->n_rows, step->out->rows, message);
}

/* The number of the index that the step names, or an error. */
static int key_find(const struct step *step)
{
	const struct schema *schema = step->held->schema;

	for (size_t i = 0; i < schema->n_keys; i++)
		if (strcmp(schema->keys[i].name, step->in->name) == 0)
			return (int)i;
	return cell_refuse(step->call, CELL_INVALID_ARGUMENT, "%s has no index '%s'",
			   schema->told->name, step->in->name);
}

/* A row that has the N VALUES in the first columns of the index KEY. */
static int key_make(const struct step *step, int key, bool is_whole,
		    const struct assist_value *values, size_t n, void **ret_row)
{
	const struct held_table *held = step->held;
	const struct cell_table_key *it = &held->table.keys[key];
	int r = 0;

	if (n > it->n || (is_whole && n < it->n))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: %zu value%s for the key (%s)", held->table.name, n,
				   n == 1 ? "" : "s", it->name);
	*ret_row = row_new(step, &held->layout);
	if (!*ret_row)
		return -ENOMEM;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = layout_set(&held->layout, it->columns[i], *ret_row, &values[i],
			       cell_error_slot(step->call));
	return r;
}

int step_get(const struct step *step)
{
	const struct cell_table *table = &step->held->table;
	int r, key = key_find(step);
	void *row = NULL;

	if (key < 0)
		return key;
	if (!table->keys[key].is_unique)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: the index '%s' is not unique; scan it", table->name,
				   step->in->name);
	r = key_make(step, key, true, step->in->values, step->in->n_values, &row);
	r = r ?: cell_table_get(step->call, table, (unsigned)key, row, row);
	return r ?: row_give(step, &step->held->layout, row, &(size_t){ 0 });
}

int step_write(const struct step *step)
{
	const struct held_table *held = step->held;
	void *row = row_new(step, &held->layout);
	struct cell_call *call = step->call;
	int r;

	if (!row)
		return -ENOMEM;
	r = layout_decode(&held->layout,
			  (struct cell_bytes){ step->in->n_body, step->in->body }, row,
			  cell_arena(call), cell_error_slot(call));
	if (r < 0)
		return r;
	if (step->in->op == ASSIST_OP_PUT)
		return cell_table_put(call, &held->table, row);
	if (step->in->op == ASSIST_OP_UPDATE)
		return cell_table_update(call, &held->table, row);
	r = cell_table_insert(call, &held->table, row);
	return r ?: row_give(step, &held->layout, row, &(size_t){ 0 });
}

int step_delete(const struct step *step)
{
	void *row = NULL;
	int r = key_make(step, 0, true, step->in->values, step->in->n_values, &row);

	return r ?: cell_table_delete(step->call, &step->held->table, row);
}

static bool is_counter(const struct schema_column *column)
{
	const struct table_column *told = column->told;

	return told->type >= TABLE_COLUMN_TYPE_INT32 &&
	       told->type <= TABLE_COLUMN_TYPE_UINT64 && !told->repeated && !column->is_key &&
	       !column->computed;
}

int step_increment(const struct step *step)
{
	const struct held_table *held = step->held;
	int r, column = schema_column_by_name(held->schema, step->in->name);
	void *row = NULL;

	if (column < 0 || !is_counter(&held->schema->columns[column]))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s has no integer '%s' that can be incremented",
				   held->table.name, step->in->name);
	r = key_make(step, 0, true, step->in->values, step->in->n_values, &row);
	return r
		       ?: cell_table_increment(step->call, &held->table, row,
					       (unsigned)column, step->in->number);
}

/* ---- scans ---- */

static int page_give(const struct step *step, const struct cell_scan *scan)
{
	const struct assist_step *in = step->in;
	struct cell_call *call = in->backwards ? cell_backwards(step->call) : step->call;
	const uint64_t limit = in->number ? (uint64_t)in->number : PAGE_ROWS;
	const char *next = "";
	struct cell_cursor cursor = cell_table_scan(cell_page(call, limit, in->text, &next),
						    &step->held->table, scan);
	size_t bytes = 0;
	int r = 0;

	for (void *row; r == 0 && bytes < PAGE_BYTES && (row = cell_cursor_next(&cursor));)
		r = row_give(step, &step->held->layout, row, &bytes);
	r = cell_cursor_end(&cursor) ?: r;
	step->out->text = (const uint8_t *)next;
	step->out->n_text = strlen(next);
	return r;
}

int step_scan(const struct step *step)
{
	const struct assist_step *in = step->in;
	const struct cell_table *table = &step->held->table;
	void *from = NULL, *to = NULL;
	int r, key = key_find(step);
	struct cell_cursor cursor;
	struct cell_scan scan;

	if (key < 0)
		return key;
	if (in->number < 0)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: the limit is negative", table->name);
	if (in->prefix &&
	    (in->n_to || !in->n_values || !in->values[in->n_values - 1].has_text))
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "%s: a prefix ends with a string, and has no upper bound",
				   table->name);
	r = key_make(step, key, false, in->values, in->n_values, &from);
	r = r ?: key_make(step, key, false, in->to, in->n_to, &to);
	if (r < 0)
		return r;
	scan = (struct cell_scan){ .key = (unsigned)key,
				   .from = in->n_values ? from : NULL,
				   .n_from = (unsigned)in->n_values,
				   .to = in->n_to ? to : NULL,
				   .n_to = (unsigned)in->n_to,
				   .is_prefix = in->prefix };
	if (in->op == ASSIST_OP_SCAN)
		return page_give(step, &scan);
	cursor = cell_table_scan(step->call, table, &scan);
	return cell_cursor_count(&cursor, &step->out->number);
}

/* ---- queries ---- */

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

/* Inside the outer SELECT, a write would only be called a syntax error. */
static int verb_check(const struct step *step)
{
	static const char *const verbs[] = { "INSERT", "UPDATE", "DELETE" };
	const char *text = step->in->text + strspn(step->in->text, " \t\r\n");

	for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
		if (strncasecmp(text, verbs[i], strlen(verbs[i])) == 0)
			return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
					   "a query cannot %s; use the table's methods",
					   verbs[i]);
	return 0;
}

/* The statement gets the tables whose names are in its text. They decide the database. */
static int tables_choose(const struct step *step, struct cell_query *query,
			 struct cell_statement *statement)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < step->assist->n_tables; i++) {
		const struct cell_table *table = &held_at(step->assist, i)->table;

		if (!has_word(step->in->text, table->name))
			continue;
		if (query->ref && query->ref != table->ref)
			return cell_refuse(
				step->call, CELL_INVALID_ARGUMENT,
				"the query names %s, and a table of another database",
				table->name);
		query->ref = table->ref;
		if (table_engine_has(table_engine_of_cell(table->ref->cell),
				     ENGINE_SOURCE_QUERIES))
			r = cell_append(step->call, statement->n_tables, statement->tables,
					table);
	}
	if (!query->ref)
		return cell_refuse(step->call, CELL_INVALID_ARGUMENT,
				   "the query names no table of this program");
	return r;
}

static int parameters_make(const struct step *step, struct cell_query *query, void **ret_row)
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
			.type = layout_type_of(&step->in->values[i])
					?: TABLE_COLUMN_TYPE_TEXT,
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
static int results_make(const struct step *step, struct cell_query *query,
			struct layout *layout)
{
	struct cell_error *err = cell_error_slot(step->call);
	struct cell_arena *arena = cell_arena(step->call);
	const size_t n = step->type->message->n_fields;
	struct strbuf text = strbuf_new(arena);
	const struct table_column *told = NULL;
	const size_t len = statement_length(step->in->text);
	int r = marks_columns(&told, step->type, arena, err);

	r = r ?: layout_init(layout, step->type->name, told, n, arena, err);
	if (r != 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		layout->columns[i].number = (uint32_t)i + 1;
		strbuf_put(&text, "%s result.\"%s\"", i ? "," : "SELECT", told[i].name);
	}
	strbuf_put(&text, " FROM (%.*s\n) AS result", (int)len, step->in->text);
	query->text = text.text;
	query->columns = layout->columns;
	query->n_columns = n;
	query->row_size = layout->message.size;
	return text.failed ? no_memory(err, "a query") : 0;
}

int step_query(const struct step *step)
{
	struct cell_query query = { 0 };
	struct cell_statement statement = { .query = &query };
	struct cell_rows rows = { 0 };
	void *parameters = NULL, *row;
	struct layout layout;
	size_t bytes = 0;
	int r = verb_check(step) ?: tables_choose(step, &query, &statement);

	r = r ?: parameters_make(step, &query, &parameters);
	r = r ?: results_make(step, &query, &layout);
	while (r == 0 && bytes <= QUERY_BYTES &&
	       (row = cell_statement_next(step->call, &statement, parameters, &rows)))
		r = row_give(step, &layout, row, &bytes);
	r = cell_rows_end(&rows) ?: r;
	if (r == 0 && bytes > QUERY_BYTES)
		return call_refuse(step->call, CELL_RESOURCE_EXHAUSTED,
				   "the query gives over %u MiB of %s; add a LIMIT",
				   QUERY_BYTES >> 20, step->type->name);
	return r;
}
