#include "help.h"

#include "dht/provider.h"

static struct provider provider_for(enum endpoint_scope scope)
{
	const char *const texts[] = { "192.0.2.1:1", "10.0.0.1:1", "127.0.0.1:1" };
	struct provider provider = { .node = "node1",
				     .data = (const uint8_t *)"hi",
				     .data_len = 2 };

	for (unsigned i = 0; i < 3; i++) {
		struct endpoint at = endpoint(texts[i]);

		provider_add(&provider, &at, i == 0, scope);
	}
	return provider;
}

TEST(offers_only_addresses_that_the_other_nodes_can_use, .times = 3)
{
	struct provider provider = provider_for((enum endpoint_scope)_i);

	ck_assert_uint_eq(provider.n_addresses, _i + 1);
	ck_assert_int_eq(provider_scope(&provider), _i);
}

TEST(a_public_record_cannot_send_its_reader_to_loopback)
{
	struct provider provider = provider_for(ENDPOINT_LOOPBACK), read;
	uint8_t value[KAD_ANNOUNCEMENT_MAX];
	struct kad_record record = { .value = value,
				     .value_len = provider_encode(value, &provider) };

	ck_assert(provider_decode(&read, &record));
	ck_assert_uint_eq(read.n_addresses, 1);
	ck_assert(read.is_via[0]);
	ck_assert_str_eq(read.node, "node1");
	ck_assert_mem_eq(read.data, "hi", read.data_len);
	value[1] = '\033';
	ck_assert(!provider_decode(&read, &record));
}
