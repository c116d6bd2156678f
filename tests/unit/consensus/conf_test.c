#include "consensus/conf.h"

#include <string.h>

#include "spellings.h"
#include "test.h"

#define ETCD "backend = etcd\nendpoints = http://a:1\n"

static struct conf parsed(const char *text)
{
	struct cell_error err = { 0 };
	struct conf conf;

	ck_assert_ok(conf_parse(&conf, text, strlen(text), &err), &err);
	return conf;
}

TEST(has_defaults_without_a_file)
{
	struct conf conf;

	ck_assert_int_eq(conf_load(&conf, "/nonexistent", NULL), 0);
	ck_assert(conf.backend == CONF_RAFT && conf.max_bytes == 0);
	ck_assert(conf.heartbeat_ms == 50 && conf.election_ms == 300);
	ck_assert_uint_eq(conf.etcd.n_endpoints, 0);
}

TEST(reads_a_file_as_windows_saves_it)
{
	struct conf conf = parsed("\xef\xbb\xbf# slow\r\n\r\n\theartbeat=0.1s \r\n"
				  "election-timeout = 1s\r\nmax-size = 2M");

	ck_assert(conf.heartbeat_ms == 100 && conf.election_ms == 1000);
	ck_assert_uint_eq(conf.max_bytes, 2 << 20);
}

TEST(reads_addresses_and_quoted_values)
{
	struct conf conf = parsed("endpoints = https://a.example:1/, https://[::1]:65535\n"
				  "backend = etcd\nuser = u\npassword = ' a=#b '\n");

	ck_assert(conf.etcd.has_tls && conf.etcd.n_endpoints == 2);
	ck_assert_str_eq(conf.etcd.endpoints[0].host, "a.example");
	ck_assert_str_eq(conf.etcd.endpoints[1].host, "::1");
	ck_assert_uint_eq(conf.etcd.endpoints[1].port, 65535);
	ck_assert_str_eq(conf.etcd.password, " a=#b ");
}

TEST(a_comment_ends_every_value_but_the_password)
{
	struct conf conf =
		parsed(ETCD "prefix = /a/ # ours\nuser = u ; me\npassword = a #b\n");

	ck_assert_str_eq(conf.etcd.prefix, "/a/");
	ck_assert_str_eq(conf.etcd.user, "u");
	ck_assert_str_eq(conf.etcd.password, "a #b");
	ck_assert_ptr_nonnull(strstr(conf.warning.text, "consensus.conf:5:14: "));
}

TEST(names_the_line_of_a_mistake_and_no_value)
{
	static const char *const cases[][2] = {
		{ "\nbackend = etcd", ":2:1: backend needs endpoints" },
		{ "# old Mac\rbackend = etcd\r", ":2:1: backend needs endpoints" },
		{ "backend = s3cret", ":1:11: backend must be" },
		{ "endpoints = http://a:1", ":1:1: endpoints needs backend = etcd" },
		{ "endpoints = a:1", "address 1" },
		{ "endpoints = http://a:1 http://a:65536", "address 2" },
		{ "endpoints = http://u:s3cret@a:1", "address 1" },
		{ "endpoints = http://a:1 https://b:1", "all http or all https" },
		{ "heartbeat = 50", "from 1ms to 1m; did you mean '50ms' or '50s'?" },
		{ "heartbeat = 61s", ":1:13: heartbeat must be a time" },
		{ "heartbeat = 200ms", ":1:1: election-timeout must be at least" },
		{ "max-size = 100", ":1:1: max-size must be" },
		{ ETCD "backend = raft", ":3:1: 'backend' is on line 1 already" },
		{ ETCD "max-size = 1G", ":3:1: max-size needs backend = raft" },
		{ ETCD "ca-file = a", ":3:1: ca-file needs https" },
		{ ETCD "password = s3cret", ":3:1: password needs user" },
		{ ETCD "password = 's3cret", ":3:12: the quote is never closed" },
		{ ETCD "password s3cret==", ":3:1: expected 'key = value'" },
		{ ETCD "prefix =", ":3:9: 'prefix' has no value" },
		{ ETCD "prefix = \033[2J", ":3:10: byte 0x1b is not text" },
	};
	struct cell_error err;
	struct conf conf;

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		ck_assert_int_eq(conf_parse(&conf, cases[i][0], strlen(cases[i][0]), &err),
				 CELL_INVALID_ARGUMENT);
		ck_assert_msg(strstr(err.text, cases[i][1]) && !strstr(err.text, "s3cret"),
			      "%s", err.text);
	}
}

static struct conf spelled;

static int parse(const char *text)
{
	return conf_parse(&spelled, text, strlen(text), NULL);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "max-size", SPELLINGS_2M, spelled.max_bytes == 2 << 20);
	spellings_check(parse, "election-timeout", SPELLINGS_6S, spelled.election_ms == 6000);
}
