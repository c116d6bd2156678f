#include "rows.h"

#include "../sql/types.h"

#include <cell/internal/array.h>
#include <cell/internal/driver/sql.h>
#include <cell/internal/table/float_member.h>
#include <cell/internal/table/merge.h>
#include <cell/internal/table/row.h>
#include <cell/internal/table/time_form.h>
#include <cell/internal/table/value_decimal.h>
#include <cell/internal/table/write_flags.h>
#include <float.h>
#include <math.h>

#define BATCH_BYTES (256u << 10)
#define AHEAD_BYTES (16u << 20)

/* No UTF-8 has the byte 0xff. Bytes have no such upper bound. */
static void prefix_put(struct strbuf *sql, const struct driver_column *column,
		       size_t parameter)
{
	if (column->stored->type == TABLE_COLUMN_TYPE_TEXT)
		strbuf_put(sql, "%s COLLATE BINARY < (?%zu || x'ff')", column->quoted,
			   parameter);
	else
		strbuf_put(sql, "coalesce(substr(%s, 1, length(?%zu)), x'') = ?%zu",
			   column->quoted, parameter, parameter);
}

static const struct sql_dialect dialect = {
	.parameter = '?',
	.version = "0",
	.by_bytes = "BINARY",
	.subquery = "SELECT * FROM ",
	.put_prefix = prefix_put,
};

static const char *text_of(void (*put)(struct strbuf *, const struct driver_view *),
			   struct driver_view *view)
{
	struct strbuf sql = strbuf_new(&view->arena);

	put(&sql, view);
	return strbuf_text(&sql);
}

/* Plain text would sort 10 before 9. A column of numbers needs no collation. */
static int decimal_check(struct db *db, const struct driver_view *view, size_t column,
			 const char *declared, const char *collation)
{
	const struct schema *schema = view->schema;

	if (strcasecmp(collation, "decimal") == 0 || types_is_numeric(declared))
		return 0;
	for (const struct schema_key *key = schema->keys; key < schema->keys + schema->n_keys;
	     key++)
		for (size_t i = 0; i < key->n; i++)
			if (key->columns[i] == column)
				return cell_fail(
					db->env.err, CELL_FAILED_PRECONDITION,
					"%s.%s sorts as text, so as a decimal it cannot be in "
					"a key or an index",
					view->name, view->columns[column].name);
	return 0;
}

/* The owner may change a collation at any time, and no statement fails then. */
static bool may_get_collation(const struct driver_view *view, size_t column)
{
	return view->is_external &&
	       view->columns[column].stored->type == TABLE_COLUMN_TYPE_TEXT;
}

static int collations_read(struct db *db, struct driver_view *view)
{
	/* Only a statement that runs notices a changed schema. */
	int r = db_exec(db, "SELECT 1 FROM sqlite_schema LIMIT 1");

	for (size_t i = 0; !r && i < view->schema->n_columns; i++) {
		const char *collation, *declared;
		int code = sqlite3_table_column_metadata(db->handle, "main", ROWS_TABLE(view),
							 view->columns[i].name, &declared,
							 &collation, NULL, NULL, NULL);

		/* A missing column fails each statement, but a migration may drop it. */
		if (code == SQLITE_OK &&
		    view->columns[i].stored->type == TABLE_COLUMN_TYPE_DECIMAL)
			r = decimal_check(db, view, i, declared, collation);
		else if (code == SQLITE_OK)
			view->columns[i].sorts_by_bytes =
				strcasecmp(collation, dialect.by_bytes) == 0 &&
				!may_get_collation(view, i);
		else if (code != SQLITE_ERROR)
			r = db_fail(db, code);
	}
	return r;
}

/*
 * ON CONFLICT REPLACE would delete other rows unseen. OR ABORT overrides that, but also the
 * statements of triggers. So only such a table gets it.
 */
static int replacing_forbid(struct db *db, struct driver_view *view, struct binding *own)
{
	struct db_result found;
	int r = db_run(db,
		       "SELECT 1 FROM sqlite_schema WHERE name = ?1 COLLATE NOCASE "
		       "AND sql LIKE '%ON%CONFLICT%REPLACE%'",
		       DB_ARGS(db_text(ROWS_TABLE(view))), &found);

	if (r || !found.n)
		return r;
	own->update_verb = "UPDATE OR ABORT";
	own->insert = cell_arena_printf(&view->arena, "INSERT OR ABORT%s",
					text_after(own->insert, "INSERT"));
	return own->insert ? 0 : db_no_memory(db);
}

int rows_name(struct driver_view *view, struct cell_error *err)
{
	view->relation = sql_name(ROWS_TABLE(view), &view->arena);
	return view->relation ? 0 : no_memory(err, "a name");
}

static void insert_put(struct strbuf *sql, const struct driver_view *view)
{
	sql_put_insert(sql, view, NULL);
}

static int partial_read(struct db *db, struct driver_view *view)
{
	struct db_result found;
	const int r = db_run(db, "SELECT name FROM pragma_table_xinfo(?1)",
			     DB_ARGS(db_text(ROWS_TABLE(view))), &found);

	view->is_partial = !r && found.n > view->schema->n_columns;
	return r;
}

int rows_bind(struct db *db, struct store *store, struct driver_view *view)
{
	struct binding *own = cell_arena_alloc(&view->arena, sizeof *own);
	int r = view->is_adopted ? collations_read(db, view) ?: partial_read(db, view) : 0;

	if (r)
		return r;
	if (!own)
		return db_no_memory(db);
	view->dialect = &dialect;
	view->own = own;
	*own = (struct binding){
		.store = store,
		.get = sql_get(view, view->schema->keys, &view->arena),
		.insert = text_of(insert_put, view),
		.update_verb = "UPDATE",
		.delete = text_of(sql_put_delete, view),
	};
	if (!own->get || !own->insert || !own->delete)
		return db_no_memory(db);
	return view->is_adopted ? replacing_forbid(db, view, own) : 0;
}

int rows_parameter(struct db_statement *statement, int parameter,
		   const struct table_column *column, const struct value *value)
{
	struct query_value stored;

	if (types_write(&stored, column, value, statement->db->env.arena) < 0)
		return db_no_memory(statement->db);
	return db_bind(statement, parameter, &stored);
}

static int key_bind(struct db_statement *statement, const struct driver_view *view,
		    const struct schema_key *key, const struct value *values)
{
	int r = 0;

	for (size_t i = 0; !r && i < key->n; i++)
		r = rows_parameter(statement, (int)i + 1,
				   view->columns[key->columns[i]].stored,
				   &values[key->columns[i]]);
	return r;
}

int rows_value(struct db *db, sqlite3_value *in, const struct table_column *column,
	       struct value *ret)
{
	struct query_value stored;
	int r = db_value(db, in, &stored) ?: types_read(ret, column, &stored, db->env.arena);

	if (r == -ENOMEM)
		return db_no_memory(db);
	if (!r)
		return 0;
	ret->kind = VALUE_NULL;
	return cell_fail(db->env.err, r, "column '%s' is %s, which does not fit %s",
			 column->name, sql_value_kind_name(stored.kind),
			 schema_type_print(column, db->env.arena));
}

static bool is_exact_real(int64_t whole, const struct table_column *column)
{
	const double real = column->type == TABLE_COLUMN_TYPE_FLOAT ? (double)(float)whole
								    : (double)whole;

	return real < 0x1p63 && (int64_t)real == whole;
}

int rows_stored(struct db *db, sqlite3_value *in, const struct table_column *column,
		struct value *ret)
{
	if (column->type == TABLE_COLUMN_TYPE_DECIMAL &&
	    sqlite3_value_type(in) == SQLITE_FLOAT &&
	    types_read_real_decimal(ret, sqlite3_value_double(in), db->env.arena) == 0)
		return 0;
	if (value_kind_of(column->type) == VALUE_REAL &&
	    sqlite3_value_type(in) == SQLITE_INTEGER &&
	    !is_exact_real(sqlite3_value_int64(in), column))
		return cell_fail(db->env.err, CELL_OUT_OF_RANGE,
				 "column '%s' has an integer that %s would round",
				 column->name, schema_type_print(column, db->env.arena));
	return rows_value(db, in, column, ret);
}

static int column_read(struct db *db, sqlite3_value *in, const struct driver_view *view,
		       size_t i, struct value *ret)
{
	const struct table_column *column = view->columns[i].stored;
	struct table_column wide;
	struct value whole;
	int r = rows_stored(db, in, column, ret);

	if (!r && view->is_adopted)
		r = nested_check_stored(view->schema->columns[i].nested, ret, db->env.err);
	if (r)
		return r;
	if (column->type != TABLE_COLUMN_TYPE_FLOAT)
		return float_read(view, i, ret, db->env.err);
	wide = float_widened(column);
	r = rows_value(db, in, &wide, &whole);
	if (r)
		return r;
	return float_read(view, i, &whole, db->env.err);
}

/* The statement selects a version first. All columns are read, so that an error has the key.
 */
static int row_read(struct db_statement *statement, const struct driver_view *view,
		    struct driver_row *ret)
{
	struct db *db = statement->db;
	int r = driver_row_new(&db->env, view, &ret->values);

	if (r)
		return r;
	for (size_t i = 0; i < view->schema->n_columns; i++)
		r = column_read(db, sqlite3_column_value(statement->handle, (int)i + 1), view,
				i, &ret->values[i])
			    ?: r;
	if (!r || r == -ENOMEM)
		return r;
	return cell_wrap(db->env.err, CELL_DATA_LOSS, "%s with %s", view->name,
			 row_key_print(view->schema, view->schema->keys, ret->values,
				       db->env.arena));
}

int rows_get(struct db *db, const struct driver_view *view, const struct schema_key *key,
	     const struct value *values, struct driver_row *ret)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	const struct binding *own = view->own;
	const char *sql =
		key == view->schema->keys ? own->get : sql_get(view, key, db->env.arena);
	int r = db_prepare(db, sql, &statement) ?: key_bind(&statement, view, key, values) ?: db_step(&statement);

	return r == DB_ROW ? row_read(&statement, view, ret) : r;
}

/* No read takes a real above 2^53 for a whole number. A trigger may change any number. */
static bool is_rounded(const struct value *written, const struct value *stored)
{
	if (written->kind != VALUE_INT && written->kind != VALUE_UINT)
		return false;
	return stored->kind == written->kind && stored->integer != written->integer &&
	       (double)stored->integer == (double)written->integer &&
	       fabs((double)stored->integer) == 0x1p53;
}

static double decimal_real(const struct value *value)
{
	char text[CELL_DECIMAL_TEXT_SIZE];

	return strtod(cell_decimal_format(value_decimal_of(value), text), NULL);
}

/* A double keeps 15 digits. Any other change is the work of a trigger. */
static bool is_rounded_decimal(const struct value *written, const struct value *stored)
{
	double real;

	if (written->kind != VALUE_DECIMAL || stored->kind != VALUE_DECIMAL ||
	    value_equal(written, stored))
		return false;
	real = decimal_real(written);
	return isinf(real) ||
	       fabs(real - decimal_real(stored)) <= fabs(real) * 1e-13 + DBL_MIN;
}

/* A column such as DATETIME turns the text "7" into a number, which no read would take. */
static int check_readable(struct db *db, const struct driver_view *view,
			  const struct value *row, struct rows_outcome *outcome)
{
	struct driver_row stored = { 0 };
	int r = rows_get(db, view, view->schema->keys, row, &stored);
	const struct value *written = outcome->written ?: stored.values;

	outcome->stored = stored.values;
	for (size_t i = 0; !r && written && i < view->schema->n_columns; i++)
		if (is_rounded_decimal(&row[i], &written[i]))
			return cell_fail(db->env.err, CELL_OUT_OF_RANGE,
					 "%s.%s stores doubles, and would round the decimal",
					 view->name, view->columns[i].name);
	for (size_t i = 0; !r && stored.values && i < view->schema->n_columns; i++)
		if (is_rounded(&row[i], &stored.values[i]))
			return cell_fail(db->env.err, CELL_OUT_OF_RANGE,
					 "%s.%s stores doubles, and would round the number",
					 view->name, view->columns[i].name);
	if (r == CELL_DATA_LOSS && !db->fault.code)
		return cell_wrap(db->env.err, CELL_INVALID_ARGUMENT,
				 "SQLite would change a value");
	return r;
}

/* Other programs may store members that SHAPE lacks. An unchanged VALUE keeps them. */
static int members_keep(struct db *db, const struct cell_nested *shape,
			const struct value *stored, struct value *value)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	struct value seen = *stored;

	if (stored->kind != VALUE_TEXT || value->kind != VALUE_TEXT ||
	    value_equal(stored, value) ||
	    nested_finish(shape, &seen, NESTED_REFUSE, &scratch, db->env.err) == 0)
		return 0;
	if (value->is_verbatim ||
	    nested_finish(shape, &seen, NESTED_SKIP, &scratch, NULL) < 0 ||
	    !value_equal(&seen, value))
		return cell_wrap(
			db->env.err, CELL_FAILED_PRECONDITION,
			"the write would lose JSON that the struct does not declare");
	*value = *stored;
	return 0;
}

int rows_doubles(struct db *db, const struct driver_view *view, size_t i,
		 const struct value *row, struct value *ret)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	const struct table_column wide = float_widened(view->columns[i].told);
	const struct binding *own = view->own;
	const int r = db_prepare(db, own->get, &statement)
		    ?: key_bind(&statement, view, view->schema->keys, row) ?: db_step(&statement);

	if (r < 0)
		return r;
	if (r != DB_ROW)
		return cell_fail(db->env.err, CELL_ABORTED, "a row of %s is gone",
				 view->name);
	return rows_value(db, sqlite3_column_value(statement.handle, (int)i + 1), &wide, ret);
}

/* As float_write_check(). BEFORE has only the floats of a list, so that is read again. */
static int floats_check(struct db *db, const struct driver_view *view, size_t i,
			const struct value *before, const struct value *value)
{
	const struct schema_column *column = &view->schema->columns[i];
	struct value doubles = { 0 };

	if (!float_is_noted(view, i) || value_is_same(&before[i], value))
		return 0;
	if (column->nested)
		return float_write_check(column, &before[i], value, db->env.err);
	if (before[i].kind != VALUE_LIST)
		return 0;
	return rows_doubles(db, view, i, before, &doubles)
		       ?: float_write_check(column, &doubles, value, db->env.err);
}

static int time_check(struct db *db, const struct table_column *column,
		      const struct value *value)
{
	const struct time_form *form = time_form_of(column);

	if (!form || value->kind != VALUE_INT ||
	    time_form_number(form, value->integer, &(int64_t){ 0 }))
		return 0;
	return cell_fail(db->env.err, CELL_OUT_OF_RANGE, "%s: the time does not fit %s",
			 column->name, form->name);
}

static int row_bind(struct db_statement *statement, const struct driver_view *view,
		    const struct table_write *told, const struct value *row)
{
	int r = 0;

	for (size_t i = 0; !r && i < view->schema->n_columns; i++) {
		const struct table_column *column = view->schema->columns[i].told;

		if (view->is_adopted && write_nulls_list(told, column))
			r = db_bind(statement, (int)i + 1, &(struct query_value){ 0 });
		else
			r = time_check(statement->db, column, &row[i])
				    ?: rows_parameter(statement, (int)i + 1,
						      view->columns[i].stored, &row[i]);
	}
	return r;
}

/*
 * The owner's trigger on a column fires for each SET that names it. Nested JSON that differs
 * only in the members that the struct lacks must stay.
 */
static bool is_assigned(const struct driver_view *view, const struct table_write *told,
			size_t i, const struct value *before, const struct value *after)
{
	const struct schema_column *column = &view->schema->columns[i];

	if (!told || column->is_key || !write_is_patch(told) ||
	    (column->nested && !value_is_same(&before[i], &after[i])))
		return false;
	return patch_has(told, column->told->number);
}

/* Column I already reads as VALUE. Floats keep their digits; an empty list may become NULL.
 */
static void assignment_put(struct strbuf *sql, const char *comma,
			   const struct driver_view *view, size_t i,
			   const struct value *value)
{
	const char *quoted = view->columns[i].quoted;

	if (view->columns[i].told->type == TABLE_COLUMN_TYPE_FLOAT &&
	    (value->kind != VALUE_LIST || value->len))
		strbuf_put(sql, "%s%s = %s", comma, quoted, quoted);
	else
		strbuf_put(sql, "%s%s = ?%zu", comma, quoted, i + 1);
}

/* It sets only changed columns. The others may hold more than a member can, such as a double.
 */
static int update_prepare(struct db *db, const struct driver_view *view,
			  const struct table_write *told, const struct value *before,
			  const struct value *after, const char *tail,
			  struct db_statement *ret)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena scratch = { 0 };
	const struct binding *own = view->own;
	struct strbuf sql = strbuf_new(&scratch);
	size_t n = 0;

	if (view->is_adopted && driver_key_compare(view->schema->keys, before, after) != 0)
		return cell_fail(db->env.err, CELL_ALREADY_EXISTS,
				 "its key is stored in another spelling");
	strbuf_put(&sql, "%s %s SET ", own->update_verb, view->relation);
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		const struct schema_column *column = &view->schema->columns[i];
		const char *quoted = view->columns[i].quoted;
		struct value value = after[i];
		int r = column->nested ? members_keep(db, column->nested, &before[i], &value)
				       : 0;

		if (!r)
			r = floats_check(db, view, i, before, &value);
		if (r < 0)
			return r;
		if (r == FLOAT_KEEP)
			value = before[i];
		if (column->told->encrypted || !value_is_same(&before[i], &value))
			strbuf_put(&sql, "%s%s = ?%zu", n++ ? ", " : "", quoted, i + 1);
		else if (is_assigned(view, told, i, before, after))
			assignment_put(&sql, n++ ? ", " : "", view, i, &value);
	}
	if (!n)
		strbuf_put(&sql, "%s = %s", view->columns[0].quoted, view->columns[0].quoted);
	strbuf_put(&sql, " WHERE ");
	sql_put_row_is(&sql, view);
	strbuf_put(&sql, "%s", tail);
	return db_prepare(db, strbuf_text(&sql), ret);
}

int rows_note_serial(struct db *db, const struct driver_view *view, size_t column)
{
	const char *sql = cell_arena_printf(
		db->env.arena,
		"INSERT INTO _cell_serials VALUES (?1, ?2, coalesce((SELECT max(%s) FROM %s), 0) + 1) "
		"ON CONFLICT DO UPDATE SET next = max(next, excluded.next)",
		view->columns[column].quoted, view->relation);

	return db_run(db, sql,
		      DB_ARGS(db_text(ROWS_TABLE(view)),
			      db_int(view->columns[column].told->number)),
		      NULL);
}

/* An adopted table may lack AUTOINCREMENT, and another program may have added the row. */
static int delete_prepare(struct db *db, const struct driver_view *view,
			  struct db_statement *ret)
{
	const struct schema_key *key = view->schema->keys;
	const struct binding *own = view->own;
	int r = 0;

	if (view->is_adopted && !view->is_external && key->n == 1 &&
	    view->columns[key->columns[0]].told->serial)
		r = rows_note_serial(db, view, key->columns[0]);
	return r ?: db_prepare(db, own->delete, ret);
}

/* It leaves out the columns that get the owner's defaults. */
static int insert_prepare(struct db *db, const struct driver_view *view,
			  const struct table_write *told, const char *tail,
			  struct db_statement *ret)
{
	const struct binding *own = view->own;
	struct strbuf sql = strbuf_new(db->env.arena), values = strbuf_new(db->env.arena);

	if (!*tail && (!view->is_adopted || !told))
		return db_prepare(db, own->insert, ret);
	if (!view->is_adopted)
		return db_prepare(db,
				  cell_arena_printf(db->env.arena, "%s%s", own->insert, tail),
				  ret);
	strbuf_put(&sql, "INSERT%s INTO %s", text_after(own->update_verb, "UPDATE"),
		   view->relation);
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		if (write_has_flag(told, WRITE_FLAG_DEFAULT, view->columns[i].told->number))
			continue;
		strbuf_put(&sql, "%s%s", values.len ? ", " : " (", view->columns[i].quoted);
		strbuf_put(&values, "%s?%zu", values.len ? ", " : "", i + 1);
	}
	if (!strbuf_text(&values))
		return db_no_memory(db);
	strbuf_put(&sql, ") VALUES (%s)%s", values.text, tail);
	return db_prepare(db, strbuf_text(&sql), ret);
}

/* Make *AFTER a copy that keeps all of the owner's JSON which the program has not changed. */
static int json_keep(struct db *db, const struct driver_view *view,
		     const struct value *before, const struct value **after)
{
	const struct schema *schema = view->schema;
	struct value *row =
		arena_copy(db->env.arena, *after, schema->n_columns * sizeof *row);
	int r = 0;

	if (!row)
		return db_no_memory(db);
	for (size_t i = 0; !r && i < schema->n_columns; i++) {
		const struct schema_column *column = &schema->columns[i];

		if (column->nested && before[i].kind == VALUE_TEXT &&
		    nested_fits(column->told, &before[i]))
			r = merge_json(column, &before[i], &row[i], db->env.arena,
				       db->env.err);
	}
	*after = row;
	return r;
}

/* The check needs such a ROW before an AFTER trigger changes it. ROW may be NULL. */
static bool may_round_decimal(const struct driver_view *view, const struct value *row)
{
	for (size_t i = 0; view->is_adopted && row && i < view->schema->n_columns; i++)
		if (row[i].kind == VALUE_DECIMAL)
			return true;
	return false;
}

/* For row_read(). NULL without memory. */
static const char *returning_text(struct db *db, const struct driver_view *view)
{
	struct strbuf sql = strbuf_new(db->env.arena);

	strbuf_put(&sql, " RETURNING 0");
	sql_put_columns(&sql, view);
	return strbuf_text(&sql);
}

static int write_step(struct db_statement *statement, const struct driver_view *view,
		      struct value **ret_written)
{
	struct driver_row row = { 0 };
	int r = db_step(statement);

	if (r != DB_ROW)
		return r;
	r = row_read(statement, view, &row);
	/* check_readable() says why. */
	if (r == CELL_DATA_LOSS && view->is_adopted)
		return db_step(statement);
	*ret_written = row.values;
	return r ?: db_step(statement);
}

int rows_write(struct db *db, const struct driver_view *view, const struct table_write *told,
	       const struct value *before, const struct value *after,
	       struct rows_outcome *outcome)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	const bool returns = outcome->wants_written || may_round_decimal(view, after);
	const char *tail = returns ? returning_text(db, view) : "";
	int r = 0;

	if (!tail)
		return db_no_memory(db);
	if (before && after && view->is_adopted && view->schema->has_nested)
		r = json_keep(db, view, before, &after);
	if (r)
		return r;
	if (!after)
		r = delete_prepare(db, view, &statement)
			    ?: key_bind(&statement, view, view->schema->keys, before);
	else if (before)
		r = update_prepare(db, view, told, before, after, tail, &statement)
			    ?: row_bind(&statement, view, told, after);
	else
		r = insert_prepare(db, view, told, tail, &statement)
			    ?: row_bind(&statement, view, told, after);
	if (!r)
		r = write_step(&statement, view, &outcome->written);
	if (r)
		return r;
	if (!after && !sqlite3_changes(db->handle) &&
	    write_has_flag(told, WRITE_FLAG_COUNTED, 0))
		return cell_fail(db->env.err, CELL_FAILED_PRECONDITION, WRITE_KEPT_FORMAT,
				 view->name);
	/* The owner's trigger may keep the row, and mark it as deleted. */
	if (!after && view->is_external && !sqlite3_changes(db->handle))
		return 0;
	if (sqlite3_changes(db->handle) != 1)
		return cell_fail(
			db->env.err, CELL_FAILED_PRECONDITION,
			"a rule or trigger of table %s makes the write change %d rows, not 1",
			view->name, sqlite3_changes(db->handle));
	return view->is_adopted && after ? check_readable(db, view, after, outcome) : 0;
}

static int scan_prepare(struct db *db, const struct driver_scan *scan, const char *sql,
			struct db_statement *ret)
{
	const struct value *value;
	size_t column;
	int r = db_prepare(db, sql, ret);

	for (size_t i = 0; !r && (value = sql_scan_parameter(scan, i, &column)); i++)
		r = rows_parameter(ret, (int)i + 1, scan->view->columns[column].stored,
				   value);
	return r;
}

int rows_count(struct db *db, const struct driver_scan *scan, uint64_t *ret)
{
	cell_cleanup(db_finish) struct db_statement statement = { 0 };
	int r = scan_prepare(db, scan, sql_count(scan, db->env.arena), &statement)
			?: db_step(&statement);

	if (r < 0)
		return r;
	*ret = (uint64_t)sqlite3_column_int64(statement.handle, 0);
	return 0;
}

static size_t row_size(const struct driver_view *view, const struct value *values)
{
	size_t bytes = 0;

	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (values[i].kind >= VALUE_TEXT)
			bytes += values[i].len;
	return bytes;
}

static bool batch_has_room(const struct rows_cursor *cursor, size_t bytes)
{
	if (cursor->reads_ahead)
		return cursor->arena.held_bytes < AHEAD_BYTES;
	return cursor->n < DRIVER_SCAN_SHORT && bytes < BATCH_BYTES;
}

static int batch_read(struct db *db, struct rows_cursor *cursor)
{
	struct cell_arena *arena = db->env.arena;
	size_t bytes = 0;
	int r = 0;

	cell_arena_reset(arena);
	cursor->n = 0;
	while (!r && (!cursor->n || batch_has_room(cursor, bytes))) {
		struct driver_row *row;

		r = db_step(&cursor->statement);
		cursor->is_done = r == 0;
		if (r != DB_ROW)
			return r;
		row = array_push(arena, cursor->rows, cursor->n);
		r = row ? row_read(&cursor->statement, cursor->scan->view, row)
			: db_no_memory(db);
		if (!r)
			bytes += row_size(cursor->scan->view, row->values);
	}
	return r;
}

int rows_fetch(struct db *db, struct rows_cursor *cursor)
{
	struct cell_arena *arena = db->env.arena;
	int r = 0;

	if (!cursor->statement.handle)
		r = scan_prepare(db, cursor->scan, sql_scan(cursor->scan, arena),
				 &cursor->statement);
	if (r)
		return r;
	db->env.arena = &cursor->arena;
	r = batch_read(db, cursor);
	db->env.arena = arena;
	return r;
}

void rows_close(struct rows_cursor *cursor)
{
	db_finish(&cursor->statement);
	cell_arena_deinit(&cursor->arena);
}

int rows_scan(struct db *db, const struct driver_scan *scan, struct driver_sink *sink)
{
	struct rows_cursor cursor = { .scan = scan };
	int r = 0;

	while (!r && !cursor.is_done)
		r = rows_fetch(db, &cursor) ?: sink->take(sink, cursor.rows, cursor.n);
	rows_close(&cursor);
	return r;
}
