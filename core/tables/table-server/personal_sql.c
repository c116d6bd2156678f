/* The names in a statement. personal_sql_finish.c has its parameters and assignments. */
#include <cell/internal/table/personal_sql.h>

#include "sql_outline.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/table/personal.h>
#include <strings.h>

/* Behind an edit: the same place in both texts. */
struct sql_shift {
	size_t written, rewritten;
};

struct rewriting {
	struct sql_personal *sql;
	struct sql_outline outline;
	struct strbuf out;
	const char *rest;      /* of the text, which OUT does not have yet */
	uint32_t result;       /* the number of the result that is being read */
	bool compares_results; /* by DISTINCT, UNION or the like */
};

#define refuse(w, token, ...)                                                                \
	((w)->sql->error_offset = (size_t)((token)->start - (w)->sql->text),                 \
	 cell_fail(&(w)->sql->error, CELL_INVALID_ARGUMENT, __VA_ARGS__))

static int refuse_use(struct rewriting *w, const struct sql_token *at, const char *name)
{
	return refuse(
		w, at,
		"'%s' is personal data, which the database cannot read, order or search: "
		"select it as a plain result, compare it by = or <> with a parameter, or "
		"test it for NULL",
		name);
}

/* --- edits --- */

/* Leave out the tokens FIRST to LAST. The caller adds its own text, and calls edit_end(). */
static void edit_begin(struct rewriting *w, const struct sql_token *first,
		       const struct sql_token *last)
{
	if (first->start > w->rest)
		strbuf_add(&w->out, w->rest, (size_t)(first->start - w->rest));
	w->rest = last->end;
}

static void edit_end(struct rewriting *w)
{
	struct sql_shift *shift = array_push(w->sql->arena, w->sql->shifts, w->sql->n_shifts);

	w->out.failed |= !shift;
	if (shift)
		*shift = (struct sql_shift){ .written = (size_t)(w->rest - w->sql->text),
					     .rewritten = w->out.len };
}

static void name_replace(struct rewriting *w, const struct sql_token *at, const char *name,
			 const char *suffix)
{
	edit_begin(w, at, at);
	strbuf_put(&w->out, "\"%s%s\"", name, suffix);
	edit_end(w);
}

static void use_add(struct rewriting *w, struct sql_use use)
{
	struct sql_use *added = array_push(w->sql->arena, w->sql->uses, w->sql->n_uses);

	w->out.failed |= !added;
	if (added)
		*added = use;
}

size_t sql_personal_offset(const struct sql_personal *sql, size_t offset)
{
	size_t found = offset;

	for (size_t i = 0; i < sql->n_shifts && sql->shifts[i].rewritten <= offset; i++)
		found = offset - sql->shifts[i].rewritten + sql->shifts[i].written;
	return strnlen(sql->text, found);
}

/* --- results --- */

static bool is_in(const struct rewriting *w, const struct sql_token *at, const char *clauses)
{
	const struct sql_place *place = sql_place_of(&w->outline, at);

	return place->is_direct && sql_token_is(place->clause, clauses);
}

/* Whether AT stands among the results that the caller gets. */
static bool is_returned(const struct rewriting *w, const struct sql_token *at)
{
	return is_in(w, at, "SELECT RETURNING") && !sql_place_of(&w->outline, at)->depth &&
	       !w->sql->is_exec && !w->compares_results &&
	       (is_in(w, at, "RETURNING") || !sql_token_is(w->outline.tokens, "INSERT"));
}

static bool begins_result(const struct rewriting *w, const struct sql_token *at)
{
	return is_in(w, at, "SELECT RETURNING") &&
	       sql_follows(&w->outline, sql_path_start(&w->outline, at),
			   "SELECT RETURNING DISTINCT ALL ,");
}

/* The token with the name of the result that AT alone makes; or NULL. */
static const struct sql_token *result_name(const struct rewriting *w,
					   const struct sql_token *at)
{
	if (!begins_result(w, at) || !is_returned(w, at))
		return NULL;
	if (sql_token_is(at + 1, "AS") && sql_token_is_name(at + 2))
		return at + 2;
	return at[1].kind == SQL_END || sql_token_is(at + 1, ", FROM") ? at : NULL;
}

static void columns_put(struct rewriting *w, const struct sql_source *source)
{
	const struct table_table *table = source->table;
	const struct sql_token *alias = source->alias;
	const char *comma = " ";

	w->result--;
	for (size_t i = 0; i < table->n_columns; i++) {
		const struct table_column *column = &table->columns[i];
		const bool is_personal = personal_is_member(table, column->name);

		if (personal_is_hidden(table, i))
			continue;
		strbuf_put(&w->out, "%s%.*s.\"%s%s\" AS \"%s\"", comma,
			   (int)(alias->end - alias->start), alias->start, column->name,
			   is_personal ? PERSONAL_SEALED : "", column->name);
		comma = ", ";
		w->result++;
		if (is_personal)
			use_add(w, (struct sql_use){ .kind = SQL_USE_RESULT,
						     .table = table,
						     .column = column,
						     .name = column->name,
						     .number = w->result });
	}
}

static bool has_join(const struct rewriting *w, const struct sql_token *verb)
{
	for (const struct sql_token *at = verb; at < w->outline.end; at = at->next)
		if (sql_token_is(at, "JOIN ,") && is_in(w, at, "FROM JOIN"))
			return true;
	return false;
}

/* A star must not give the hidden columns. */
static int star_rewrite(struct rewriting *w, const struct sql_token *at)
{
	const struct sql_outline *outline = &w->outline;
	const struct sql_token *verb = sql_place_of(outline, at)->verb;
	const struct sql_token *start = sql_path_start(outline, at);

	if (sql_follows(outline, verb, "(") && sql_follows(outline, verb - 1, "EXISTS"))
		return 0;
	for (size_t i = 0; i < outline->n_sources; i++) {
		const struct sql_source *source = &outline->sources[i];

		if (sql_place_of(outline, source->name)->verb != verb ||
		    !sql_source_fits(outline, source, at))
			continue;
		if (personal_stamp_column(source->table) < 0) {
			w->result +=
				is_returned(w, at) * ((uint32_t)source->table->n_columns - 1);
			continue;
		}
		if (!is_returned(w, at) || (start == at && has_join(w, verb)))
			return refuse(w, at, "%s has personal data: name its columns here",
				      source->table->name);
		edit_begin(w, start, at);
		columns_put(w, source);
		edit_end(w);
		break;
	}
	return 0;
}

/* A later clause may mean a sealed result by its name or its number. */
static int result_check(struct rewriting *w, const struct sql_token *at)
{
	const bool is_number = at->kind == SQL_CONSTANT && is_in(w, at, "ORDER GROUP") &&
			       sql_follows(&w->outline, at, "BY ,");
	const bool is_name = sql_token_is_name(at) && !sql_follows(&w->outline, at, "AS .") &&
			     !sql_token_is(at + 1, ". (") &&
			     !is_in(w, at, "SELECT FROM JOIN");

	for (size_t i = 0; i < w->sql->n_uses; i++) {
		const struct sql_use *use = &w->sql->uses[i];

		if (use->kind != SQL_USE_RESULT)
			continue;
		if ((is_number && strtoul(at->text, NULL, 10) == use->number) ||
		    (is_name && strcasecmp(at->text, use->name) == 0))
			return refuse_use(w, at, use->column->name);
	}
	return 0;
}

/* --- conditions --- */

/* Whether no operator takes a part of the tokens FIRST to LAST. */
static bool is_condition(const struct rewriting *w, const struct sql_token *first,
			 const struct sql_token *last)
{
	if (!sql_follows(&w->outline, first, "WHERE ON HAVING WHEN AND OR NOT SELECT , ("))
		return false;
	if (last[1].kind == SQL_SIGN)
		return sql_token_is(last + 1, ") ,");
	return !sql_token_is(last + 1, "COLLATE");
}

static bool is_null_test(const struct rewriting *w, const struct sql_token *at)
{
	const struct sql_token *last = sql_null_test_end(at);

	return last && is_condition(w, sql_path_start(&w->outline, at), last);
}

/* The parameter that the column AT is compared with, or NULL. */
static const struct sql_token *parameter_of(const struct rewriting *w,
					    const struct sql_token *at)
{
	static const char signs[] = "= == <> !=";
	const struct sql_token *start = sql_path_start(&w->outline, at);

	if (sql_token_is(at + 1, signs) && at[2].kind == SQL_PARAMETER &&
	    is_condition(w, start, at + 2))
		return at + 2;
	if (start - w->outline.tokens > 2 && sql_token_is(start - 1, signs) &&
	    start[-2].kind == SQL_PARAMETER && is_condition(w, start - 2, at))
		return start - 2;
	return NULL;
}

/* --- the statement --- */

static int member_rewrite(struct rewriting *w, const struct sql_token *at, struct sql_use use)
{
	const struct sql_token *result = result_name(w, at), *parameter = parameter_of(w, at);
	const char *name = use.column->name;

	if (is_null_test(w, at)) {
		name_replace(w, at, name, PERSONAL_SEALED);
		return 0;
	}
	if (result) {
		name_replace(w, at, name, PERSONAL_SEALED);
		if (result == at)
			strbuf_put(&w->out, " AS \"%s\"", name);
		edit_end(w);
		use.kind = SQL_USE_RESULT;
		use.name = result == at ? name : result->text;
		use.number = w->result;
	} else if (!parameter) {
		return refuse_use(w, at, name);
	} else if (personal_hidden_of(use.table, name, PERSONAL_HASH) < 0) {
		return refuse(
			w, at,
			"'%s' is personal data, and has no hash to compare: give it an index",
			name);
	} else {
		name_replace(w, at, name, PERSONAL_HASH);
		use.kind = SQL_USE_COMPARED;
		use.number = (uint32_t)strtoul(parameter->text + 1, NULL, 10);
	}
	use_add(w, use);
	return 0;
}

static int refuse_write(struct rewriting *w, const struct sql_token *at)
{
	return refuse(
		w, at,
		"a query cannot write '%s', as only the program can seal personal data: "
		"use exec, or the table's functions",
		at->text);
}

/* Whether the column AT gets a value: "SET at = …", or "SET (a, at) = …". */
static bool is_set(const struct rewriting *w, const struct sql_token *at)
{
	if (!sql_token_is(sql_place_of(&w->outline, at)->clause, "SET"))
		return false;
	while (!is_in(w, at, "SET"))
		at--;
	return sql_follows(&w->outline, at, "SET ,");
}

static int token_rewrite(struct rewriting *w, const struct sql_token *at)
{
	struct sql_use use = { 0 };
	bool is_member;

	if (sql_token_is(at, ",") && is_returned(w, at))
		w->result++;
	if (sql_token_is(at, "*") && begins_result(w, at))
		return star_rewrite(w, at);
	if (sql_token_is(at, "NATURAL") && memchr(w->sql->is_used, true, w->sql->n_tables))
		return refuse(w, at, "a table has personal data, so write this join with ON");
	use.column = sql_column_find(&w->outline, at, &use.table);
	if (!use.column)
		return result_check(w, at);
	if (personal_stamp_column(use.table) < 0 ||
	    sql_token_is(sql_place_of(&w->outline, at)->clause, "INTO"))
		return 0;
	is_member = personal_is_member(use.table, use.column->name);
	if (!is_set(w, at))
		return is_member ? member_rewrite(w, at, use) : 0;
	if (!w->sql->is_exec &&
	    (is_member || use.column - use.table->columns == personal_subject_of(use.table)))
		return refuse_write(w, at);
	return 0;
}

int sql_personal_rewrite(struct sql_personal *sql)
{
	struct rewriting w = {
		.sql = sql, .out = strbuf_new(sql->arena), .rest = sql->text, .result = 1
	};
	const struct sql_outline *outline = &w.outline;
	int r = 0;

	sql->is_used = cell_arena_calloc(sql->arena, sql->n_tables, sizeof *sql->is_used);
	if (!sql->is_used || !sql_outline_read(&w.outline, sql->syntax, sql->text,
					       sql->tables, sql->n_tables, sql->arena))
		return no_memory(&sql->error, "a statement");
	for (size_t i = 0; i < outline->n_sources; i++) {
		const struct sql_source *source = &outline->sources[i];

		if (personal_stamp_column(source->table) < 0)
			continue;
		sql->is_used[source->table - sql->tables] = true;
		if (!sql->is_exec && is_in(&w, source->name, "INTO"))
			return refuse_write(&w, source->name);
	}
	for (const struct sql_token *at = outline->tokens; at < outline->end; at = at->next)
		w.compares_results |= sql_token_is(at, "DISTINCT UNION INTERSECT EXCEPT") &&
				      !sql_token_is(at + 1, "FROM");
	for (const struct sql_token *at = outline->tokens; r == 0 && at < outline->end; at++)
		r = token_rewrite(&w, at);
	if (r < 0)
		return r;
	strbuf_put(&w.out, "%s", w.rest);
	sql->rewritten = strbuf_text(&w.out);
	return sql->rewritten ? 0 : no_memory(&sql->error, "a statement");
}
