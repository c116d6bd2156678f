#include <arpa/inet.h>
#include <cell/internal/address.h>
#include <ctype.h>
#include <errno.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

static int parse_port(unsigned *ret_port, const char *text)
{
	unsigned port = 0;

	if (!*text)
		return -1;
	for (; *text; text++) {
		if (!isdigit((unsigned char)*text))
			return -1;
		port = port * 10 + (unsigned)(*text - '0');
		if (port > UINT16_MAX)
			return -1;
	}
	*ret_port = port;
	return 0;
}

static int parse_v6(struct sockaddr_in6 *ret_address, char *host)
{
	char *scope = strchr(host, '%');

	ret_address->sin6_family = AF_INET6;
	if (scope) {
		*scope++ = '\0';
		ret_address->sin6_scope_id = if_nametoindex(scope);
		if (ret_address->sin6_scope_id == 0)
			return -EADDRNOTAVAIL;
	}
	return inet_pton(AF_INET6, host, &ret_address->sin6_addr) == 1 ? 0 : -1;
}

static int parse_host(union address *ret_address, char *host)
{
	size_t len = strlen(host);

	if (host[0] == '[' && host[len - 1] == ']') {
		host[len - 1] = '\0';
		return parse_v6(&ret_address->v6, host + 1);
	}
	ret_address->v4.sin_family = AF_INET;
	return inet_pton(AF_INET, host, &ret_address->v4.sin_addr) == 1 ? 0 : -1;
}

int address_parse(union address *ret_address, const char *text, struct cell_error *err)
{
	union address address = {};
	char host[ADDRESS_TEXT_SIZE];
	const char *colon = strrchr(text, ':');
	size_t len = colon ? (size_t)(colon - text) : 0;
	unsigned port;
	int r;

	if (len == 0 || len >= sizeof host || parse_port(&port, colon + 1) < 0)
		goto refused;
	memcpy(host, text, len);
	host[len] = '\0';
	r = parse_host(&address, host);
	if (r == -EADDRNOTAVAIL)
		return cell_fail(err, r, "%s: this machine does not have that interface",
				 text);
	if (r < 0)
		goto refused;
	address_set_port(&address, port);
	*ret_address = address;
	return 0;
refused:
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "'%.*s' is not an address (like 10.0.0.5:7411 or [::1]:7411)",
			 ADDRESS_TEXT_SIZE, text);
}

static void print_v6(char out[ADDRESS_TEXT_SIZE], const struct sockaddr_in6 *address)
{
	char host[INET6_ADDRSTRLEN], scope[IF_NAMESIZE];

	(void)inet_ntop(AF_INET6, &address->sin6_addr, host, sizeof host);
	if (address->sin6_scope_id && if_indextoname(address->sin6_scope_id, scope))
		(void)snprintf(out, ADDRESS_TEXT_SIZE, "[%s%%%s]:%u", host, scope,
			       ntohs(address->sin6_port));
	else
		(void)snprintf(out, ADDRESS_TEXT_SIZE, "[%s]:%u", host,
			       ntohs(address->sin6_port));
}

static void print_v4(char out[ADDRESS_TEXT_SIZE], const void *bytes, unsigned port)
{
	char host[INET_ADDRSTRLEN];

	(void)inet_ntop(AF_INET, bytes, host, sizeof host);
	(void)snprintf(out, ADDRESS_TEXT_SIZE, "%s:%u", host, port);
}

void address_print(char out[ADDRESS_TEXT_SIZE], const union address *address)
{
	if (address->any.sa_family == AF_INET)
		print_v4(out, &address->v4.sin_addr, ntohs(address->v4.sin_port));
	else if (IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr))
		print_v4(out, address->v6.sin6_addr.s6_addr + 12,
			 ntohs(address->v6.sin6_port));
	else
		print_v6(out, &address->v6);
}

socklen_t address_size(const union address *address)
{
	return address->any.sa_family == AF_INET ? sizeof address->v4 : sizeof address->v6;
}

const char *address_via(const char *text)
{
	size_t len = strlen(ADDRESS_VIA);

	return strncmp(text, ADDRESS_VIA, len) == 0 ? text + len : NULL;
}

unsigned address_port(const union address *address)
{
	return ntohs(address->any.sa_family == AF_INET ? address->v4.sin_port
						       : address->v6.sin6_port);
}

bool address_convert(union address *address, int family)
{
	union address other = { .v6.sin6_family = (sa_family_t)family };

	if (address->any.sa_family == family)
		return true;
	if (address->any.sa_family == AF_INET) {
		memset(other.v6.sin6_addr.s6_addr + 10, 0xff, 2);
		memcpy(other.v6.sin6_addr.s6_addr + 12, &address->v4.sin_addr, 4);
	} else if (IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr)) {
		memcpy(&other.v4.sin_addr, address->v6.sin6_addr.s6_addr + 12, 4);
	} else {
		return false;
	}
	address_set_port(&other, address_port(address));
	*address = other;
	return true;
}

bool address_is_same_ip(const union address *a, const union address *b)
{
	union address other = *b;

	if (!address_convert(&other, a->any.sa_family))
		return false;
	return a->any.sa_family == AF_INET
		       ? a->v4.sin_addr.s_addr == other.v4.sin_addr.s_addr
		       : IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &other.v6.sin6_addr);
}

bool address_is_equal(const union address *a, const union address *b)
{
	return address_port(a) == address_port(b) && address_is_same_ip(a, b);
}

void address_set_port(union address *address, unsigned port)
{
	if (address->any.sa_family == AF_INET)
		address->v4.sin_port = htons((uint16_t)port);
	else
		address->v6.sin6_port = htons((uint16_t)port);
}

bool address_is_loopback(const union address *address)
{
	if (address->any.sa_family == AF_INET)
		return (ntohl(address->v4.sin_addr.s_addr) >> 24) == 127;
	if (IN6_IS_ADDR_V4MAPPED(&address->v6.sin6_addr))
		return address->v6.sin6_addr.s6_addr[12] == 127;
	return IN6_IS_ADDR_LOOPBACK(&address->v6.sin6_addr);
}

bool address_is_any(const union address *address)
{
	return address->any.sa_family == AF_INET
		       ? address->v4.sin_addr.s_addr == htonl(INADDR_ANY)
		       : IN6_IS_ADDR_UNSPECIFIED(&address->v6.sin6_addr);
}

bool address_is_same_kind(const union address *a, const union address *b)
{
	return a->any.sa_family == b->any.sa_family &&
	       address_is_loopback(a) == address_is_loopback(b);
}

int address_leave(int fd, const union address *from, const union address *to)
{
	union address source = *from;
	const int yes = 1;

	if (!address_is_same_kind(from, to))
		return 0;
	address_set_port(&source, 0);
	/* Else a port is taken from all connections, not only those to TO. */
	(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &yes, sizeof yes);
	return bind(fd, &source.any, address_size(&source));
}
