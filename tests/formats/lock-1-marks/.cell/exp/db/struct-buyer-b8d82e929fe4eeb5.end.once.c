static struct cell_ref cell_buyer_ref = CELL_REF("celldb");
static const struct cell_column cell_buyer_columns[] = {
	{ .name = "id", .number = 1, .kind = CELL_COLUMN_UINT64,
	  .offset = __builtin_offsetof(struct buyer, id), .size = sizeof(((struct buyer *)0)->id),
	  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu, },
	{ .name = "mail", .number = 2, .kind = CELL_COLUMN_TEXT,
	  .offset = __builtin_offsetof(struct buyer, mail), .size = sizeof(((struct buyer *)0)->mail),
	  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu, },
};
static const uint16_t cell_buyer_key_0[] = { 0 };
static const struct cell_table_key cell_buyer_keys[] = {
	{ .name = "id", .columns = cell_buyer_key_0, .n = 1, .is_unique = 1 },
};
__attribute__((weak)) const struct cell_table cell_buyer_table = {
	.ref = &cell_buyer_ref,
	.store = "shop",
	.name = "buyer",
	.version = 0x0d86e149abb14760u,
	.row_size = sizeof(struct buyer),
	.columns = cell_buyer_columns,
	.n_columns = 2,
	.keys = cell_buyer_keys,
	.n_keys = 1,
};
