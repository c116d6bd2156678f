/* The state of a type check. typecheck.c reads a SELECT, and parser.c its expressions. */
#pragma once

#include "term.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <strings.h>

/* Deeper expressions, and columns beyond this number, have no known type. */
#define DEPTH_MAX   100
#define COLUMNS_MAX 2000

#define SELECT_WORDS "SELECT WITH VALUES"
#define CLAUSE_WORDS "WHERE GROUP HAVING ORDER LIMIT"

enum precedence {
	NO_OPERATOR,
	OR,
	AND,
	EQUALITY,
	ORDERING,
	BITS,
	SUM,
	PRODUCT,
	CONCAT,
	COLLATE
};

struct terms {
	struct term *at;
	size_t n;
	bool is_partial; /* there are more, with unknown names */
};

struct scope {
	const struct scope *outer;
	struct terms columns;
	const struct terms *results; /* while its clauses are read */
};

/* A table of a WITH. */
struct common_table {
	const struct common_table *outer;
	const char *name;
	const struct sql_token *body; /* the first token of its query */
	struct terms names, columns;
};

struct parser {
	struct typing typing;
	const struct sql_token *at;
	const struct scope *scope;
	struct common_table *common;
	unsigned depth;
	unsigned n_collations; /* read so far, also as part of a subquery's column */
	bool has_or;
};

/* It ends at an operator that binds no tighter than ABOVE. */
struct term parser_expression(struct parser *p, enum precedence above);
/* The expressions up to END, without the keywords between them. */
struct terms parser_list(struct parser *p, const struct sql_token *end);
/* At "(": the items of a list, or the columns of a subquery. */
struct terms parser_group(struct parser *p);
/* The columns of the query that ends at END. */
struct terms parser_select(struct parser *p, const struct sql_token *end);

/* Go past a token, or past all that is in parentheses. */
static inline const struct sql_token *take(struct parser *p)
{
	const struct sql_token *token = p->at;

	p->at = token->next;
	return token;
}

static inline bool skip(struct parser *p, const char *words)
{
	return sql_token_is(p->at, words) && take(p);
}

static inline void add(struct parser *p, struct terms *terms, struct term term)
{
	if (terms->n == COLUMNS_MAX)
		terms->is_partial = true;
	else if (array_push(&p->typing.arena, terms->at, terms->n))
		terms->at[terms->n - 1] = term;
	else
		(void)no_memory(&p->typing.statement->error, "a query");
}

static inline bool is_too_deep(struct parser *p, const struct sql_token *at)
{
	if (p->depth >= DEPTH_MAX)
		exact_types_lost(&p->typing, at, "fewer nested parentheses");
	return p->depth >= DEPTH_MAX;
}

static inline bool is_same(const char *name, const char *wanted)
{
	return name && strcasecmp(name, wanted) == 0;
}

static inline bool is_from(const struct term *column, const char *source)
{
	return is_same(column->qualifier, source) || is_same(column->group, source);
}
