static struct cell_ref cell_item_ref = CELL_REF("celldb");
static const struct cell_column cell_item_columns[] = {
	{ .name = "id", .number = 1, .kind = CELL_COLUMN_UINT64,
	  .offset = __builtin_offsetof(struct item, id), .size = sizeof(((struct item *)0)->id),
	  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu, },
	{ .name = "name", .number = 2, .kind = CELL_COLUMN_TEXT,
	  .offset = __builtin_offsetof(struct item, name), .size = sizeof(((struct item *)0)->name),
	  .has_offset = __builtin_offsetof(struct item, has_name), .count_offset = 0xffffffffu, },
};
static const uint16_t cell_item_key_0[] = { 0 };
static const struct cell_table_key cell_item_keys[] = {
	{ .name = "id", .columns = cell_item_key_0, .n = 1, .is_unique = 1 },
};
__attribute__((weak)) const struct cell_table cell_item_table = {
	.ref = &cell_item_ref,
	.store = "shop",
	.name = "item",
	.version = 0x03ead62d3ed40346u,
	.row_size = sizeof(struct item),
	.columns = cell_item_columns,
	.n_columns = 2,
	.keys = cell_item_keys,
	.n_keys = 1,
};
