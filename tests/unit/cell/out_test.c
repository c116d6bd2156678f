#include <cell/internal/json/text.h>
#include <cell/internal/out.h>

#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"

/* What printing TABLE on a terminal of WIDTH columns gives; the caller's. */
static char *printed(const struct out_table *table, size_t width, bool is_colored)
{
	char *text = NULL;
	size_t size;
	struct out out = { .file = open_memstream(&text, &size),
			   .width = width,
			   .is_colored = is_colored };

	out_table_print(table, &out);
	fclose(out.file);
	return text;
}

static const struct out_column columns[] = {
	{ .title = "ID", .is_right = true },
	{ .title = "NAME" },
	{ .title = "NOTE", .may_shrink = true },
	{ 0 },
};

TEST(tables_line_up)
{
	struct out_table *table = out_table_new(columns);
	char *text;

	out_cell(table, OUT_PLAIN, "%d", 7);
	out_cell(table, OUT_BOLD, "%s", "gr\xc3\xbc\xc3\x9f");
	out_cell(table, OUT_PLAIN, "%s", "");
	out_cell(table, OUT_PLAIN, "%d", 123);
	out_cell(table, OUT_PLAIN, "%s", "x");
	out_cell(table, OUT_BAD, "%s", "bad");
	ck_assert_uint_eq(out_table_rows(table), 2);
	text = printed(table, SIZE_MAX, false);
	ck_assert_str_eq(text, " ID  NAME  NOTE\n  7  gr\xc3\xbc\xc3\x9f\n123  x     bad\n");
	free(text);
	text = printed(table, SIZE_MAX, true);
	ck_assert_ptr_nonnull(strstr(text, "\033[31mbad\033[0m"));
	free(text);
	out_table_free(table);
}

TEST(tables_fit_the_terminal)
{
	struct out_table *table = out_table_new(columns);
	char *text;

	out_cell(table, OUT_PLAIN, "1");
	out_cell(table, OUT_PLAIN, "name");
	out_cell(table, OUT_PLAIN, "a note that is far too long for this terminal");
	text = printed(table, 24, false);
	ck_assert_str_eq(strchr(text, '\n') + 1, " 1  name  a note that i\xe2\x80\xa6\n");
	free(text);
	out_table_free(table);
	table = out_table_new(columns);
	text = printed(table, 80, false);
	ck_assert_str_eq(text, "");
	free(text);
	out_table_free(table);
}

TEST(columns_leave_in_their_order_for_a_narrow_terminal)
{
	static const struct out_column leaving[] = {
		{ .title = "ID" },
		{ .title = "SECOND", .is_right = true, .leaves = 2 },
		{ .title = "FIRST", .leaves = 1 },
		{ .title = "NOTE", .may_shrink = true },
		{ 0 },
	};
	struct out_table *table = out_table_new(leaving);
	char *text;

	out_cell(table, OUT_PLAIN, "1");
	out_cell(table, OUT_PLAIN, "22");
	out_cell(table, OUT_PLAIN, "333");
	out_cell(table, OUT_PLAIN, "a note of 21 letters.");
	/* A note is cut before a column leaves, but not to nothing. */
	text = printed(table, 39, false);
	ck_assert_str_eq(text, "ID  SECOND  FIRST  NOTE\n"
			       "1       22  333    a note of 21 letter\xe2\x80\xa6\n");
	free(text);
	text = printed(table, 38, false);
	ck_assert_str_eq(text, "ID  SECOND  NOTE\n1       22  a note of 21 letters.\n");
	free(text);
	text = printed(table, 10, false);
	ck_assert_str_eq(text, "ID  NOTE\n1   a not\xe2\x80\xa6\n");
	free(text);
	out_table_free(table);
}

TEST(an_ellipsis_is_three_dots_without_utf8)
{
	char out[16];

	out_locale_load();
	(void)setlocale(LC_CTYPE, "C");
	(void)out_plain(out, sizeof out, "a…b");
	(void)setlocale(LC_CTYPE, "");
	ck_assert_str_eq(out, "a...b");
	ck_assert_str_eq(out_plain(out, sizeof out, "a…b"), "a…b");
}

TEST(foreign_text_cannot_steer_the_terminal)
{
	char out[64], tiny[4];
	struct out_table *table = out_table_new(columns);
	char *text;

	ck_assert_str_eq(out_plain(out, sizeof out, "a\033[31mb\nc\x7f\xff?"),
			 "a\\x1b[31mb\\nc\\x7f\\xff?");
	ck_assert_str_eq(out_plain(out, sizeof out,
				   "\xe4\xb8\x96 \xc2\x9b"
				   "cod\u202egpj"),
			 "\xe4\xb8\x96 \\u009bcod\\u202egpj");
	/* Cut at a character, not within one. */
	ck_assert_str_eq(out_plain(tiny, sizeof tiny, "ab\xe4\xb8\x96"), "ab");
	ck_assert_uint_eq(out_width("\xe4\xb8\x96x"), 3);
	out_cell(table, OUT_PLAIN, "1");
	out_cell(table, OUT_PLAIN, "%s", "\033]0;owned\a");
	out_cell(table, OUT_PLAIN, "%s", "b");
	text = printed(table, SIZE_MAX, false);
	ck_assert_ptr_null(strchr(text, '\033'));
	ck_assert_ptr_null(strchr(text, '\a'));
	free(text);
	out_table_free(table);
}

/* What out_print() makes of TEXT; the caller's. */
static char *said(const char *text, bool is_terminal)
{
	char *said = NULL;
	size_t size;
	struct out out = { .file = open_memstream(&said, &size), .is_terminal = is_terminal };

	out_print(&out, OUT_PLAIN, "%s\n", text);
	fclose(out.file);
	return said;
}

TEST(who_reads_a_pipe_gets_the_bytes_as_they_were)
{
	static const char line[] = "cod\u202egpj\033]0;owned\a\xff";
	char *text = said(line, true);

	ck_assert_str_eq(text, "cod\\u202egpj\\x1b]0;owned\\a\\xff\n");
	free(text);
	text = said(line, false);
	ck_assert_uint_eq(strlen(text), strlen(line) + 1);
	ck_assert_mem_eq(text, line, strlen(line));
	free(text);
}

TEST(json_does_not_steer_the_terminal_and_stays_the_same)
{
	json_t *value = json_string("cod\u202egpj\x7f\xc2\x9b"
				    "1m \U0001f600 \u4e16"),
	       *back;
	char *text = out_json_text(value, false);

	ck_assert_str_eq(text, "\"cod\\u202egpj\\u007f\\u009b1m \U0001f600 \u4e16\"");
	back = json_loads(text, JSON_DECODE_ANY, NULL);
	ck_assert(json_equal(back, value));
	json_decref(back);
	json_decref(value);
	free(text);
}

TEST(a_line_of_its_own_fits_the_terminal)
{
	static const struct out_column line_columns[] = {
		{ .title = "12345" },       { .title = "" }, { "", .may_shrink = true },
		{ "", .may_shrink = true }, { .title = "" }, { 0 },
	};
	struct out_table *table = out_table_new(line_columns);
	char *text = NULL;
	size_t size;
	struct out out = { .file = open_memstream(&text, &size), .width = 30 };

	out_cell(table, OUT_PLAIN, "ab");
	out_cell(table, OUT_PLAIN, "%s", "");
	out_cell(table, OUT_PLAIN, "a long request of somebody");
	out_cell(table, OUT_PLAIN, "short");
	out_cell(table, OUT_PLAIN, "1ms");
	out_table_print_line(table, &out);
	fclose(out.file);
	ck_assert_str_eq(text, "ab    a long reques\u2026 short 1ms\n");
	free(text);
	out_table_free(table);
}

TEST(colours_are_for_terminals_only)
{
	struct out out;
	FILE *file = tmpfile();

	out = out_open(file, "auto");
	ck_assert(!out.is_colored && !out.is_terminal);
	ck_assert_str_eq(out_style(&out, OUT_BAD), "");
	out = out_open(file, "always");
	ck_assert_str_ne(out_style(&out, OUT_BAD), "");
	out = out_open(file, "never");
	ck_assert(!out.is_colored);
	fclose(file);
}

TEST(json_is_short_and_exact)
{
	json_t *value = json_loads(
		"{\"a\":[1,-2,0.1,1e300,1.0,true,null,\"\\u00e4\\n\\u0000\"],\"e\":{},"
		"\"l\":[],\"n\":123456789.123}",
		JSON_ALLOW_NUL, NULL);
	char *text = out_json_text(value, false);

	ck_assert_str_eq(
		text, "{\"a\":[1,-2,0.1,1e+300,1,true,null,\"\xc3\xa4\\n\\u0000\"],\"e\":{},"
		      "\"l\":[],\"n\":123456789.123}");
	free(text);
	text = out_json_text(value, true);
	ck_assert_ptr_nonnull(strstr(text, "{\n  \"a\": [\n    1,\n"));
	ck_assert_ptr_nonnull(strstr(text, "\"e\": {},"));
	free(text);
	json_decref(value);
}

TEST(numbers_are_for_people)
{
	char out[OUT_NUMBER_SIZE];

	ck_assert_str_eq(out_bytes(out, 0), "0B");
	ck_assert_str_eq(out_bytes(out, 1023), "1023B");
	ck_assert_str_eq(out_bytes(out, 1536), "1.5K");
	ck_assert_str_eq(out_bytes(out, 12900000), "12.3M");
	ck_assert_str_eq(out_count(out, 999), "999");
	ck_assert_str_eq(out_count(out, 12345), "12.3k");
	ck_assert_str_eq(out_count(out, 0.5), "0.5");
	ck_assert_str_eq(out_duration(out, 0), "0s");
	ck_assert_str_eq(out_duration(out, 850), "850ns");
	ck_assert_str_eq(out_duration(out, 3200000), "3.2ms");
	ck_assert_str_eq(out_duration(out, UINT64_C(123000000000)), "2m03s");
	ck_assert_str_eq(out_duration(out, UINT64_C(15000000000000)), "4h10m");
	ck_assert_str_eq(out_duration(out, UINT64_C(266400000000000)), "3d02h");
	ck_assert_uint_lt(strlen(out_duration(out, UINT64_MAX)), OUT_NUMBER_SIZE);
	ck_assert_uint_lt(strlen(out_bytes(out, UINT64_MAX)), OUT_NUMBER_SIZE);
}

TEST(floats_take_few_digits)
{
	char out[TEXT_NUMBER_SIZE];
	const double values[] = { 0.1,        1.0 / 3, 1e22, 5e-324, 1.7976931348623157e308,
				  123456.789, -0.0 };

	for (size_t i = 0; i < sizeof values / sizeof values[0]; i++) {
		text_double_write(out, values[i]);
		ck_assert(strtod(out, NULL) == values[i]);
	}
	text_double_write(out, -0.0);
	ck_assert_str_eq(out, "-0.0");
	text_double_write(out, 0.1);
	ck_assert_str_eq(out, "0.1");
	ck_assert(text_float_as_double(0.1f) == 0.1);
	ck_assert(text_float_as_double(16777216.0f) == 16777216.0);
}

TEST(short_decimals_look_as_printf_writes_them)
{
	static const double divisors[] = { 1, -100, 1e6, 1e7 };
	char out[TEXT_NUMBER_SIZE], expected[TEXT_NUMBER_SIZE];

	for (int64_t n = 999999999999999; n > 0; n = n * 49 / 50) {
		for (size_t i = 0; i < sizeof divisors / sizeof *divisors; i++) {
			const double value = (double)n / divisors[i];

			text_double_write(out, value);
			(void)snprintf(expected, sizeof expected, "%.15g", value);
			ck_assert_str_eq(out, expected);
		}
	}
}

TEST(base64_goes_there_and_back)
{
	uint8_t bytes[64], back[96];
	char text[TEXT_BASE64_SIZE(sizeof bytes)];
	size_t n;

	for (size_t len = 0; len <= sizeof bytes; len++) {
		for (size_t i = 0; i < len; i++)
			bytes[i] = (uint8_t)(i * 37 + len);
		text_base64_encode(text, bytes, len);
		ck_assert(text_base64_decode(back, &n, text, strlen(text)));
		ck_assert_uint_eq(n, len);
		ck_assert_mem_eq(back, bytes, len);
	}
	ck_assert(text_base64_decode(back, &n, "_-8", 3) && n == 2);
	ck_assert(!text_base64_decode(back, &n, "a", 1));
	ck_assert(!text_base64_decode(back, &n, "ab=c", 4));
	ck_assert(!text_base64_decode(back, &n, "abc=====", 8));
	ck_assert(!text_base64_decode(back, &n, "ab c", 4));
}

TEST(times_go_there_and_back)
{
	static const char *const good[] = {
		"0001-01-01T00:00:00Z",
		"1970-01-01T00:00:00Z",
		"2024-02-29T23:59:59.999999999Z",
		"9999-12-31T23:59:59Z",
	};
	static const char *const bad[] = {
		"",
		"2024-02-30T00:00:00Z",
		"2023-02-29T00:00:00Z",
		"2024-01-01T24:00:00Z",
		"2024-01-01T00:00:00",
		"2024-01-01 00:00:00Z",
		"0000-01-01T00:00:00Z",
		"2024-01-01T00:00:00.Z",
		"2024-01-01T00:00:00.1234567890Z",
		"2024-01-01T00:00:00+1:00",
		"9999-12-31T23:59:59-01:00",
		"0001-01-01T00:00:00+01:00",
	};
	char out[TEXT_TIME_SIZE];
	int64_t seconds;
	int32_t nanos;

	for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
		ck_assert_msg(text_timestamp_read(&seconds, &nanos, good[i], TIME_STRICT),
			      "%s", good[i]);
		ck_assert(text_timestamp_write(out, seconds, nanos));
		ck_assert_str_eq(out, good[i]);
	}
	for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++)
		ck_assert_msg(!text_timestamp_read(&seconds, &nanos, bad[i], TIME_STRICT),
			      "%s", bad[i]);
	ck_assert(!text_timestamp_write(out, INT64_MAX, 0));
	ck_assert(!text_timestamp_write(out, 0, -1));
	ck_assert(text_duration_read(&seconds, &nanos, "-0.5s") && seconds == 0 &&
		  nanos == -500000000);
	ck_assert(text_duration_write(out, 0, -500000000));
	ck_assert_str_eq(out, "-0.500s");
	ck_assert(!text_duration_write(out, 1, -1));
	ck_assert(!text_duration_read(&seconds, &nanos, "s"));
	ck_assert(!text_duration_read(&seconds, &nanos, "999999999999999999999s"));
	ck_assert(!text_duration_read(&seconds, &nanos, "1.5"));
}

TEST_PREPARE
{
	(void)setenv("LC_ALL", "C.UTF-8", 1);
}
