#include <cell/internal/address.h>
#include <endian.h>

struct endpoint endpoint_of_address(const union address *address)
{
	struct endpoint at = { .port = be16toh(address->v6.sin6_port) };

	if (address->any.sa_family == AF_INET)
		return endpoint_v4((const uint8_t *)&address->v4.sin_addr,
				   be16toh(address->v4.sin_port));
	memcpy(at.ip, &address->v6.sin6_addr, sizeof at.ip);
	return at;
}

union address endpoint_address(const struct endpoint *at, bool as_v6)
{
	union address address = { .v6.sin6_family = AF_INET6 };

	if (as_v6 || endpoint_family(at) == ENDPOINT_IPV6) {
		memcpy(&address.v6.sin6_addr, at->ip, sizeof at->ip);
	} else {
		address.v4.sin_family = AF_INET;
		memcpy(&address.v4.sin_addr, at->ip + 12, 4);
	}
	address_set_port(&address, at->port);
	return address;
}

int endpoint_parse(struct endpoint *ret_at, const char *text, struct cell_error *err)
{
	union address address;

	if (strchr(text, '%') || address_parse(&address, text, NULL) < 0)
		return cell_fail(
			err, CELL_INVALID_ARGUMENT,
			"'%.*s' is not an address (like 192.0.2.1:7511 or [::1]:7511)",
			ADDRESS_TEXT_SIZE, text);
	*ret_at = endpoint_of_address(&address);
	return 0;
}

int endpoint_parse_peer(struct endpoint *ret_at, const char *text, struct cell_error *err)
{
	int r = endpoint_parse(ret_at, text, err);

	if (r == 0 && !endpoint_is_usable(ret_at))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "%s cannot be a node: it has port 0, or an unspecified, "
				 "link-local or multicast address",
				 text);
	return r;
}

char *endpoint_print(char out[ADDRESS_TEXT_SIZE], const struct endpoint *at)
{
	union address address = endpoint_address(at, false);

	address_print(out, &address);
	return out;
}
