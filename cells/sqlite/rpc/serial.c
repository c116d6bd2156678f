/*
 * Serial columns. A serial key also keeps sqlite_sequence up to date, so that other tools do
 * not take the numbers that a program holds.
 */
#include "../sqlite.h"

#include "../file/rows.h"
#include "../file/writer.h"

struct taking {
	const struct driver_view *view;
	size_t column;
	int64_t floor, first;
	uint32_t n; /* 0: only raise it */
};

static bool is_the_key(const struct taking *t)
{
	const struct schema_key *key = t->view->schema->keys;

	return key->n == 1 && key->columns[0] == t->column;
}

/* Raise `first` above the number that SQL selects. */
static int skip(struct db *db, struct taking *t, const char *sql)
{
	const uint32_t number = t->view->columns[t->column].told->number;
	struct db_result used;
	int r = db_run(db, sql, DB_ARGS(db_text(ROWS_TABLE(t->view)), db_int(number)), &used);

	if (!r && used.n && used.rows[0][0].integer >= t->first &&
	    __builtin_add_overflow(used.rows[0][0].integer, 1, &t->first))
		t->first = INT64_MAX;
	return r;
}

static int first_find(struct db *db, struct taking *t)
{
	int r = 0;

	t->first = t->floor;
	if (!t->view->is_external)
		r = skip(
			db, t,
			"SELECT next - 1 FROM _cell_serials WHERE name = ?1 AND number = ?2");
	if (!r && is_the_key(t))
		r = skip(db, t,
			 "SELECT seq FROM sqlite_sequence WHERE name = ?1 COLLATE NOCASE");
	/* Another column may lack an index. Its rows are read again only if others add some.
	 */
	if (r || (!is_the_key(t) && !t->view->is_adopted && t->n && t->first > 1))
		return r;
	return skip(db, t,
		    cell_arena_printf(db->env.arena, "SELECT max(%s) FROM %s",
				      t->view->columns[t->column].quoted, t->view->relation));
}

static int next_store(struct db *db, const struct taking *t)
{
	const struct db_args args = DB_ARGS(db_text(ROWS_TABLE(t->view)),
					    db_int(t->view->columns[t->column].told->number),
					    db_int(t->first + t->n));
	int r = 0;

	if (!t->view->is_external)
		r = db_run(db, "REPLACE INTO _cell_serials VALUES (?1, ?2, ?3)", args, NULL);
	if (r || !is_the_key(t))
		return r;
	return db_run(db, "DELETE FROM sqlite_sequence WHERE name = ?1 COLLATE NOCASE", args,
		      NULL)
		       ?: db_run(db,
				 "INSERT INTO sqlite_sequence SELECT name, ?3 - 1 FROM sqlite_schema "
				 "WHERE type = 'table' AND name = ?1 COLLATE NOCASE",
				 args, NULL);
}

static int take(struct db *db, void *userdata)
{
	struct taking *t = userdata;
	int r = first_find(db, t);

	if (r)
		return r;
	if (t->first > INT64_MAX - t->n)
		return cell_fail(db->env.err, CELL_OUT_OF_RANGE, "%s.%s has no numbers left",
				 t->view->name, t->view->columns[t->column].name);
	return next_store(db, t);
}

int sqlite_next(struct driver_session *s, const struct driver_view *view, size_t column,
		uint32_t n, int64_t *ret_first)
{
	struct taking t = { .view = view, .column = column, .floor = 1, .n = n };
	int r = writer_run(s, rows_store(view), take, &t);

	if (!r)
		*ret_first = t.first;
	return r;
}

int sqlite_raise(struct driver_session *s, const struct driver_view *view, size_t column,
		 int64_t first)
{
	struct taking t = { .view = view, .column = column, .floor = first > 1 ? first : 1 };

	return writer_run(s, rows_store(view), take, &t);
}
