#include <cell/date.h>
#include <cell/decimal.h>
#include <cell/error.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "test.h"

#define NINES_27 "999999999999999999999999999"
#define NINES_81 NINES_27 NINES_27 NINES_27
#define ZEROS_30 "000000000000000000000000000000"

static cell_decimal number(const char *text)
{
	cell_decimal parsed;

	ck_assert_msg(cell_decimal_parse(text, &parsed) == 0, "%s", text);
	return parsed;
}

/* TEXT is NULL if the operation must fail. */
static void result_check(int code, const cell_decimal *result, const char *text)
{
	char out[CELL_DECIMAL_TEXT_SIZE];

	ck_assert_int_eq(code, text ? 0 : CELL_OUT_OF_RANGE);
	if (text)
		ck_assert_str_eq(cell_decimal_format(*result, out), text);
}

TEST(text_keeps_its_scale)
{
	static const char *const all[][2] = {
		{ "12.50", "12.50" },
		{ "+007.", "7" },
		{ "-.5", "-0.5" },
		{ "-0.00", "0.00" },
		{ "1.5e3", "15E+2" },
		{ "1.5E-3", "0.0015" },
		{ "1E-6176", "1E-6176" },
		{ "-" NINES_81, "-" NINES_81 },
		{ "-0." NINES_81, "-0." NINES_81 },
		{ NINES_81 ZEROS_30, NINES_81 "E+30" },
		{ NINES_81 "9", NULL },
		{ NINES_81 ".0", NULL },
		{ "1e10000", NULL },
		{ "1e-99999999999999999999", NULL },
	};
	cell_decimal parsed;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		result_check(cell_decimal_parse(all[i][0], &parsed), &parsed, all[i][1]);
}

TEST(other_text_is_refused)
{
	static const char *const all[] = { "",    "-",    ".",   "1e",   "e1",  "1 ",
					   "1,5", "1..2", "NaN", "0x10", "1e+", NULL };
	cell_decimal parsed;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		ck_assert_int_eq(cell_decimal_parse(all[i], &parsed), CELL_INVALID_ARGUMENT);
}

TEST(order_is_by_value)
{
	static const char *const rising[] = { "-1e30", "-10",  "-9.99", "-1e-200", "0",
					      "0.001", "0.01", "9",     "10",      "10.01" };

	for (int i = 0; i < 10; i++)
		for (int k = 0; k < 10; k++) {
			int order =
				cell_decimal_compare(number(rising[i]), number(rising[k]));

			ck_assert_int_eq((order > 0) - (order < 0), (i > k) - (i < k));
		}
	ck_assert_int_eq(cell_decimal_compare(number("1500.00"), number("1.5e3")), 0);
}

TEST(arithmetic_is_exact_or_fails)
{
	static const char *const all[][5] = {
		/* a, b, sum, difference, product */
		{ "0.1", "0.20", "0.30", "-0.10", "0.020" },
		{ "-1.5", "1.5", "0.0", "-3.0", "-2.25" },
		{ "0", "0", "0", "0", "0" },
		{ "1000000000", "-1", "999999999", "1000000001", "-1000000000" },
		{ NINES_81, "0", NINES_81, NINES_81, "0" },
		{ NINES_81, "-" NINES_81, "0", NULL, NULL },
		{ "1e200", "1", NULL, NULL, "1E+200" },
		{ "1e9999", "1e9999", "2E+9999", "0E+9999", NULL },
	};
	cell_decimal result;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
		const cell_decimal a = number(all[i][0]), b = number(all[i][1]);

		result_check(cell_decimal_add(a, b, &result), &result, all[i][2]);
		result_check(cell_decimal_subtract(a, b, &result), &result, all[i][3]);
		result_check(cell_decimal_multiply(a, b, &result), &result, all[i][4]);
	}
}

TEST(each_rounding_has_its_rule)
{
	static const char *const all[][5] = {
		/* half up, half even, down, up */
		{ "1.005", "1.01", "1.00", "1.00", "1.01" },
		{ "-1.015", "-1.02", "-1.02", "-1.01", "-1.02" },
		{ "1.00501", "1.01", "1.01", "1.00", "1.01" },
		{ "9.999", "10.00", "10.00", "9.99", "10.00" },
		{ "-1e-200", "0.00", "0.00", "0.00", "-0.01" },
		{ "7", "7.00", "7.00", "7.00", "7.00" },
		{ NINES_81, NULL, NULL, NULL, NULL },
	};
	cell_decimal result;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		for (enum cell_rounding rule = 0; rule <= CELL_ROUND_UP; rule++)
			result_check(cell_decimal_round(number(all[i][0]), 2, rule, &result),
				     &result, all[i][1 + rule]);
}

TEST(units_lose_no_digit)
{
	const cell_decimal least = cell_decimal_from_units(INT64_MIN, 2);
	int64_t units;

	result_check(0, &least, "-92233720368547758.08");
	ck_assert_int_eq(cell_decimal_to_units(least, 2, &units), 0);
	ck_assert_int_eq(units, INT64_MIN);
	ck_assert_int_eq(cell_decimal_to_units(least, 3, &units), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_decimal_to_units(least, 1, &units), CELL_OUT_OF_RANGE);
	ck_assert_int_eq(cell_decimal_to_units(number("1.5e1"), 2, &units), 0);
	ck_assert_int_eq(units, 1500);
}

TEST(dates_agree_with_the_c_library)
{
	char ours[CELL_DATE_TEXT_SIZE], theirs[32];

	for (cell_date date = CELL_DATE_MIN, back; date <= CELL_DATE_MAX; date += 97) {
		struct tm day;

		(void)gmtime_r(&(time_t){ (time_t)date * 86400 }, &day);
		(void)snprintf(theirs, sizeof theirs, "%04d-%02u-%02u", day.tm_year + 1900,
			       (uint8_t)(day.tm_mon + 1), (uint8_t)day.tm_mday);
		if (strcmp(cell_date_format(date, ours), theirs) != 0 ||
		    cell_date_parse(theirs, &back) != 0 || back != date)
			ck_abort_msg("%s is not %s", ours, theirs);
	}
	ck_assert_str_eq(cell_date_format(CELL_DATE_MAX, ours), "9999-12-31");
}

TEST(days_that_do_not_exist_are_refused)
{
	static const char *const all[] = { "1900-02-29", "2031-04-31",  "0000-01-01",
					   "2031-13-01", "2031-05-06T", "2031-5-6" };
	cell_date date;

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		ck_assert_int_eq(cell_date_parse(all[i], &date), CELL_INVALID_ARGUMENT);
}
