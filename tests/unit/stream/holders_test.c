#include "stream/holders.h"

#include "arena_fixture.h"
#include "test.h"

TEST_DEFAULTS(.before = arena_setup, .after = arena_teardown);

static const char *const shop[] = { "shop" }, *const billing[] = { "billing", "shop" };

static struct stream_settings *put(struct stream_topic *topic, const char *cell,
				   const struct stream_settings *settings)
{
	struct stream_settings *merged;

	ck_assert(holders_put(topic, cell, settings, &arena, &merged));
	return merged;
}

TEST(a_topic_suits_all_its_holders_in_whatever_order_they_come)
{
	const struct stream_settings a = { .retention_ms = 5,
					   .n_readers = 1,
					   .readers = shop };
	const struct stream_settings b = { .retention_ms = 9,
					   .n_readers = 2,
					   .readers = billing };
	struct stream_topic one = { 0 }, other = { 0 };
	const struct stream_settings *merged[2];

	(void)put(&one, "a", &a);
	merged[0] = put(&one, "b", &b);
	(void)put(&other, "b", &b);
	merged[1] = put(&other, "a", &a);
	for (size_t i = 0; i < 2; i++) {
		ck_assert_uint_eq(merged[i]->retention_ms, 9);
		ck_assert_uint_eq(merged[i]->n_readers, 2);
		ck_assert_str_eq(merged[i]->readers[0], "shop");
		ck_assert_str_eq(merged[i]->readers[1], "billing");
	}
	ck_assert_uint_eq(put(&one, "b", NULL)->retention_ms, 5);
	ck_assert(holders_have(&one, "a") && !holders_have(&one, "b"));
	ck_assert_ptr_null(put(&one, "a", NULL));
}

TEST(for_ever_and_everybody_are_the_widest)
{
	struct stream_settings settings = { .retention_ms = 5,
					    .n_writers = 1,
					    .writers = shop };

	ck_assert(settings_widen(&settings, &(struct stream_settings){ 0 }, &arena));
	ck_assert_uint_eq(settings.retention_ms, 0);
	ck_assert_uint_eq(settings.n_writers, 0);
}
