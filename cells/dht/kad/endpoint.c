#include "endpoint.h"

#include <cell/bytes.h>

static const uint8_t loopback_v6[16] = { [15] = 1 };

struct kad_endpoint kad_endpoint_v4(const uint8_t ip[4], uint16_t port)
{
	struct kad_endpoint at = { .ip = { [10] = 0xff, [11] = 0xff }, .port = port };

	memcpy(at.ip + 12, ip, 4);
	return at;
}

static bool is_unique_local(const uint8_t ip[16])
{
	return (ip[0] & 0xfe) == 0xfc;
}

bool kad_endpoint_is_usable(const struct kad_endpoint *at)
{
	const uint8_t *v4 = at->ip + 12;

	if (at->port == 0)
		return false;
	if (kad_endpoint_family(at) == KAD_IPV4)
		return v4[0] != 0 && v4[0] < 224 && !(v4[0] == 169 && v4[1] == 254);
	return (at->ip[0] & 0xe0) == 0x20 || kad_endpoint_scope(at) != KAD_PUBLIC;
}

static enum kad_scope scope_v4(const uint8_t ip[4])
{
	if (ip[0] == 127)
		return KAD_LOOPBACK;
	/* RFC 1918, and RFC 6598 for carriers. */
	if (ip[0] == 10 || (ip[0] == 172 && (ip[1] & 0xf0) == 16) ||
	    (ip[0] == 192 && ip[1] == 168) || (ip[0] == 100 && (ip[1] & 0xc0) == 64))
		return KAD_PRIVATE;
	return KAD_PUBLIC;
}

enum kad_scope kad_endpoint_scope(const struct kad_endpoint *at)
{
	if (kad_endpoint_family(at) == KAD_IPV4)
		return scope_v4(at->ip + 12);
	if (memcmp(at->ip, loopback_v6, sizeof loopback_v6) == 0)
		return KAD_LOOPBACK;
	return is_unique_local(at->ip) ? KAD_PRIVATE : KAD_PUBLIC;
}

uint64_t kad_endpoint_network(const struct kad_endpoint *at)
{
	enum kad_scope scope = kad_endpoint_scope(at);
	const uint8_t *v4 = at->ip + 12;

	if (kad_endpoint_family(at) == KAD_IPV6)
		return scope == KAD_PUBLIC ? cell_load_u64(at->ip) << 16 | KAD_IPV6 : 0;
	if (scope == KAD_PRIVATE || (scope == KAD_LOOPBACK && v4[1] == 0 && v4[2] == 0))
		return 0;
	return cell_load_u32(v4) << 8 | KAD_IPV4;
}
