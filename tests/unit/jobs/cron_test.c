/* Cron lines, and their due times when the clocks change. `make check-cron` has many more. */
#include "jobs/cron.h"

#include <cell/internal/zone.h>

#include "test.h"

#include <cell/internal/rfc3339.h>

static int64_t seconds(const char *text)
{
	cell_time at;

	ck_assert(time_parse(&at, text));
	return at / CELL_TIME_SECOND;
}

/* TIMES are a start, and then the due times that follow it. */
#define assert_due(line, zone, ...) due(line, zone, (const char *[]){ __VA_ARGS__, NULL })

static void due(const char *line, const char *zone, const char *const *times)
{
	struct cell_error err;
	struct cron cron;
	size_t offset;

	ck_assert_int_eq(cron_parse(&cron, line, &offset, &err), 0);
	ck_assert_int_eq(zone_check(zone, &err), 0);
	for (; times[1]; times++)
		ck_assert_msg(cron_next(&cron, seconds(times[0]), zone_offset, zone) ==
				      seconds(times[1]),
			      "\"%s\" after %s is not %s", line, times[0], times[1]);
}

TEST(reads_lists_ranges_steps_and_names)
{
	assert_due("*/20 9-10 * * MON-fri", "", "2027-01-01T10:20:00Z",
		   "2027-01-01T10:40:00Z", "2027-01-04T09:00:00Z");
	assert_due("5/30,7 0 1 jan,jul *", "", "2027-01-01T00:05:59Z", "2027-01-01T00:07:00Z",
		   "2027-01-01T00:35:00Z", "2027-07-01T00:05:00Z");
	assert_due("0 0 * * sat-sun", "", "2027-01-01T00:00:00Z", "2027-01-02T00:00:00Z",
		   "2027-01-03T00:00:00Z", "2027-01-09T00:00:00Z");
	assert_due("0 0 * * 7", "", "2027-01-01T00:00:00Z", "2027-01-03T00:00:00Z");
	assert_due("@monthly", "", "2027-01-31T12:00:00Z", "2027-02-01T00:00:00Z");
	assert_due("0 0 29 2 *", "", "2096-02-29T00:00:00Z", "2104-02-29T00:00:00Z");
}

TEST(takes_either_day_if_both_are_given)
{
	assert_due("0 0 13 * fri", "", "2027-01-07T00:00:00Z", "2027-01-08T00:00:00Z",
		   "2027-01-13T00:00:00Z", "2027-01-15T00:00:00Z");
}

TEST(runs_a_skipped_time_after_the_gap)
{
	assert_due("30 2 * * *", "Europe/Oslo", "2027-03-27T02:30:00+01:00",
		   "2027-03-28T03:00:00+02:00", "2027-03-29T02:30:00+02:00");
	assert_due("*/30 * * * *", "America/New_York", "2027-03-14T01:30:00-05:00",
		   "2027-03-14T03:00:00-04:00", "2027-03-14T03:30:00-04:00");
	/* Its clocks move by half an hour. */
	assert_due("15 2 * * *", "Australia/Lord_Howe", "2027-10-02T02:15:00+10:30",
		   "2027-10-03T02:30:00+11:00", "2027-10-04T02:15:00+11:00");
	/* Samoa had no 30 December 2011. */
	assert_due("0 12 * * *", "Pacific/Apia", "2011-12-29T12:00:00-10:00",
		   "2011-12-31T00:00:00+14:00", "2011-12-31T12:00:00+14:00");
}

TEST(runs_a_repeated_time_once)
{
	assert_due("30 2 * * *", "Europe/Oslo", "2027-10-30T02:30:00+02:00",
		   "2027-10-31T02:30:00+02:00", "2027-11-01T02:30:00+01:00");
	assert_due("30 2 * * *", "Europe/Oslo", "2027-10-31T02:10:00+01:00",
		   "2027-11-01T02:30:00+01:00");
	assert_due("*/30 * * * *", "America/New_York", "2027-11-07T01:00:00-04:00",
		   "2027-11-07T01:30:00-04:00", "2027-11-07T02:00:00-05:00");
	assert_due("45 1 * * *", "Australia/Lord_Howe", "2027-04-03T01:45:00+11:00",
		   "2027-04-04T01:45:00+11:00", "2027-04-05T01:45:00+10:30");
}

TEST(says_what_is_wrong_and_where)
{
	static const struct {
		const char *line;
		size_t offset;
		const char *text;
	} cases[] = {
		{ "61 * * * *", 0, "the minute must be from 0 to 59, not 61" },
		{ "0 0 30 2 *", 4, "never due" },
		{ "0 0 31 4,6 *", 4, "never due" },
		{ "* * * *", 7, "the day of the week is missing" },
		{ "0 0 0 * * *", 10, "more than five fields" },
		{ "*/0 * * * *", 2, "the step of the minute" },
		{ "* 22-2 * * *", 2, "write 22-23,0-2" },
		{ "* * L * *", 4, "must be a number" },
		{ "* * * * 1#2", 9, "cannot have '#'" },
		{ "99999999999999999999 * * * *", 0, "from 0 to 59" },
		{ "@reboot", 0, "@hourly" },
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		struct cell_error err;
		struct cron cron;
		size_t offset;

		ck_assert_int_lt(cron_parse(&cron, cases[i].line, &offset, &err), 0);
		ck_assert_msg(strstr(err.text, cases[i].text), "%s", err.text);
		ck_assert_uint_eq(offset, cases[i].offset);
	}
}

TEST(refuses_what_is_no_zone)
{
	static const char *const names[] = { "Europe/Olso", "Europe", "../zoneinfo/UTC",
					     "leapseconds", "CET-1CEST" };
	struct cell_error err;

	for (size_t i = 0; i < sizeof names / sizeof *names; i++)
		ck_assert_int_eq(zone_check(names[i], &err), CELL_INVALID_ARGUMENT);
}
