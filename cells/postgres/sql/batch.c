#include "batch.h"

#include "sql.h"

/* The used slots as a table. Its columns are cell__slot, cell__0, cell__1 and so on. */
static void put_sent(struct strbuf *sql, size_t n_slots, size_t width)
{
	size_t parameter = 0;

	strbuf_put(sql, "(SELECT * FROM (VALUES ");
	for (size_t slot = 0; slot < n_slots; slot++) {
		strbuf_put(sql, "%s(%zu", slot ? ", " : "", slot);
		for (size_t i = 0; i < width; i++)
			strbuf_put(sql, ", $%zu", ++parameter);
		strbuf_put(sql, ")");
	}
	strbuf_put(sql, ") AS slots (cell__slot");
	for (size_t i = 0; i < width; i++)
		strbuf_put(sql, ", cell__%zu", i);
	strbuf_put(sql, ") WHERE cell__slot < $%zu) AS cell__sent", parameter + 1);
}

static void put_key_is_sent(struct strbuf *sql, const struct driver_view *view, bool is_whole)
{
	const struct schema_key *key = &view->schema->keys[0];

	for (size_t i = 0; i < key->n; i++)
		strbuf_put(sql, " %s %s = cell__%zu", i ? "AND" : "WHERE",
			   view->columns[key->columns[i]].quoted,
			   is_whole ? key->columns[i] : i);
}

const char *sql_batch_get(const struct driver_view *view, size_t n_slots,
			  struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	strbuf_put(&sql, "SELECT cell__slot, %s", view->alive);
	sql_put_columns(&sql, view);
	strbuf_put(&sql, " FROM %s, ", view->relation);
	put_sent(&sql, n_slots, view->schema->keys[0].n);
	put_key_is_sent(&sql, view, false);
	return strbuf_text(&sql);
}

static void put_insert(struct strbuf *sql, const struct driver_view *view, size_t n_slots)
{
	const size_t n = view->schema->n_columns;

	strbuf_put(sql, "INSERT INTO %s", view->relation);
	for (size_t i = 0, listed = 0; i < n; i++)
		if (!view->columns[i].is_generated)
			strbuf_put(sql, "%s%s", listed++ ? ", " : " (",
				   view->columns[i].quoted);
	for (size_t i = 0, listed = 0; i < n; i++)
		if (!view->columns[i].is_generated)
			strbuf_put(sql, "%scell__%zu", listed++ ? ", " : ") SELECT ", i);
	strbuf_put(sql, " FROM ");
	put_sent(sql, n_slots, n);
}

static void put_new(struct strbuf *sql, const struct driver_view *view, size_t i,
		    bool is_upsert)
{
	if (is_upsert)
		strbuf_put(sql, "EXCLUDED.%s", view->columns[i].quoted);
	else
		strbuf_put(sql, "cell__%zu", i);
}

/* As `unchanged` of the column I says it for one row: an equal list keeps the stored array.
 */
static void put_new_array(struct strbuf *sql, const struct driver_view *view, size_t i,
			  bool is_upsert)
{
	const char *quoted = view->columns[i].quoted;

	strbuf_put(sql, "CASE WHEN coalesce(%s.%s[:]::text, '{}') = ", view->relation,
		   quoted);
	put_new(sql, view, i, is_upsert);
	strbuf_put(sql, "::text THEN %s.%s ELSE ", view->relation, quoted);
	put_new(sql, view, i, is_upsert);
	strbuf_put(sql, " END");
}

static void put_set(struct strbuf *sql, const struct driver_view *view, bool is_upsert)
{
	for (size_t i = 0, listed = 0; i < view->schema->n_columns; i++) {
		const struct driver_column *column = &view->columns[i];

		if (column->is_generated || view->schema->columns[i].is_key)
			continue;
		strbuf_put(sql, "%s%s = ", listed++ ? ", " : " SET ", column->quoted);
		if (column->unchanged)
			put_new_array(sql, view, i, is_upsert);
		else
			put_new(sql, view, i, is_upsert);
	}
}

static void put_on_conflict(struct strbuf *sql, const struct driver_view *view)
{
	const struct schema_key *key = &view->schema->keys[0];

	for (size_t i = 0; i < key->n; i++)
		strbuf_put(sql, "%s%s", i ? ", " : " ON CONFLICT (",
			   view->columns[key->columns[i]].quoted);
	strbuf_put(sql, ") DO UPDATE");
	put_set(sql, view, true);
}

const char *sql_batch_write(const struct driver_view *view, enum table_write_kind kind,
			    size_t n_slots, struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);

	if (kind == TABLE_WRITE_KIND_DELETE) {
		strbuf_put(&sql, "DELETE FROM %s USING ", view->relation);
		put_sent(&sql, n_slots, view->schema->keys[0].n);
		put_key_is_sent(&sql, view, false);
	} else if (kind == TABLE_WRITE_KIND_UPDATE) {
		strbuf_put(&sql, "UPDATE %s", view->relation);
		put_set(&sql, view, false);
		strbuf_put(&sql, " FROM ");
		put_sent(&sql, n_slots, view->schema->n_columns);
		put_key_is_sent(&sql, view, true);
	} else {
		put_insert(&sql, view, n_slots);
	}
	if (kind == TABLE_WRITE_KIND_PUT)
		put_on_conflict(&sql, view);
	strbuf_put(&sql, " RETURNING true");
	sql_put_columns(&sql, view);
	return strbuf_text(&sql);
}
