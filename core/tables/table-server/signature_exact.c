#include "signature_exact.h"

#include <cell/cell.h>
#include <cell/internal/table/schema.h>
#include <cell/internal/table/token.h>
#include <stdlib.h>

#define OPERATORS   "+ - * / % & | << >> ~"
#define COMPARISONS "= == != <> < <= > >= BETWEEN IN"

/* Whether SIGN compares with OTHER, and no column or function stands there. */
static bool compares_bare(const struct sql_token *sign, const struct sql_token *other)
{
	return sql_token_is(sign, COMPARISONS) &&
	       (other->kind == SQL_CONSTANT || other->kind == SQL_PARAMETER ||
		other->kind == SQL_STRING);
}

/* What to write instead, if the decimal parameter AT is compared as text. */
static const char *comparison_advice(const struct sql_token *at, bool has_column)
{
	static const char advice[] = "compare it with a decimal column, or in the program";

	if (!has_column &&
	    (sql_token_is(at - 1, COMPARISONS) || sql_token_is(at + 1, COMPARISONS)))
		return advice;
	if (sql_token_is(at - 1, COMPARISONS) && compares_bare(at - 1, at - 2))
		return advice;
	return at[1].kind != SQL_END && compares_bare(at + 1, at + 2) ? advice : NULL;
}

int signature_exact_check(struct signature *q, size_t i, const struct table_column *compared)
{
	const struct table_column *in = &q->in[i];
	const bool is_decimal = in->type == TABLE_COLUMN_TYPE_DECIMAL;
	const struct sql_token *at;

	if (!column_is_exact(in))
		return 0;
	at = sql_tokens(q->text, cell_arena(cell_macro_call(q->work)));
	if (!at)
		return -ENOMEM;
	for (at++; at->kind != SQL_END; at++) {
		const char *advice = NULL;

		if (at->kind != SQL_PARAMETER || strtoul(at->text + 1, NULL, 10) != i + 1)
			continue;
		if (sql_token_is(at - 1, OPERATORS) || sql_token_is(at + 1, OPERATORS))
			advice = is_decimal
					 ? "use decimal_add(), decimal_sub() or decimal_mul()"
					 : "use date(), with a modifier such as '+7 days'";
		else if (is_decimal)
			advice = comparison_advice(at, compared);
		if (advice)
			return cell_macro_refuse_member(
				q->work, in->name, "'%s' is a %s, which is text in SQL: %s",
				in->name, signature_type(q, in), advice);
	}
	return 0;
}
