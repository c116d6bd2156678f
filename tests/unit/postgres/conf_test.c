#include "postgres/pg/conf.h"

#include <stdio.h>
#include <string.h>

#include "spellings.h"
#include "test.h"

static struct conf conf;
static struct cell_error err;

static int parse(const char *text)
{
	err.text[0] = '\0';
	return conf_parse(&conf, "pg", text, strlen(text), &err);
}

TEST(reads_words_and_our_own_settings)
{
	ck_assert_int_eq(parse("# a comment\n\n host = db.example\npassword = 'two  words'\n"
			       "pool=3\nwait = 500\nsslmode=\n"),
			 0);
	ck_assert_uint_eq(conf.n_words, 3);
	ck_assert_str_eq(conf.words[0].key, "host");
	ck_assert_str_eq(conf.words[0].value, "db.example");
	ck_assert_str_eq(conf.words[1].value, "two  words");
	ck_assert_str_eq(conf.words[2].value, "");
	ck_assert_uint_eq(conf.words[1].line, 4);
	ck_assert(conf.has_password);
	ck_assert_uint_eq(conf.pool, 3);
	ck_assert_uint_eq(conf.wait_ms, 500);

	ck_assert_int_eq(parse("port = 1 # new\npassword = \"a ;b #c\n"), 0);
	ck_assert_str_eq(conf.words[0].value, "1");
	ck_assert_str_eq(conf.words[1].value, "\"a ;b #c");
	ck_assert_has(conf.warning.text, "pg:2:15: this ';' is part of 'password'");
}

TEST(an_empty_file_has_the_defaults)
{
	ck_assert_int_eq(parse(""), 0);
	ck_assert_uint_eq(conf.pool, CONF_POOL_DEFAULT);
	ck_assert_uint_eq(conf.wait_ms, CONF_WAIT_DEFAULT);
	ck_assert(!conf.has_password);
}

TEST(refuses_by_line_and_tells_no_value)
{
	static const struct {
		const char *text, *says;
	} wrong[] = {
		{ "host", "pg:1:1: expected 'key = value'" },
		{ "\npool = 0", "pg:2:8: pool must be a number from 1 to 200" },
		{ "pool = 9x", "pg:1:8: pool" },
		{ "wait = -5", "pg:1:8: wait" },
		{ "pause = 0", "pg:1:9: pause must be a number from 1 to 604800" },
		{ "password = 'open", "pg:1:12: the quote is never closed" },
		{ "host = a\nhost = b", "pg:2:1: 'host' is on line 1 already" },
	};

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
		ck_assert_int_eq(parse(wrong[i].text), CELL_INVALID_ARGUMENT);
		ck_assert_has(err.text, wrong[i].says);
		ck_assert_ptr_null(strstr(err.text, "open"));
	}
	ck_assert_int_eq(conf_parse(&conf, "pg", "a=\0b", 4, &err), CELL_INVALID_ARGUMENT);
}

TEST(has_limits)
{
	static char text[CONF_TEXT_MAX + 1];
	size_t len = 0;

	memset(text, '#', sizeof text);
	ck_assert_int_eq(conf_parse(&conf, "pg", text, sizeof text, &err),
			 CELL_INVALID_ARGUMENT);
	for (int i = 0; i <= CONF_WORDS_MAX; i++)
		len += (size_t)sprintf(text + len, "k%d = v\n", i);
	ck_assert_int_eq(conf_parse(&conf, "pg", text, len, &err), CELL_INVALID_ARGUMENT);
}

static size_t hosts(struct conf_host *ret, const char *names, const char *addresses,
		    const char *ports)
{
	size_t n = 0;

	return conf_hosts(ret, &n, names, addresses, ports, &err) ? 0 : n;
}

TEST(takes_hosts_apart_as_libpq_has_them)
{
	struct conf_host all[CONF_HOSTS_MAX];

	ck_assert_uint_eq(hosts(all, "", "", ""), 1);
	ck_assert_str_eq(all[0].name, "");
	ck_assert_uint_eq(hosts(all, "a,,b", "", "5432"), 3);
	ck_assert_str_eq(all[1].name, "");
	ck_assert_str_eq(all[2].name, "b");
	ck_assert_str_eq(all[2].port, "5432");
	ck_assert_uint_eq(hosts(all, "a,b", "10.0.0.1,::1", "1,2"), 2);
	ck_assert_str_eq(all[1].address, "::1");
	ck_assert_str_eq(all[1].port, "2");
	ck_assert_uint_eq(hosts(all, "", "10.0.0.1,10.0.0.2", ""), 2);
	ck_assert_str_eq(all[1].address, "10.0.0.2");
	ck_assert_uint_eq(hosts(all, "a,b", "10.0.0.1", ""), 0);
	ck_assert_str_eq(err.text, "host has 2 names, hostaddr 1 addresses");
	ck_assert_uint_eq(hosts(all, "a,b,c", "", "1,2"), 0);
	ck_assert_uint_eq(hosts(all, ",,,,,,,,,,,,,,,,", "", ""), 0);
	ck_assert_uint_eq(hosts(all, "a", "", "123456789"), 0);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "pool", SPELLINGS_50, conf.pool == 50);
}

TEST(a_replica_inherits_all_but_the_address)
{
	static const char text[] =
		"replica.eu.port = 2\nhost = a\nhostaddr = ::1\nport = 1\nuser = u\n"
		"replica.eu.host = b\nreplica.eu.2.user = v\nreplica.eu.2.password = p\n";

	ck_assert_int_eq(parse(text), 0);
	ck_assert(conf.has_password);
	ck_assert_int_eq(conf_select(&conf, "eu", &err), 0);
	ck_assert_str_eq(conf_word(&conf, "host"), "b");
	ck_assert_str_eq(conf_word(&conf, "port"), "2");
	ck_assert_str_eq(conf_word(&conf, "user"), "u");
	ck_assert_ptr_null(conf_word(&conf, "hostaddr"));
	ck_assert_int_eq(parse(text), 0);
	ck_assert_int_eq(conf_select(&conf, NULL, &err), 0);
	ck_assert_uint_eq(conf.n_words, 4);
	ck_assert_int_eq(parse(text), 0);
	ck_assert_int_eq(conf_select(&conf, "e", &err), CELL_FAILED_PRECONDITION);
}
