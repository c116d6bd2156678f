#include <cell/internal/setting.h>
#include <string.h>

#include "arena_fixture.h"
#include "test.h"

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

static struct conf {
	bool is_on;
	uint16_t port;
	unsigned mode, wait_ms;
	uint64_t bytes;
	char code[4];
	const char **names;
	size_t n_names;
} conf;
static struct cell_error err;

static const char *const modes[] = { "slow", "fast", "auto", NULL };

#define AT(member) SETTING_AT(struct conf, member)
static const struct setting rows[] = {
	{ "main", "on", SETTING_BOOL, AT(is_on) },
	{ "main", "port", SETTING_NUMBER, AT(port), .min = 1 },
	{ "main", "mode", SETTING_CHOICE, AT(mode), .choices = modes, .min = 1 },
	{ "main", "wait", SETTING_TIME, AT(wait_ms), .unit_ns = SETTING_MS, .min = 10,
	  .max = 60000 },
	{ "main", "size", SETTING_SIZE, AT(bytes), .min = 1024, .allows_none = true },
	{ "main", "names", SETTING_STRING, SETTING_LIST_AT(struct conf, names, n_names),
	  .list = SETTING_COMMAS },
	{ "more", "code", SETTING_BUFFER, AT(code), .repeat = SETTING_REPEAT_ALWAYS },
	{ 0 },
};

static int parse_as(const char *lines, bool is_portable)
{
	const char *text = cell_arena_printf(&arena, "[main]\n%s", lines);
	struct setting_reader reader = {
		.file = { .path = "f", .err = &err, .is_portable = is_portable },
		.rows = rows,
		.page = "f(5)",
		.target = &conf,
		.arena = &arena,
		.list_max = 4,
	};

	conf = (struct conf){ .bytes = 1 };
	return setting_parse(&reader, text, strlen(text));
}

static int parse(const char *lines)
{
	return parse_as(lines, false);
}

TEST(a_value_fills_only_its_place)
{
	ck_assert_ok(parse("wait = 10.9ms\nmode = Fast\nport = 65535\non = on\nsize = none\n"
			   "[more]\ncode = abc\ncode = de"),
		     &err);
	ck_assert(conf.is_on && conf.port == 65535 && conf.mode == 2);
	ck_assert(conf.wait_ms == 10 && conf.bytes == 0);
	ck_assert_str_eq(conf.code, "de");
}

TEST(a_list_adds_up_and_ends_with_null)
{
	ck_assert_ok(parse("names = a,\"b, c\"\n  d\nnames = e"), &err);
	ck_assert_uint_eq(conf.n_names, 4);
	ck_assert_str_eq(conf.names[1], "b, c");
	ck_assert_ptr_null(conf.names[4]);
}

static const char *const mistakes[][2] = {
	{ "on = yse", "f:2:6: on must be yes or no; did you mean 'yes'?" },
	{ "on = 'no'", "f:2:6: on must be yes or no (the value starts with a quote)" },
	{ "port = 65536", "f:2:8: port must be a number from 1 to 65535" },
	{ "mode = s3cret", "f:2:8: mode must be slow, fast or auto" },
	{ "wait = 5", "f:2:8: wait must be a time from 10ms to 1m; did you mean '5s'?" },
	{ "size = 2\u00a0M", "f:2:8: size must be a size of at least 1K, or none; "
			     "did you mean '2M'? (the value has a no-break space)" },
	{ "on\u00a0= no", "f:2:1: unknown key 'on\u00a0'; it has a no-break space" },
	{ "names = a b c d e", "f:2:17: more than 4 entries" },
	{ "[more]\ncode = abcd", "f:3:8: code: more than 3 bytes" },
	{ "code = a", "f:2:1: 'code' belongs to section [more]" },
	{ "prot = 1", "f:2:1: unknown key 'prot'; did you mean 'port'?" },
	{ "[other]", "f:2:2: unknown section [other]; see f(5)" },
	{ "on = no\non = no", "f:3:1: 'on' is on line 2 already" },
	{ "on = no\n yes", "f:3:2: 'on' takes one value; this line is indented" },
};

TEST(an_error_names_the_place_and_the_rule, .times = COUNT(mistakes))
{
	ck_assert_int_eq(parse(mistakes[_i][0]), CELL_INVALID_ARGUMENT);
	ck_assert_str_eq(err.text, mistakes[_i][1]);
}

TEST(a_portable_file_has_only_what_every_release_reads)
{
	static const char *const lines[] = { "[main]", "port = +1", "size = None",
					     "mode = Fast", "on = TRUE" };

	for (size_t i = 0; i < COUNT(lines); i++) {
		ck_assert_ok(parse(lines[i]), &err);
		ck_assert_int_eq(parse_as(lines[i], true), CELL_INVALID_ARGUMENT);
	}
	ck_assert_has(err.text, "did you mean 'true'?");
}
