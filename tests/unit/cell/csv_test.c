#include "test.h"

#include <cell/internal/csv.h>
#include <string.h>

/* What a text is with a decimal point and with a decimal comma; NULL: no number. */
static const struct {
	const char *text, *with_point, *with_comma;
	char mark;
} numbers[] = {
	{ "007", "7", "7", 0 },
	{ "-0", "-0", "-0", 0 },
	{ "1 234", "1234", "1234", 0 },
	{ "3.25", "3.25", NULL, '.' },
	{ "+3,25", NULL, "3.25", ',' },
	{ ",5", NULL, "0.5", ',' },
	{ "1.299", "1.299", "1299", '?' },
	{ "-999,000", "-999000", "-999.000", '?' },
	{ "0.299", "0.299", NULL, '.' },
	{ "1234.567", "1234.567", NULL, '.' },
	{ "1.234.567", NULL, "1234567", ',' },
	{ "1,234.5", "1234.5", NULL, '.' },
	{ "12,34,567", "1234567", NULL, '.' },
	{ "1'234.5", "1234.5", NULL, '.' },
	{ "\u22121\u202f234,5", NULL, "-1234.5", ',' },
	{ "1,299E+05", NULL, "1.299E+05", ',' },
	{ "1.2.3", NULL, NULL, 0 },
	{ "24.12.2026", NULL, NULL, 0 },
	{ "1,234,56,789", NULL, NULL, 0 },
	{ "1 234'567", NULL, NULL, 0 },
	{ "12 34", NULL, NULL, 0 },
	{ "1e", NULL, NULL, 0 },
	{ "-", NULL, NULL, 0 },
	{ ".", NULL, NULL, 0 },
	{ "", NULL, NULL, 0 },
};

static const char *plain(const char *text, char mark, bool is_whole)
{
	static char out[32];

	return csv_number(out, text, mark, is_whole) ? out : NULL;
}

TEST(reads_a_number_by_its_decimal_mark, .times = sizeof numbers / sizeof *numbers)
{
	ck_assert_pstr_eq(plain(numbers[_i].text, '.', false), numbers[_i].with_point);
	ck_assert_pstr_eq(plain(numbers[_i].text, ',', false), numbers[_i].with_comma);
	ck_assert_int_eq(csv_number_mark(numbers[_i].text), numbers[_i].mark);
}

TEST(a_whole_number_loses_only_a_fraction_of_zeros)
{
	ck_assert_pstr_eq(plain("18446744073709551615.00", '.', true),
			  "18446744073709551615");
	ck_assert_pstr_eq(plain("1,01", ',', true), "1.01");
}

static bool is_name(void *userdata, struct csv_field field)
{
	(void)userdata;
	return strcmp(field.text, "a") == 0 || strcmp(field.text, "b") == 0;
}

static const struct {
	const char *text;
	struct csv_header header;
} starts[] = {
	{ "", { 0, 1, ',', false } },
	{ "a\nb\n", { 0, 1, ',', false } },
	{ "\r\n;;\r\na;b\r\n", { 6, 3, ';', false } },
	{ "x, y\ra\tb\r", { 5, 2, '\t', true } },
	{ "\"open\na|b\n", { 6, 2, '|', true } },
	{ "\"sep=:\"\na:b\n", { 8, 2, ':', false } },
	{ "a;typo\n1;2\n", { 0, 1, ';', false } },
	{ "x;y\n1;a\n", { 0, 1, ';', false } },
};

TEST(finds_the_header, .times = sizeof starts / sizeof *starts)
{
	struct csv_header header =
		csv_header_find(starts[_i].text, strlen(starts[_i].text), is_name, NULL);

	ck_assert_uint_eq(header.offset, starts[_i].header.offset);
	ck_assert_uint_eq(header.line, starts[_i].header.line);
	ck_assert_int_eq(header.separator, starts[_i].header.separator);
	ck_assert_int_eq(header.has_titles, starts[_i].header.has_titles);
}
