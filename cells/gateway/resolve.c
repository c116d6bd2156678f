#include "resolve.h"

#include <cell/internal/dns_name.h>
#include <cell/internal/lookup.h>

int resolve_name(struct cell_call *call, const char *name, struct roster_addresses *ret)
{
	const char *port = strchr(name, ':');
	struct roster_addresses addresses = { 0 };
	struct addresses found;
	char host[DNS_NAME_SIZE];
	int err;

	(void)snprintf(host, sizeof host, "%.*s", (int)(port - name), name);
	err = lookup(call, host, &found);
	if (err)
		return err;
	for (size_t i = 0; i < found.n && addresses.n < ROSTER_ADDRESSES_MAX; i++) {
		const char *number = found.text[i];
		int len = snprintf(addresses.at[addresses.n], ROSTER_ADDRESS_SIZE,
				   strchr(number, ':') ? "[%s]%s" : "%s%s", number, port);

		if (len < ROSTER_ADDRESS_SIZE)
			addresses.n++;
	}
	*ret = addresses;
	return 0;
}

const char *resolve_find_name(const struct roster_addresses *addresses)
{
	for (size_t i = 0; i < addresses->n; i++)
		if (dns_name_is_valid(addresses->at[i]))
			return addresses->at[i];
	return NULL;
}

static bool has(const struct roster_addresses *addresses, const char *address)
{
	for (size_t i = 0; i < addresses->n; i++)
		if (strcmp(addresses->at[i], address) == 0)
			return true;
	return false;
}

bool resolve_merge(struct roster_addresses *addresses, const struct roster_addresses *more)
{
	bool is_any_new = false;

	for (size_t i = 0; i < more->n; i++) {
		if (dns_name_is_valid(more->at[i]) || has(addresses, more->at[i]))
			continue;
		is_any_new = true;
		if (addresses->n < ROSTER_ADDRESSES_MAX)
			memcpy(addresses->at[addresses->n++], more->at[i],
			       ROSTER_ADDRESS_SIZE);
	}
	return is_any_new;
}
