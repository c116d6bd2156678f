/* table-server/exec_select.c makes the text that this reads. */
#include "excluded.h"

#include "../postgres.h"
#include "../sql/type_name.h"
#include "../sql/view.h"

#include <cell/internal/strbuf.h>
#include <cell/internal/table/exec.h>
#include <cell/internal/text.h>
#include <stdlib.h>

/* The conditions that find the stored row of a key. Empty if the query is of no such exec. */
static struct sql_phrase match_find(const struct sql_token *at)
{
	const struct sql_token *first = NULL;

	for (; at->kind != SQL_END; at++)
		if (sql_token_is(at, "AS") && sql_token_is(at + 1, "excluded") &&
		    sql_token_is(at + 2, "LEFT WHERE"))
			first = at + 2;
	if (!first)
		return (struct sql_phrase){ at, at };
	if (sql_token_is(first, "WHERE"))
		return (struct sql_phrase){ first, at };
	return (struct sql_phrase){ first, sql_token_find(first, at, "WHERE") };
}

/* The type of the column that the tokens at AT name as excluded."TABLE.COLUMN"; or NULL. */
static const struct type *type_find(const struct driver_commit *commit,
				    const struct sql_token *at)
{
	if (!sql_token_is(at, "excluded") || !sql_token_is(at + 1, ".") ||
	    at[2].kind != SQL_QUOTED_NAME)
		return NULL;
	for (size_t t = 0; t < commit->in->n_tables; t++) {
		const struct driver_view *view = commit->known[t];
		const char *rest = text_after(at[2].text, view->schema->told->name);
		int column;

		if (!rest || *rest != '.')
			continue;
		column = schema_column_by_name(view->schema, rest + 1);
		if (column >= 0)
			return view_type(view, (size_t)column);
	}
	return NULL;
}

/* Whether the value at AT only goes to its own column. The write checks that it fits. */
static bool is_passed_on(const struct sql_token *at)
{
	const char *column = strchr(at[2].text, '.') + 1;

	if (starts_with(at[2].end, " AS \"") || starts_with(at[2].end, "::text AS \""))
		return true;
	return sql_token_is(at - 1, "(") && starts_with(at[2].end, ") ELSE ") &&
	       at[5].kind != SQL_END && sql_token_is(at + 6, ".") &&
	       at[7].kind == SQL_QUOTED_NAME && strcmp(at[7].text, column) == 0;
}

/* A UNION with a double or a text would take that type, which compares in another way. */
static bool yields_in_union(const struct type *type)
{
	const char *name = type_base(type);

	return type->codec == TYPE_FLOAT4 || starts_with(name, "citext") ||
	       strstr(name, ".citext");
}

/* A write rounds a time down, and a cast to the nearest. */
static void time_put(struct strbuf *sql, const char *value, const struct type *type)
{
	const char *name = type_base(type);
	const int len = (int)strcspn(name, "[");

	strbuf_put(sql,
		   "(%s::%.*s - CASE WHEN %s::%.*s > %s THEN interval '%d microseconds' "
		   "ELSE interval '0' END)",
		   value, len, name, value, len, name, value, type_time_unit(type));
}

static void times_put(struct strbuf *sql, const char *value, const struct type *type)
{
	strbuf_put(sql, "(CASE WHEN %s::%s <> %s THEN ARRAY(SELECT ", value, type_base(type),
		   value);
	time_put(sql, "cell__item", type);
	strbuf_put(sql, " FROM unnest(%s) cell__item) ELSE %s END)", value, value);
}

/* A write cuts only spaces, and a cast any text. An array counts by its longest item. */
static void text_put(struct strbuf *sql, const char *value, const char *name)
{
	strbuf_put(
		sql,
		strchr(name, '[')
			? "(CASE WHEN (SELECT max(length(rtrim(cell__item))) FROM unnest(%s) cell__item)"
			: "(CASE WHEN length(rtrim(%s))",
		value);
	strbuf_put(sql, " > %d THEN %s ELSE %s::%s END)", atoi(strchr(name, '(') + 1), value,
		   value, name);
}

static void value_put(struct strbuf *sql, const char *value, const struct type *type)
{
	const char *name = type_base(type);
	const bool has_limit = strchr(name, '(');
	const bool is_time = has_limit && starts_with(name, "timestamp");

	if (is_time && strchr(name, '['))
		times_put(sql, value, type);
	else if (is_time)
		time_put(sql, value, type);
	else if (has_limit && starts_with(name, "character"))
		text_put(sql, value, name);
	else if (yields_in_union(type) || starts_with(name, "numeric(") ||
		 starts_with(name, "time(") || (has_limit && starts_with(name, "interval")))
		strbuf_put(sql, "(%s::%s)", value, name);
	else
		strbuf_put(sql, "%s", value);
}

const char *excluded_cast(const char *text, const struct driver_commit *commit,
			  struct cell_arena *arena)
{
	struct strbuf sql = strbuf_new(arena);
	const struct sql_token *at;
	struct sql_phrase match;

	if (!strstr(text, ") AS excluded "))
		return text;
	at = sql_tokens_in(SQL_SYNTAX_POSTGRES, text, arena);
	if (!at)
		return NULL;
	match = match_find(at);
	for (at++; at[-1].kind != SQL_END && at->kind != SQL_END; at++) {
		const struct type *type = type_find(commit, at);
		const char *value;

		if (!type || is_passed_on(at))
			continue;
		/* A key that would be rounded finds no row. Its insert is then refused. */
		if (at >= match.first && at < match.end && !yields_in_union(type))
			continue;
		value = cell_arena_strndup(arena, at->start, (size_t)(at[2].end - at->start));
		if (!value)
			return NULL;
		strbuf_put(&sql, "%.*s", (int)(at->start - text), text);
		value_put(&sql, value, type);
		text = at[2].end;
	}
	strbuf_put(&sql, "%s", text);
	return strbuf_text(&sql);
}
