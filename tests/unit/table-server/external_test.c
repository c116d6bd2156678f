/* A stored declaration of an external table. */
#include <cell/internal/table/external.h>

#include "test.h"

#include <cell/cell.h>
#include <cell/internal/path.h>
#include <cell/internal/table/schema.h>

TEST(reads_the_names_of_the_first_format)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	const char *path = cell_arena_printf(&arena, "%s/tests/formats/external-table-1",
					     getenv("CELL_TOP") ?: ".");
	struct cell_error err;
	char *bytes;
	size_t len;

	ck_assert_ok(path_read(path, 512, &arena, &bytes, &len, &err), &err);
	ck_assert_ok(schema_new(&schema, (uint8_t *)bytes, len, &err), &err);
	ck_assert(table_is_external(schema->told));
	ck_assert_str_eq(former_text(schema->told), "");
	ck_assert_str_eq(external_table_name(schema->told), "Open Bill");
	ck_assert_str_eq(external_column_name(schema->told, "is_default"), "default");
	ck_assert_str_eq(external_column_name(schema->told, "is"), "is");
}
