#include "gateway/store_text.h"

#include "spellings.h"
#include "test.h"

#include <stdio.h>
#include <stdlib.h>

#define KEY "ed25519:AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8"

static struct store_settings settings;
static struct cell_error err;

/* Reads the sample of that version, and claims that it is written the same again. */
static void sample_read(int version)
{
	const char *top = getenv("CELL_TOP");
	char path[4096], text[1024] = "", *again;
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/tests/fuzz/corpus/gateway_conf_fuzz/version-%d",
		       top ? top : ".", version);
	file = fopen(path, "re");
	ck_assert_msg(file, "%s cannot be read", path);
	ck_assert_uint_gt(fread(text, 1, sizeof text - 1, file), 0);
	(void)fclose(file);
	ck_assert_ok(store_parse_settings(&settings, "gateway.conf", text, &err), &err);
	again = store_print_settings(&settings);
	ck_assert_str_eq(again, text);
	free(again);
}

TEST(a_file_of_version_1_stays_one)
{
	sample_read(1);
	ck_assert_uint_eq(settings.nat.n_rendezvous, 0);
	ck_assert_int_eq(nat_options_effective(&settings.nat.options).relay, NAT_NOBODY);
}

TEST(a_file_of_version_3_has_a_dns_name)
{
	sample_read(3);
	ck_assert_str_eq(settings.dns_name, "one.example.org:7411");
}

TEST(a_file_of_version_2_is_read)
{
	sample_read(2);
	ck_assert_str_eq(settings.nat.rendezvous[0].address, "203.0.113.5:7411");
	ck_assert_uint_eq(settings.nat.rendezvous[0].key[31], 31);
	ck_assert_uint_eq(settings.nat.options.keep_alive_ms, 10000);
	ck_assert_int_eq(settings.nat.options.introduce, NAT_ANYONE);
	ck_assert_int_eq(settings.nat.options.relay, NAT_MEMBERS);
	ck_assert_uint_eq(settings.nat.options.relay_rate, 65536);
	ck_assert_uint_eq(settings.nat.options.relay_circuits, 8);
}

static const char *const wrong[][2] = {
	{ "\nrelay = yes", "gateway.conf:2:9: relay must be nobody, members or anyone" },
	{ "introduce =", "introduce must be" },
	{ "keep-alive = 0s", "keep-alive must be" },
	{ "keep-alive = 1m", "keep-alive must be" },
	{ "relay-rate = 1K", "relay-rate must be" },
	{ "relay-circuits = 0", "relay-circuits must be" },
	{ "rendezvous = hub 10.0.0.1:1", "'hub' is not a key" },
	{ "rendezvous = " KEY "x 10.0.0.1:1", "is not a key" },
	{ "rendezvous = " KEY, "expected KEY ADDRESS: '' is not an address" },
	{ "rendezvous = " KEY " 0.0.0.0:7411", "not an address that other nodes can use" },
	{ "rendezvous = " KEY " [fe80::1%lo]:7411",
	  "not an address that other nodes can use" },
};

TEST(a_wrong_line_is_named, .times = sizeof wrong / sizeof *wrong)
{
	ck_assert_int_eq(store_parse_settings(&settings, "gateway.conf", wrong[_i][0], &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_has(err.text, wrong[_i][1]);
}

TEST(two_rendezvous_take_the_last_places_of_a_valid_address_list)
{
	static const uint8_t keys[3][IDENTITY_KEY_SIZE] = { { 1 }, { 2 }, { 3 } };
	struct roster_addresses list = { 3, { "10.0.0.1:1", "10.0.0.2:1", "10.0.0.3:1" } };

	ck_assert_int_eq(nat_settings_add(&settings.nat, keys[0], "10.1.1.1:1", &err), 0);
	ck_assert_int_eq(nat_settings_add(&settings.nat, keys[1], "[2001:db8::5]:2", &err),
			 0);
	ck_assert_int_eq(nat_settings_add(&settings.nat, keys[0], "10.1.1.1:3", &err), 0);
	ck_assert_int_eq(nat_settings_add(&settings.nat, keys[2], "10.1.1.1:4", &err),
			 CELL_RESOURCE_EXHAUSTED);
	nat_settings_advertise(&settings.nat, &list);
	ck_assert(roster_addresses_are_valid(&list));
	ck_assert_str_eq(list.at[1], "10.0.0.2:1");
	ck_assert_str_eq(list.at[2], "via:10.1.1.1:3");
	ck_assert_str_eq(list.at[3], "via:[2001:db8::5]:2");

	ck_assert(nat_settings_remove(&settings.nat, keys[0]));
	ck_assert(!nat_settings_remove(&settings.nat, keys[0]));
	ck_assert_str_eq(settings.nat.rendezvous[0].address, "[2001:db8::5]:2");
}

static int parse(const char *text)
{
	return store_parse_settings(&settings, "gateway.conf", text, &err);
}

TEST(takes_the_common_spellings)
{
	spellings_check(parse, "discoverable", SPELLINGS_YES, settings.is_discoverable);
	spellings_check(parse, "discoverable", SPELLINGS_NO, !settings.is_discoverable);
	spellings_check(parse, "relay-rate", SPELLINGS_2M,
			settings.nat.options.relay_rate == 2 << 20);
	spellings_check(parse, "keep-alive", SPELLINGS_6S,
			settings.nat.options.keep_alive_ms == 6000);
}
