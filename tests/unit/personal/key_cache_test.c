#include "personal/key_cache.h"

#include "test.h"

static const struct personal_query opening = { .name = "shop/customer:7", .id = 1 };
static const struct personal_query sealing = { .purpose = PERSONAL_PURPOSE_SEAL,
					       .name = "shop/customer:7" };
static struct key_cache cache;

static void setup(void)
{
	cell_key_cache_init(&cache, 1);
}

static void teardown(void)
{
	cell_key_cache_clear(&cache);
}

TEST_DEFAULTS(.before = setup, .after = teardown);

/* A reply that moves the cursor FROM, TO. It answers QUERY, or else drops the subject. */
static void take(uint32_t from, uint32_t to, const struct personal_query *query)
{
	static const uint8_t secret[ENVELOPE_KEY_BYTES];
	const struct personal_key key = { .id = 1,
					  .secret = secret,
					  .n_secret = sizeof secret };
	const struct personal_request request = {
		.queries = query, .cursor = &(struct personal_cursor){ .position = from }
	};
	const struct personal_reply reply = { .keys = &key,
					      .n_keys = query != NULL,
					      .dropped = &opening.name,
					      .n_dropped = !query,
					      .cursor = &(struct personal_cursor){
						      .position = to } };

	cell_key_cache_take(&cache, &request, &reply, 0);
}

TEST(does_not_seal_with_the_key_of_another_program)
{
	take(0, 1, &opening);
	ck_assert(cell_key_cache_find(&cache, &opening));
	ck_assert(!cell_key_cache_find(&cache, &sealing));
}

TEST(a_late_reply_does_not_bring_back_a_dropped_key)
{
	take(0, 1, &sealing);
	ck_assert(cell_key_cache_find(&cache, &opening));
	take(1, 2, NULL);
	take(1, 1, &opening);
	ck_assert(!cell_key_cache_find(&cache, &opening));
}
