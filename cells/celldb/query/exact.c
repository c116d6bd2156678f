/*
 * The rules for a cell_decimal. SQL has it as text. SQLite's operators would make a double of
 * it, and only a column brings the collation that orders it by value.
 */
#include "term.h"

#include <cell/internal/decimal_text.h>

#define INEXACT "SQLite would compute with a double, which is not exact"
#define DECIMAL_FUNCTIONS                                                                    \
	"decimal decimal_add decimal_sub decimal_mul decimal_round decimal_sum"
/* These pass a value on, or only show it. */
#define PASSING_FUNCTIONS                                                                    \
	"count min max coalesce ifnull nullif iif if lag lead first_value last_value "       \
	"nth_value group_concat typeof quote json_array json_object json_group_array "       \
	"json_group_object"

static bool is_exact(const struct term *term)
{
	return term->type == TERM_EXACT;
}

static bool is_decimal_string(const struct term *term)
{
	return term->literal && cell_decimal_parse(term->literal, &(cell_decimal){ 0 }) == 0;
}

/* TERM stands where a decimal must. */
static void other_refuse(struct typing *typing, const struct term *term)
{
	static const char reason[] = "a decimal is text in SQL";
	const size_t len = (size_t)(term->last->end - term->first->start);

	if (decimal_text_read(term->first->start, len, &(cell_decimal){ 0 }) == 0)
		typing_refuse(typing, reason, term, "'%.*s'", SPELLING(term));
	else if (term->literal)
		typing_refuse(typing, reason, term, "a number such as '12.50'");
	else
		typing_refuse(typing, reason, term, "decimal(%.*s)", SPELLING(term));
}

/* Whether OTHER may stand for the decimal VALUE. A parameter gets the column's type. */
static bool may_stand_for(struct typing *typing, const struct term *value,
			  const struct term *other)
{
	if (other->parameter && other->type == TERM_UNKNOWN && value->table) {
		typing->statement->encoded[other->parameter - 1] =
			(struct column_ref){ .table = value->table, .column = value->column };
		return true;
	}
	return is_exact(other) || other->type == TERM_NULL || is_decimal_string(other);
}

static void order_refuse(struct typing *typing, const struct term *term)
{
	typing_refuse(typing, "SQLite would compare this decimal as text", term,
		      "%.*s COLLATE decimal", SPELLING(term));
}

void exact_order_check(struct typing *typing, const struct term *term)
{
	if (is_exact(term) && !term->is_in_value_order)
		order_refuse(typing, term);
}

/* A column of a subquery may have a decimal's text. Of two columns, the left gives the order.
 */
static void left_check(struct typing *typing, const struct term *left,
		       const struct term *right)
{
	if (is_exact(right) && right->is_column && !is_exact(left) && left->is_column &&
	    !left->is_in_value_order)
		order_refuse(typing, left);
}

static void side_check(struct typing *typing, const struct term *value,
		       const struct term *other)
{
	if (!is_exact(value))
		return;
	/* The result of a function has no collation, so that of the other side counts. */
	if (!value->is_computed || !is_exact(other) || !other->is_in_value_order)
		exact_order_check(typing, value);
	/* A column turns a whole number beside it into text. */
	if (value->is_stored && other->type == TERM_INTEGER &&
	    term_is_single(other, SQL_CONSTANT) && other->number < 1e18)
		return;
	if (!may_stand_for(typing, value, other))
		other_refuse(typing, other);
}

bool exact_compare(struct typing *typing, const struct term *a, const struct term *b)
{
	if (a->type != TERM_NULL && b->type != TERM_NULL) {
		side_check(typing, a, b);
		side_check(typing, b, a);
		left_check(typing, a, b);
	}
	return is_exact(a) || is_exact(b);
}

void exact_item_check(struct typing *typing, const struct term *left, const struct term *item)
{
	if (is_exact(item) && !is_exact(left))
		typing_refuse(typing, "SQLite would compare this list as text", left,
			      "decimal(%.*s) COLLATE decimal", SPELLING(left));
	exact_order_check(typing, left);
}

struct term exact_computed(struct term term)
{
	term.is_computed = true;
	term.is_stored = term.is_in_value_order = term.is_column = false;
	return term;
}

bool exact_merge(struct typing *typing, const struct term *a, const struct term *b,
		 struct term *mix)
{
	const struct term *value = is_exact(a) ? a : b, *other = value == a ? b : a;

	if (!is_exact(value))
		return false;
	if (!may_stand_for(typing, value, other))
		other_refuse(typing, other);
	mix->type = TERM_EXACT;
	mix->table = value->table;
	mix->column = value->column;
	return true;
}

void exact_compute_check(struct typing *typing, const struct term *a,
			 const struct sql_token *sign, const struct term *b)
{
	const struct term whole = { .first = a->first, .last = b->last };
	const struct term *value = is_exact(a) ? a : b;
	const char *function = NULL;

	if (!is_exact(value) || sql_token_is(sign, "|| AND OR"))
		return;
	if (sql_token_is(sign, "+"))
		function = "decimal_add";
	else if (sql_token_is(sign, "-"))
		function = "decimal_sub";
	else if (sql_token_is(sign, "*"))
		function = "decimal_mul";
	if (function)
		typing_refuse(typing, INEXACT, &whole, "%s(%.*s, %.*s)", function,
			      SPELLING(a), SPELLING(b));
	else
		typing_refuse(typing, INEXACT, value, "CAST(%.*s AS REAL), if that will do,",
			      SPELLING(value));
}

void exact_sign_check(struct typing *typing, const struct sql_token *sign,
		      const struct term *value)
{
	const struct term whole = { .first = sign, .last = value->last };

	if (is_exact(value) && sql_token_is(sign, "-"))
		typing_refuse(typing, INEXACT, &whole, "decimal_sub(0, %.*s)",
			      SPELLING(value));
	else if (is_exact(value))
		typing_refuse(typing, INEXACT, &whole, "%.*s", SPELLING(value));
}

struct term exact_cast(struct typing *typing, const struct sql_token *type)
{
	if (sql_token_is(type, "TEXT"))
		return (struct term){ .type = TERM_TEXT };
	if (!sql_token_is(type, "REAL DOUBLE FLOAT"))
		typing_refuse(typing, "this cast of a decimal is not exact",
			      &(struct term){ .first = type, .last = type }, "REAL or TEXT");
	return (struct term){ .type = TERM_NUMBER, .is_numeric = true };
}

static struct term decimal_call(struct typing *typing, const struct sql_token *name,
				const struct term *arguments, size_t n)
{
	struct term result = { .type = TERM_EXACT };

	for (const struct term *it = arguments; it < arguments + n; it++) {
		if (is_exact(it) && it->table) {
			result.table = it->table;
			result.column = it->column;
		}
		if (it->literal ? !is_decimal_string(it)
				: it->type == TERM_NUMBER && !sql_token_is(name, "decimal"))
			other_refuse(typing, it);
	}
	return result;
}

bool exact_call(struct typing *typing, const struct sql_token *name,
		const struct term *arguments, size_t n, struct term *ret)
{
	const struct term function = { .first = name, .last = name };

	if (sql_token_is(name, DECIMAL_FUNCTIONS)) {
		*ret = decimal_call(typing, name, arguments, n);
		return true;
	}
	for (const struct term *it = arguments; it < arguments + n; it++) {
		if (!is_exact(it))
			continue;
		if (sql_token_is(name, "min max nullif"))
			left_check(typing, arguments, it);
		if (sql_token_is(name, "min max"))
			exact_order_check(typing, it);
		else if (sql_token_is(name, "sum total"))
			typing_refuse(typing, INEXACT, &function, "decimal_sum");
		else if (sql_token_is(name, "round"))
			typing_refuse(typing, INEXACT, &function, "decimal_round");
		else if (!sql_token_is(name, PASSING_FUNCTIONS))
			typing_refuse(typing, "this function takes no decimal", it,
				      "CAST(%.*s AS REAL), or AS TEXT,", SPELLING(it));
	}
	return false;
}

void exact_types_lost(struct typing *typing, const struct sql_token *at, const char *advice)
{
	if (typing->lost)
		return;
	typing->lost = at;
	typing->lost_advice = advice;
}

static bool has_decimals(const struct statement *statement, const struct sql_token *first)
{
	for (size_t i = 0; i < statement->n_tables; i++) {
		struct vtab *table = &statement->tables[i];

		for (size_t k = 0; table->is_used && k < table->n_columns; k++)
			if (term_of_column(table, k).type == TERM_EXACT)
				return true;
	}
	/* DECIMAL(10, 2) behind AS is the type of a cast. */
	for (const struct sql_token *at = first + 1; at->kind != SQL_END; at++)
		if (sql_token_is(at, DECIMAL_FUNCTIONS) && sql_token_is(at + 1, "(") &&
		    !sql_token_is(at - 1, "AS"))
			return true;
	return false;
}

void exact_finish(struct typing *typing, const struct sql_token *first)
{
	if (typing->lost && has_decimals(typing->statement, first))
		typing_refuse(typing, "the decimals of this statement cannot be checked",
			      &(struct term){ .first = typing->lost, .last = typing->lost },
			      "%s", typing->lost_advice);
}
