/* Documents that other programs have written. */
#include "mongo/catalog.h"

#include "../unit/mongo/sample.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t home[] = "{\"floor\":1,\"rooms\":[{\"size\":0},{\"size\":1}]}";
	cell_cleanup(schema_freep) struct schema *schema = sample_schema();
	cell_cleanup(catalog_deinit) struct catalog catalog = { 0 };
	cell_cleanup(doc_freep) bson_t *written = bson_new();
	struct cell_arena *arena = &catalog.arena;
	struct value *row, *again;
	struct cell_error err;
	struct layout layout;
	bson_t doc;

	if (!size || !bson_init_static(&doc, data, size))
		return 0;
	cell_assert(catalog_add(&catalog, &doc) == 0);
	cell_assert(layout_init(&layout, schema, "user", arena, &err) == 0);
	if (document_read(&layout, &doc, &row, arena, &err))
		return 0;
	cell_assert(document_write(written, &layout, row, &err) == 0);
	cell_assert(document_read(&layout, written, &again, arena, &err) == 0);
	for (size_t i = 0; i < N_COLUMNS; i++)
		cell_assert(value_equal(&row[i], &again[i]));
	again[HOME] =
		(struct value){ .kind = VALUE_TEXT, .bytes = home, .len = sizeof home - 1 };
	(void)document_update(written, &doc, &layout, row, &layout, again, &err);
	return 0;
}
