/* Reading a request, and its filters. Pure. expand.c finds its terms. */
#include "query.h"

#include "words.h"

#include <cell/origin.h>
#include <cell/cell.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>

#define LIMIT_DEFAULT 20
#define CRITERIA_MAX  128

static const struct {
	const char *sql;
	bool holds[3]; /* if the row's value is less, equal or greater */
} tests[] = {
	[SEARCH_TEST_IS] = { "=", { false, true, false } },
	[SEARCH_TEST_IS_NOT] = { "<>", { true, false, true } },
	[SEARCH_TEST_BELOW] = { "<", { true, false, false } },
	[SEARCH_TEST_AT_MOST] = { "<=", { true, true, false } },
	[SEARCH_TEST_ABOVE] = { ">", { false, false, true } },
	[SEARCH_TEST_AT_LEAST] = { ">=", { false, true, true } },
	[SEARCH_TEST_HAS] = { "=", { false, true, false } },
};

/* ---- words ---- */

static int words_read(struct query *query, const struct layout *layout,
		      struct cell_call *call)
{
	const struct search_request *in = query->in;
	struct words words = { layout->stemmer, layout->declaration.language,
			       (const char *)in->text, .len = in->n_text };
	bool is_phrase = in->match == SEARCH_MATCH_PHRASE;
	struct token token, *to;

	while (words_next(&words, &token)) {
		const struct token *last =
			query->n_words ? &query->words[query->n_words - 1] : NULL;

		/* Pairs say more than their signs. A sign counts only if it stands alone. */
		if (!is_phrase && token.kind == TOKEN_SIGN && last && last->end == token.end)
			continue;
		if (!is_phrase && token.kind == TOKEN_PAIR && last &&
		    last->kind == TOKEN_SIGN)
			to = &query->words[query->n_words - 1];
		else if (query->n_words < QUERY_WORDS_MAX)
			to = array_push(cell_arena(call), query->words, query->n_words);
		else
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "the text has more than %d words",
					   QUERY_WORDS_MAX);
		if (!to)
			return no_memory(cell_error_slot(call), "a search");
		*to = token;
	}
	return 0;
}

/* Common words stay if there is no other. A prefix stays, since "the" may become "theory". */
static void common_drop(struct query *query, const char *language)
{
	size_t n = 0;

	for (size_t i = 0; i < query->n_words; i++)
		if (!word_is_common(language, query->words[i].word) ||
		    (query->in->prefix && i + 1 == query->n_words))
			query->words[n++] = query->words[i];
	query->n_words = n ?: query->n_words;
}

/* ---- the request ---- */

static int filter_find(const struct layout *layout, const char *member,
		       struct cell_call *call)
{
	int i = layout_filter(layout, member);

	if (i >= 0)
		return i;
	return cell_refuse_as(call, CELL_ORIGIN_SERVER, CELL_INVALID_ARGUMENT,
			      "table '%s' has no member '%.63s' with search::filter",
			      layout->declaration.table, member);
}

static int criteria_read(struct query *query, const struct layout *layout,
			 struct cell_call *call)
{
	const struct search_request *in = query->in;
	int r = 0;

	query->criteria = cell_arena_calloc(cell_arena(call), in->n_filters + 1,
					    sizeof *query->criteria);
	if (!query->criteria)
		return no_memory(cell_error_slot(call), "a search");
	for (size_t i = 0; r >= 0 && i < in->n_facets; i++)
		r = filter_find(layout, in->facets[i], call);
	for (size_t i = 0; r >= 0 && i < in->n_filters; i++) {
		const struct search_filter *filter = &in->filters[i];
		struct criterion *to = &query->criteria[i];

		if ((unsigned)filter->test >= sizeof tests / sizeof *tests)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "no filter has the test %d", filter->test);
		r = filter_find(layout, filter->member, call);
		*to = (struct criterion){ .filter = (size_t)r, .test = filter->test };
		if (r >= 0)
			r = filter_parse(layout->filters[r], filter->value, cell_arena(call),
					 &to->value, cell_error_slot(call));
	}
	return r < 0 ? r : 0;
}

static int sort_read(struct query *query, const struct layout *layout, struct cell_call *call)
{
	for (size_t i = 0; i < query->in->n_sort; i++) {
		const char *item = query->in->sort[i], *member = sort_member(item);
		const int filter = filter_find(layout, member, call);

		if (filter < 0)
			return filter;
		if (layout->filters[filter]->repeated)
			return cell_refuse(call, CELL_INVALID_ARGUMENT,
					   "'%s' is a list, and cannot sort the rows",
					   member);
		for (size_t k = 0; k < i; k++)
			if (query->sort[k].filter == (size_t)filter)
				return cell_refuse(call, CELL_INVALID_ARGUMENT,
						   "the sort names '%s' twice", member);
		/* Each filter comes at most once, so there is room. */
		query->sort[i] = (struct sort_key){ .filter = (size_t)filter,
						    .descends = member != item };
	}
	return 0;
}

static int limit_check(struct cell_call *call, const char *what, size_t is, size_t max)
{
	return is <= max ? 0
			 : cell_refuse(call, CELL_INVALID_ARGUMENT, "%s is %zu, at most %zu",
				       what, is, max);
}

int query_read(struct query *ret, const struct search_request *in,
	       const struct layout *layout, struct cell_call *call)
{
	int r = limit_check(call, "the text's length", in->n_text, QUERY_TEXT_MAX)
			?: limit_check(call, "the limit", in->limit, QUERY_LIMIT_MAX)
			?: limit_check(call, "the offset", in->offset, QUERY_OFFSET_MAX)
			?: limit_check(call, "the number of filters", in->n_filters, CRITERIA_MAX)
			?: limit_check(call, "the number of facets", in->n_facets, FILTERS_MAX)
			?: limit_check(call, "the match", (unsigned)in->match, SEARCH_MATCH_PHRASE);

	if (r == 0 && in->prefix && in->match == SEARCH_MATCH_PHRASE)
		r = cell_refuse(call, CELL_INVALID_ARGUMENT,
				"a phrase cannot end in a prefix");
	*ret = (struct query){ .in = in, .limit = in->limit ?: LIMIT_DEFAULT };
	r = r ?: words_read(ret, layout, call) ?: criteria_read(ret, layout, call);
	if (r == 0)
		r = sort_read(ret, layout, call);
	if (r == 0 && in->match != SEARCH_MATCH_PHRASE)
		common_drop(ret, layout->declaration.language);
	return r;
}

/* ---- filters ---- */

/* Whether B may hold in place of A: each holds for itself, and so do all IS of a member. */
static bool stands_for(const struct criterion *a, const struct criterion *b)
{
	return a == b || (a->filter == b->filter && a->test == SEARCH_TEST_IS &&
			  b->test == SEARCH_TEST_IS);
}

void query_put_rows(const struct query *query, struct sql *sql, bool has_filters)
{
	if (query_browses(query))
		sql_put(sql, " FROM @docs WHERE true");
	else
		sql->copy->engine->put_match(sql, query->expression,
					     has_filters || query_has_filters(query));
	query_put_filters(query, sql);
}

void query_put_page(const struct query *query, struct sql *sql, const char *ties)
{
	sql_put(sql, " ORDER BY ");
	for (size_t i = 0; i < query->in->n_sort; i++)
		strbuf_put(&sql->text, "f%zu %s NULLS LAST, ", query->sort[i].filter,
			   query->sort[i].descends ? "DESC" : "ASC");
	strbuf_put(&sql->text, "%s LIMIT %u OFFSET %u", ties, query->limit,
		   query->in->offset);
}

/* An expired row stays in the index until it is deleted, and a reference may prevent that. */
static void expiry_put(const struct query *query, struct sql *sql)
{
	strbuf_put(&sql->text, " AND coalesce(f%zu, '')", sql->copy->layout->n_filters);
	sql_put(sql, " NOT BETWEEN ? AND ?",
		expiry_encode(query->expiring, 1, sql->text.arena),
		expiry_encode(query->expiring, query->now_us, sql->text.arena));
}

static void criterion_put(const struct criterion *criterion, struct sql *sql)
{
	const struct engine *engine = sql->copy->engine;
	const char *sign = tests[criterion->test].sql;

	if (!sql->copy->layout->filters[criterion->filter]->repeated) {
		strbuf_put(&sql->text, "f%zu %s ", criterion->filter, sign);
		sql_put(sql, "?", criterion->value);
		return;
	}
	if (criterion->test == SEARCH_TEST_IS_NOT) {
		sql_put(sql, "NOT ");
		sign = "=";
	}
	strbuf_put(&sql->text, "EXISTS (SELECT 1 FROM %sf%zu%s WHERE %s %s ",
		   engine->items_open, criterion->filter, engine->items_close, engine->item,
		   sign);
	sql_put(sql, "?)", criterion->value);
}

void query_put_filters(const struct query *query, struct sql *sql)
{
	const struct criterion *all = query->criteria, *end = all + query->in->n_filters;

	if (query->expiring)
		expiry_put(query, sql);
	for (const struct criterion *a = all; a < end; a++) {
		const struct criterion *b = all;

		while (!stands_for(a, b))
			b++;
		if (b < a)
			continue;
		for (; b < end; b++)
			if (stands_for(a, b)) {
				sql_put(sql, a == b ? " AND (" : " OR ");
				criterion_put(b, sql);
			}
		sql_put(sql, ")");
	}
}

/* These return 1 if VALUE passes, 0, or -ENOMEM. */
static int value_passes(const struct criterion *criterion, const struct value *value,
			struct cell_arena *arena)
{
	const char *stored;
	int order, r = filter_encode(value, arena, &stored);

	if (r < 0 || !stored)
		return r;
	order = strcmp(stored, criterion->value);
	return tests[criterion->test].holds[(order >= 0) + (order > 0)];
}

static int member_passes(const struct criterion *criterion, const struct table_column *column,
			 struct value value, struct cell_arena *arena)
{
	/* All items must pass IS_NOT, and one must pass any other test. */
	const int if_empty = criterion->test == SEARCH_TEST_IS_NOT;
	struct value item;
	int r = if_empty;

	if (!column->repeated)
		return value_passes(criterion, &value, arena);
	while (r == if_empty && value_next(&value, column->type, &item))
		r = value_passes(criterion, &item, arena);
	return r;
}

int query_admits(const struct query *query, const struct layout *layout,
		 const struct value *values, struct cell_arena *arena)
{
	const struct criterion *all = query->criteria, *end = all + query->in->n_filters;
	const struct cell_arena_mark mark = cell_arena_mark(arena);
	int r = 1;

	for (const struct criterion *a = all; r > 0 && a < end; a++) {
		r = 0;
		for (const struct criterion *b = all; r == 0 && b < end; b++) {
			if (!stands_for(a, b))
				continue;
			if (b < a)
				r = 1; /* they were tried together */
			else
				r = member_passes(b, layout->filters[b->filter],
						  values[b->filter], arena);
			cell_arena_rewind(arena, mark);
		}
	}
	return r;
}

bool query_has(const struct query *query, const char *term)
{
	for (const struct term *t = query->terms; t < query->terms + query->n_terms; t++)
		if (t->is_prefix ? starts_with(term, t->text) : strcmp(term, t->text) == 0)
			return true;
	return false;
}
