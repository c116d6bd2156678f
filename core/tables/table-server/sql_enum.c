#include <cell/internal/table/sql_enum.h>

#include "sql_outline.h"

#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/table/personal.h>
#include <stdlib.h>
#include <strings.h>

#define COMPARISONS "= == <> != < <= > >="
#define VALUE_ENDS  ", FROM WHERE ORDER LIMIT UNION ON RETURNING"

struct naming {
	struct sql_enums *sql;
	struct sql_outline outline;
	const struct table_column **columns; /* for each token: the enum whose name it is */
};

/* ---- columns ---- */

/* PostgreSQL knows the names of a type with labels by itself. */
static const struct table_column *as_enum(const struct naming *n,
					  const struct table_column *it)
{
	if (!it || it->type != TABLE_COLUMN_TYPE_ENUM || it->repeated ||
	    (n->sql->syntax == SQL_SYNTAX_POSTGRES && *it->native))
		return NULL;
	return it;
}

static const struct table_column *enum_named(const struct naming *n,
					     const struct table_table *table,
					     const char *name)
{
	for (size_t i = 0; i < table->n_columns; i++)
		if (strcasecmp(table->columns[i].name, name) == 0)
			return as_enum(n, &table->columns[i]);
	return NULL;
}

/* A WITH, or another schema, may have something else of that name. */
static bool is_declared(const struct naming *n, const struct sql_source *source)
{
	const char *schema = *source->table->schema ? source->table->schema : "public";

	if (sql_follows(&n->outline, source->name, "."))
		return n->sql->syntax == SQL_SYNTAX_SQLITE ||
		       strcasecmp(source->name[-2].text, schema) == 0;
	for (const struct sql_token *at = n->outline.tokens; at < n->outline.end; at++) {
		const struct sql_token *as = sql_token_is(at + 1, "(") ? at[1].next : at + 1;

		if (sql_follows(&n->outline, at, "WITH RECURSIVE ,") &&
		    sql_token_is(as, "AS") && sql_token_is(as + 1, "( MATERIALIZED NOT") &&
		    strcasecmp(at->text, source->name->text) == 0)
			return false;
	}
	return true;
}

static bool is_target(const struct naming *n, const struct sql_source *source)
{
	return sql_follows(&n->outline, sql_path_start(&n->outline, source->name), "INTO");
}

/* A bare name must be of the same query: a subquery may have a text of that name. */
static bool may_be_of(const struct naming *n, const struct sql_source *source,
		      const struct sql_token *at)
{
	const struct sql_outline *outline = &n->outline;
	const struct sql_token *verb = sql_place_of(outline, at)->verb;

	if (sql_path_start(outline, at) != at) {
		const struct table_table *table = NULL;

		if (strcasecmp(at[-2].text, "excluded") == 0 && is_target(n, source))
			return true;
		return sql_source_fits(outline, source, at) &&
		       (sql_column_find(outline, at, &table) ? table == source->table
							     : is_target(n, source));
	}
	if (sql_follows(outline, verb, "DO"))
		return is_target(n, source);
	return sql_place_of(outline, source->name)->verb == verb;
}

static bool is_assigned(const struct naming *n, const struct sql_token *at)
{
	const struct sql_place *place = sql_place_of(&n->outline, at);

	return place->is_direct && sql_token_is(place->clause, "SET") &&
	       sql_follows(&n->outline, at, "SET ,");
}

static const struct table_column *enum_find(const struct naming *n,
					    const struct sql_token *at)
{
	if (!sql_token_is_name(at) || sql_token_is(at + 1, ". ("))
		return NULL;
	for (size_t i = 0; i < n->outline.n_sources; i++) {
		const struct sql_source *source = &n->outline.sources[i];
		const struct table_column *column = enum_named(n, source->table, at->text);

		/* Only the table behind UPDATE gets values. */
		if (is_assigned(n, at) &&
		    !sql_token_is(sql_place_of(&n->outline, source->name)->clause,
				  "UPDATE INTO"))
			continue;
		if (column && may_be_of(n, source, at) && is_declared(n, source))
			return column;
	}
	return NULL;
}

/* ---- the strings that are names ---- */

/* Whether no operator takes the tokens FIRST to LAST, from the left or from the right. */
static bool is_open_left(const struct naming *n, const struct sql_token *first)
{
	return first == n->outline.tokens || first[-1].kind != SQL_SIGN ||
	       sql_token_is(first - 1, "( ,");
}

static bool is_open_right(const struct sql_token *last)
{
	if (last[1].kind == SQL_SIGN)
		return sql_token_is(last + 1, ") ,");
	return !sql_token_is(last + 1, "COLLATE");
}

static void string_mark(struct naming *n, const struct sql_token *at,
			const struct table_column *column)
{
	if (at->kind == SQL_STRING && is_open_right(at))
		n->columns[at - n->outline.tokens] = column;
}

/* In the CASE at AT, mark what follows one of WORDS. An inner CASE is left out. */
static void case_mark(struct naming *n, const struct sql_token *at, const char *words,
		      const struct table_column *column)
{
	unsigned depth = 0;

	do {
		depth += sql_token_is(at, "CASE");
		depth -= sql_token_is(at, "END");
		if (depth == 1 && sql_token_is(at, words))
			string_mark(n, at + 1, column);
		at = at->next;
	} while (depth && at->kind != SQL_END);
}

/* COLUMN gets the value that begins at AT. */
static void value_mark(struct naming *n, const struct sql_token *at,
		       const struct table_column *column)
{
	if (sql_token_is(at, "CASE"))
		case_mark(n, at, "THEN ELSE", column);
	else
		string_mark(n, at, column);
}

static void list_mark(struct naming *n, const struct sql_token *open,
		      const struct table_column *column)
{
	if (sql_token_is(open + 1, "SELECT WITH"))
		return;
	for (const struct sql_token *at = open + 1; at < open->next; at = at->next)
		if (sql_token_is(at - 1, "( ,"))
			string_mark(n, at, column);
}

static const struct sql_token *skip(const struct sql_token *at, const char *words)
{
	return sql_token_is(at, words) ? at + 1 : at;
}

/* AT names COLUMN. */
static void use_mark(struct naming *n, const struct sql_token *at,
		     const struct table_column *column)
{
	const struct sql_token *start = sql_path_start(&n->outline, at);
	const struct sql_token *word = skip(at + 1, "NOT");

	if (sql_follows(&n->outline, start, COMPARISONS) && is_open_right(at) &&
	    start - n->outline.tokens >= 2 && start[-2].kind == SQL_STRING &&
	    is_open_left(n, start - 2))
		n->columns[start - 2 - n->outline.tokens] = column;
	if (!is_open_left(n, start))
		return;
	if (sql_token_is(word, "=") && is_assigned(n, at)) {
		value_mark(n, word + 1, column);
	} else if (sql_token_is(word, COMPARISONS)) {
		string_mark(n, word + 1, column);
	} else if (sql_token_is(word, "IS")) {
		string_mark(n, skip(skip(skip(word + 1, "NOT"), "DISTINCT"), "FROM"), column);
	} else if (sql_token_is(word, "IN") && sql_token_is(word + 1, "(")) {
		list_mark(n, word + 1, column);
	} else if (sql_token_is(word, "BETWEEN") && word[1].kind != SQL_END) {
		string_mark(n, word + 1, column);
		if (sql_token_is(word + 2, "AND"))
			string_mark(n, word + 3, column);
	} else if (sql_token_is(word, "WHEN") && sql_follows(&n->outline, start, "CASE")) {
		case_mark(n, start - 1, "WHEN", column);
	}
}

/* ---- INSERT ---- */

/* The enum that gets value I. NAMES is the "(" of the list of columns, or NULL. */
static const struct table_column *inserted_find(const struct naming *n,
						const struct table_table *table,
						const struct sql_token *names, size_t i)
{
	if (names)
		return names + 1 + 2 * i < names->next
			       ? enum_named(n, table, names[1 + 2 * i].text)
			       : NULL;
	for (size_t k = 0; n->sql->is_exec && k < table->n_columns; k++)
		if (!*table->columns[k].computed && !personal_is_hidden(table, k) && i-- == 0)
			return as_enum(n, &table->columns[k]);
	return NULL;
}

/* The values of one row begin behind AT, and end at END at the latest. */
static void row_mark(struct naming *n, const struct table_table *table,
		     const struct sql_token *names, const struct sql_token *at,
		     const struct sql_token *end)
{
	for (size_t i = 0; at < end && (!i || sql_token_is(at, ",")); i++) {
		const struct table_column *column = inserted_find(n, table, names, i);

		if (column)
			value_mark(n, at + 1, column);
		at = sql_token_find(at + 1, end, VALUE_ENDS);
		if (sql_token_is(at - 1, "*"))
			return;
	}
}

static void insert_mark(struct naming *n, const struct sql_source *source)
{
	const struct sql_token *at = source->alias + 1, *names = NULL;

	if (sql_token_is(at, "(")) {
		names = at;
		at = at->next;
	}
	if (sql_token_is(at, "SELECT"))
		row_mark(n, source->table, names, at, n->outline.end);
	for (; sql_token_is(at, "VALUES ,") && sql_token_is(at + 1, "("); at = at[1].next)
		row_mark(n, source->table, names, at + 1, at[1].next - 1);
}

/* ---- the text ---- */

static int name_refuse(struct sql_enums *sql, const struct sql_token *at,
		       const struct table_column *column)
{
	struct strbuf names = strbuf_new(sql->arena);

	for (size_t i = 0; i < column->n_values && names.len < 80; i++)
		strbuf_put(&names, "%s%s", i ? ", " : "", column->values[i].name);
	sql->error_offset = (size_t)(at->start - sql->text);
	return cell_fail(&sql->error, CELL_INVALID_ARGUMENT,
			 "the enum of '%s' has no value '%.60s'; it has %s", column->name,
			 at->text, strbuf_text(&names) ?: "others");
}

static void use_note(struct sql_enums *sql, const struct table_column *column)
{
	for (size_t i = 0; i < sql->n_tables; i++)
		for (size_t k = 0; k < sql->tables[i].n_columns; k++)
			sql->is_used[i] |= column == &sql->tables[i].columns[k];
}

/* A number in quotes stays: the databases read it. */
static int name_put(struct sql_enums *sql, const struct sql_token *at,
		    const struct table_column *column, struct strbuf *out)
{
	const int len = (int)(at->end - at->start);
	char *end;

	for (size_t i = 0; i < column->n_values; i++)
		if (strcmp(column->values[i].name, at->text) == 0) {
			strbuf_put(out, " %-*d ", len - 2, column->values[i].number);
			use_note(sql, column);
			return 0;
		}
	(void)strtod(at->text, &end);
	if (end == at->text || end[strspn(end, " ")])
		return name_refuse(sql, at, column);
	strbuf_add(out, at->start, (size_t)len);
	return 0;
}

static int text_put(struct naming *n)
{
	struct strbuf out = strbuf_new(n->sql->arena);
	const char *rest = n->sql->text;

	for (const struct sql_token *at = n->outline.tokens; at < n->outline.end; at++) {
		const struct table_column *column = n->columns[at - n->outline.tokens];

		if (!column)
			continue;
		strbuf_add(&out, rest, (size_t)(at->start - rest));
		if (name_put(n->sql, at, column, &out) < 0)
			return n->sql->error.code;
		rest = at->end;
	}
	strbuf_put(&out, "%s", rest);
	n->sql->rewritten = strbuf_text(&out);
	return n->sql->rewritten ? 0 : no_memory(&n->sql->error, "a statement");
}

int sql_enums_rewrite(struct sql_enums *sql)
{
	struct naming n = { .sql = sql };
	const struct sql_outline *outline = &n.outline;

	if (sql_outline_read(&n.outline, sql->syntax, sql->text, sql->tables, sql->n_tables,
			     sql->arena))
		n.columns = cell_arena_calloc(sql->arena,
					      (size_t)(outline->end - outline->tokens) + 1,
					      sizeof(struct table_column *));
	sql->is_used = cell_arena_calloc(sql->arena, sql->n_tables + 1, sizeof(bool));
	if (!n.columns || !sql->is_used)
		return no_memory(&sql->error, "a statement");
	for (const struct sql_token *at = outline->tokens; at < outline->end; at++) {
		const struct table_column *column = enum_find(&n, at);

		if (column)
			use_mark(&n, at, column);
	}
	for (size_t i = 0; i < outline->n_sources; i++)
		if (is_target(&n, &outline->sources[i]) &&
		    is_declared(&n, &outline->sources[i]))
			insert_mark(&n, &outline->sources[i]);
	return text_put(&n);
}
