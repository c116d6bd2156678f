#include <cell/row.h>

#include "table_row.h"

int cell_table_decode(struct cell_call *call, const struct cell_table *table,
		      const uint8_t *bytes, size_t len, void *ret_row)
{
	const struct table_row_type type = table_row_type_of(table);

	return table_row_decode(&type, ret_row, bytes, len, 0, cell_arena(call),
				cell_error_slot(call));
}

int cell_table_decode_in(struct cell_arena *arena, const struct cell_table *table,
			 struct cell_bytes bytes, void *ret_row)
{
	const struct table_row_type type = table_row_type_of(table);
	struct cell_error ignored;

	return table_row_decode(&type, ret_row, bytes.at, bytes.len, 0, arena, &ignored);
}
