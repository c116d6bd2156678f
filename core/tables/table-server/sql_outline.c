#include "sql_outline.h"

#include <cell/internal/array.h>
#include <cell/internal/table/personal.h>
#include <strings.h>

#define VERBS   "SELECT UPDATE DELETE INSERT MERGE"
#define SOURCES "FROM JOIN INTO UPDATE USING"
#define CLAUSES                                                                              \
	VERBS " " SOURCES " WHERE SET ON GROUP HAVING WINDOW ORDER LIMIT OFFSET VALUES "     \
	      "RETURNING UNION INTERSECT EXCEPT"

static void places_fill(struct sql_outline *outline, size_t *open)
{
	struct sql_place place = { .clause = outline->end, .verb = outline->end };

	for (size_t i = 0; outline->tokens + i <= outline->end; i++) {
		const struct sql_token *at = &outline->tokens[i];

		if (sql_token_is(at, ")") && place.depth)
			place = outline->places[open[place.depth - 1]];
		if (sql_token_is(at, VERBS))
			place.verb = at;
		if (sql_token_is(at, CLAUSES) && !sql_follows(outline, at, "DISTINCT .")) {
			place.clause = at;
			place.is_direct = true;
		}
		outline->places[i] = place;
		if (sql_token_is(at, "(")) {
			open[place.depth++] = i;
			place.is_direct = false;
		}
	}
}

const struct sql_token *sql_path_start(const struct sql_outline *outline,
				       const struct sql_token *name)
{
	while (name - outline->tokens >= 2 && sql_token_is(name - 1, "."))
		name -= 2;
	return name;
}

static bool is_source(const struct sql_outline *outline, const struct sql_token *at)
{
	const struct sql_place *place = sql_place_of(outline, at);
	const struct sql_token *start = sql_path_start(outline, at);

	if (!sql_token_is_name(at) || sql_token_is(at + 1, "."))
		return false;
	if (sql_token_is(place->clause, "ON"))
		return place->is_direct && sql_follows(outline, start, ",");
	/* Here, parentheses hold the names of columns. */
	if (sql_token_is(place->clause, "INTO USING") && !place->is_direct)
		return false;
	return sql_token_is(place->clause, SOURCES) &&
	       sql_follows(outline, start, SOURCES " ONLY , (");
}

static const struct sql_token *alias_of(const struct sql_token *name)
{
	const struct sql_token *next = name + 1 + sql_token_is(name + 1, "AS");

	if (!sql_token_is_name(next) ||
	    sql_token_is(next, CLAUSES
			 " LEFT RIGHT FULL INNER CROSS NATURAL INDEXED NOT FOR FETCH"))
		return name;
	return next;
}

bool sql_outline_read(struct sql_outline *ret, enum sql_syntax syntax, const char *text,
		      const struct table_table *tables, size_t n, struct cell_arena *arena)
{
	size_t *open, n_tokens = 1;

	*ret = (struct sql_outline){ .tokens = sql_tokens_in(syntax, text, arena) };
	if (!ret->tokens)
		return false;
	for (ret->end = ret->tokens; ret->end->kind != SQL_END; ret->end++)
		n_tokens++;
	ret->places = cell_arena_calloc(arena, n_tokens, sizeof *ret->places);
	open = cell_arena_calloc(arena, n_tokens, sizeof *open);
	if (!ret->places || !open)
		return false;
	places_fill(ret, open);
	for (const struct sql_token *at = ret->tokens; at < ret->end; at++)
		for (size_t i = 0; i < n; i++) {
			struct sql_source *source;

			if (strcasecmp(at->text, tables[i].name) != 0 || !is_source(ret, at))
				continue;
			source = array_push(arena, ret->sources, ret->n_sources);
			if (!source)
				return false;
			*source = (struct sql_source){ .table = &tables[i],
						       .name = at,
						       .alias = alias_of(at) };
		}
	return true;
}

bool sql_source_fits(const struct sql_outline *outline, const struct sql_source *source,
		     const struct sql_token *at)
{
	return sql_path_start(outline, at) == at ||
	       strcasecmp(at[-2].text, source->alias->text) == 0;
}

/* 3: SOURCE is of the same query as AT. 1: it may be of a query around that. Else 0. */
static int nearness(const struct sql_outline *outline, const struct sql_source *source,
		    const struct sql_token *at)
{
	const struct sql_place *its = sql_place_of(outline, source->name);
	const struct sql_place *ours = sql_place_of(outline, at);

	if (!sql_source_fits(outline, source, at))
		return 0;
	if (its->verb == ours->verb)
		return 3;
	return sql_place_of(outline, its->verb)->depth < ours->depth;
}

const struct table_column *sql_column_find(const struct sql_outline *outline,
					   const struct sql_token *at,
					   const struct table_table **ret_table)
{
	const struct table_column *found = NULL;
	int best = 0;

	if (!sql_token_is_name(at) || sql_token_is(at + 1, ". (") ||
	    sql_follows(outline, at, "AS :"))
		return NULL;
	for (size_t i = 0; i < outline->n_sources; i++) {
		const struct sql_source *source = &outline->sources[i];
		const int near = nearness(outline, source, at);

		if (at == source->name || at == source->alias)
			return NULL;
		for (size_t k = 0; near && k < source->table->n_columns; k++) {
			const char *name = source->table->columns[k].name;

			/* USING names a column of two tables. The personal one counts. */
			if (strcasecmp(name, at->text) != 0 ||
			    near + personal_is_member(source->table, name) <= best)
				continue;
			found = &source->table->columns[k];
			*ret_table = source->table;
			best = near;
		}
	}
	return found;
}

const struct sql_token *sql_null_test_end(const struct sql_token *at)
{
	if (!sql_token_is(at + 1, "IS"))
		return NULL;
	at += 2 + sql_token_is(at + 2, "NOT");
	return sql_token_is(at, "NULL") ? at : NULL;
}
