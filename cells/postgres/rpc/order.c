#include "order.h"

#include <cell/cell.h>
#include <cell/internal/strbuf.h>

static const char has_index_text[] =
	"SELECT EXISTS (SELECT FROM pg_index, pg_attribute, "
	"unnest(indkey::int2[], indcollation::oid[], indclass::oid[]) AS k (number, sorting, class) "
	"WHERE indrelid = $1::regclass AND indisvalid AND attrelid = indrelid AND attname = $2 "
	"AND indpred IS NULL AND (SELECT opcdefault FROM pg_opclass WHERE oid = class) "
	"AND attnum = number AND sorting = '\"C\"'::regcollation)";

/* The first column that orders the rows of SCAN, if it has another collation; or NULL. */
static const struct driver_column *unsorted_find(const struct driver_scan *scan)
{
	const int i = driver_order_column(scan->view->schema, scan->key, scan->n_fixed);

	if (i < 0 || scan->view->columns[i].sorts_by_bytes)
		return NULL;
	return &scan->view->columns[i];
}

/* It stands in the log as it is typed, so its quotes are not escaped. */
static void advice_log(struct driver_session *s, const struct driver_scan *scan)
{
	const struct driver_view *view = scan->view;
	struct strbuf sql = strbuf_new(cell_arena(s->call));
	int column;

	strbuf_put(&sql, "CREATE INDEX CONCURRENTLY ON %s (", view->relation);
	for (size_t i = 0; (column = driver_order_column(view->schema, scan->key, i)) >= 0;
	     i++) {
		const struct driver_column *it = &view->columns[column];
		const bool descends = schema_key_descends(scan->key, i);

		strbuf_put(&sql, "%s%s", i ? ", " : "", it->quoted);
		if (!it->sorts_by_bytes)
			strbuf_put(&sql, " COLLATE \"C\"");
		if (descends)
			strbuf_put(&sql, " DESC");
		if (it->told->nullable)
			strbuf_put(&sql, " NULLS %s", descends ? "LAST" : "FIRST");
	}
	strbuf_put(&sql, ")");
	cell_log(CELL_LOG_WARN, "scan", "order_without_index", "table=%s run='%s'",
		 view->name, strbuf_text(&sql) ?: "");
}

int order_advise(struct driver_session *s, const struct driver_scan *scan)
{
	const struct driver_column *column = unsorted_find(scan);
	struct driver_view *now = scan->view->now;
	const struct pg_result *result;
	struct pg_value values[2];
	int r;

	if (!column || !scan->limit || now->has_checked_order)
		return 0;
	now->has_checked_order = true;
	values[0] = pg_text_value(now->relation);
	values[1] = pg_text_value(column->name);
	r = pg_do(s->call, s->connection, has_index_text, values, 2, &result);
	if (!r && !pg_integer(result, 0, 0))
		advice_log(s, scan);
	return r;
}
