#include "triggers.h"

#include "../postgres.h"
#include "../sql/sql.h"

#include <cell/cell.h>
#include <cell/internal/table/personal.h>

/*
 * One row, if any would fire: their names, and the statements that disable and enable them.
 * 16 is the bit of UPDATE. PostgreSQL 14 calls a partition's copy of a trigger internal.
 * The triggers of postgres::outside_writes stay on.
 */
static const char find_text[] =
	"WITH RECURSIVE tables (id) AS (SELECT $1::text::regclass::oid UNION "
	"SELECT inhrelid FROM pg_inherits JOIN tables ON inhparent = id), "
	"found (id, kind, name, mode) AS ("
	"SELECT id, 'TRIGGER', tgname, tgenabled FROM pg_trigger JOIN tables ON tgrelid = id "
	"WHERE tgtype & 16 <> 0 AND (NOT tgisinternal OR tgparentid <> 0 AND tgconstraint = 0) "
	"AND tgfoid IS DISTINCT FROM to_regprocedure('cell.note_change()')::oid UNION ALL "
	"SELECT id, 'RULE', rulename, ev_enabled FROM pg_rewrite JOIN tables ON ev_class = id "
	"WHERE ev_type = '2') "
	"SELECT string_agg(DISTINCT name::text, ', '), "
	"format('DO %L', 'BEGIN ' || string_agg(format('ALTER TABLE ONLY %s DISABLE %s %I;', "
	"id::regclass, kind, name), ' ') || ' END'), "
	"format('DO %L', 'BEGIN ' || string_agg(format('ALTER TABLE ONLY %s ENABLE %s %s %I;', "
	"id::regclass, CASE mode WHEN 'A' THEN 'ALWAYS' WHEN 'R' THEN 'REPLICA' END, kind, name), "
	"' ') || ' END') FROM found WHERE mode <> 'D' HAVING count(*) > 0";

int triggers_pause(struct driver_session *s, const char *relation, const char **ret_resume)
{
	const struct pg_value value = pg_text_value(relation);
	struct cell_arena *arena = cell_arena(s->call);
	const struct pg_result *result;
	const char *names, *pause;
	int r = pg_do(s->call, s->connection, find_text, &value, 1, &result);

	*ret_resume = "";
	if (r || !pg_rows(result))
		return r;
	names = cell_arena_strdup(arena, pg_text(result, 0, 0));
	pause = cell_arena_strdup(arena, pg_text(result, 0, 1));
	*ret_resume = cell_arena_strdup(arena, pg_text(result, 0, 2));
	if (!names || !*ret_resume)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	r = session_do(s, pause);
	if (r)
		return cell_wrap(cell_error_slot(s->call), r,
				 "rewriting %s would fire %.80s, which could not be disabled",
				 relation, names);
	return 0;
}

int triggers_resume(struct driver_session *s, const char *resume)
{
	if (!*resume)
		return 0;
	/* PostgreSQL alters no table that has deferred checks to do. */
	return session_do(s, "SET CONSTRAINTS ALL IMMEDIATE") ?: session_do(s, resume);
}

int triggers_check_personal(struct driver_session *s, const struct table_table *before,
			    const struct table_table *after)
{
	struct cell_arena *arena = cell_arena(s->call);
	const char *relation = sql_relation(sql_schema_of(after), after->name, arena);
	const char *any_row =
		cell_arena_printf(arena, "SELECT 1 FROM %s LIMIT 1", relation ?: "");
	const struct pg_value value = pg_text_value(relation ?: "");
	const struct pg_result *result;
	int r;

	if (personal_stamp_column(after) < 0 ||
	    (personal_stamp_column(before) >= 0 &&
	     personal_stamp_of(before) == personal_stamp_of(after)))
		return 0;
	if (!relation || !any_row)
		return cell_refuse(s->call, -ENOMEM, "a statement");
	r = pg_do(s->call, s->connection, any_row, NULL, 0, &result);
	if (r || !pg_rows(result))
		return r;
	r = pg_do(s->call, s->connection, find_text, &value, 1, &result);
	if (r || !pg_rows(result))
		return r;
	return cell_refuse(
		s->call, CELL_FAILED_PRECONDITION,
		"sealing the personal data of %s would fire %.80s in each row; use "
		"ALTER TABLE to disable that until the program has logged sealing_done",
		after->name, pg_text(result, 0, 0));
}
