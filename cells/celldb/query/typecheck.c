/*
 * Walk a statement, resolve its names, and apply the rules of term.h to each operation.
 * SQLite shows no syntax tree. It has accepted the statement, so this parser checks no
 * syntax.
 */
#include "parser.h"

#define JOIN_WORDS "JOIN NATURAL LEFT RIGHT FULL INNER CROSS ON USING NOT INDEXED"

static struct terms sources_read(struct parser *p, const struct sql_token *end);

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
		columns = parser_group(p);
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
			parser_expression(p, NO_OPERATOR);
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
	result = parser_expression(p, NO_OPERATOR);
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
	parser_list(p, end);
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
		table->names = parser_group(p);
	while (sql_token_is(p->at, "AS NOT MATERIALIZED"))
		take(p);
	table->body = p->at + 1;
	parser_group(p);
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
	struct terms row = parser_group(p);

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

struct terms parser_select(struct parser *p, const struct sql_token *end)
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
	parser_select(p, end);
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
