#include "libcellhttp/conf.h"

#include <string.h>

#include "arena_fixture.h"
#include "spellings.h"
#include "test.h"

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

static struct http_conf conf;

static int parse(const char *text)
{
	return http_conf_parse(&conf, "http.conf", text, strlen(text), &arena, NULL);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "[http]\naccess-log", SPELLINGS_YES, conf.has_access_log);
	spellings_check(parse, "[http]\naccess-log", SPELLINGS_NO, !conf.has_access_log);
	spellings_check(parse, "[http]\nmax-body", SPELLINGS_2M, conf.body_max == 2 << 20);
	spellings_check(parse, "[http]\nmax-connections", SPELLINGS_50,
			conf.connections_max == 50);
	spellings_check(parse, "[http]\nidle-timeout", SPELLINGS_6S,
			conf.idle_timeout_s == 6);
}
