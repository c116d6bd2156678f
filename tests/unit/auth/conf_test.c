#include "spellings.h"
#include "test.h"

#include "auth/conf.h"

#include "arena_fixture.h"

static struct conf conf;
static struct cell_error why;

static int parse(const char *text)
{
	return conf_parse(&conf, &arena, "auth.conf", text, strlen(text), &why);
}

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

TEST(reads_every_key)
{
	ck_assert_int_eq(
		parse("[auth]\ntables = raft\nissuer = https://example.org\n"
		      "audience = shop\ntoken-life = 1h\nticket-life = 2s\ntrust = 1s\n"
		      "hashers = 3\nhash-queue = 0\n"),
		0);
	ck_assert_int_eq(conf.tables, CONF_TABLES_RAFT);
	ck_assert_str_eq(conf.issuer, "https://example.org");
	ck_assert_str_eq(conf.audience, "shop");
	ck_assert_uint_eq(conf.token_life_ms, 3600000);
	ck_assert_uint_eq(conf.ticket_life_ms, 2000);
	ck_assert_uint_eq(conf.trust_ms, 1000);
	ck_assert_uint_eq(conf.hashers, 3);
	ck_assert_uint_eq(conf.hash_queue, 0);
}

TEST(lets_a_cell_give_only_its_own_grants)
{
	ck_assert_int_eq(parse("[issue]\nshop = editor, a:read\n  a:write\nblog = admin\n"),
			 0);
	ck_assert(conf_lets_grant(&conf, "shop", "editor"));
	ck_assert(conf_lets_grant(&conf, "shop", "a:write"));
	ck_assert(!conf_lets_grant(&conf, "shop", "admin"));
	ck_assert(!conf_lets_grant(&conf, "shop", "edit"));
	ck_assert(!conf_lets_grant(&conf, "shop", ""));
}

static const char *const mistakes[][2] = {
	{ "[auth]\nticket-life = 6m\n", "2:15: ticket-life must be a time from 1s to 5m" },
	{ "[auth]\ntrust = 61s\n", "trust must be" },
	{ "[auth]\ntoken-life = 60\n", "token-life must be" },
	{ "[auth]\nhashers = 0\n", "hashers must be" },
	{ "[auth]\nhashers = -1\n", "hashers must be" },
	{ "[auth]\ntables = gossip\n", "tables must be auto, local, raft" },
	{ "[auth]\ntrust = 1s\ntrust = 2s\n", "is on line 2 already" },
	{ "[auth]\ntabels = raft\n", "'tables'" },
	{ "[users]\n", "unknown section" },
};

TEST(names_a_mistake, .times = sizeof mistakes / sizeof *mistakes)
{
	ck_assert_int_eq(parse(mistakes[_i][0]), CELL_INVALID_ARGUMENT);
	ck_assert_msg(strstr(why.text, mistakes[_i][1]), "%s", why.text);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "[auth]\nhashers", SPELLINGS_50, conf.hashers == 50);
	spellings_check(parse, "[auth]\ntrust", SPELLINGS_6S, conf.trust_ms == 6000);
}
