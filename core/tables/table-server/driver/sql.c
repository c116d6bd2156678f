#include <cell/internal/driver/sql.h>

#include <inttypes.h>
#include <string.h>

static const char *quoted(const char *text, char quote, struct cell_arena *arena)
{
	char *out = cell_arena_alloc(arena, 2 * strlen(text) + 3), *at = out;

	if (!out)
		return NULL;
	*at++ = quote;
	for (; *text; text++) {
		if (*text == quote)
			*at++ = quote;
		*at++ = *text;
	}
	*at++ = quote;
	*at = '\0';
	return out;
}

const char *sql_name(const char *name, struct cell_arena *arena)
{
	return quoted(name, '"', arena);
}

/* As in standard SQL, a backslash is itself. */
const char *sql_literal(const char *text, struct cell_arena *arena)
{
	return quoted(text, '\'', arena);
}

static char sign(const struct driver_view *view)
{
	return view->dialect->parameter;
}

static void put_selected(struct strbuf *sql, const struct driver_column *column)
{
	strbuf_put(sql, ", %s", column->selected ? column->selected : column->quoted);
}

void sql_put_columns(struct strbuf *sql, const struct driver_view *view)
{
	for (size_t i = 0; i < view->schema->n_columns; i++)
		put_selected(sql, &view->columns[i]);
}

static const struct driver_column *key_column(const struct driver_view *view,
					      const struct schema_key *key, size_t i)
{
	return &view->columns[key->columns[i]];
}

/* "a" = $1 AND "b" = $2; a table of one row has no key, and one row. */
void sql_put_key_is(struct strbuf *sql, const struct driver_view *view,
		    const struct schema_key *key)
{
	if (view->row_place)
		strbuf_put(sql, "%s AND ", view->row_place);
	if (!key->n)
		strbuf_put(sql, "true");
	for (size_t i = 0; i < key->n; i++)
		strbuf_put(sql, "%s%s = %c%zu", i ? " AND " : "",
			   key_column(view, key, i)->quoted, sign(view), i + 1);
}

static void put_sortable(struct strbuf *sql, const struct driver_view *view,
			 const struct driver_column *column)
{
	strbuf_put(sql, "%s", column->quoted);
	if (!column->sorts_by_bytes)
		strbuf_put(sql, " COLLATE %s", view->dialect->by_bytes);
}

const char *sql_get(const struct driver_view *view, const struct schema_key *key,
		    struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "SELECT %s", view->dialect->version);
	sql_put_columns(&sql, view);
	strbuf_put(&sql, " FROM %s WHERE ", view->relation);
	sql_put_key_is(&sql, view, key);
	if (view->expired)
		strbuf_put(&sql, " AND %s", view->alive);
	return strbuf_text(&sql);
}

/* ---- scans ---- */

/* The columns compared as one: the engine finds the range in an index by that. */
static void put_row_compare(struct strbuf *sql, const struct driver_view *view,
			    const struct schema_key *key, size_t n, const char *operator,
			    size_t first)
{
	strbuf_put(sql, "(");
	for (size_t i = 0; i < n; i++) {
		strbuf_put(sql, i ? ", " : "");
		put_sortable(sql, view, key_column(view, key, i));
	}
	strbuf_put(sql, ") %s (", operator);
	for (size_t i = 0; i < n; i++)
		strbuf_put(sql, "%s%c%zu", i ? ", " : "", sign(view), first + i);
	strbuf_put(sql, ")");
}

static bool has_nullable(const struct driver_view *view, const struct schema_key *key,
			 size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (key_column(view, key, i)->told->nullable)
			return true;
	return false;
}

/* "a" <= $1 OR "a" IS NULL, for column I of KEY. NULL is less than all values. */
static void put_side(struct strbuf *sql, const struct driver_view *view,
		     const struct schema_key *key, size_t i, bool is_end, const char *equal,
		     size_t first)
{
	const struct driver_column *column = key_column(view, key, i);
	bool is_less = is_end != schema_key_descends(key, i);

	put_sortable(sql, view, column);
	strbuf_put(sql, " %s%s %c%zu", is_less ? "<" : ">", equal, sign(view), first + i);
	if (is_less && column->told->nullable)
		strbuf_put(sql, " OR %s IS NULL", column->quoted);
}

/* The start or the end of a range: (a > $1 OR (a = $1 AND (b >= $2))). */
static void put_bound(struct strbuf *sql, const struct driver_view *view,
		      const struct schema_key *key, size_t n, bool is_end, size_t first)
{
	strbuf_put(sql, " AND ");
	if (!key->descending && !has_nullable(view, key, n)) {
		put_row_compare(sql, view, key, n, is_end ? "<=" : ">=", first);
		return;
	}
	strbuf_put(sql, "(");
	for (size_t i = 0; i + 1 < n; i++) {
		put_side(sql, view, key, i, is_end, "", first);
		strbuf_put(sql, " OR (");
		put_sortable(sql, view, key_column(view, key, i));
		strbuf_put(sql, " = %c%zu AND (", sign(view), first + i);
	}
	put_side(sql, view, key, n - 1, is_end, "=", first);
	for (size_t i = 0; i + 1 < n; i++)
		strbuf_put(sql, "))");
	strbuf_put(sql, ")");
}

static void put_prefix(struct strbuf *sql, const struct driver_view *view,
		       const struct driver_scan *scan)
{
	size_t last = scan->n_from - 1;
	const struct driver_column *column = key_column(view, scan->key, last);

	for (size_t i = 0; i < last; i++) {
		const struct driver_column *fixed = key_column(view, scan->key, i);

		strbuf_put(sql, " AND %s = %c%zu", fixed->quoted, sign(view), i + 1);
		/* Its own collation may take other values for equal. */
		if (!fixed->sorts_by_bytes)
			strbuf_put(sql, " AND %s COLLATE %s = %c%zu", fixed->quoted,
				   view->dialect->by_bytes, sign(view), i + 1);
	}
	strbuf_put(sql, " AND ");
	put_sortable(sql, view, column);
	strbuf_put(sql, " >= %c%zu AND ", sign(view), last + 1);
	view->dialect->put_prefix(sql, column, last + 1);
}

static void put_range(struct strbuf *sql, const struct driver_view *view,
		      const struct driver_scan *scan)
{
	if (scan->is_prefix && scan->n_from) {
		put_prefix(sql, view, scan);
		return;
	}
	/* An index with another collation can find equal values, but not their order. */
	for (size_t i = 0; i < scan->n_fixed; i++)
		if (!key_column(view, scan->key, i)->sorts_by_bytes)
			strbuf_put(sql, " AND %s = %c%zu",
				   key_column(view, scan->key, i)->quoted, sign(view), i + 1);
	/* What follows implies these. With them the engine finds both ends in the index. */
	for (size_t i = 0; i <= scan->n_fixed && i < scan->n_from && i < scan->n_to; i++) {
		strbuf_put(sql, " AND ");
		put_sortable(sql, view, key_column(view, scan->key, i));
		if (i < scan->n_fixed)
			strbuf_put(sql, " = %c%zu", sign(view), i + 1);
		else if (schema_key_descends(scan->key, i))
			strbuf_put(sql, " BETWEEN %c%zu AND %c%zu", sign(view),
				   scan->n_from + i + 1, sign(view), i + 1);
		else
			strbuf_put(sql, " BETWEEN %c%zu AND %c%zu", sign(view), i + 1,
				   sign(view), scan->n_from + i + 1);
	}
	if (scan->n_from)
		put_bound(sql, view, scan->key, scan->n_from, false, 1);
	if (scan->n_to)
		put_bound(sql, view, scan->key, scan->n_to, true, scan->n_from + 1);
}

static void put_rows(struct strbuf *sql, const struct driver_view *view,
		     const struct driver_scan *scan)
{
	strbuf_put(sql, " FROM %s WHERE %s", view->relation,
		   scan->only_expired ? view->expired : view->alive);
	put_range(sql, view, scan);
}

static void put_order_by(struct strbuf *sql, const struct driver_view *view, uint16_t column,
			 bool backwards, bool *any)
{
	strbuf_put(sql, *any ? ", " : " ORDER BY ");
	*any = true;
	put_sortable(sql, view, &view->columns[column]);
	if (view->columns[column].told->nullable)
		strbuf_put(sql, backwards ? " DESC NULLS LAST" : " NULLS FIRST");
	else
		strbuf_put(sql, backwards ? " DESC" : "");
}

static void put_limit(struct strbuf *sql, const struct driver_scan *scan)
{
	if (scan->limit && scan->limit <= INT64_MAX)
		strbuf_put(sql, " LIMIT %" PRIu64, scan->limit);
}

static void put_order(struct strbuf *sql, const struct driver_view *view,
		      const struct driver_scan *scan)
{
	bool any = false;
	int column;

	for (size_t i = 0; (column = driver_order_column(view->schema, scan->key, i)) >= 0;
	     i++)
		put_order_by(sql, view, (uint16_t)column,
			     scan->is_backwards != schema_key_descends(scan->key, i), &any);
	put_limit(sql, scan);
}

/* The rows that equal the position in N columns, and then meet LAST in the next. */
static void put_step(struct strbuf *sql, const struct driver_view *view,
		     const struct driver_scan *scan, size_t n, const char *last, bool *any)
{
	size_t parameter = scan->n_from + scan->n_to;

	strbuf_put(sql, "%s%s(SELECT %s", *any ? " UNION ALL " : "", view->dialect->subquery,
		   view->dialect->version);
	*any = true;
	/* As they are stored: the outer SELECT orders and reads them. */
	for (size_t i = 0; i < view->schema->n_columns; i++)
		strbuf_put(sql, ", %s", view->columns[i].quoted);
	put_rows(sql, view, scan);
	for (size_t i = 0; i <= n; i++) {
		int column = driver_order_column(view->schema, scan->key, i);
		bool is_null = scan->after[column].kind == VALUE_NULL;
		const char *test = i == n ? last : is_null ? "IS NULL" : "=";

		strbuf_put(sql, " AND ");
		put_sortable(sql, view, &view->columns[column]);
		strbuf_put(sql, " %s", test);
		if (strncmp(test, "IS ", 3) != 0)
			strbuf_put(sql, " %c%zu", sign(view), ++parameter);
	}
	put_order(sql, view, scan);
	strbuf_put(sql, ")");
}

/*
 * The rows after a position, as one range of the index for each column. One comparison of
 * rows would lose NULLs, and with OR the engine reads all rows before the position.
 */
static void put_after(struct strbuf *sql, const struct driver_view *view,
		      const struct driver_scan *scan)
{
	bool any = false;
	int column;

	strbuf_put(sql, " FROM (");
	for (size_t i = 0; (column = driver_order_column(view->schema, scan->key, i)) >= 0;
	     i++) {
		bool is_null = scan->after[column].kind == VALUE_NULL;
		bool falls = scan->is_backwards != schema_key_descends(scan->key, i);

		if (!falls)
			put_step(sql, view, scan, i, is_null ? "IS NOT NULL" : ">", &any);
		else if (!is_null)
			put_step(sql, view, scan, i, "<", &any);
		if (falls && !is_null && view->columns[column].told->nullable)
			put_step(sql, view, scan, i, "IS NULL", &any);
	}
	strbuf_put(sql, ") AS page");
}

static void put_source(struct strbuf *sql, const struct driver_scan *scan)
{
	const struct driver_view *view = scan->view;

	if (scan->after)
		put_after(sql, view, scan);
	else
		put_rows(sql, view, scan);
	if (scan->where) {
		const char *text = view->dialect->expression(scan->where, sql->arena);

		sql->failed |= !text;
		strbuf_put(sql, " AND (%s)", text ? text : "");
	}
}

const char *sql_scan(const struct driver_scan *scan, struct cell_arena *arena)
{
	const struct driver_view *view = scan->view;
	const struct schema_key *primary = &view->schema->keys[0];
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "SELECT %s", view->dialect->version);
	if (!scan->only_keys)
		sql_put_columns(&sql, view);
	for (size_t i = 0; scan->only_keys && i < primary->n; i++)
		put_selected(&sql, key_column(view, primary, i));
	put_source(&sql, scan);
	put_order(&sql, view, scan);
	return strbuf_text(&sql);
}

const char *sql_count(const struct driver_scan *scan, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "SELECT count(*) FROM (SELECT 1");
	put_source(&sql, scan);
	put_limit(&sql, scan);
	strbuf_put(&sql, ") AS counted");
	return strbuf_text(&sql);
}

/* The columns of FROM, those of TO, and those of AFTER that order the rows and are not NULL.
 */
const struct value *sql_scan_parameter(const struct driver_scan *scan, size_t i,
				       size_t *ret_column)
{
	int column;

	if (i < scan->n_from) {
		*ret_column = scan->key->columns[i];
		return &scan->from[*ret_column];
	}
	i -= scan->n_from;
	if (i < scan->n_to) {
		*ret_column = scan->key->columns[i];
		return &scan->to[*ret_column];
	}
	i -= scan->n_to;
	if (!scan->after)
		return NULL;
	for (size_t k = 0;
	     (column = driver_order_column(scan->view->schema, scan->key, k)) >= 0; k++)
		if (scan->after[column].kind != VALUE_NULL && i-- == 0) {
			*ret_column = (size_t)column;
			return &scan->after[column];
		}
	return NULL;
}

/* ---- writes ---- */

void sql_put_row_is(struct strbuf *sql, const struct driver_view *view)
{
	const struct schema_key *key = &view->schema->keys[0];

	if (view->row_place)
		strbuf_put(sql, "%s AND ", view->row_place);
	if (!key->n)
		strbuf_put(sql, "true");
	for (size_t i = 0; i < key->n; i++)
		strbuf_put(sql, "%s%s = %c%zu", i ? " AND " : "",
			   key_column(view, key, i)->quoted, sign(view),
			   (size_t)key->columns[i] + 1);
}

static bool is_inserted(const struct driver_column *column)
{
	return !column->is_generated && !column->takes_default;
}

void sql_put_insert(struct strbuf *sql, const struct driver_view *view,
		    const struct value *row)
{
	bool any = false, has_identity = false;

	strbuf_put(sql, "INSERT INTO %s (", view->relation);
	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (is_inserted(&view->columns[i])) {
			strbuf_put(sql, "%s%s", any ? ", " : "", view->columns[i].quoted);
			has_identity |= view->columns[i].is_identity;
			any = true;
		}
	strbuf_put(sql, ")%s VALUES (", has_identity ? " OVERRIDING SYSTEM VALUE" : "");
	any = false;
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		if (!is_inserted(&view->columns[i]))
			continue;
		if (any)
			strbuf_put(sql, ", ");
		if (view->columns[i].is_identity && row[i].integer == 0)
			strbuf_put(sql, "DEFAULT");
		else
			strbuf_put(sql, "%c%zu", sign(view), i + 1);
		any = true;
	}
	strbuf_put(sql, ")");
}

static bool is_settable(const struct driver_column *column)
{
	return !column->is_generated && !column->is_identity;
}

static void put_assignment(struct strbuf *sql, const struct driver_view *view, size_t column,
			   bool is_first)
{
	const struct driver_column *it = &view->columns[column];

	strbuf_put(sql, "%s%s = ", is_first ? " SET " : ", ", it->quoted);
	if (it->takes_default)
		strbuf_put(sql, "DEFAULT");
	else if (it->unchanged)
		strbuf_put(sql, "CASE WHEN %s THEN %s.%s ELSE %c%zu END", it->unchanged,
			   view->relation, it->quoted, sign(view), column + 1);
	else
		strbuf_put(sql, "%c%zu", sign(view), column + 1);
}

void sql_put_set(struct strbuf *sql, const struct driver_view *view)
{
	size_t n = 0;

	for (size_t i = 0; i < view->schema->n_columns; i++)
		if (is_settable(&view->columns[i]) && !view->schema->columns[i].is_key)
			put_assignment(sql, view, i, n++ == 0);
	/* A row that has only its key is written too, so that it gets a new version. */
	for (size_t i = 0; !n && i < view->schema->n_columns; i++)
		if (is_settable(&view->columns[i]))
			put_assignment(sql, view, i, n++ == 0);
	/* No column can be set. The engine refuses this, and says why. */
	if (!n)
		put_assignment(sql, view, 0, true);
}

void sql_put_update(struct strbuf *sql, const struct driver_view *view)
{
	strbuf_put(sql, "UPDATE %s", view->relation);
	sql_put_set(sql, view);
	strbuf_put(sql, " WHERE ");
	sql_put_row_is(sql, view);
}

void sql_put_delete(struct strbuf *sql, const struct driver_view *view)
{
	strbuf_put(sql, "DELETE FROM %s WHERE ", view->relation);
	sql_put_key_is(sql, view, &view->schema->keys[0]);
}
