#include "triggers.h"

#include "../file/rows.h"

#include <assert.h>
#include <cell/internal/table/exec_note.h>

/* Triggers and views. The head of a trigger has its time and its event. */
#define TEXTS_SQL                                                                            \
	"texts AS (SELECT type, name, code, "                                                \
	"substr(code, 1, coalesce(nullif(instr(code, ' ON '), 0), length(code))) AS head "   \
	"FROM (SELECT type, upper(tbl_name) AS name, replace(replace(replace(upper(sql), "   \
	"char(9), ' '), char(10), ' '), char(13), ' ') || ' ' AS code "                      \
	"FROM sqlite_schema WHERE type IN ('trigger', 'view'))) "

/* A trigger runs BEFORE unless its head says AFTER. Any INSERT but the first is a write. */
static const char traits_sql[] =
	"WITH " TEXTS_SQL
	"SELECT count(*) > 0, coalesce(max(sees), 0), coalesce(max(sees AND (code GLOB "
	"'* INSERT *INSERT*' OR code GLOB '* INSERT *UPDATE*' OR code GLOB '* INSERT *DELETE*' "
	"OR code GLOB '* INSERT *REPLACE*INTO*')), 0) FROM (SELECT code, "
	"head GLOB '* INSERT *' AND head NOT GLOB '* AFTER *' AS sees "
	"FROM texts WHERE type = 'trigger' AND name = upper(?1))";

/*
 * ?2 and `firings` have the bits of enum driver_firing. A body begins behind the name of the
 * trigger's own table. It reaches the views that it names, and the triggers of the tables
 * that it may write. ?3 is the name that is searched, or empty.
 */
static const char names_sql[] =
	"WITH RECURSIVE " TEXTS_SQL
	", bodies AS (SELECT type, name, CASE WHEN type = 'view' OR head = code THEN code "
	"ELSE substr(code, length(head) + 4 + length(name)) END AS body, "
	"CASE WHEN head GLOB '* INSERT *' THEN 1 WHEN head GLOB '* UPDATE *' THEN 2 "
	"WHEN head NOT GLOB '* DELETE *' THEN 15 WHEN head GLOB '*[ /]AFTER[ /]*' THEN 8 "
	"ELSE 4 END | CASE WHEN head = code THEN 15 ELSE 0 END AS firings FROM texts), "
	"reached (body) AS (SELECT body FROM bodies "
	"WHERE type = 'trigger' AND name = upper(?1) AND firings & ?2 "
	"UNION SELECT b.body FROM reached r, bodies b WHERE instr(r.body, b.name) "
	"AND (type = 'view' OR instr(r.body, 'INTO') "
	"OR firings & 2 AND instr(r.body, 'UPDATE') OR firings & 12 AND instr(r.body, 'DELETE'))) "
	"SELECT EXISTS (SELECT 1 FROM reached WHERE ?3 = '' "
	"OR body GLOB '*[^A-Z0-9_]' || upper(?3) || '[^A-Z0-9_]*')";

static_assert(FIRING_INSERT == 1 && FIRING_UPDATE == 2 && FIRING_BEFORE_DELETE == 4 &&
		      FIRING_AFTER_DELETE == 8,
	      "names_sql has these numbers");

int triggers_name(struct db *db, const struct driver_view *view, unsigned firings,
		  const struct driver_view *table, bool *ret)
{
	struct db_result found;
	const int r = db_run(db, names_sql,
			     DB_ARGS(db_text(ROWS_TABLE(view)), db_int(firings),
				     db_text(table ? ROWS_TABLE(table) : "")),
			     &found);

	*ret = !r && found.rows[0][0].integer;
	return r;
}

int triggers_exist(struct db *db, const struct driver_view *view, bool *ret)
{
	struct db_result found;
	const int r = db_run(db,
			     "SELECT 1 FROM sqlite_schema WHERE type = 'trigger' "
			     "AND tbl_name = ?1 COLLATE NOCASE LIMIT 1",
			     DB_ARGS(db_text(ROWS_TABLE(view))), &found);

	*ret = !r && found.n;
	return r;
}

/* The query of a DELETE runs before its writes, and the others behind them. */
static unsigned firings_of(enum sql_note_kind kind)
{
	switch (kind) {
	case SQL_NOTE_INSERT: return FIRING_INSERT;
	case SQL_NOTE_UPDATE: return FIRING_UPDATE;
	case SQL_NOTE_UPSERT: return FIRING_INSERT | FIRING_UPDATE;
	case SQL_NOTE_DELETE: return FIRING_BEFORE_DELETE;
	default: return 0;
	}
}

int triggers_check_returning(struct db *db, const char *text,
			     const struct query_tables *tables)
{
	const struct driver_view *written = NULL;
	unsigned firings = 0;

	for (size_t i = 0; !firings && i < tables->n; i++) {
		written = tables->views[i];
		firings = firings_of(sql_note_find(text, written->schema->told));
	}
	for (size_t i = 0; firings && i < tables->n; i++) {
		const struct driver_view *view = tables->views[i];
		bool is_named = false;
		int r = 0;

		/* SQLite leaves open what a subquery sees of the written table. */
		if (view != written && strcasestr(text, view->schema->told->name))
			r = triggers_name(db, written, firings, view, &is_named);
		if (r)
			return r;
		if (is_named)
			return cell_fail(
				db->env.err, CELL_UNIMPLEMENTED,
				"RETURNING reads %s, which a trigger may change: run "
				"its subquery on its own",
				view->name);
	}
	return 0;
}

int triggers_read_traits(struct driver_session *s, const struct driver_view *view,
			 struct query_traits *traits)
{
	struct db_result found;
	const int r = session_select(s, rows_store(view), traits_sql,
				     DB_ARGS(db_text(ROWS_TABLE(view))), &found);

	if (r)
		return r;
	traits->has_triggers = found.rows[0][0].integer;
	traits->sees_inserts = found.rows[0][1].integer;
	traits->acts_on_inserts = found.rows[0][2].integer;
	return 0;
}
