#include "shadow.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/table/token.h>

static void column_put(struct strbuf *sql, const struct driver_view *now, size_t view,
		       uint32_t number)
{
	const struct schema_key *key = &now->schema->keys[0];
	int column = schema_column_by_number(now->schema, number);

	if (column < 0) {
		strbuf_put(sql, "NULL");
	} else if (now->columns[column].told->encrypted) {
		strbuf_put(sql, SHADOW_UNSEAL "(%zu, %d, %s", view, column,
			   now->columns[column].quoted);
		for (size_t i = 0; i < key->n; i++)
			strbuf_put(sql, ", %s", now->columns[key->columns[i]].quoted);
		strbuf_put(sql, ")");
	} else {
		strbuf_put(sql, "%s", now->columns[column].quoted);
	}
}

static void table_put(struct strbuf *sql, const struct driver_view *view, size_t index)
{
	const struct schema *now = view->now->schema;

	strbuf_put(sql, "\"%s\" AS NOT MATERIALIZED (SELECT ", view->schema->told->name);
	for (size_t i = 0; i < view->schema->n_columns; i++) {
		strbuf_put(sql, "%s", i ? ", " : "");
		column_put(sql, view->now, index, view->columns[i].told->number);
		strbuf_put(sql, " AS \"%s\"", view->columns[i].told->name);
	}
	strbuf_put(sql, " FROM main.%s", view->now->relation);
	if (now->expires)
		strbuf_put(sql, " WHERE coalesce(%s, 0) NOT BETWEEN 1 AND " SHADOW_NOW,
			   view->now->columns[now->keys[now->expires].columns[0]].quoted);
	strbuf_put(sql, ")");
}

const char *shadow_tables(const char *text, struct driver_view *const *views, size_t n,
			  struct cell_arena *arena)
{
	const struct sql_token *at = sql_tokens(text, arena);
	struct strbuf sql = strbuf_new(arena);

	if (!at)
		return NULL;
	/* The cache of statements must never take a query for one of the cell's own. */
	strbuf_put(&sql, "/* query */ ");
	for (size_t i = 0; i < n; i++) {
		strbuf_put(&sql, "%s", i ? ", " : "WITH RECURSIVE ");
		table_put(&sql, views[i], i);
	}
	if (n && sql_token_is(at, "WITH")) {
		at += sql_token_is(at + 1, "RECURSIVE") ? 2 : 1;
		strbuf_put(&sql, ",");
	}
	strbuf_put(&sql, " %s", at->start);
	return strbuf_text(&sql);
}
