#include <cell/bytes.h>
#include <cell/internal/endpoint.h>

static const uint8_t loopback_v6[16] = { [15] = 1 };

struct endpoint endpoint_v4(const uint8_t ip[4], uint16_t port)
{
	struct endpoint at = { .ip = { [10] = 0xff, [11] = 0xff }, .port = port };

	memcpy(at.ip + 12, ip, 4);
	return at;
}

struct endpoint endpoint_site(const struct endpoint *at)
{
	struct endpoint site = { 0 };

	memcpy(site.ip, at->ip, endpoint_is_v4(at) ? sizeof site.ip : 8);
	return site;
}

static bool is_unique_local(const uint8_t ip[16])
{
	return (ip[0] & 0xfe) == 0xfc;
}

bool endpoint_is_usable(const struct endpoint *at)
{
	const uint8_t *v4 = at->ip + 12;

	if (at->port == 0)
		return false;
	if (endpoint_family(at) == ENDPOINT_IPV4)
		return v4[0] != 0 && v4[0] < 224 && !(v4[0] == 169 && v4[1] == 254);
	return (at->ip[0] & 0xe0) == 0x20 || endpoint_scope(at) != ENDPOINT_PUBLIC;
}

static enum endpoint_scope scope_v4(const uint8_t ip[4])
{
	if (ip[0] == 127)
		return ENDPOINT_LOOPBACK;
	/* RFC 1918, RFC 6598 (carrier-grade NAT) and RFC 3927 (link-local). */
	if (ip[0] == 10 || (ip[0] == 169 && ip[1] == 254) ||
	    (ip[0] == 172 && (ip[1] & 0xf0) == 16) || (ip[0] == 192 && ip[1] == 168) ||
	    (ip[0] == 100 && (ip[1] & 0xc0) == 64))
		return ENDPOINT_PRIVATE;
	return ENDPOINT_PUBLIC;
}

enum endpoint_scope endpoint_scope(const struct endpoint *at)
{
	if (endpoint_family(at) == ENDPOINT_IPV4)
		return scope_v4(at->ip + 12);
	if (memcmp(at->ip, loopback_v6, sizeof loopback_v6) == 0)
		return ENDPOINT_LOOPBACK;
	return is_unique_local(at->ip) ? ENDPOINT_PRIVATE : ENDPOINT_PUBLIC;
}

uint64_t endpoint_network(const struct endpoint *at)
{
	enum endpoint_scope scope = endpoint_scope(at);
	const uint8_t *v4 = at->ip + 12;

	if (endpoint_family(at) == ENDPOINT_IPV6)
		return scope == ENDPOINT_PUBLIC ? cell_load_u64(at->ip) << 16 | ENDPOINT_IPV6
						: 0;
	if (scope == ENDPOINT_PRIVATE ||
	    (scope == ENDPOINT_LOOPBACK && v4[1] == 0 && v4[2] == 0))
		return 0;
	return cell_load_u32(v4) << 8 | ENDPOINT_IPV4;
}
