#include <cell/internal/host_rule.h>

#include <cell/internal/text.h>
#include <ctype.h>

#define DIGITS "0123456789"

/* libcell links nothing of the network, so it cannot use inet_pton(3). */
static bool v4_parse(uint8_t *out, const char *text)
{
	for (int i = 0; i < 4; i++) {
		size_t n = strspn(text, DIGITS);
		long number = strtol(text, NULL, 10);

		if (!n || number > 255 || (n > 1 && *text == '0') || text[n] != "..."[i])
			return false;
		out[i] = (uint8_t)number;
		text += n + 1;
	}
	return true;
}

bool host_address_parse(uint8_t out[16], const char *text)
{
	int len = 0, gap = starts_with(text, "::") ? 0 : -1;

	memcpy(out, (const uint8_t[12]){ [10] = 0xff, 0xff }, 12);
	if (!strchr(text, ':'))
		return v4_parse(out + 12, text);
	for (text += gap ? 0 : 2; *text; len += 2) {
		size_t n = strspn(text, DIGITS "abcdefABCDEF");
		unsigned long group = strtoul(text, NULL, 16);

		if (len <= 12 && v4_parse(out + len, text)) {
			len += 4;
			break;
		}
		if (!n || n > 4 || len == 16 || (text[n] && (text[n] != ':' || !text[n + 1])))
			return false;
		out[len] = (uint8_t)(group >> 8);
		out[len + 1] = (uint8_t)group;
		text += n + !!text[n];
		if (*text == ':' && gap < 0) {
			gap = len + 2;
			text++;
		}
	}
	if (gap < 0 || len == 16)
		return gap < 0 && len == 16;
	memmove(out + 16 - (len - gap), out + gap, (size_t)(len - gap));
	memset(out + gap, 0, (size_t)(16 - len));
	return true;
}

/* TEXT as a number from 0 to MAX, or -1. */
static long number_of(const char *text, long max)
{
	long number = *text && !text[strspn(text, DIGITS)] ? strtol(text, NULL, 10) : -1;

	return number <= max ? number : -1;
}

static const char *range_parse(struct host_rule *rule, const char *bits)
{
	long most = strchr(rule->name, ':') ? 128 : 32, n = number_of(bits, most);

	if (!host_address_parse(rule->address, rule->name) || n < 0)
		return "a host has no path, and a range looks like 10.0.0.0/8";
	rule->kind = HOST_RULE_RANGE;
	rule->bits = (unsigned)(128 - most + n);
	return NULL;
}

static const char *name_parse(struct host_rule *rule)
{
	char *name = rule->name;
	const char *dot;

	if (strcmp(name, "*") == 0) {
		rule->kind = HOST_RULE_ANY;
		return NULL;
	}
	if (starts_with(name, "*.")) {
		rule->kind = HOST_RULE_DOMAIN;
		memmove(name, name + 1, strlen(name));
		name++;
	}
	dot = strrchr(name, '.');
	/* Resolvers read a name such as 127.1 as an address. */
	if (!*name || *name == '.' || strstr(name, "..") ||
	    name[strspn(name, "abcdefghijklmnopqrstuvwxyz-_." DIGITS)] ||
	    (dot && !islower((unsigned char)dot[1])))
		return "write a host like api.example.org, *.example.org or http://[::1]:8080";
	return NULL;
}

const char *host_rule_parse(struct host_rule *rule, const char *text)
{
	const char *rest = text_after(text, "http://") ?: text_after(text, "https://") ?: text;
	char *name = rule->name, *slash, *colon;
	long port;
	size_t len;

	*rule = (struct host_rule){ .is_plain = starts_with(text, "http://"), .bits = 128 };
	if (strstr(rest, "://"))
		return "the scheme must be http or https";
	if (strlen(rest) >= sizeof rule->name)
		return "it is too long";
	for (size_t i = 0; rest[i]; i++)
		name[i] = (char)tolower((unsigned char)rest[i]);
	slash = strchr(name, '/');
	if (slash) {
		*slash = '\0';
		return range_parse(rule, rest == text ? slash + 1 : "");
	}
	colon = strchr(strchr(name, ']') ?: name, ':');
	port = colon ? number_of(colon + 1, UINT16_MAX) : rule->is_plain ? 80 : 443;
	if (port < 1)
		return "a port is a number from 1 to 65535, and IPv6 needs brackets";
	if (strcmp(text, "*") != 0)
		rule->port = (uint16_t)port;
	if (colon)
		*colon = '\0';
	len = *name == '[' ? len_before(name, "]") : 0;
	if (len)
		name[len] = '\0';
	if (!host_address_parse(rule->address, name + !!len))
		return name_parse(rule);
	rule->kind = HOST_RULE_ADDRESS;
	return NULL;
}

const char *host_rule_parse_any(struct host_rule *rule, const char *text)
{
	const char *rest = text_after(text, "tcp://"), *wrong;

	if (!rest && strstr(text, "://") && !starts_with(text, "http://") &&
	    !starts_with(text, "https://"))
		return "the scheme must be http, https or tcp";
	if (!rest)
		return host_rule_parse(rule, text);
	if (strchr(rest, '/') || !strchr(strchr(rest, ']') ?: rest, ':'))
		return "write it with a port and without a path, like tcp://db.internal:5432";
	wrong = host_rule_parse(rule, rest);
	rule->is_tcp = true;
	return wrong;
}

bool host_rule_has_address(const struct host_rule *rule, const uint8_t address[16])
{
	unsigned whole = rule->bits / 8, rest = rule->bits % 8;

	return memcmp(rule->address, address, whole) == 0 &&
	       (!rest || (rule->address[whole] ^ address[whole]) >> (8 - rest) == 0);
}

bool host_rule_has_host(const struct host_rule *rule, const struct host_rule *server)
{
	if (rule->kind == HOST_RULE_ADDRESS || rule->kind == HOST_RULE_RANGE)
		return server->kind == HOST_RULE_ADDRESS &&
		       host_rule_has_address(rule, server->address);
	if (server->kind != HOST_RULE_NAME)
		return false;
	if (rule->kind == HOST_RULE_DOMAIN)
		return len_before(server->name, rule->name);
	return strcmp(rule->name, server->name) == 0;
}
