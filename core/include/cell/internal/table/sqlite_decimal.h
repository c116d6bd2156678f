/*
 * Exact decimals for SQLite, which has them as text: the collation `decimal`, and the
 * functions of db-query(7). It is a header because celldb calls SQLite through the macros of
 * <sqlite3ext.h>, and the cell sqlite calls it directly.
 */
#pragma once

#include <cell/internal/decimal_real.h>
#include <cell/internal/decimal_text.h>
#include <sqlite3.h>
#include <string.h>

#define SQLITE_DECIMAL "decimal"

/* Other text follows all numbers, so that the order is total. */
static inline int sqlite_decimal_collate(void *, int len_a, const void *a, int len_b,
					 const void *b)
{
	cell_decimal x, y;
	const bool a_is_text = decimal_text_read(a, (size_t)len_a, &x) < 0;
	const bool b_is_text = decimal_text_read(b, (size_t)len_b, &y) < 0;
	const int len = len_a < len_b ? len_a : len_b;
	int order;

	if (a_is_text != b_is_text)
		return a_is_text - b_is_text;
	if (!a_is_text)
		return cell_decimal_compare(x, y);
	order = len ? memcmp(a, b, (size_t)len) : 0;
	return order ? order : len_a - len_b;
}

static inline int sqlite_decimal_add_collation(sqlite3 *db)
{
	return sqlite3_create_collation(db, SQLITE_DECIMAL, SQLITE_UTF8, NULL,
					sqlite_decimal_collate);
}

/* False if IN is NULL, or after an error. A real is refused: it may have lost digits. */
static inline bool sqlite_decimal_take(sqlite3_context *out, sqlite3_value *in,
				       cell_decimal *ret)
{
	const int type = sqlite3_value_type(in);

	if (type == SQLITE_NULL)
		return false;
	if ((type == SQLITE_INTEGER || type == SQLITE_TEXT) &&
	    cell_decimal_parse((const char *)sqlite3_value_text(in), ret) == 0)
		return true;
	sqlite3_result_error(out, "an argument is not " DECIMAL_EXAMPLE, -1);
	return false;
}

/* CODE is that of the operation which gave NUMBER. */
static inline void sqlite_decimal_give(sqlite3_context *out, int code,
				       const cell_decimal *number)
{
	char text[CELL_DECIMAL_TEXT_SIZE];

	if (code == 0) {
		sqlite3_result_text(out, cell_decimal_format(*number, text), -1,
				    SQLITE_TRANSIENT);
		return;
	}
	sqlite3_result_error(out, "a result does not fit a decimal of 81 digits", -1);
	sqlite3_result_error_code(out, SQLITE_RANGE);
}

static inline void sqlite_decimal_convert(sqlite3_context *out, int, sqlite3_value **in)
{
	cell_decimal number;

	if (sqlite3_value_type(in[0]) == SQLITE_FLOAT)
		sqlite_decimal_give(out,
				    decimal_from_real(sqlite3_value_double(in[0]), &number),
				    &number);
	else if (sqlite_decimal_take(out, in[0], &number))
		sqlite_decimal_give(out, 0, &number);
}

/* OPERATION is NULL for a function that is no operator. */
struct sqlite_decimal_function {
	const char *name;
	int n_arguments;
	void (*call)(sqlite3_context *out, int n, sqlite3_value **in);
	int (*operation)(cell_decimal a, cell_decimal b, cell_decimal *ret);
};

static inline void sqlite_decimal_operate(sqlite3_context *out, int, sqlite3_value **in)
{
	const struct sqlite_decimal_function *function = sqlite3_user_data(out);
	cell_decimal a, b;

	if (sqlite_decimal_take(out, in[0], &a) && sqlite_decimal_take(out, in[1], &b))
		sqlite_decimal_give(out, function->operation(a, b, &a), &a);
}

static inline int sqlite_decimal_round(cell_decimal number, cell_decimal digits,
				       cell_decimal *ret)
{
	int64_t scale;

	if (cell_decimal_to_units(digits, 0, &scale) < 0 || scale != (int16_t)scale)
		return -1;
	return cell_decimal_round(number, (int)scale, CELL_ROUND_HALF_UP, ret);
}

struct sqlite_decimal_sum {
	cell_decimal total;
	int64_t n;
};

/* SIGN is -1 for a row that leaves a window. */
static inline void sqlite_decimal_count(sqlite3_context *out, sqlite3_value *in, int sign)
{
	struct sqlite_decimal_sum *sum = sqlite3_aggregate_context(out, sizeof *sum);
	cell_decimal number;
	int code;

	if (!sum)
		sqlite3_result_error_nomem(out);
	if (!sum || !sqlite_decimal_take(out, in, &number))
		return;
	sum->n += sign;
	if (sign > 0)
		code = cell_decimal_add(sum->total, number, &sum->total);
	else
		code = cell_decimal_subtract(sum->total, number, &sum->total);
	if (code < 0)
		sqlite_decimal_give(out, code, NULL);
}

static inline void sqlite_decimal_step(sqlite3_context *out, int, sqlite3_value **in)
{
	sqlite_decimal_count(out, in[0], 1);
}

static inline void sqlite_decimal_inverse(sqlite3_context *out, int, sqlite3_value **in)
{
	sqlite_decimal_count(out, in[0], -1);
}

static inline void sqlite_decimal_total(sqlite3_context *out)
{
	const struct sqlite_decimal_sum *sum = sqlite3_aggregate_context(out, 0);

	if (sum && sum->n)
		sqlite_decimal_give(out, 0, &sum->total);
}

/* Give DB the collation and the functions. Returns a code of SQLite. */
static inline int sqlite_decimal_install(sqlite3 *db)
{
	static struct sqlite_decimal_function functions[] = {
		{ "decimal", 1, sqlite_decimal_convert, NULL },
		{ "decimal_add", 2, sqlite_decimal_operate, cell_decimal_add },
		{ "decimal_sub", 2, sqlite_decimal_operate, cell_decimal_subtract },
		{ "decimal_mul", 2, sqlite_decimal_operate, cell_decimal_multiply },
		{ "decimal_round", 2, sqlite_decimal_operate, sqlite_decimal_round },
	};
	const int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
	int code = sqlite_decimal_add_collation(db);

	for (size_t i = 0; !code && i < sizeof functions / sizeof *functions; i++)
		code = sqlite3_create_function(db, functions[i].name,
					       functions[i].n_arguments, flags, &functions[i],
					       functions[i].call, NULL, NULL);
	if (code)
		return code;
	return sqlite3_create_window_function(db, "decimal_sum", 1, flags, NULL,
					      sqlite_decimal_step, sqlite_decimal_total,
					      sqlite_decimal_total, sqlite_decimal_inverse,
					      NULL);
}
