/* Rows that did not come from a database's own stubs. For the run-time libraries of
 * providers. */
#pragma once

#include <cell/table.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Fill the struct at RET_ROW from the LEN BYTES of a row, as proto/table.proto has it. What
 * it points to lives in CALL. Returns 0, -ENOMEM, or CELL_INTERNAL for a damaged row.
 */
int cell_table_decode(struct cell_call *call, const struct cell_table *table,
		      const uint8_t *bytes, size_t len, void *ret_row);

#ifdef __cplusplus
}
#endif
