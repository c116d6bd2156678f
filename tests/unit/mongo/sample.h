/* A table with most kinds of fields, for the unit tests and the fuzzer. */
#pragma once

#include "mongo/document/document.h"

enum { ID, CITY, HASH, AGE, TAGS, OWNER, MADE, HOME, N_COLUMNS };

#define COLUMN(index, name_, type_, ...)                                                     \
	[index] = { .number = (index) + 1,                                                   \
		    .name = (name_),                                                         \
		    .type = TABLE_COLUMN_TYPE_##type_,                                       \
		    .nullable = (index) != ID,                                               \
		    __VA_ARGS__ }

/* Its keys are: id; city; hash, which is unique. Free it with schema_free(). */
static inline struct schema *sample_schema(void)
{
	static const struct table_enum_value shape[] = {
		{ .name = "$ pointer struct" },
		{ .name = "$.floor one int32" },
		{ .name = "$.rooms list struct" },
		{ .name = "$.rooms.size one int32" }
	};
	static const struct table_column columns[] = {
		COLUMN(ID, "id", UINT64),
		COLUMN(CITY, "city", TEXT),
		COLUMN(HASH, "hash", BYTES),
		COLUMN(AGE, "age", INT32),
		COLUMN(TAGS, "tags", TEXT, .repeated = true),
		COLUMN(OWNER, "owner", TEXT, .native = "object_id"),
		COLUMN(MADE, "made", TIME, .native = "date field=madeAt"),
		COLUMN(HOME, "home", TEXT, .values = shape, .n_values = 4),
	};
	const struct table_index keys[] = {
		{ .columns = &columns[ID].number, .n_columns = 1, .unique = true },
		{ .name = "city", .columns = &columns[CITY].number, .n_columns = 1 },
		{ .name = "hash",
		  .columns = &columns[HASH].number,
		  .n_columns = 1,
		  .unique = true },
	};
	const struct table_table table = { .store = "shop",
					   .name = "user",
					   .columns = columns,
					   .n_columns = N_COLUMNS,
					   .key = keys,
					   .indexes = keys + 1,
					   .n_indexes = 2 };
	struct schema *schema = NULL;
	uint8_t body[2048];
	size_t len = (size_t)(table_table_type.encode(&table, body) - body);

	cell_assert(schema_new(&schema, body, len, &(struct cell_error){ 0 }) == 0);
	return schema;
}
