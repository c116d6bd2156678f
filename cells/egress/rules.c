#include "rules.h"

#include <cell/internal/text.h>
#include <strings.h>

#define WORDS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static bool is_within(const uint8_t address[16], const char *const *ranges)
{
	struct host_rule range;

	for (; *ranges; ranges++)
		if (!host_rule_parse(&range, *ranges) && host_rule_has_address(&range, address))
			return true;
	return false;
}

/* By IANA's registries of special addresses. At 168.63.129.16, Azure's host serves its guest.
 */
static bool is_public(const uint8_t address[16])
{
	uint8_t v4[16] = { [10] = 0xff, 0xff };

	/* NAT64 leads to the IPv4 address at the end. */
	if (!is_within(address, WORDS("0.0.0.0/0", "64:ff9b::/96")))
		return is_within(address, WORDS("2000::/3")) &&
		       !is_within(address, WORDS("2001::/23", "2001:db8::/32", "2002::/16",
						 "3fff::/20"));
	memcpy(v4 + 12, address + 12, 4);
	return !is_within(v4, WORDS("0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8",
				    "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24",
				    "192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16",
				    "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24",
				    "224.0.0.0/3", "168.63.129.16/32"));
}

static bool rule_has_port(const struct host_rule *rule, const struct host_rule *server)
{
	/* A connection may carry any protocol, so a star alone gives it only the web's ports. */
	if (rule->kind == HOST_RULE_ANY && !rule->port)
		return !server->is_tcp || server->port == 80 || server->port == 443;
	if (rule->port != server->port)
		return false;
	return server->is_tcp || (!rule->is_tcp && rule->is_plain == server->is_plain);
}

enum access rules_access(const struct rules *rules, const struct host_rule *server)
{
	enum access access = ACCESS_DENIED;
	struct host_rule rule;

	if (server->kind != HOST_RULE_NAME && server->kind != HOST_RULE_ADDRESS)
		return ACCESS_DENIED;
	if (rules->allow_all)
		return ACCESS_LISTED;
	for (size_t i = 0; i < rules->n; i++) {
		if (host_rule_parse_any(&rule, rules->words[i]) || !rule_has_port(&rule, server))
			continue;
		if (rule.kind == HOST_RULE_ANY)
			access = ACCESS_IF_PUBLIC;
		else if (host_rule_has_host(&rule, server))
			return ACCESS_LISTED;
	}
	return access;
}

/* The networks of one's own servers, without the metadata services of AWS and Alibaba. */
static bool is_private(const uint8_t address[16])
{
	return is_within(address, WORDS("10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12",
					"192.168.0.0/16", "fc00::/7")) &&
	       !is_within(address, WORDS("fd00:ec2::/32", "100.100.100.200/32"));
}

/* Whether RULE lets the listed SERVER have ADDRESS, which is not public. */
static bool rule_allows_address(const struct host_rule *rule, const struct host_rule *server,
				const uint8_t address[16])
{
	if (rule->kind == HOST_RULE_RANGE)
		return host_rule_has_address(rule, address);
	if (rule->port != server->port || (rule->is_tcp && !server->is_tcp))
		return false;
	if (rule->kind == HOST_RULE_ADDRESS)
		return host_rule_has_address(rule, address);
	if (!rule->is_tcp || rule->kind != HOST_RULE_NAME || !host_rule_has_host(rule, server))
		return false;
	if (strcmp(rule->name, "localhost") == 0)
		return is_within(address, WORDS("127.0.0.0/8", "::1/128"));
	return is_private(address);
}

bool rules_allow_address(const struct rules *rules, const struct host_rule *server,
			 const uint8_t address[16])
{
	struct host_rule rule;

	if (rules->allow_all || is_public(address))
		return true;
	if (rules_access(rules, server) != ACCESS_LISTED)
		return false;
	for (size_t i = 0; i < rules->n; i++)
		if (!host_rule_parse_any(&rule, rules->words[i]) &&
		    rule_allows_address(&rule, server, address))
			return true;
	return false;
}

static bool words_have_host(const char *const *words, size_t n,
			    const struct host_rule *server)
{
	struct host_rule rule;

	for (size_t i = 0; i < n; i++)
		if (!host_rule_parse(&rule, words[i]) && host_rule_has_host(&rule, server))
			return true;
	return false;
}

bool server_is_direct(const struct host_rule *server, const char *const *words, size_t n)
{
	const char *const *own = WORDS("localhost", "*.localhost", "127.0.0.0/8", "[::1]");

	return words_have_host(own, strings_count(own), server) ||
	       words_have_host(words, n, server);
}

static bool is_among(const char *name, const char *const *names)
{
	while (*names && strcasecmp(*names, name) != 0)
		names++;
	return *names;
}

int request_check(const struct egress_request *request, struct cell_error *err)
{
	if (request->method[token_len(request->method)] ||
	    is_among(request->method, WORDS("connect")))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the method must be one word, and not CONNECT");
	if (!strchr("/?", *request->path))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "the path must begin with / or ?");
	for (size_t i = 0; i < request->n_headers; i++) {
		const char *name = request->headers[i].name;

		if (!*name || name[token_len(name)])
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the name of header %zu must be one word", i + 1);
		if (strpbrk(request->headers[i].value, "\r\n"))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "the header %.64s has a line break", name);
		/* These would choose another host, or frame the message in another way. */
		if (is_among(name, WORDS("host", "content-length", "transfer-encoding", "te",
					 "connection", "upgrade", "expect")))
			return cell_fail(err, CELL_INVALID_ARGUMENT,
					 "egress sets the header %s; leave it out", name);
	}
	return 0;
}

bool header_is_harmless(const char *name)
{
	return is_among(name, WORDS("accept", "accept-encoding", "accept-language", "range",
				    "content-encoding", "content-type", "user-agent"));
}

bool redirect_drops_body(unsigned status, const char *method)
{
	return status == 303 ? strcmp(method, "HEAD") != 0
			     : status < 303 && strcmp(method, "POST") == 0;
}
