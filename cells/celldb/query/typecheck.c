/*
 * Walk a statement, resolve its names, and apply the rules of term.h to each operation.
 * SQLite shows no syntax tree. It has accepted the statement, so this parser checks no
 * syntax.
 */
#include "term.h"

#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <strings.h>

/* Deeper expressions, and columns beyond this number, have no known type. */
#define DEPTH_MAX   100
#define COLUMNS_MAX 2000

#define SELECT_WORDS "SELECT WITH VALUES"
#define CLAUSE_WORDS "WHERE GROUP HAVING ORDER LIMIT"
#define JOIN_WORDS   "JOIN NATURAL LEFT RIGHT FULL INNER CROSS ON USING NOT INDEXED"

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

static struct term expression(struct parser *p, enum precedence above);
static struct terms select_read(struct parser *p, const struct sql_token *end);
static struct terms sources_read(struct parser *p, const struct sql_token *end);

/* Go past a token, or past all that is in parentheses. */
static const struct sql_token *take(struct parser *p)
{
	const struct sql_token *token = p->at;

	p->at = token->next;
	return token;
}

static bool skip(struct parser *p, const char *words)
{
	return sql_token_is(p->at, words) && take(p);
}

static void add(struct parser *p, struct terms *terms, struct term term)
{
	if (terms->n == COLUMNS_MAX)
		terms->is_partial = true;
	else if (array_push(&p->typing.arena, terms->at, terms->n))
		terms->at[terms->n - 1] = term;
	else
		(void)no_memory(&p->typing.statement->error, "a query");
}

static bool is_too_deep(struct parser *p, const struct sql_token *at)
{
	if (p->depth >= DEPTH_MAX)
		exact_types_lost(&p->typing, at, "fewer nested parentheses");
	return p->depth >= DEPTH_MAX;
}

static bool is_same(const char *name, const char *wanted)
{
	return name && strcasecmp(name, wanted) == 0;
}

static bool is_from(const struct term *column, const char *source)
{
	return is_same(column->qualifier, source) || is_same(column->group, source);
}

/* ---- expressions ---- */

/* TERM follows a BY or a DISTINCT. A number stands for that result. */
static void sorted_check(struct parser *p, const struct term *term)
{
	const struct terms *results = p->scope ? p->scope->results : NULL;

	if (results && term_is_single(term, SQL_CONSTANT) && term->number >= 1 &&
	    term->number <= (double)results->n)
		term = &results->at[(size_t)term->number - 1];
	exact_order_check(&p->typing, term);
}

/* The expressions up to END, without the keywords between them. */
static struct terms list_read(struct parser *p, const struct sql_token *end)
{
	struct terms list = { 0 };
	bool is_sorted = false;

	while (p->at < end) {
		struct term term;

		if (sql_token_is(p->at, "BY DISTINCT " CLAUSE_WORDS))
			is_sorted = sql_token_is(p->at, "BY DISTINCT");
		if (skip(p, ", ) BY DISTINCT ALL " CLAUSE_WORDS))
			continue;
		term = expression(p, NO_OPERATOR);
		if (is_sorted)
			sorted_check(p, &term);
		add(p, &list, term);
	}
	return list;
}

/* At "(": the items of a list, or the columns of a subquery. */
static struct terms group_read(struct parser *p)
{
	const struct sql_token *open = take(p);
	struct terms terms = { .is_partial = true };

	if (!sql_token_is(open, "(") || is_too_deep(p, open))
		return terms;
	p->depth++;
	p->at = open + 1;
	if (sql_token_is(p->at, SELECT_WORDS))
		terms = select_read(p, open->next - 1);
	else
		terms = list_read(p, open->next - 1);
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
		subject = expression(p, NO_OPERATOR);
	while (skip(p, "WHEN")) {
		struct term when = expression(p, NO_OPERATOR);

		if (subject.first)
			term_compare(&p->typing, &subject, &when);
		while (sql_token_is(p->at, "THEN ELSE")) {
			bool is_then = sql_token_is(take(p), "THEN");
			struct term branch;

			p->typing.n_guards++;
			branch = expression(p, NO_OPERATOR);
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
	arguments = group_read(p);
	p->typing.n_guards -= is_guard;
	if (sql_token_is(name, "CAST") && arguments.n && arguments.at->first == open + 1)
		result = term_cast(&p->typing, arguments.at,
				   sql_token_find(open + 1, p->at, "AS")->next);
	else
		result = term_call(&p->typing, name, arguments.at, arguments.n);
	while (skip(p, "FILTER OVER"))
		group_read(p);
	result.name = NULL;
	return exact_computed(result);
}

static struct term operand_read(struct parser *p)
{
	const struct sql_token *token;

	if (sql_token_is(p->at, "(") && sql_token_is(p->at + 1, SELECT_WORDS))
		return exact_computed(row_of(group_read(p)));
	if (sql_token_is(p->at, "("))
		return row_of(group_read(p));
	token = take(p);
	if (token->kind == SQL_STRING)
		return (struct term){ .type = TERM_TEXT, .literal = token->text };
	if (token->kind == SQL_CONSTANT)
		return term_of_constant(token);
	if (token->kind == SQL_PARAMETER)
		return (struct term){ .parameter = typing_parameter(&p->typing, token) };
	if (sql_token_is(token, "+")) {
		struct term term = expression(p, COLLATE);

		exact_sign_check(&p->typing, token, &term);
		term.is_numeric = false;
		return term;
	}
	if (sql_token_is(token, "NOT - ~")) {
		const struct term term =
			expression(p, token->kind == SQL_WORD ? AND : COLLATE);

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
	struct terms items = group_read(p);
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
	right = expression(p, level);
	if (p->has_or && sql_token_is(sign, "= ==")) {
		collation_check(p, left, &right);
		collation_check(p, &right, left);
	}
	if (sql_token_is(sign, "LIKE GLOB"))
		term_match(&p->typing, left, sign, &right);
	else
		sides_compare(p, *left, relation_of(sign), right);
	if (sql_token_is(sign, "BETWEEN") && skip(p, "AND")) {
		right = expression(p, level);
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
		result.is_computed = false;
		if (!is_same(take(p)->text, "BINARY"))
			p->n_collations++;
		result.has_collation = true;
		return result;
	}
	right = expression(p, level);
	return term_compute(&p->typing, left, sign, &right);
}

/* It ends at an operator that binds no tighter than ABOVE. */
static struct term expression(struct parser *p, enum precedence above)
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

/* ---- SELECT ---- */

static struct terms table_columns(struct parser *p, const char *name)
{
	struct vtab *table = statement_table(p->typing.statement, name);
	struct terms columns = { .is_partial = !table || !table->is_used };

	for (const struct common_table *common = p->common; common; common = common->outer)
		if (is_same(common->name, name))
			return common->columns;
	for (size_t i = 0; table && i < table->n_columns; i++)
		add(p, &columns, term_of_column(table, i));
	return columns;
}

/* The column "value" of json_each. The first item of an array stands for all. */
static struct term json_value_of(struct parser *p, const struct sql_token *open)
{
	const struct sql_token *array = open + 1;
	struct term value = { .name = "value", .is_json_item = true };
	char item[JSON_ITEM_SIZE];

	if (!sql_token_is(array->next, ")"))
		return value;
	value.parameter = typing_parameter(&p->typing, array);
	if (array->kind == SQL_STRING && json_first_text(item, array->text)) {
		value.type = TERM_TEXT;
		value.literal = cell_arena_strdup(&p->typing.arena, item);
	}
	return value;
}

static bool is_join_group(const struct sql_token *token)
{
	return sql_token_is(token, "(") && !sql_token_is(token + 1, SELECT_WORDS);
}

/* At "(": the columns of the tables that are joined in it. */
static struct terms join_group_read(struct parser *p)
{
	const struct sql_token *open = p->at;
	struct terms columns = { .is_partial = true };

	if (!is_too_deep(p, open)) {
		p->depth++;
		columns = sources_read(p, open->next - 1);
		p->depth--;
	}
	p->at = open->next;
	return columns;
}

/* A join compares the column NAME of its two sides. A refusal points at the token AT. */
static void shared_compare(struct parser *p, const struct terms *left,
			   const struct terms *right, const char *name,
			   const struct sql_token *at, bool is_full)
{
	const struct terms *sides[] = { left, right };
	struct term columns[2] = { 0 };

	for (size_t side = 0; side < 2; side++) {
		for (size_t i = 0; name && i < sides[side]->n && !columns[side].name; i++)
			if (is_same(sides[side]->at[i].name, name))
				columns[side] = sides[side]->at[i];
		if (!columns[side].first)
			columns[side].first = columns[side].last = at;
	}
	if (is_full && (columns[0].type == TERM_EXACT || columns[1].type == TERM_EXACT))
		typing_refuse(&p->typing, "a full join makes text of a shared decimal",
			      &(struct term){ .first = at, .last = at }, "a join with ON");
	term_compare(&p->typing, &columns[0], &columns[1]);
}

/* Behind the source RIGHT, which begins at FIRST: the columns of a USING or NATURAL. */
static void shared_read(struct parser *p, const struct sql_token *first,
			const struct terms *left, const struct terms *right)
{
	const struct sql_token *before = first - 1, *open;
	bool is_full = false;

	for (; sql_token_is(before, "JOIN LEFT RIGHT FULL INNER OUTER CROSS"); before--)
		is_full |= sql_token_is(before, "FULL");
	for (size_t i = 0; sql_token_is(before, "NATURAL") && i < right->n; i++)
		shared_compare(p, left, right, right->at[i].name, before, is_full);
	if (!skip(p, "USING"))
		return;
	open = take(p);
	for (const struct sql_token *name = open + 1; name < open->next; name += 2)
		shared_compare(p, left, right, name->text, name, is_full);
}

/* Add the columns of one table, subquery or join of a FROM to ALL. */
static void source_read(struct parser *p, const struct sql_token *end, struct terms *all)
{
	struct terms columns = { .is_partial = true };
	const char *name = p->at->text;
	const struct sql_token *first = p->at;
	bool is_group = is_join_group(p->at);

	if (!sql_token_is(p->at, "(")) {
		take(p);
		if (skip(p, "."))
			name = take(p)->text;
		columns = table_columns(p, name);
		if (sql_token_is(p->at, "("))
			add(p, &columns, json_value_of(p, take(p)));
		else if (columns.is_partial)
			exact_types_lost(&p->typing, first,
					 "a table, or an earlier one of the WITH,");
	} else if (is_group) {
		columns = join_group_read(p);
		name = NULL;
	} else {
		columns = group_read(p);
	}
	skip(p, "AS");
	if (p->at < end && !sql_token_is(p->at, ", " JOIN_WORDS))
		name = take(p)->text;
	shared_read(p, first, all, &columns);
	all->is_partial |= columns.is_partial;
	for (size_t i = 0; i < columns.n; i++) {
		struct term column = columns.at[i];

		if (is_group)
			column.group = name;
		else
			column.qualifier = column.group = name;
		add(p, all, column);
	}
}

/* At FROM or "(": the columns of all sources up to END. */
static struct terms sources_read(struct parser *p, const struct sql_token *end)
{
	struct terms columns = { 0 };

	for (; p->at < end; p->at = sql_token_find(p->at, end, ", JOIN")) {
		p->at++;
		source_read(p, end, &columns);
	}
	return columns;
}

/* At FROM: each ON up to END, also those of joins in parentheses. */
static void conditions_read(struct parser *p, const struct sql_token *end)
{
	while (p->at < end) {
		if (is_join_group(p->at))
			p->at++;
		else if (sql_token_is(take(p), "ON"))
			expression(p, NO_OPERATOR);
	}
}

/* The first clause behind the FROM. WINDOW may also be a name. */
static const struct sql_token *clauses_find(const struct sql_token *at,
					    const struct sql_token *end)
{
	end = sql_token_find(at, end, CLAUSE_WORDS);
	for (; at < end; at = at->next)
		if (sql_token_is(at, "WINDOW") && sql_token_is(at->next->next, "AS"))
			return at;
	return end;
}

/* Add the columns of one result, which ends at END, to RESULTS. */
static void result_read(struct parser *p, const struct sql_token *end, struct terms *results)
{
	const struct terms *columns = &p->scope->columns;
	struct term result;

	if (sql_token_is(end - 1, "*")) {
		results->is_partial |= columns->is_partial;
		for (size_t i = 0; i < columns->n; i++) {
			result = columns->at[i];
			result.first = result.last = end - 1;
			if (p->at + 1 == end || is_from(&result, p->at->text))
				add(p, results, result);
		}
		return;
	}
	result = expression(p, NO_OPERATOR);
	if (p->at < end)
		result.name = end[-1].text;
	result.qualifier = result.group = NULL;
	add(p, results, result);
}

static bool has_shared_columns(const struct sql_token *at, const struct sql_token *end)
{
	while (at < end && !sql_token_is(at, "USING NATURAL"))
		at = is_join_group(at) ? at + 1 : at->next;
	return at < end;
}

/* One part of a compound query, behind its SELECT. */
static struct terms core_read(struct parser *p, const struct sql_token *end)
{
	const struct sql_token *first = p->at, *clauses = clauses_find(first, end);
	const struct sql_token *from = sql_token_find(first, clauses, "FROM");
	struct scope scope = { .outer = p->scope };
	struct terms results = { 0 };

	while (from < clauses && sql_token_is(from - 1, "DISTINCT"))
		from = sql_token_find(from + 1, clauses, "FROM");
	p->at = from;
	scope.columns = sources_read(p, clauses);
	p->scope = &scope;
	p->at = first;
	skip(p, "DISTINCT ALL");
	while (p->at < from) {
		const struct sql_token *comma = sql_token_find(p->at, from, ",");

		result_read(p, comma, &results);
		/*
		 * Such a join gives a shared column only once, so the places are not known.
		 */
		if (sql_token_is(comma - 1, "*") && has_shared_columns(from, clauses))
			results.is_partial = true;
		if (sql_token_is(comma - 1, "*") && results.is_partial)
			exact_types_lost(&p->typing, comma - 1, "the names of the columns");
		p->at = comma->next;
	}
	/* The clauses see the results' names, unless a table has such a column. */
	for (size_t i = 0; i < results.n; i++)
		if (!scope.columns.is_partial || results.at[i].type == TERM_EXACT)
			add(p, &scope.columns, results.at[i]);
	p->at = from;
	conditions_read(p, clauses);
	for (size_t i = 0; sql_token_is(first, "DISTINCT") && i < results.n; i++)
		exact_order_check(&p->typing, &results.at[i]);
	p->at = clauses;
	scope.results = &results;
	list_read(p, end);
	p->scope = scope.outer;
	return results;
}

/* RESULTS are those of the parts that are read so far. A recursive part sees their types. */
static void common_table_set(struct common_table *table, struct terms results)
{
	table->columns = (struct terms){ .is_partial = true };
	if (table->names.n && (results.is_partial || table->names.n != results.n))
		return;
	for (size_t i = 0; i < table->names.n; i++)
		results.at[i].name = table->names.at[i].name;
	table->columns = results;
}

static void common_table_read(struct parser *p)
{
	struct common_table *table = cell_arena_alloc(&p->typing.arena, sizeof *table);

	if (!table) {
		(void)no_memory(&p->typing.statement->error, "a query");
		return;
	}
	*table = (struct common_table){ .outer = p->common,
					.name = take(p)->text,
					.columns.is_partial = true };
	p->common = table;
	if (sql_token_is(p->at, "("))
		table->names = group_read(p);
	while (sql_token_is(p->at, "AS NOT MATERIALIZED"))
		take(p);
	table->body = p->at + 1;
	group_read(p);
}

/* ALL gets the rows of one more PART of a compound query. */
static void compound_add(struct parser *p, struct terms *all, struct terms part)
{
	if (!all->n && !all->is_partial) {
		*all = part;
		return;
	}
	if (all->is_partial || part.is_partial || all->n != part.n)
		*all = (struct terms){ .is_partial = true };
	for (size_t i = 0; i < all->n; i++) {
		const char *name = all->at[i].name;
		bool may_be_collated =
			all->at[i].may_be_collated || part.at[i].may_be_collated;
		const bool is_exact = all->at[i].type == TERM_EXACT;

		/* The first part gives the collation, by which rows are sorted and merged. */
		exact_order_check(&p->typing, &all->at[i]);
		exact_order_check(&p->typing, &part.at[i]);
		all->at[i] = term_merge(&p->typing, all->at[i], part.at[i]);
		all->at[i].is_in_value_order = is_exact;
		all->at[i].is_stored = false;
		all->at[i].name = name;
		all->at[i].may_be_collated = may_be_collated;
	}
}

/* One row of a VALUES. */
static struct terms values_read(struct parser *p)
{
	struct terms row = group_read(p);

	for (size_t i = 0; i < row.n; i++)
		row.at[i].name = cell_arena_printf(&p->typing.arena, "column%zu", i + 1);
	return row;
}

/* A recursive part may give dates of another form than the parts before it. */
static void date_forms_forget(struct terms results)
{
	for (size_t i = 0; i < results.n; i++) {
		results.at[i].width = 0;
		results.at[i].precision = 0;
	}
}

static struct terms select_read(struct parser *p, const struct sql_token *end)
{
	struct common_table *outer = p->common;
	bool is_body = outer && outer->body == p->at;
	struct terms results = { 0 };

	while (skip(p, "WITH ,")) {
		skip(p, "RECURSIVE");
		common_table_read(p);
	}
	while (p->at < end) {
		const struct sql_token *stop =
			sql_token_find(p->at, end, "UNION INTERSECT EXCEPT");

		skip(p, "ALL");
		while (skip(p, "VALUES ,"))
			compound_add(p, &results, values_read(p));
		if (skip(p, "SELECT"))
			compound_add(p, &results, core_read(p, stop));
		if (is_body && stop < end)
			date_forms_forget(results);
		if (is_body)
			common_table_set(outer, results);
		p->at = stop->next;
	}
	p->common = outer;
	return results;
}

static void statement_read(struct parser *p)
{
	const struct sql_token *first = p->at, *end = first;

	for (; end->kind != SQL_END; end++)
		p->has_or |= sql_token_is(end, "OR");
	select_read(p, end);
	exact_finish(&p->typing, first);
	late_finish(&p->typing, first);
}

int statement_typecheck(struct statement *statement, int32_t *ret_offset,
			struct cell_error *err)
{
	struct parser p = { .typing = { .statement = statement, .offset = -1 } };

	cell_arena_init(&p.typing.arena, BUDGET_BYTES);
	statement->encoded = cell_arena_calloc(&statement->arena, statement->n_parameters + 1,
					       sizeof *statement->encoded);
	statement->uses = cell_arena_calloc(&statement->arena, statement->n_parameters + 1,
					    sizeof(void *));
	p.at = sql_tokens(statement->text, &p.typing.arena);
	if (p.at && statement->encoded && statement->uses)
		statement_read(&p);
	else
		(void)no_memory(&statement->error, "a query");
	cell_arena_deinit(&p.typing.arena);
	*ret_offset = p.typing.offset;
	if (statement->error.code)
		return statement_fail(statement, SQLITE_ERROR, err);
	return 0;
}
