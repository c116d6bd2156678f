/* Lists that another program has stored in an SQLite file. One that is read can be stored
 * again. */
#include "sqlite/sql/list.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct cell_arena arena = { 0 };

	for (enum table_column_type type = TABLE_COLUMN_TYPE_BOOL;
	     type <= TABLE_COLUMN_TYPE_TIME; type++) {
		struct value list, again;
		const char *json;

		if (list_from_json(&list, type, (const char *)data, size, &arena) < 0)
			continue;
		json = list_to_json(list, type, &arena);
		if (list_from_json(&again, type, json, strlen(json), &arena) < 0 ||
		    !value_equal(&list, &again))
			abort();
	}
	cell_arena_deinit(&arena);
	return 0;
}
