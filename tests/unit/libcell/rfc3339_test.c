#include "test.h"

#include <cell/internal/rfc3339.h>

#define MARCH_4_AT_10_30 1772620200

static bool reads(const char *text, enum time_syntax syntax)
{
	int64_t seconds;

	if (!text_ticks_read(&seconds, text, 0, syntax))
		return false;
	ck_assert_msg(seconds == MARCH_4_AT_10_30, "%s", text);
	return true;
}

TEST(reads_common_forms_unless_it_is_strict)
{
	static const char *const texts[] = {
		"2026-03-04 10:30:00Z",      "2026-03-04T10:30:00+0000",
		"2026-03-04T10:30:00+00",    "2026-03-04 16:00:00.123456+05:30",
		"2026-03-04 07:00:00 -0330", "2026-03-04T11:23:28+00:53:28",
		"2026-03-04 10:30:00 UTC",   "2026-03-04t10:30:00Z",
		"2026-03-04T10:30:00z",      "2026-03-04T10:30Z",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
		ck_assert_msg(reads(texts[i], TIME_COMMON), "%s", texts[i]);
		ck_assert_msg(reads(texts[i], TIME_IN_QUERY), "%s", texts[i]);
		ck_assert_msg(!reads(texts[i], TIME_STRICT), "%s", texts[i]);
	}
}

TEST(a_blank_is_a_plus_only_in_a_query)
{
	ck_assert(reads("2026-03-04T12:30:00 02:00", TIME_IN_QUERY));
	ck_assert(reads("2026-03-04 12:30:00  0200", TIME_IN_QUERY));
	ck_assert(!reads("2026-03-04T12:30:00 02:00", TIME_COMMON));
}

TEST(guesses_no_zone)
{
	static const char *const texts[] = {
		"2026-03-04",
		"2026-03-04 10:30:00",
		"2026-03-04 10:30:00 ",
		"2026-03-04 10:30:00 CST",
		"2026-03-04 10:30:00+",
		"2026-03-04 10:30:00+000",
		"2026-03-04 10:30:00+00:",
		"2026-03-04 10:30:00+0000:00",
		"2026-03-04 10:30:00 UTC+2",
		"2026-03-04 10:30.5Z",
	};

	for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
		ck_assert_msg(!reads(texts[i], TIME_IN_QUERY), "%s", texts[i]);
}

TEST(ticks_are_written_with_all_digits)
{
	char text[TEXT_TIME_SIZE];

	ck_assert(text_ticks_write(text, MARCH_4_AT_10_30, 0));
	ck_assert_str_eq(text, "2026-03-04T10:30:00Z");
	ck_assert(text_ticks_write(text, MARCH_4_AT_10_30 * INT64_C(1000000) + 120, 6));
	ck_assert_str_eq(text, "2026-03-04T10:30:00.000120Z");
	ck_assert(text_ticks_write(text, -1, 9));
	ck_assert_str_eq(text, "1969-12-31T23:59:59.999999999Z");
}
