/* A reader without a message type gets the fields that it names. */
#include "stream/projection.h"
#include "stream/translate.h"

#include "test.h"

#include <cell/cell.h>

static const struct stream_field wanted[] = { { .path = "name", .kind = "string" },
					      { .path = "id", .kind = "uint64" } };

TEST(picks_fields_by_name_and_numbers_them_in_order)
{
	static const char json[] = "{\"name\": \"Al\", \"device\": \"phone\", \"id\": \"7\"}";
	static const uint8_t expected[] = { 1 << 3 | 2, 2, 'A', 'l', 2 << 3, 7 };
	struct cell_call *call = cell_open("test");
	struct translation translation = { .topic = &(struct stream_topic){ 0 },
					   .arena = cell_arena(call),
					   .err = cell_error_slot(call) };
	struct cell_bytes value;
	struct schema *schema;

	ck_assert_int_eq(projection_make(call, (struct fields){ 2, wanted }, &schema,
					 &translation.to.message),
			 0);
	ck_assert_int_eq(translate_json(&translation,
					(struct cell_bytes){ strlen(json),
							     (const void *)json },
					&value),
			 0);
	ck_assert_uint_eq(value.len, sizeof expected);
	ck_assert_mem_eq(value.at, expected, sizeof expected);
	schema_release(schema);
	cell_close(call);
}

TEST(refuses_what_is_no_plain_field_on_top)
{
	char too_long[200] = "";
	const struct stream_field wrong[] = { { .path = "price", .kind = "double" },
					      { .path = "tags", .kind = "repeated string" },
					      { .path = "items.count", .kind = "uint32" },
					      { .path = memset(too_long, 'x', 199), .kind = "bool" } };
	struct cell_call *call = cell_open("test");
	const struct schema_message *type;
	struct schema *schema;

	for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
		ck_assert_int_eq(projection_make(call, (struct fields){ 1, &wrong[i] },
						 &schema, &type),
				 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(projection_make(call,
					 (struct fields){ PROJECTION_FIELDS_MAX + 1, NULL },
					 &schema, &type),
			 CELL_INVALID_ARGUMENT);
	cell_close(call);
}
