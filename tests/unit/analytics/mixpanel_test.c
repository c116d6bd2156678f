#include "analytics/mixpanel.h"

#include "test.h"

#include <cell/cell.h>
#include <string.h>

/* The refused ones of two events, as bits; or an error. */
static int refused_by(unsigned status, const char *text)
{
	const struct cell_bytes body = { .at = (const uint8_t *)text, .len = strlen(text) };
	struct cell_arena arena = { 0 };
	const char *refusals[2] = { 0 };
	const int err = mixpanel_read(status, body, refusals, 2, &arena, NULL);

	cell_arena_deinit(&arena);
	return err ?: (refusals[0] != NULL) | (refusals[1] != NULL) << 1;
}

TEST(gives_up_only_the_events_that_the_reply_names)
{
	ck_assert_int_eq(refused_by(200, "{\"code\":200,\"num_records_imported\":2}"), 0);
	ck_assert_int_eq(refused_by(400, "{\"code\":400,\"failed_records\":[{\"index\":1}]}"),
			 2);
	ck_assert_int_eq(refused_by(400, "{\"code\":400,\"failed_records\":[{\"index\":2}]}"),
			 CELL_UNAVAILABLE);
	ck_assert_int_eq(refused_by(400, "{\"code\":400,\"error\":\"no project\"}"),
			 CELL_UNAVAILABLE);
	ck_assert_int_eq(refused_by(200, "<html>Log in to this network"), CELL_UNAVAILABLE);
}

TEST(renames_reserved_properties_and_loses_none)
{
	static const struct analytics_property properties[] = {
		{ .name = "bucket", .has_integer = true, .integer = 1 },
		{ .name = "alias", .has_integer = true, .integer = 2 },
		{ .name = "time", .has_integer = true, .integer = 3 },
		{ .name = "member_time", .has_integer = true, .integer = 4 },
	};
	const struct analytics_event event = { .name = "a",
					       .user = "",
					       .program = "",
					       .n_id = EVENT_ID_BYTES,
					       .id = (const uint8_t[EVENT_ID_BYTES]){ 0 },
					       .n_properties = 4,
					       .properties = properties };
	const struct analytics_batch batch = { .n_events = 1, .events = &event };
	struct cell_arena arena = { 0 };

	ck_assert_str_eq(strstr(mixpanel_write(&batch, &arena), "\"program\""),
			 "\"program\":\"\",\"member_bucket\":1,\"member_alias\":2,"
			 "\"member_member_time\":3,\"member_time\":4}}]");
	cell_arena_deinit(&arena);
}

TEST(the_largest_batch_fits_into_a_request)
{
	static struct analytics_property properties[EVENT_PROPERTIES_MAX];
	static struct analytics_event events[BATCH_EVENTS_MAX];
	static char text[EVENT_TEXT_MAX + 1];
	struct analytics_batch batch = { .events = events };
	struct cell_arena arena = { 0 };

	memset(text, '\1', EVENT_TEXT_MAX);
	for (size_t i = 0; i < EVENT_PROPERTIES_MAX; i++)
		properties[i] =
			(struct analytics_property){ .name = cell_arena_printf(&arena, "p%zu",
									       i),
						     .has_text = true,
						     .text = text };
	for (size_t i = 0; i < BATCH_EVENTS_MAX; i++)
		events[i] = (struct analytics_event){ .name = "a",
						      .user = "",
						      .program = "",
						      .n_id = EVENT_ID_BYTES,
						      .id = (const uint8_t *)text,
						      .n_properties = EVENT_PROPERTIES_MAX,
						      .properties = properties };
	batch.n_events = events_fit(events, BATCH_EVENTS_MAX);
	ck_assert_uint_gt(batch.n_events, 1);
	ck_assert_uint_lt(strlen(mixpanel_write(&batch, &arena)), 10000000);
	cell_arena_deinit(&arena);
}
