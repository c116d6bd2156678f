/* The cases that hold for the table and for InfluxDB. */
#include "expect.h"

#include <float.h>
#include <influx.cell.h>
#include <math.h>

#define SECOND   CELL_TIME_SECOND
#define N(array) (sizeof(array) / sizeof *(array))

struct [[influx::measurement]] load {
	[[influx::tag]] const char *host;
	cell_time at;
	double value;
};

struct [[influx::measurement("all.kinds")]] kinds {
	[[influx::tag]] const char *name;
	[[influx::tag]] const char *from;
	cell_time time;
	int64_t large;
	uint64_t count;
	bool is_on;
	const char *text;
	int32_t small;
	float single;
	double real;
};

/* Three later versions of load. */
struct [[influx::measurement("load")]] wider {
	[[influx::tag]] const char *host;
	double value;
	int32_t cpus;
};
struct [[influx::measurement("load")]] narrower {
	float value;
};
struct [[influx::measurement("load")]] retyped {
	const char *value;
};

struct [[db::table]] visit {
	[[db::key]] uint64_t id;
};

/* A full hour, about a day ago. */
static cell_time start;

static size_t host_read(struct cell_call *call, const char *host, struct load **ret_points)
{
	size_t n;

	EXPECT(load_flush(call) == 0);
	EXPECT(load_read(call, &(struct load_range){ .tags.host = host }, &n, ret_points) ==
	       0);
	return n;
}

static void texts(struct cell_call *call)
{
	static const char *const all[] = { "a b",        " a ",  "a,b=c",     "\"",
					   "say \"hi\"", "it's", "' OR ''='", "C:\\tmp\\new",
					   "a\\\"b",     "a\\'", "#",         "grüß 😀",
					   "a&b+c%20;",  "" };
	struct kinds *got;
	size_t n;

	for (size_t i = 0; i < N(all); i++)
		EXPECT(kinds_write(call, &(struct kinds){ .name = all[i],
							  .from = "texts",
							  .text = all[i] }) == 0);
	EXPECT(kinds_flush(call) == 0);
	for (size_t i = 0; i < N(all); i++) {
		const struct kinds_range range = { .tags = { .name = all[i],
							     .from = "texts" } };

		EXPECT(kinds_read(call, &range, &n, &got) == 0 && n == 1);
		EXPECT(strcmp(got->name, all[i]) == 0 && strcmp(got->text, all[i]) == 0);
	}
}

static void values(struct cell_call *call)
{
	struct kinds *got, all[] = {
		{ .large = INT64_MIN,
		  .count = INT64_MAX,
		  .small = INT32_MIN,
		  .real = 1e20,
		  .text = "\\" },
		{ .large = INT64_MAX,
		  .is_on = true,
		  .single = 0.1f,
		  .real = -DBL_MAX,
		  .text = "\\\\\t\"," },
		{ .real = DBL_TRUE_MIN, .single = FLT_MAX, .text = "" },
		{ .real = 0.1 + 0.2, .text = "1" },
	};
	size_t n;

	for (size_t i = 0; i < N(all); i++)
		all[i].from = "values";
	EXPECT(kinds_write_all(call, all, N(all)) == 0 && kinds_flush(call) == 0);
	EXPECT(kinds_read(call, &(struct kinds_range){ .tags.from = "values" }, &n, &got) ==
	       0);
	EXPECT(n == N(all) && llabs(got->time - cell_time_now()) < 600 * SECOND);
	for (size_t i = 0; i < n; i++) {
		EXPECT(got[i].large == all[i].large && got[i].count == all[i].count);
		EXPECT(got[i].small == all[i].small && got[i].is_on == all[i].is_on);
		EXPECT(got[i].real == all[i].real && got[i].single == all[i].single);
		EXPECT(strcmp(got[i].text, all[i].text) == 0);
	}
}

static void refusals(struct cell_call *call)
{
	const struct load bad[] = { { .host = "a\nb" },  { .host = "a\\" },
				    { .host = "a\\,b" }, { .host = "\xff" },
				    { .value = NAN },    { .value = INFINITY },
				    { .at = -1 },        { .at = INT64_MAX } };
	struct load *got;

	for (size_t i = 0; i < N(bad); i++) {
		EXPECT(load_write_all(call, (struct load[]){ { .host = "good" }, bad[i] },
				      2) == CELL_INVALID_ARGUMENT);
		EXPECT(SAYS("'host'") || SAYS("'value'") || SAYS("'at'"));
	}
	EXPECT(host_read(call, "good", &got) == 0);
	EXPECT(kinds_write(call, &(struct kinds){ .count = UINT64_MAX }) < 0 &&
	       SAYS("'count'"));
}

static void ranges(struct cell_call *call)
{
	static const int seconds[] = { 0, 1, 59, 60, 180, 181 };
	struct kinds_range range = { .from = start + SECOND, .to = start + 181 * SECOND };
	struct kinds_window *windows;
	struct kinds *got;
	size_t n;

	for (size_t i = 0; i < N(seconds); i++) {
		struct kinds point = { .name = "b",
				       .time = start + seconds[i] * SECOND,
				       .small = seconds[i],
				       .real = -0.5 };

		EXPECT(kinds_write(call, &point) == 0);
		point.name = "a";
		point.real = -1;
		EXPECT(kinds_write(call, &point) == 0);
	}
	EXPECT(kinds_flush(call) == 0 && kinds_read(call, &range, &n, &got) == 0 && n == 8);
	EXPECT(got[0].time == range.from && *got[0].name == 'a' && *got[1].name == 'b');
	EXPECT(kinds_windows(call, &range, 60 * SECOND, &n, &windows) == 0 && n == 3);
	EXPECT(windows[0].time == start && windows[2].time == start + 180 * SECOND);
	EXPECT(windows->small.count == 4 && windows->small.mean == 30);
	EXPECT(windows->small.min == 1 && windows->small.max == 59);
	EXPECT(windows->real.mean == -0.75 && windows->real.min == -1 &&
	       windows->real.max == -0.5);

	range = (struct kinds_range){ .limit = 2, .newest_first = true, .tags.name = "a" };
	EXPECT(kinds_read(call, &range, &n, &got) == 0 && n == 2 && got[1].small == 180);
	EXPECT(kinds_windows(call, &range, 60 * SECOND, &n, &windows) == 0 && n == 2);
	EXPECT(windows[0].small.mean == 180.5 && windows[1].time == start + 60 * SECOND);
	range.to = start;
	EXPECT(kinds_windows(call, &range, SECOND, &n, &windows) == 0 && n == 0);
	EXPECT(kinds_windows(call, NULL, 0, &n, &windows) == CELL_INVALID_ARGUMENT);
}

static void same_time(struct cell_call *call)
{
	static struct load many[10001];
	struct load_range range = { .tags.host = "burst" };
	struct load *got;
	size_t n;

	for (size_t i = 0; i < N(many); i++)
		many[i] = (struct load){ .host = "burst", .value = (double)i };
	EXPECT(load_write_all(call, many, N(many)) == 0 && load_flush(call) == 0);
	EXPECT(load_read(call, &range, &n, &got) == CELL_OUT_OF_RANGE);
	range.limit = 10000;
	EXPECT(load_read(call, &range, &n, &got) == 0 && n == 10000 &&
	       got[9999].value == 9999);

	for (size_t i = 0; i < N(many); i++)
		many[i] = (struct load){ .host = "given", .at = start, .value = (double)i };
	EXPECT(load_write_all(call, many, 1001) == CELL_INVALID_ARGUMENT);
	EXPECT(load_write_all(call, many, 3) == 0 && load_write_all(call, many, 3) == 0);
	EXPECT(host_read(call, "given", &got) == 3 && got[2].at == start &&
	       got[2].value == 2);
	EXPECT(load_write(call, &many[7]) == 0);
	EXPECT(host_read(call, "given", &got) == 3 && got[0].value == 7);
}

static void versions(struct cell_call *call)
{
	const struct wider_range range = { .tags.host = "versions" };
	struct wider_window *windows;
	struct retyped *wrong;
	struct wider *got;
	size_t n;

	EXPECT(load_write(call, &(struct load){
					.host = "versions", .at = start, .value = 1 }) == 0);
	EXPECT(wider_write(call, &(struct wider){ .host = "versions", .cpus = 4 }) == 0);
	EXPECT(load_flush(call) == 0 && wider_read(call, &range, &n, &got) == 0);
	EXPECT(n == 2 && got[0].cpus == 0 && got[1].cpus == 4);
	EXPECT(wider_windows(call, &range, SECOND, &n, &windows) == 0 && n == 2);
	EXPECT(windows[0].cpus.count == 0 && windows[1].cpus.max == 4);
	EXPECT(retyped_write(call, &(struct retyped){ .value = "x" }) < 0 && SAYS("'value'"));
	EXPECT(retyped_read(call, NULL, &n, &wrong) == CELL_FAILED_PRECONDITION &&
	       SAYS("'value'"));
}

[[db::atomic]] static int visit_note(struct cell_call *call, uint64_t id, int outcome)
{
	EXPECT(visit_put(call, &(struct visit){ .id = id }) == 0);
	return load_write(call, &(struct load){ .host = "atomic", .value = (double)id })
		       ?: outcome;
}

static void atomic(struct cell_call *call)
{
	struct load *got;

	EXPECT(visit_note(call, 1, CELL_NOT_FOUND) == CELL_NOT_FOUND &&
	       visit_note(call, 2, 0) == 0);
	EXPECT(host_read(call, "atomic", &got) == 1 && got->value == 2);
}

static void too_old(struct cell_call *call)
{
	struct load points[50], *got;

	for (size_t i = 0; i < N(points); i++)
		points[i] = (struct load){ .host = "old" };
	points[17].at = start - 100 * 86400 * SECOND;
	EXPECT(load_write_all(call, points, N(points)) == 0 && load_write(call, points) == 0);
	EXPECT(host_read(call, "old", &got) == N(points));
}

static void overflow(struct cell_call *call)
{
	struct narrower *got;
	size_t n;

	EXPECT(load_write(call, &(struct load){ .value = DBL_MAX }) == 0 &&
	       load_flush(call) == 0);
	EXPECT(narrower_read(call, NULL, &n, &got) == CELL_OUT_OF_RANGE && SAYS("'value'"));
}

static void leases(struct cell_call *call)
{
	struct influx_writer wanted = { .from_us = start }, lease;

	for (int i = 0; i < 999; i++)
		EXPECT(influx_new_writer(call, &wanted, &lease) == 0);
	wanted.from_us = lease.to_us - 1;
	EXPECT(influx_new_writer(call, &wanted, &lease) == CELL_RESOURCE_EXHAUSTED);
	wanted.from_us++;
	EXPECT(influx_new_writer(call, &wanted, &lease) == 0);
}

/* The values from $FIRST to $END, with equal tags, $STEP at a time. */
static void flood(struct cell_call *call)
{
	static struct load points[1000];
	const long step = atol(getenv("STEP"));

	for (long at = atol(getenv("FIRST")); at < atol(getenv("END")); at += step) {
		for (long i = 0; i < step; i++)
			points[i] = (struct load){ .host = "a \"b\", c",
						   .value = (double)(at + i) };
		EXPECT(load_write_all(call, points, (size_t)step) == 0);
	}
}

int main(int, char **argv)
{
	static const struct named_case cases[] = {
		CASE(texts),     CASE(values),   CASE(refusals), CASE(ranges),
		CASE(same_time), CASE(versions), CASE(atomic),   CASE(too_old),
		CASE(flood),     CASE(overflow), CASE(leases),   { 0 }
	};

	start = (cell_time_now() / (3600 * SECOND) - 24) * 3600 * SECOND;
	return cases_run(cases, argv + 1);
}
