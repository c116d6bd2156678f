#include "mongo/catalog.h"

#include <cell/internal/path.h>

#include "json.h"

TEST(a_table_of_format_1_is_read)
{
	cell_cleanup(catalog_deinit) struct catalog catalog = { 0 };
	cell_cleanup(schema_freep) struct schema *schema = NULL;
	const char *path = cell_arena_printf(&catalog.arena, "%s/tests/formats/mongo-1.bson",
					     getenv("CELL_TOP") ?: ".");
	const struct catalog_table *table;
	struct cell_error err;
	char *bytes;
	size_t len;
	bson_t doc;

	ck_assert_ok(path_read(path, 4096, &catalog.arena, &bytes, &len, &err), &err);
	ck_assert(bson_init_static(&doc, (uint8_t *)bytes, len));
	ck_assert_int_eq(catalog_add(&catalog, &doc), 0);
	table = catalog_find(&catalog, "columns", "entry");
	ck_assert_ptr_nonnull(table);
	ck_assert_ok(schema_new(&schema, table->body.at, table->body.len, &err), &err);
	ck_assert_uint_eq(schema->version, table->version);
}

TEST(no_two_tables_share_a_collection)
{
	cell_cleanup(catalog_deinit) struct catalog catalog = { 0 };
	const bson_t *renamed = doc_of("{'store': 'a', 'name': 'new', 'collection': 'old'}");
	struct cell_arena *arena = &catalog.arena;

	ck_assert_int_eq(catalog_add(&catalog, renamed), 0);
	ck_assert_str_eq(catalog_collection(&catalog, "a", "new", arena), "old");
	ck_assert_str_eq(catalog_collection(&catalog, "b", "old", arena), "b.old");
	ck_assert_str_eq(catalog_collection(&catalog, "b", "new", arena), "new");
	ck_assert_str_eq(catalog_collection(&catalog, "b", "cell_jobs", arena),
			 "b.cell_jobs");
}
