/* The texts that go to InfluxDB, and answers that no healthy server gives. */
#include "influx/protocol.h"

#include "test.h"

#include <string.h>

static const struct influx_tag tags[] = { { .name = "host", .value = "a b,c=\"d'" },
					  { .name = "rack", .value = "" } };
static const struct influx_field fields[] = {
	{ .name = "n", .kind = INFLUX_KIND_INTEGER, .integer = -3, .text = "" },
	{ .name = "s", .kind = INFLUX_KIND_STRING, .text = "\"\\" },
};
static const struct influx_point point = {
	.time_ns = 7, .n_tags = 2, .tags = tags, .n_fields = 2, .fields = fields
};

TEST(escapes_texts_and_leaves_out_empty_tags)
{
	struct cell_arena arena = { 0 };
	struct strbuf out = strbuf_new(&arena);

	protocol_put_lines(&out, &(struct influx_batch){ .measurement = "load",
							 .n_points = 1,
							 .points = &point });
	ck_assert_str_eq(out.text, "load,host=a\\ b\\,c\\=\"d' n=-3i,s=\"\\\"\\\\\" 7\n");
	cell_arena_deinit(&arena);
}

#define SERIES(members) "{\"results\": [{\"series\": [{" members "}]}]}"

TEST(takes_no_bad_answer_for_an_empty_one)
{
	static const char *const cases[][2] = {
		{ "<html>", "does not answer as" },
		{ "{\"results\": [{\"error\": \"busy\"}]}", "busy" },
		{ SERIES("\"values\": [], \"partial\": true"), "max-row-limit" },
		{ SERIES("\"values\": [[\"noon\"]]"), "without a time" },
		{ SERIES("\"values\": [[1, null, null, 0.5, null]]"),
		  "'n' with another type" },
	};
	const struct influx_query query = { .shape = &point, .limit = 5 };
	struct cell_arena arena = { 0 };
	struct cell_error err;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		const struct cell_bytes body = { .at = (const uint8_t *)cases[i][0],
						 .len = strlen(cases[i][0]) };

		ck_assert_int_eq(protocol_read_result(body, &query, &arena,
						      &(struct result){ 0 }, &err),
				 CELL_FAILED_PRECONDITION);
		ck_assert_msg(strstr(err.text, cases[i][1]), "%s", err.text);
	}
	cell_arena_deinit(&arena);
}
