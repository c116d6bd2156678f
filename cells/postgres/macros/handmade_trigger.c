/* A trigger or a function may work out the names of columns. Only its owner knows which. */
#include "handmade.h"

#include <cell/cell.h>

/*
 * `code` has each function's text without comments and strings. `reached` has the functions
 * that a trigger calls, and those that they name. Such a function hides its columns if it
 * runs a text as SQL, takes a row apart, or has a language that this cannot read. A trigger
 * of another table counts only if it names the table $3. $4 is the owner's word.
 */
static const char hiding_sql[] =
	"WITH RECURSIVE t (id) AS (SELECT $1::text::regclass::oid UNION "
	"SELECT inhrelid FROM pg_inherits JOIN t ON inhparent = t.id), "
	"f AS MATERIALIZED (SELECT p.oid, proname, prosrc, lanname, regexp_replace(prosrc, "
	"$r$'[^']*'|--[^\\n]*|/\\*([^*]|\\*+[^*/])*\\*+/$r$, ' ', 'g') AS code "
	"FROM pg_proc p JOIN pg_language l ON l.oid = prolang WHERE p.oid >= 16384 "
	"AND pronamespace <> 'cell'::regnamespace AND lanname <> 'internal' "
	"AND (lanname <> 'c' OR prorettype = 'trigger'::regtype)), "
	"g AS (SELECT g.*, tgrelid IN (TABLE t) AS is_own, "
	"obj_description(g.oid, 'pg_trigger') AS comment FROM pg_trigger g JOIN f ON f.oid = tgfoid "
	"WHERE NOT tgisinternal AND tgparentid = 0 AND (tgrelid IN (TABLE t) OR "
	"prosrc || ' ' || replace(encode(tgargs, 'escape'), '\\000', ' ') ~* ('\\m' || $3 || '\\M'))), "
	"reached (trigger, id) AS (SELECT oid, tgfoid FROM g UNION SELECT trigger, callee.oid "
	"FROM reached JOIN f ON f.oid = id, regexp_matches(lower(f.code), '(\\w+)\"?\\s*\\(', 'g') AS m, "
	"f callee WHERE lower(callee.proname) = m[1]) "
	"SELECT format('trigger %I', tgname), format('COMMENT ON TRIGGER %I ON %s IS %L', tgname, "
	"tgrelid::regclass, concat_ws(' ', comment, $4::text)) FROM g "
	"WHERE strpos(coalesce(comment, ''), $4) = 0 AND EXISTS (SELECT FROM reached "
	"JOIN f ON f.oid = id WHERE trigger = g.oid AND (lanname NOT IN ('plpgsql', 'sql') "
	"OR code ~* '\\mexecute\\M' OR is_own AND "
	"(code ~* '\\m(to_jsonb?|row_to_json|jsonb?_agg|hstore|\\w*populate_record)\\s*\\(' "
	/* These uses of a whole row name no column. */
	"OR regexp_replace(code, '\\mreturn\\s+(coalesce\\s*\\(\\s*(new|old)\\s*,\\s*)?(new|old)\\M"
	"|\\m(new|old)\\s+is\\s+(not\\s+)?distinct\\s+from\\s+(new|old)\\M', ' ', 'gi') "
	"~* '\\m(new|old)\\M(?!\\s*\\.\\s*[\\w\"])'))) ORDER BY 1";

/*
 * Any other function fails aloud on a column that is gone, and its caller learns of that.
 * Two kinds do not: one looks up a computed key in a row as JSON or hstore, and gets NULL.
 * The other runs a text as SQL, and catches the error. Either counts if it names the table,
 * or may get that name as an argument.
 */
static const char silent_sql[] =
	"WITH f AS MATERIALIZED (SELECT p.oid, pg_get_functiondef(p.oid) AS code, "
	"EXISTS (SELECT FROM pg_type WHERE oid = ANY (proargtypes) AND typcategory NOT IN "
	"('B', 'D', 'T') AND (typcategory <> 'N' OR typname IN ('oid', 'regclass'))) AS takes_names, "
	"obj_description(p.oid, 'pg_proc') AS comment FROM pg_proc p WHERE p.oid >= 16384 "
	"AND prokind IN ('f', 'p') AND prorettype <> 'trigger'::regtype "
	"AND pronamespace <> 'cell'::regnamespace AND NOT EXISTS (SELECT FROM pg_depend "
	"WHERE (classid, objid, deptype) = ('pg_proc'::regclass, p.oid, 'e'))) "
	"SELECT format('function %s', oid::regprocedure), format('COMMENT ON ROUTINE %s IS %L', "
	"oid::regprocedure, concat_ws(' ', comment, $4::text)) FROM f "
	"WHERE strpos(coalesce(comment, ''), $4) = 0 AND (code ~* ('\\m' || $3 || '\\M') "
	"OR takes_names AND code ~* '\\mexecute\\M') "
	"AND (code ~* '\\m(to_jsonb?|row_to_json|hstore)\\s*\\(' "
	"AND code ~* '[-#]>>?\\s*[^\\s>''0-9]|_extract_path|\\)\\s*\\[|_each' "
	"OR code ~* '\\mexecute\\M.*\\mexception\\s+when\\M') ORDER BY 1";

int handmade_triggers_check(struct driver_provision *p, const char *column,
			    const char *change)
{
	const char *table = p->after->told->name;
	const char *word =
		cell_arena_printf(cell_arena(p->call), "(%s.%s may change)", table, column);
	const char *values[] = { column, table, word };
	const struct pg_result *found;
	int r = handmade_ask(p, hiding_sql, values, &found);

	if (!r && !pg_rows(found))
		r = handmade_ask(p, silent_sql, values, &found);
	if (r || !pg_rows(found))
		return r;
	return driver_provision_refuse(
		p, "", "table",
		"%s '%s' may break the %s: Cell cannot tell which columns it uses; "
		"if it works after this change, run `%s`; else drop it first, and make it again",
		change, column, pg_text(found, 0, 0), pg_text(found, 0, 1));
}
