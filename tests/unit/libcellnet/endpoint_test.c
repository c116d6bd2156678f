#include "test.h"

#include <cell/internal/address.h>

static struct endpoint endpoint(const char *text)
{
	struct endpoint at;

	ck_assert_int_eq(endpoint_parse(&at, text, NULL), 0);
	return at;
}

static enum endpoint_scope scope(const char *text)
{
	struct endpoint at = endpoint(text);

	return endpoint_scope(&at);
}

static uint64_t network(const char *text)
{
	struct endpoint at = endpoint(text);

	return endpoint_network(&at);
}

TEST(knows_how_far_an_address_is_of_use)
{
	ck_assert_int_eq(scope("127.9.0.1:1"), ENDPOINT_LOOPBACK);
	ck_assert_int_eq(scope("[::1]:1"), ENDPOINT_LOOPBACK);
	ck_assert_int_eq(scope("[::ffff:127.0.0.1]:1"), ENDPOINT_LOOPBACK);
	ck_assert_int_eq(scope("10.1.2.3:1"), ENDPOINT_PRIVATE);
	ck_assert_int_eq(scope("172.31.0.1:1"), ENDPOINT_PRIVATE);
	ck_assert_int_eq(scope("192.168.0.1:1"), ENDPOINT_PRIVATE);
	ck_assert_int_eq(scope("100.127.0.1:1"), ENDPOINT_PRIVATE);
	ck_assert_int_eq(scope("[fd00::1]:1"), ENDPOINT_PRIVATE);
	ck_assert_int_eq(scope("172.32.0.1:1"), ENDPOINT_PUBLIC);
	ck_assert_int_eq(scope("100.128.0.1:1"), ENDPOINT_PUBLIC);
	ck_assert_int_eq(scope("[2001:db8::1]:1"), ENDPOINT_PUBLIC);
}

static const char *const unusable[] = { "192.0.2.1:0", "0.0.0.0:1",   "169.254.1.1:1",
					"224.0.0.1:1", "[::]:1",      "255.255.255.255:1",
					"[fe80::1]:1", "[ff02::1]:1", "192.0.2.1",
					"host:1" };

TEST(refuses_what_cannot_be_a_node, .times = sizeof unusable / sizeof *unusable)
{
	struct cell_error err;
	struct endpoint at;

	ck_assert_int_eq(endpoint_parse_peer(&at, unusable[_i], &err), CELL_INVALID_ARGUMENT);
	ck_assert_ptr_nonnull(strstr(err.text, unusable[_i]));
}

TEST(a_network_is_a_24_or_a_48)
{
	ck_assert_uint_eq(network("192.0.2.1:1"), network("192.0.2.200:2"));
	ck_assert_uint_ne(network("192.0.2.1:1"), network("192.0.3.1:1"));
	ck_assert_uint_eq(network("[2001:db8:1:1::1]:1"), network("[2001:db8:1:ffff::2]:1"));
	ck_assert_uint_ne(network("[2001:db8:1::1]:1"), network("[2001:db8:2::1]:1"));
	ck_assert_uint_ne(network("127.0.1.1:1"), 0);
	ck_assert_uint_eq(network("127.0.0.1:1") | network("10.0.0.1:1") | network("[::1]:1"),
			  0);
}
