/* The expressions of a statement, for its type check. */
#include "parser.h"

/* TERM follows a BY or a DISTINCT. A number stands for that result. */
static void sorted_check(struct parser *p, const struct term *term)
{
	const struct terms *results = p->scope ? p->scope->results : NULL;

	if (results && term_is_single(term, SQL_CONSTANT) && term->number >= 1 &&
	    term->number <= (double)results->n)
		term = &results->at[(size_t)term->number - 1];
	exact_order_check(&p->typing, term);
}

struct terms parser_list(struct parser *p, const struct sql_token *end)
{
	struct terms list = { 0 };
	bool is_sorted = false;

	while (p->at < end) {
		struct term term;

		if (sql_token_is(p->at, "BY DISTINCT " CLAUSE_WORDS))
			is_sorted = sql_token_is(p->at, "BY DISTINCT");
		if (skip(p, ", ) BY DISTINCT ALL " CLAUSE_WORDS))
			continue;
		term = parser_expression(p, NO_OPERATOR);
		if (is_sorted)
			sorted_check(p, &term);
		add(p, &list, term);
	}
	return list;
}

struct terms parser_group(struct parser *p)
{
	const struct sql_token *open = take(p);
	struct terms terms = { .is_partial = true };

	if (!sql_token_is(open, "(") || is_too_deep(p, open))
		return terms;
	p->depth++;
	p->at = open + 1;
	if (sql_token_is(p->at, SELECT_WORDS))
		terms = parser_select(p, open->next - 1);
	else
		terms = parser_list(p, open->next - 1);
	p->at = open->next;
	p->depth--;
	return terms;
}

static struct term row_of(struct terms terms)
{
	if (terms.is_partial)
		return (struct term){ 0 };
	if (terms.n == 1)
		return terms.at[0];
	return (struct term){ .items = terms.at, .n_items = terms.n };
}

static struct term column_read(struct parser *p, const char *name)
{
	const char *qualifier = NULL;
	bool may_be_hidden = false;

	while (skip(p, ".")) {
		qualifier = name;
		name = take(p)->text;
	}
	for (const struct scope *scope = p->scope; scope; scope = scope->outer) {
		for (size_t i = 0; i < scope->columns.n; i++) {
			const struct term *column = &scope->columns.at[i];

			if (may_be_hidden && column->type != TERM_EXACT)
				continue;
			if (is_same(column->name, name) &&
			    (!qualifier || is_from(column, qualifier))) {
				struct term found = *column;

				p->n_collations += column->may_be_collated;
				found.is_computed = false;
				found.is_column = true;
				return found;
			}
		}
		/* An unknown column may have the name. A decimal is checked all the same. */
		may_be_hidden |= scope->columns.is_partial;
	}
	return (struct term){ .name = name };
}

static struct term case_read(struct parser *p)
{
	struct term subject = { 0 }, result = { .type = TERM_NULL };

	if (!sql_token_is(p->at, "WHEN"))
		subject = parser_expression(p, NO_OPERATOR);
	while (skip(p, "WHEN")) {
		struct term when = parser_expression(p, NO_OPERATOR);

		if (subject.first)
			term_compare(&p->typing, &subject, &when);
		while (sql_token_is(p->at, "THEN ELSE")) {
			bool is_then = sql_token_is(take(p), "THEN");
			struct term branch;

			p->typing.n_guards++;
			branch = parser_expression(p, NO_OPERATOR);
			p->typing.n_guards--;
			branch.is_for_all_rows =
				subject.parameter ||
				(!subject.first && when.first->kind == SQL_PARAMETER);
			if (is_then)
				branch.when = when.last;
			result = term_merge(&p->typing, result, branch);
		}
	}
	skip(p, "END");
	result.name = NULL;
	result.is_numeric = false;
	return exact_computed(result);
}

static struct term call_read(struct parser *p, const struct sql_token *name)
{
	const struct sql_token *open = p->at;
	bool is_guard = sql_token_is(name, "iif if");
	struct terms arguments;
	struct term result;

	p->typing.n_guards += is_guard;
	arguments = parser_group(p);
	p->typing.n_guards -= is_guard;
	if (sql_token_is(name, "CAST") && arguments.n && arguments.at->first == open + 1)
		result = term_cast(&p->typing, arguments.at,
				   sql_token_find(open + 1, p->at, "AS")->next);
	else
		result = term_call(&p->typing, name, arguments.at, arguments.n);
	while (skip(p, "FILTER OVER"))
		parser_group(p);
	result.name = NULL;
	return exact_computed(result);
}

static struct term operand_read(struct parser *p)
{
	const struct sql_token *token;

	if (sql_token_is(p->at, "(") && sql_token_is(p->at + 1, SELECT_WORDS))
		return exact_computed(row_of(parser_group(p)));
	if (sql_token_is(p->at, "("))
		return row_of(parser_group(p));
	token = take(p);
	if (token->kind == SQL_STRING)
		return (struct term){ .type = TERM_TEXT, .literal = token->text };
	if (token->kind == SQL_CONSTANT)
		return term_of_constant(token);
	if (token->kind == SQL_PARAMETER)
		return (struct term){ .parameter = typing_parameter(&p->typing, token) };
	if (sql_token_is(token, "+")) {
		struct term term = parser_expression(p, COLLATE);

		exact_sign_check(&p->typing, token, &term);
		term.is_numeric = false;
		return term;
	}
	if (sql_token_is(token, "NOT - ~")) {
		const struct term term =
			parser_expression(p, token->kind == SQL_WORD ? AND : COLLATE);

		exact_sign_check(&p->typing, token, &term);
		return (struct term){ 0 };
	}
	if (token->kind != SQL_WORD && token->kind != SQL_QUOTED_NAME)
		return (struct term){ 0 };
	if (sql_token_is(token, "NULL"))
		return (struct term){ .type = TERM_NULL };
	if (sql_token_is(token, "CURRENT_DATE CURRENT_TIME CURRENT_TIMESTAMP"))
		return term_call(&p->typing, token, NULL, 0);
	if (sql_token_is(token, "CASE"))
		return case_read(p);
	if (sql_token_is(p->at, "("))
		return call_read(p, token);
	return column_read(p, token->text);
}

static enum precedence precedence_of(const struct sql_token *token)
{
	static const char *const operators[] = {
		[OR] = "OR",
		[AND] = "AND",
		[EQUALITY] = "= == != <> IS NOT IN BETWEEN LIKE GLOB ISNULL NOTNULL ESCAPE",
		[ORDERING] = "< <= > >=",
		[BITS] = "& | << >>",
		[SUM] = "+ -",
		[PRODUCT] = "* / %",
		[CONCAT] = "|| -> ->>",
		[COLLATE] = "COLLATE",
	};

	for (enum precedence i = OR; i <= COLLATE; i++)
		if (sql_token_is(token, operators[i]))
			return i;
	return NO_OPERATOR;
}

/*
 * SQLite tells the planner that an IN has the collation of its left side. That is wrong if a
 * subquery on the right has another, or if SQLite has made the IN of `a = x COLLATE NOCASE OR
 * a = y`. An index would then miss rows, so the text COLUMN does without one.
 */
static void collation_check(struct parser *p, const struct term *column,
			    const struct term *other)
{
	for (size_t i = 0; i < column->n_items && i < other->n_items; i++)
		collation_check(p, &column->items[i], &other->items[i]);
	if (column->type != TERM_TEXT || !column->table)
		return;
	if (column->may_be_collated || other->may_be_collated) {
		column->table->columns[column->column].avoids_index = true;
		p->typing.statement->needs_new_plan = true;
	}
}

static void in_read(struct parser *p, const struct term *left)
{
	bool is_subquery = sql_token_is(p->at, "(") && sql_token_is(p->at + 1, SELECT_WORDS);
	struct terms items = parser_group(p);
	struct term row = row_of(items);

	if (is_subquery) {
		if (!row.first)
			row.first = row.last = p->at - 1;
		term_compare(&p->typing, left, &row);
		collation_check(p, left, &row);
		return;
	}
	for (size_t i = 0; i < items.n; i++) {
		exact_item_check(&p->typing, left, &items.at[i]);
		term_compare(&p->typing, left, &items.at[i]);
	}
}

static enum relation relation_of(const struct sql_token *sign)
{
	if (sql_token_is(sign, "< >= BETWEEN"))
		return RELATION_LESS;
	return sql_token_is(sign, "> <=") ? RELATION_GREATER : RELATION_EQUAL;
}

static void sides_compare(struct parser *p, struct term left, enum relation relation,
			  struct term right)
{
	left.relation = relation;
	right.relation = relation_mirror(relation);
	term_compare(&p->typing, &left, &right);
}

static void comparison_read(struct parser *p, const struct term *left, enum precedence level)
{
	const struct sql_token *sign;
	struct term right;

	skip(p, "NOT");
	sign = take(p);
	if (sql_token_is(sign, "NULL ISNULL NOTNULL"))
		return;
	if (sql_token_is(sign, "IN")) {
		in_read(p, left);
		return;
	}
	while (sql_token_is(sign, "IS") && sql_token_is(p->at, "NOT DISTINCT FROM"))
		take(p);
	right = parser_expression(p, level);
	if (p->has_or && sql_token_is(sign, "= ==")) {
		collation_check(p, left, &right);
		collation_check(p, &right, left);
	}
	if (sql_token_is(sign, "LIKE GLOB"))
		term_match(&p->typing, left, sign, &right);
	else
		sides_compare(p, *left, relation_of(sign), right);
	if (sql_token_is(sign, "BETWEEN") && skip(p, "AND")) {
		right = parser_expression(p, level);
		sides_compare(p, *left, RELATION_GREATER, right);
	}
}

static struct term operation_read(struct parser *p, const struct term *left,
				  enum precedence level)
{
	const struct sql_token *sign;
	struct term right;

	if (level == EQUALITY || level == ORDERING) {
		comparison_read(p, left, level);
		return (struct term){ .type = TERM_INTEGER };
	}
	sign = take(p);
	if (level == COLLATE) {
		struct term result = *left;

		result.is_in_value_order = is_same(p->at->text, "decimal");
		result.is_computed = result.is_column = false;
		if (!is_same(take(p)->text, "BINARY"))
			p->n_collations++;
		result.has_collation = true;
		return result;
	}
	right = parser_expression(p, level);
	return term_compute(&p->typing, left, sign, &right);
}

struct term parser_expression(struct parser *p, enum precedence above)
{
	const struct sql_token *first = p->at;
	const unsigned n_collations = p->n_collations;
	struct term term;

	if (is_too_deep(p, first))
		return (struct term){ .first = first, .last = take(p) };
	p->depth++;
	term = operand_read(p);
	for (;;) {
		enum precedence level = precedence_of(p->at);

		term.first = first;
		term.last = p->at - 1;
		term.may_be_collated = p->n_collations != n_collations;
		if (level <= above)
			break;
		term = operation_read(p, &term, level);
	}
	p->depth--;
	return term;
}
