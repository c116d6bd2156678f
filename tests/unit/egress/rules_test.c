/* The rules as pure functions. Nothing here opens a socket or looks up a name. */
#include "egress/rules.h"

#include "test.h"

#include <cell/internal/manifest.h>
#include <stdio.h>

#define EACH(text, ...)                                                                      \
	for (const char *const *at = (const char *const[]){ __VA_ARGS__, NULL }, *text;      \
	     (text = *at); at++)
#define RULES(...)                                                                           \
	(&(struct rules){ .words = (const char *const[]){ __VA_ARGS__ },                     \
			  .n = sizeof(const char *[]){ __VA_ARGS__ } / sizeof(char *) })

static const struct host_rule *server_of(const char *text)
{
	static struct host_rule server;

	ck_assert_msg(!host_rule_parse(&server, text), "%s", text);
	return &server;
}

static bool has_server(const struct rules *rules, const char *text)
{
	return rules_access(rules, server_of(text)) != ACCESS_DENIED;
}

static bool has_address(const struct rules *rules, const char *text, const char *server)
{
	uint8_t address[16];

	ck_assert_msg(host_address_parse(address, text), "%s", text);
	return rules_allow_address(rules, server_of(server), address);
}

TEST(a_word_names_one_scheme_host_and_port)
{
	const struct rules *rules = RULES("API.example.org", "*.cdn.example.org:8443",
					  "http://[fd00::5]", "10.0.0.0/8");

	EACH(text, "api.example.org:443", "https://api.example.org",
	     "a.b.cdn.example.org:8443", "http://[FD00:0::5]:80")
	ck_assert_msg(has_server(rules, text), "%s", text);
	EACH(text, "http://api.example.org:443", "api.example.org:444", "a.api.example.org",
	     "api.example.org.example.net", "cdn.example.org:8443", "acdn.example.org:8443",
	     "*.a.cdn.example.org:8443", "http://[fd00::6]", "10.0.0.1")
	ck_assert_msg(!has_server(rules, text), "%s", text);
}

TEST(special_addresses_are_not_public)
{
	const struct rules *rules = RULES("*");

	EACH(text, "0.0.0.0", "10.255.255.255", "100.64.0.0", "127.0.0.1", "169.254.0.1",
	     "172.16.0.0", "172.31.255.255", "192.168.1.1", "198.19.0.1", "224.0.0.1",
	     "255.255.255.255", "::", "::1", "::ffff:127.0.0.1", "::10.0.0.1", "fe80::1",
	     "fd00::1", "ff02::1", "64:ff9b::10.0.0.1", "2002:a00:1::", "2001::1")
	ck_assert_msg(!has_address(rules, text, "a.org"), "%s", text);
	EACH(text, "11.0.0.0", "100.128.0.0", "172.15.255.255", "172.32.0.0",
	     "223.255.255.255", "64:ff9b::11.0.0.1", "2001:200::1", "2a00::1")
	ck_assert_msg(has_address(rules, text, "a.org"), "%s", text);
}

TEST(a_range_or_a_listed_address_opens_only_itself)
{
	const struct rules *rules = RULES("10.1.0.0/17", "http://192.168.0.5:8080",
					  "fd00::/8", "a.org", "a.org:8080");

	ck_assert(has_address(rules, "10.1.127.255", "a.org"));
	ck_assert(!has_address(rules, "10.1.128.0", "a.org"));
	ck_assert(has_address(rules, "fdff::1", "a.org"));
	ck_assert(has_address(rules, "::ffff:192.168.0.5", "a.org:8080"));
	ck_assert(!has_address(rules, "192.168.0.5", "a.org"));
	ck_assert(!has_address(rules, "::", "a.org"));
}

TEST(a_star_alone_has_all_ports_and_both_schemes)
{
	EACH(text, "http://a.org", "a.org:8443", "http://[2a00::1]:81")
	{
		ck_assert_int_eq(rules_access(RULES("*"), server_of(text)), ACCESS_IF_PUBLIC);
		ck_assert(!has_server(RULES("https://*"), text));
	}
	ck_assert(has_server(RULES("https://*"), "a.org"));
	ck_assert(!has_server(RULES("*"), "*.org"));
}

TEST(listed_addresses_do_not_count_for_a_star)
{
	const struct rules *rules = RULES("*", "inner.org", "10.0.0.0/8", "192.168.0.5");

	ck_assert(has_address(rules, "10.0.0.1", "inner.org"));
	EACH(text, "a.org", "inner.org:22", "10.0.0.1")
	ck_assert_msg(!has_address(rules, "10.0.0.1", text), "%s", text);
	ck_assert(!has_address(rules, "192.168.0.5", "a.org"));
}

TEST(this_machine_and_direct_hosts_need_no_proxy)
{
	const char *const words[] = { "*.inner.org", "10.0.0.0/8" };

	EACH(text, "localhost:1", "127.0.0.2", "[::1]", "http://a.inner.org:81", "10.0.0.1")
	ck_assert_msg(server_is_direct(server_of(text), words, 2), "%s", text);
	EACH(text, "inner.org", "localhost.org", "11.0.0.1")
	ck_assert_msg(!server_is_direct(server_of(text), words, 2), "%s", text);
}

TEST(a_manifest_refuses_a_wrong_word)
{
	EACH(text, "**", "*:0", "*/8", "*.", "a..org", ".org", "a.org.", "a.org/v1",
	     "https://a.org/", "ftp://a.org", "a.org:0", "a.org:65536", "a.org:", "::1",
	     "[::1", "127.1", "10.0.0.0/33", "http://10.0.0.0/8", "me@a.org", "a.*.org")
	{
		struct cell_manifest *manifest;
		struct cell_error err;
		char file[99];
		int len = snprintf(file, sizeof file, "[sandbox]\nhosts = a.org %s\n", text);

		ck_assert_msg(cell_manifest_parse(&manifest, file, (size_t)len, "a.cell",
						  &err) < 0,
			      "%s", text);
		ck_assert_msg(strstr(err.text, "a.cell:2:15: hosts: "), "%s", err.text);
	}
}

static int check(const char *method, const char *path, const char *name, const char *value)
{
	return request_check(
		&(struct egress_request){ .method = method,
					  .path = path,
					  .n_headers = 1,
					  .headers = &(struct egress_header){ name, value } },
		NULL);
}

TEST(a_request_cannot_change_its_host_or_split_a_line)
{
	ck_assert_int_eq(check("PROPFIND", "", "X-Key", "a b"), 0);
	EACH(text, "connect", "GET / HTTP/1.1")
	ck_assert_int_eq(check(text, "/", "a", ""), CELL_INVALID_ARGUMENT);
	EACH(text, ".example.net", "@example.net", ":1")
	ck_assert_int_eq(check("GET", text, "a", ""), CELL_INVALID_ARGUMENT);
	EACH(text, "", "a:b", "a\n", "HOST", "Content-Length")
	ck_assert_int_eq(check("GET", "/", text, ""), CELL_INVALID_ARGUMENT);
	EACH(text, "a\rb", "a\nb")
	ck_assert_int_eq(check("GET", "/", "a", text), CELL_INVALID_ARGUMENT);
}

static bool may_dial(const struct rules *rules, const char *text, const char *ip)
{
	struct host_rule server;
	uint8_t address[16];

	ck_assert_msg(!host_rule_parse_any(&server, text), "%s", text);
	ck_assert(host_address_parse(address, ip));
	return rules_access(rules, &server) != ACCESS_DENIED &&
	       rules_allow_address(rules, &server, address);
}

TEST(only_a_name_with_tcp_may_have_a_private_address)
{
	const struct rules *rules =
		RULES("tcp://db.internal:5432", "tcp://*.example.org:25", "api.internal", "*");

	EACH(ip, "10.0.0.5", "192.168.1.1", "fd12::1", "11.0.0.1")
	ck_assert_msg(may_dial(rules, "tcp://db.internal:5432", ip), "%s", ip);
	EACH(ip, "127.0.0.1", "169.254.1.1", "fd00:ec2::1", "::1")
	ck_assert_msg(!may_dial(rules, "tcp://db.internal:5432", ip), "%s", ip);
	ck_assert(!may_dial(rules, "tcp://mail.example.org:25", "10.0.0.5"));
	ck_assert(!may_dial(rules, "tcp://api.internal:443", "10.0.0.5"));
	ck_assert(may_dial(rules, "tcp://example.net:443", "11.0.0.1"));
	ck_assert(!may_dial(rules, "tcp://example.net:25", "11.0.0.1"));
	ck_assert(!has_server(RULES("tcp://db.internal:5432"), "db.internal:5432"));
	ck_assert(!has_address(rules, "10.0.0.5", "db.internal:5432"));
}
