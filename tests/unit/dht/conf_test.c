#include "help.h"
#include "spellings.h"

#include "dht/conf.h"

#include <cell/internal/file.h>

static struct conf conf;
static struct cell_error err;

static int parse(const char *text)
{
	return conf_parse(&conf, "dht.conf", text, strlen(text), &err);
}

TEST(reads_every_key)
{
	ck_assert_int_eq(parse("[dht]\nlisten = [::]:7511\nbootstrap = 192.0.2.1:1, [::1]:2\n"
			       "  192.0.2.3:3\nserve = no\nmax-size = 2G\nrate = 50\n"
			       "refresh = 1m\nrepublish = 2s\n"),
			 0);
	ck_assert_uint_eq(conf.listen.items[0].port, 7511);
	ck_assert_uint_eq(conf.bootstrap.addresses.n, 3);
	ck_assert(conf.kad.is_client);
	ck_assert_uint_eq(conf.max_bytes, UINT64_C(2) << 30);
	ck_assert_uint_eq(conf.kad.rate, 50);
	ck_assert_uint_eq(conf.kad.refresh_us, 60000000);
	ck_assert_uint_eq(conf.kad.republish_us, 2000000);
}

TEST(takes_names_and_gives_a_default_port)
{
	struct endpoint v4 = endpoint("192.0.2.1:7511"), v6 = endpoint("[::1]:7511");

	ck_assert_int_eq(
		parse("[dht]\nbootstrap = 1st.example.org., two:9 192.0.2.1 ::1 [::1]\n"), 0);
	ck_assert_uint_eq(conf.bootstrap.n_names, 2);
	ck_assert_str_eq(conf.bootstrap.names[0].host, "1st.example.org.");
	ck_assert_uint_eq(conf.bootstrap.names[0].port, 7511);
	ck_assert_str_eq(conf.bootstrap.names[1].host, "two");
	ck_assert_uint_eq(conf.bootstrap.names[1].port, 9);
	ck_assert(endpoint_is_equal(&conf.bootstrap.addresses.items[0], &v4));
	ck_assert(endpoint_is_equal(&conf.bootstrap.addresses.items[1], &v6));
	ck_assert(endpoint_is_equal(&conf.bootstrap.addresses.items[2], &v6));
}

TEST(reads_a_joined_file_with_names)
{
	char text[CONF_TEXT_MAX];

	ck_assert_int_gt(file_read("tests/formats/dht-2/joined", text, sizeof text), 0);
	ck_assert_int_eq(parse(text), 0);
	ck_assert_uint_eq(conf.bootstrap.addresses.n, 1);
	ck_assert_str_eq(conf.bootstrap.names[0].host, "one.example.org");
	ck_assert_uint_eq(conf.peers.n, 1);
}

static const char *const mistakes[][2] = {
	{ "[dht]\nbootstarp = x\n",
	  "dht.conf:2:1: unknown key 'bootstarp'; did you mean 'bootstrap'?" },
	{ "[dht]\nbootstrap = 192.0.2.1:1 host:0\n",
	  "dht.conf:2:25: bootstrap: 'host:0' is not an address" },
	{ "[dht]\nbootstrap = 192.0.2.300\n", "'192.0.2.300' is not an address" },
	{ "[dht]\nbootstrap = udp://host\n", "'udp://host' is not an address" },
	{ "[dht]\nbootstrap = a b c d e f g h i j k l m n o ::1 q\n",
	  "at most 16 addresses" },
	{ "[dht]\nbootstrap = 0.0.0.0:1\n",
	  "dht.conf:2:13: bootstrap: 0.0.0.0:1 cannot be a node" },
	{ "[dht]\nlisten = [::]:1 [::]:2\n", "dht.conf:2:17: listen: at most 1 address" },
	{ "[dht]\nrate = 0\n", "dht.conf:2:8: rate must be" },
	{ "[dht]\nrefresh = 10\n", "dht.conf:2:11: refresh must be a time" },
	{ "[dht]\nserve = no\nserve = no\n", "dht.conf:3:1: 'serve' is on line 2 already" },
	{ "[node]\n", "unknown section [node]" },
	{ "rate = 50\n", "dht.conf:1:1: " },
};

TEST(names_the_place_of_a_mistake, .times = sizeof mistakes / sizeof *mistakes)
{
	ck_assert_int_eq(parse(mistakes[_i][0]), CELL_INVALID_ARGUMENT);
	ck_assert_msg(strstr(err.text, mistakes[_i][1]), "%s", err.text);
}

TEST(reads_the_longest_text_that_it_prints)
{
	struct endpoint at = endpoint("[2001:db8:ffff:ffff:ffff:ffff:ffff:ffff]:65535");
	struct conf full = { .listen = { { at }, 1 } };
	char text[CONF_TEXT_MAX];

	for (unsigned i = 0; i < CONF_BOOTSTRAP_MAX; i++) {
		memset(full.bootstrap.names[i].host, 'x', CONF_HOST_SIZE - 1);
		full.bootstrap.names[full.bootstrap.n_names++].port = 65535;
	}
	while (full.peers.n < CONF_PEERS_MAX)
		full.peers.items[full.peers.n++] = at;
	conf_print(text, &full);
	ck_assert_int_eq(parse(text), 0);
	ck_assert_mem_eq(&conf.bootstrap, &full.bootstrap, sizeof conf.bootstrap);
	ck_assert_mem_eq(&conf.peers, &full.peers, sizeof conf.peers);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "[dht]\nserve", SPELLINGS_YES, !conf.kad.is_client);
	spellings_check(parse, "[dht]\nserve", SPELLINGS_NO, conf.kad.is_client);
	spellings_check(parse, "[dht]\nrate", SPELLINGS_50, conf.kad.rate == 50);
	spellings_check(parse, "[dht]\nmax-size", SPELLINGS_2M, conf.max_bytes == 2 << 20);
	spellings_check(parse, "[dht]\nrefresh", SPELLINGS_6S,
			conf.kad.refresh_us == 6000000);
}
