#include "sandbox.h"

#include "../sql/shadow.h"
#include "../sql/types.h"
#include "rows.h"

#include <cell/internal/text.h>

static bool may_read(struct db *db, const char *table, const char *column)
{
	for (size_t i = 0; i < db->query->n; i++)
		if (strcasecmp(ROWS_TABLE(db->query->views[i]), table) == 0)
			return true;
	if (strncasecmp(table, "pragma_", strlen("pragma_")) == 0)
		return false;
	/* SQLite also asks, without a column, for a WITH table whose rows are only counted.
	 */
	if (!*column && sqlite3_table_column_metadata(db->handle, NULL, table, NULL, NULL,
						      NULL, NULL, NULL, NULL) == SQLITE_ERROR)
		return true;
	return strcasecmp(table, "json_each") == 0 || strcasecmp(table, "json_tree") == 0;
}

static int on_authorize(void *userdata, int action, const char *first, const char *second,
			const char *, const char *)
{
	struct db *db = userdata;

	if (!db->query || action == SQLITE_SELECT || action == SQLITE_RECURSIVE)
		return SQLITE_OK;
	if (action == SQLITE_READ && may_read(db, first, second))
		return SQLITE_OK;
	if (action == SQLITE_FUNCTION && !starts_with(second, "load_") &&
	    !starts_with(second, "fts") && !starts_with(second, "rtree"))
		return SQLITE_OK;
	return SQLITE_DENY;
}

/* A query can call the function itself, so its arguments are checked. */
static int unseal(struct db *db, size_t n, sqlite3_value **arguments, struct query_value *ret)
{
	const struct driver_view *view = NULL;
	const struct schema_key *key;
	struct table_column plain;
	struct value *row;
	size_t column = 0;
	int r;

	if (db->query && n >= 3 && (size_t)sqlite3_value_int(arguments[0]) < db->query->n) {
		view = db->query->views[sqlite3_value_int(arguments[0])]->now;
		column = (size_t)sqlite3_value_int(arguments[1]);
	}
	if (!view || column >= view->schema->n_columns || n != 3 + view->schema->keys->n)
		return cell_fail(db->env.err, CELL_INVALID_ARGUMENT,
				 "wrong use of " SHADOW_UNSEAL);
	key = view->schema->keys;
	r = driver_row_new(&db->env, view, &row)
		    ?: rows_value(db, arguments[2], view->columns[column].stored,
				  &row[column]);
	for (size_t i = 0; !r && i < key->n; i++)
		r = rows_stored(db, arguments[3 + i], view->columns[key->columns[i]].stored,
				&row[key->columns[i]]);
	if (!r && view->columns[column].told->encrypted)
		r = driver_row_unseal(&db->env, view, row, &row);
	/* A query sees every time as microseconds. */
	plain = *view->columns[column].told;
	plain.length = 0;
	if (!r && types_write(ret, &plain, &row[column], db->env.arena) < 0)
		return db_no_memory(db);
	return r;
}

static void on_unseal(sqlite3_context *out, int n, sqlite3_value **arguments)
{
	struct db *db = sqlite3_user_data(out);
	const struct cell_arena_mark mark = cell_arena_mark(db->env.arena);
	struct query_value plain = { 0 };

	if (unseal(db, (size_t)n, arguments, &plain) < 0)
		sqlite3_result_error(out, db->env.err->text, -1);
	else if (plain.kind == QUERY_VALUE_KIND_INTEGER)
		sqlite3_result_int64(out, plain.integer);
	else if (plain.kind == QUERY_VALUE_KIND_REAL)
		sqlite3_result_double(out, plain.real);
	else if (plain.kind == QUERY_VALUE_KIND_TEXT)
		sqlite3_result_text(out, (const char *)plain.bytes, (int)plain.n_bytes,
				    SQLITE_TRANSIENT);
	else if (plain.kind == QUERY_VALUE_KIND_BLOB)
		sqlite3_result_blob(out, plain.bytes, (int)plain.n_bytes, SQLITE_TRANSIENT);
	cell_arena_rewind(db->env.arena, mark);
}

static void on_refuse(sqlite3_context *out, int, sqlite3_value **arguments)
{
	char text[SCHEMA_NAME_MAX + sizeof SHADOW_REFUSAL];

	(void)sqlite3_snprintf(sizeof text, text, SHADOW_REFUSAL,
			       sqlite3_value_text(arguments[0]));
	sqlite3_result_error(out, text, -1);
	sqlite3_result_error_code(out, SQLITE_RANGE);
}

/* Once only: a new authorizer makes SQLite prepare all statements again. */
static int install(struct db *db)
{
	int code = sqlite3_create_function(db->handle, SHADOW_UNSEAL, -1,
					   SQLITE_UTF8 | SQLITE_DIRECTONLY, db, on_unseal,
					   NULL, NULL);

	if (!code)
		code = sqlite3_create_function(db->handle, SHADOW_REFUSE, 1,
					       SQLITE_UTF8 | SQLITE_DIRECTONLY, NULL,
					       on_refuse, NULL, NULL);
	if (!code)
		code = sqlite3_set_authorizer(db->handle, on_authorize, db);
	if (code)
		return db_fail(db, code);
	/* Their first use declares them, which the authorizer would refuse. */
	return db_exec(db, "SELECT 1 FROM json_each('[]'), json_tree('[]')");
}

int sandbox_enter(struct db *db, const struct query_tables *tables)
{
	int r = db->has_sandbox ? 0 : install(db);

	if (r)
		return r;
	db->has_sandbox = true;
	db->query = tables;
	return 0;
}

void sandbox_leave(struct db *db)
{
	db->query = NULL;
}
