#include "assumed.h"

#include "exec.h"

#include <cell/cell.h>
#include <cell/internal/driver/column_order.h>
#include <cell/internal/memory.h>

static const char order_sql[] =
	"SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass($1) "
	"AND attnum > 0 AND NOT attisdropped ORDER BY attnum";

/*
 * A table that RETURNING reads and the statement may change. Both sides follow the names in
 * the texts of views and functions, operators, and partitions. The reads also follow
 * policies, and the writes triggers and cascades. A text with EXECUTE may reach any table. So
 * may a trigger in C, and a function in another language that is not of an extension.
 *
 * $2 has the names in RETURNING, and $3 the events of triggers. A DELETE reads its rows
 * before it writes, which is wrong only for a volatile function. Nothing is searched if all
 * those names are built in.
 */
static const char returning_sql[] =
	"WITH RECURSIVE reach(writes, id, body) AS ("
	"SELECT * FROM (VALUES (true, to_regclass($1)::oid, '' COLLATE \"C\"), (false, 0, $2)) v "
	"WHERE EXISTS (SELECT FROM (SELECT oid, relname FROM pg_class UNION ALL "
	"SELECT oid, proname FROM pg_proc UNION ALL SELECT oid, oprname FROM pg_operator) o "
	"WHERE oid >= 16384 AND strpos(lower($2), lower(relname)) > 0) "
	"UNION SELECT writes, n.* FROM reach r, "
	"regexp_split_to_array(lower(body), '\\W+') w, LATERAL ("
	"SELECT oid, CASE relkind WHEN 'v' THEN pg_get_viewdef(oid) ELSE '' END "
	"FROM pg_class WHERE oid >= 16384 AND body <> '' AND relkind IN ('r', 'p', 'v') "
	"AND CASE WHEN writes THEN w && '{insert,update,delete,merge,truncate,execute}' "
	"ELSE id <> 0 OR $3::int <> 8 END AND (lower(relname) = ANY (w) "
	"OR strpos(body, '\"' || relname || '\"') > 0 OR 'execute' = ANY (w)) "
	"UNION ALL SELECT p.oid, CASE WHEN lanname IN ('sql', 'plpgsql') "
	"THEN regexp_replace(pg_get_functiondef(p.oid), '^.*?\\n', '') "
	"WHEN writes AND prorettype = 'trigger'::regtype AND proname <> 'moddatetime' "
	"OR NOT EXISTS (SELECT FROM pg_depend WHERE classid = p.tableoid AND objid = p.oid "
	"AND deptype = 'e') THEN 'execute' ELSE '' END FROM pg_proc p JOIN pg_language l ON l.oid = prolang "
	"WHERE p.oid >= 16384 AND prokind IN ('f', 'p') "
	"AND pronamespace IS DISTINCT FROM to_regnamespace('cell') "
	"AND (lower(proname) = ANY (w) AND provolatile <> 'i' "
	"AND (provolatile = 'v' OR id <> 0 OR $3::int <> 8) "
	"OR writes AND p.oid IN (SELECT tgfoid FROM pg_trigger WHERE tgrelid = id "
	"AND tgenabled <> 'D' AND (tgtype & $3::int <> 0 OR id <> to_regclass($1)))) "
	"UNION ALL SELECT conrelid, '' FROM pg_constraint WHERE writes AND confrelid = id "
	"AND (($3::int & 16 <> 0 OR id <> to_regclass($1)) AND confupdtype NOT IN ('a', 'r') "
	"OR ($3::int & 8 <> 0 OR id <> to_regclass($1)) AND confdeltype NOT IN ('a', 'r')) "
	"UNION ALL SELECT oid, oprcode::text FROM pg_operator WHERE oid >= 16384 "
	"AND strpos(body, oprname) > 0 "
	"UNION ALL SELECT oid, pg_get_expr(polqual, polrelid) FROM pg_policy "
	"WHERE NOT writes AND polrelid = id "
	"UNION ALL SELECT inhrelid, '' FROM pg_inherits WHERE inhparent = id) n) "
	"SELECT relname::text FROM reach JOIN pg_class ON oid = id WHERE relkind <> 'v' "
	"GROUP BY oid, relname HAVING count(DISTINCT writes) = 2 ORDER BY 1 LIMIT 1";

static bool is_order(enum sql_note_kind kind)
{
	return kind == SQL_NOTE_ORDER || kind == SQL_NOTE_STAR;
}

static struct assumed noted_find(const char *text, const struct driver_commit *trial)
{
	for (size_t t = 0; t < trial->in->n_tables; t++) {
		const struct driver_view *view = trial->known[t];
		const enum sql_note_kind kind = sql_note_find(text, view->schema->told);

		/* A table that Cell made has the order of its struct, by definition. */
		if (kind == SQL_NOTE_ORDER && !view->now->is_adopted && !view->is_external)
			continue;
		if (kind != SQL_NOTE_NONE)
			return (struct assumed){ .kind = kind, .view = view };
	}
	return (struct assumed){ 0 };
}

int assumed_find(struct cell_call *call, const char *text, const struct driver_commit *trial,
		 struct assumed *ret)
{
	struct assumed found = noted_find(text, trial);
	int r = 0;

	if (found.view && !is_order(found.kind))
		r = sql_note_confirm(text, found.view->schema->told, &found.kind,
				     cell_arena(call), cell_error_slot(call));
	if (r)
		return r;
	*ret = found.kind == SQL_NOTE_NONE ? (struct assumed){ 0 } : found;
	return 0;
}

/* The names in the list of the query TEXT that may be of tables, functions or operators. */
static const char *names_make(const char *text, struct cell_arena *arena)
{
	const struct sql_token *first = sql_tokens_in(SQL_SYNTAX_POSTGRES, text, arena);
	const struct sql_token *from = first, *sources_end = first;
	struct strbuf names = strbuf_new(arena);

	if (!first)
		return NULL;
	for (const struct sql_token *at = first; at->kind != SQL_END; at = at->next)
		if (sql_token_is(at, "FROM"))
			from = at;
	strbuf_put(&names, " ");
	for (const struct sql_token *at = first + 1; at < from; at++) {
		const struct sql_token *before = sql_token_is(at - 1, ".") ? at - 3 : at - 1;

		if (sql_token_is(at, "FROM TABLE") && at >= sources_end)
			sources_end = sql_token_find(at, from, ")");
		if (at->kind == SQL_SIGN)
			strbuf_put(&names, "%s%s", at->text,
				   at->end == at[1].start ? "" : " ");
		if (!sql_token_is_name(at) || sql_token_is(at + 1, ".") || before < first)
			continue;
		if (sql_token_is(at + 1, "(") ||
		    (at < sources_end && sql_token_is(before, "FROM JOIN ONLY TABLE , (")))
			strbuf_put(&names, "\"%s\" ", at->text);
	}
	return strbuf_text(&names);
}

static const char *events_of(enum sql_note_kind kind)
{
	switch (kind) {
	case SQL_NOTE_INSERT: return "4";
	case SQL_NOTE_DELETE: return "8";
	case SQL_NOTE_UPDATE: return "16";
	default: return "20";
	}
}

int assumed_add(struct cell_call *call, struct pg_session *session, enum sql_note_kind kind,
		const char *relation, const char *text)
{
	struct pg_value values[3] = { pg_text_value(relation) };
	const char *names;

	if (is_order(kind)) {
		pg_add(session, order_sql, values, 1);
		return 0;
	}
	names = names_make(text, cell_arena(call));
	if (!names)
		return no_memory(cell_error_slot(call), "a query");
	values[1] = pg_text_value(names);
	values[2] = pg_text_value(events_of(kind));
	pg_add(session, returning_sql, values, 3);
	return 0;
}

static int order_check(struct cell_call *call, const struct driver_view *view,
		       const struct pg_result *result)
{
	struct column_order live = { 0 };
	int r = 0;

	/* The snapshot is older than the table. */
	if (!pg_rows(result))
		return cell_refuse(call, CELL_ABORTED, "%s has been replaced", view->name);
	for (size_t i = 0; !r && i < pg_rows(result); i++)
		r = cell_append(call, live.n, live.names, pg_text(result, i, 0));
	return r
		       ?: column_order_check(view, live, COLUMN_ORDER_INSERT,
					     cell_error_slot(call));
}

int assumed_check(struct cell_call *call, struct assumed assumed,
		  const struct pg_result *result)
{
	if (is_order(assumed.kind))
		return order_check(call, assumed.view, result);
	if (!pg_rows(result))
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "RETURNING reads %s, which the statement may change, and an exec "
			   "would see other rows than PostgreSQL: " EXEC_ADVICE,
			   pg_text(result, 0, 0));
}
