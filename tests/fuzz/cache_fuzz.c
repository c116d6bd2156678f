/* Any bytes as a row that a watch tells, and as the address of Redis. */
#include "cache/client/name.h"
#include "cache/settings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct table_column columns[] = {
		{ .number = 1, .type = TABLE_COLUMN_TYPE_TEXT },
		{ .number = 2, .type = TABLE_COLUMN_TYPE_INT64 },
		{ .number = 3, .type = TABLE_COLUMN_TYPE_BYTES },
	};
	static const uint32_t numbers[] = { 1, 2, 3 };
	static const struct table_index key = { .n_columns = 3, .columns = numbers };
	static const struct table_table table = {
		.name = "t", .n_columns = 3, .columns = columns, .key = &key
	};
	char *text = strndup(size ? (const char *)data : "", size), host[256];
	struct memo_names names;
	int port;

	if (size)
		(void)memo_row_names(&table, data, size, &names);
	if (text)
		(void)redis_address_parse(text, host, &port);
	free(text);
	return 0;
}
