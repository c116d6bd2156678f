#include "export.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/personal.h>
#include <cell/internal/table/value_json.h>
#include <sqlite3.h>
#include <stdlib.h>

struct db_export_file {
	struct command *command;
	sqlite3 *db;
	const struct db_table *tables;
	size_t n_tables;
	sqlite3_stmt **inserts; /* for each table */
};

static int file_fail(const struct db_export_file *file)
{
	return command_fail(file->command, -EIO, "writing the file: %s",
			    sqlite3_errmsg(file->db));
}

static int file_run(const struct db_export_file *file, const char *text)
{
	if (!text)
		return command_fail(file->command, -ENOMEM, "no memory for a statement");
	return sqlite3_exec(file->db, text, NULL, NULL, NULL) ? file_fail(file) : 0;
}

/* SQLite's type for COLUMN. What it has no exact type for is text, as in JSON. */
static int type_of(const struct table_column *column)
{
	if (column->repeated)
		return SQLITE_TEXT;
	switch (column->type) {
	case TABLE_COLUMN_TYPE_BOOL:
	case TABLE_COLUMN_TYPE_INT32:
	case TABLE_COLUMN_TYPE_UINT32:
	case TABLE_COLUMN_TYPE_INT64:
	case TABLE_COLUMN_TYPE_UINT64: return SQLITE_INTEGER;
	case TABLE_COLUMN_TYPE_FLOAT:
	case TABLE_COLUMN_TYPE_DOUBLE: return SQLITE_FLOAT;
	case TABLE_COLUMN_TYPE_BYTES:
	case TABLE_COLUMN_TYPE_MESSAGE: return SQLITE_BLOB;
	default: return SQLITE_TEXT;
	}
}

static int table_create(struct db_export_file *file, size_t index)
{
	static const char *const type_names[] = { [SQLITE_INTEGER] = "INTEGER",
						  [SQLITE_FLOAT] = "REAL",
						  [SQLITE_TEXT] = "TEXT",
						  [SQLITE_BLOB] = "BLOB" };
	const struct schema *schema = file->tables[index].schema;
	const struct schema_key *key = &schema->keys[0];
	/* The versions of a custom table's row have one key. */
	const size_t n_key = file->tables[index].versions ? 0 : key->n;
	struct strbuf create = strbuf_new(cell_arena(command_call(file->command)));
	struct strbuf insert = strbuf_new(create.arena);
	const char *comma = "";
	int r;

	strbuf_put(&create, "CREATE TABLE \"%s\" (", schema->told->name);
	strbuf_put(&insert, "INSERT INTO \"%s\" VALUES (", schema->told->name);
	for (size_t i = 0; i < schema->n_columns; i++) {
		const struct table_column *column = schema->columns[i].told;

		if (personal_is_hidden(schema->told, i))
			continue;
		strbuf_put(&create, "%s\"%s\" %s", comma, column->name,
			   type_names[type_of(column)]);
		strbuf_put(&insert, "%s?%zu", comma, i + 1);
		comma = ", ";
	}
	for (size_t i = 0; i < n_key; i++)
		strbuf_put(&create, "%s\"%s\"", i ? ", " : ", PRIMARY KEY (",
			   schema->columns[key->columns[i]].told->name);
	strbuf_put(&create, n_key ? "))" : ")");
	strbuf_put(&insert, ")");
	r = file_run(file, insert.failed ? NULL : strbuf_text(&create));
	if (r == 0 &&
	    sqlite3_prepare_v2(file->db, insert.text, -1, &file->inserts[index], NULL))
		return file_fail(file);
	return r;
}

int db_export_open(struct db_export_file **ret, struct command *command, const char *path,
		   const struct db_table *tables, size_t n)
{
	struct db_export_file *file = *ret = db_take(command_call(command), 1, sizeof *file);
	int r;

	*file = (struct db_export_file){
		.command = command,
		.tables = tables,
		.n_tables = n,
		.inserts = db_take(command_call(command), n, sizeof(sqlite3_stmt *)),
	};
	/* SQLite may take a name that begins with "file:" for a URI. */
	if (*path != '/')
		path = cell_arena_printf(cell_arena(command_call(command)), "./%s", path);
	if (!path || sqlite3_open_v2(path, &file->db, SQLITE_OPEN_READWRITE, NULL))
		return file_fail(file);
	/* The caller syncs the file, or deletes it. */
	r = file_run(file, "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; BEGIN");
	for (size_t i = 0; r == 0 && i < n; i++)
		r = table_create(file, i);
	return r;
}

static int json_bind(sqlite3_stmt *insert, int at, const struct table_column *column,
		     const struct value *value)
{
	json_auto_t *json = value_to_json(column, value);
	char *text;

	if (json_is_string(json))
		return sqlite3_bind_text(insert, at, json_string_value(json), -1,
					 SQLITE_TRANSIENT);
	text = json ? out_json_text(json, false) : NULL;
	return text ? sqlite3_bind_text(insert, at, text, -1, free) : SQLITE_NOMEM;
}

/* A query gives decimals and dates as text, and a scan as they are stored. */
static bool kind_fits(const struct table_column *column, enum value_kind kind)
{
	return kind == value_kind_of(column->type) ||
	       (column_is_exact(column) && kind == VALUE_TEXT);
}

static int value_bind(sqlite3_stmt *insert, int at, const struct table_column *column,
		      const struct value *value)
{
	if (value->kind == VALUE_NULL)
		return sqlite3_bind_null(insert, at);
	if (value->kind == VALUE_BOOL)
		return sqlite3_bind_int(insert, at, value->boolean);
	if (value->kind == VALUE_UINT && value->natural > INT64_MAX)
		return SQLITE_TOOBIG;
	switch (type_of(column)) {
	case SQLITE_INTEGER: return sqlite3_bind_int64(insert, at, value->integer);
	case SQLITE_FLOAT: return sqlite3_bind_double(insert, at, value->real);
	case SQLITE_BLOB:
		return sqlite3_bind_blob64(insert, at, value->len ? value->bytes : (void *)"",
					   value->len, SQLITE_STATIC);
	default: break;
	}
	if (!column->repeated && !kind_fits(column, value->kind))
		return SQLITE_MISMATCH;
	return json_bind(insert, at, column, value);
}

int db_export_add(struct db_export_file *file, size_t table, const struct value *values)
{
	const struct table_table *declared = file->tables[table].schema->told;
	sqlite3_stmt *insert = file->inserts[table];

	for (size_t i = 0; i < declared->n_columns; i++) {
		const struct table_column *column = &declared->columns[i];
		int r;

		if (personal_is_hidden(declared, i))
			continue;
		r = value_bind(insert, (int)i + 1, column, &values[i]);
		if (r)
			return command_fail(file->command, CELL_OUT_OF_RANGE, "%s.%s: %s",
					    declared->name, column->name, sqlite3_errstr(r));
	}
	if (sqlite3_step(insert) != SQLITE_DONE || sqlite3_reset(insert))
		return file_fail(file);
	return 0;
}

int db_export_close(struct db_export_file *file, int r)
{
	if (r == 0)
		r = file_run(file, "COMMIT");
	for (size_t i = 0; i < file->n_tables; i++)
		(void)sqlite3_finalize(file->inserts[i]);
	(void)sqlite3_close(file->db);
	return r;
}
