#include "whole.h"

#include <string.h>

/* Add ROW, which is for one row. Each $n outside of quotes becomes the column cell__n. */
static void put_for_all(struct strbuf *sql, const struct strbuf *row)
{
	char quote = 0;

	sql->failed |= row->failed;
	for (const char *at = row->text; !sql->failed && at < row->text + row->len; at++) {
		if (*at == quote)
			quote = 0;
		else if (!quote && (*at == '"' || *at == '\''))
			quote = *at;
		if (!quote && *at == '$')
			strbuf_put(sql, "cell__");
		else
			strbuf_add(sql, at, 1);
	}
}

static bool is_inserted(const struct whole_run *run, size_t i)
{
	const struct driver_column *column = &run->view->columns[i];

	return !column->is_generated && !column->takes_default &&
	       (!column->is_identity || run->values[i].integer);
}

/* RETURNING cannot name the row that was sent, but gives the rows in their order. */
static void put_insert(struct strbuf *sql, const struct whole_run *run, size_t k)
{
	const struct driver_view *view = run->view;
	const size_t n = view->schema->n_columns;

	strbuf_put(sql, "made%zu AS (INSERT INTO %s", k, view->relation);
	for (size_t i = 0, listed = 0; i < n; i++)
		if (is_inserted(run, i))
			strbuf_put(sql, "%s%s", listed++ ? ", " : " (",
				   view->columns[i].quoted);
	strbuf_put(sql, ") OVERRIDING SYSTEM VALUE");
	for (size_t i = 0, listed = 0; i < n; i++)
		if (is_inserted(run, i))
			strbuf_put(sql, "%scell__%zu", listed++ ? ", " : " SELECT ", i + 1);
	strbuf_put(sql, " FROM sent%zu RETURNING true AS there", k);
	sql_put_columns(sql, view->now);
	strbuf_put(sql,
		   "), now%zu AS (SELECT %zu + row_number() OVER () AS cell__slot, * "
		   "FROM made%zu)",
		   k, run->first, k);
}

static void put_change(struct strbuf *sql, const struct whole_run *run, size_t k)
{
	const struct driver_view *view = run->view;
	const bool deletes = run->kind == TABLE_WRITE_KIND_DELETE;

	if (deletes) {
		strbuf_put(sql, "now%zu AS (DELETE FROM %s USING", k, view->relation);
	} else {
		strbuf_put(sql, "now%zu AS (UPDATE %s", k, view->relation);
		sql_put_set(sql, view);
		strbuf_put(sql, " FROM");
	}
	strbuf_put(sql, " sent%zu WHERE ", k);
	sql_put_row_is(sql, view);
	strbuf_put(sql, " RETURNING cell__slot, %s AS there",
		   deletes ? view->now->alive : "true");
	sql_put_columns(sql, view->now);
	strbuf_put(sql, ")");
}

static void put_run(struct strbuf *sql, const struct whole_run *run, size_t k)
{
	const struct driver_view *view = run->view;
	const bool inserts = run->kind == TABLE_WRITE_KIND_INSERT;

	strbuf_put(sql,
		   ", sent%zu AS (SELECT * FROM sent WHERE cell__slot BETWEEN %zu AND %zu), "
		   "was%zu AS (SELECT cell__slot, %s AS there",
		   k, run->first + 1, run->end, k, view->now->alive);
	sql_put_columns(sql, view->now);
	strbuf_put(sql, " FROM %s, sent%zu WHERE %s", view->relation, k,
		   inserts ? "false AND " : "");
	sql_put_row_is(sql, view);
	strbuf_put(sql, "), ");
	if (inserts)
		put_insert(sql, run, k);
	else
		put_change(sql, run, k);
}

const char *sql_whole(const struct whole_run *runs, size_t n_runs, const char *const *casts,
		      struct cell_arena *arena)
{
	const size_t n = runs->view->schema->n_columns;
	struct strbuf sql = strbuf_new(arena), rest = strbuf_new(arena);

	strbuf_put(&sql, "WITH sent AS (SELECT cell__slot");
	for (size_t i = 0; i < n; i++)
		strbuf_put(&sql, ", c%zu%s%s AS cell__%zu", i, casts[i] ? "::" : "",
			   casts[i] ?: "", i + 1);
	for (size_t i = 0; i < n; i++)
		strbuf_put(&sql, "%s$%zu", i ? ", " : " FROM unnest(", i + 1);
	strbuf_put(&sql, ") WITH ORDINALITY AS given (");
	for (size_t i = 0; i < n; i++)
		strbuf_put(&sql, "c%zu, ", i);
	strbuf_put(&sql, "cell__slot))");
	for (size_t k = 0; k < n_runs; k++)
		put_run(&rest, &runs[k], k);
	put_for_all(&sql, &rest);
	/* A row that a trigger keeps has only NULLs. */
	if (runs->kind == TABLE_WRITE_KIND_DELETE)
		strbuf_put(
			&sql,
			" SELECT * FROM (SELECT cell__slot FROM was0) AS seen "
			"LEFT JOIN now0 USING (cell__slot) "
			"LEFT JOIN (SELECT * FROM was0 WHERE false) AS gone USING (cell__slot)");
	for (size_t k = 0; runs->kind != TABLE_WRITE_KIND_DELETE && k < n_runs; k++)
		strbuf_put(&sql,
			   "%s SELECT * FROM was%zu RIGHT JOIN now%zu USING (cell__slot)",
			   k ? " UNION ALL" : "", k, k);
	strbuf_put(&sql, " ORDER BY 1");
	return strbuf_text(&sql);
}
