static struct cell_ref cell_part_ref = CELL_REF("celldb");
static const struct cell_column cell_part_columns[] = {
	{ .name = "id", .number = 1, .kind = CELL_COLUMN_UINT64,
	  .offset = __builtin_offsetof(struct part, id), .size = sizeof(((struct part *)0)->id),
	  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu, },
	{ .name = "whole", .number = 2, .kind = CELL_COLUMN_UINT64,
	  .offset = __builtin_offsetof(struct part, whole), .size = sizeof(((struct part *)0)->whole),
	  .has_offset = 0xffffffffu, .count_offset = 0xffffffffu, },
};
static const uint16_t cell_part_key_0[] = { 0 };
static const struct cell_table_key cell_part_keys[] = {
	{ .name = "id", .columns = cell_part_key_0, .n = 1, .is_unique = 1 },
};
__attribute__((weak)) const struct cell_table cell_part_table = {
	.ref = &cell_part_ref,
	.store = "shop",
	.name = "part",
	.version = 0x1f0528dce83e74f9u,
	.row_size = sizeof(struct part),
	.columns = cell_part_columns,
	.n_columns = 2,
	.keys = cell_part_keys,
	.n_keys = 1,
};
