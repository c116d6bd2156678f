#include "provider.h"

#include <assert.h>

static_assert(2 + PROVIDER_NAME_MAX + 19 * PROVIDER_ADDRESSES_MAX + PROVIDER_DATA_MAX <=
		      KAD_ANNOUNCEMENT_MAX,
	      "a provider does not fit");

void provider_add(struct provider *provider, const struct endpoint *at, bool is_via,
		  enum endpoint_scope scope)
{
	if (provider->n_addresses < PROVIDER_ADDRESSES_MAX && endpoint_is_usable(at) &&
	    endpoint_scope(at) <= scope) {
		provider->is_via[provider->n_addresses] = is_via;
		provider->addresses[provider->n_addresses++] = *at;
	}
}

enum endpoint_scope provider_scope(const struct provider *provider)
{
	enum endpoint_scope narrowest = ENDPOINT_PUBLIC;

	for (unsigned i = 0; i < provider->n_addresses; i++)
		if (endpoint_scope(&provider->addresses[i]) > narrowest)
			narrowest = endpoint_scope(&provider->addresses[i]);
	return narrowest;
}

size_t provider_encode(uint8_t out[KAD_ANNOUNCEMENT_MAX], const struct provider *provider)
{
	struct cell_writer writer = cell_writer(out + 1, KAD_ANNOUNCEMENT_MAX - 1);

	out[0] = (uint8_t)strlen(provider->node);
	cell_write_bytes(&writer, provider->node, out[0]);
	cell_write_u8(&writer, (uint8_t)provider->n_addresses);
	for (unsigned i = 0; i < provider->n_addresses; i++) {
		cell_write_bytes(&writer, provider->addresses[i].ip, 16);
		cell_write_u16(&writer, provider->addresses[i].port);
		cell_write_u8(&writer, provider->is_via[i]);
	}
	cell_write_bytes(&writer, provider->data, provider->data_len);
	return (size_t)(writer.at - out);
}

bool provider_decode(struct provider *ret_provider, const struct kad_record *record)
{
	struct cell_reader reader = cell_reader(record->value, record->value_len);
	size_t len = cell_read_u8(&reader);
	const uint8_t *name = cell_read_bytes(&reader, len);
	struct provider provider = { 0 };

	for (unsigned n = cell_read_u8(&reader); n > 0; n--) {
		const uint8_t *ip = cell_read_bytes(&reader, 16);
		struct endpoint at = { .port = cell_read_u16(&reader) };
		bool is_via = cell_read_u8(&reader);

		if (reader.failed)
			return false;
		memcpy(at.ip, ip, sizeof at.ip);
		provider_add(&provider, &at, is_via, record->scope);
	}
	if (reader.failed || len > PROVIDER_NAME_MAX)
		return false;
	for (size_t i = 0; i < len; i++)
		if (name[i] <= ' ' || name[i] > '~')
			return false;
	memcpy(provider.node, name, len);
	provider.data = reader.at;
	provider.data_len = (size_t)(reader.end - reader.at);
	*ret_provider = provider;
	return true;
}
