/*
 * Statements that write many rows of a newest view at once. Pure. Each takes N_SLOTS rows as
 * parameters, and then how many of those are used. They return NULL without memory.
 */
#pragma once

#include <cell/internal/driver/view.h>

/* Takes keys. Gives the slot, whether the row is alive, and the columns of each stored row.
 */
const char *sql_batch_get(const struct driver_view *view, size_t n_slots,
			  struct cell_arena *arena);

/*
 * KIND is PUT, INSERT or UPDATE, and it takes whole rows; or DELETE, and it takes keys. Gives
 * one value without a meaning, and then the columns of each row that it wrote.
 */
const char *sql_batch_write(const struct driver_view *view, enum table_write_kind kind,
			    size_t n_slots, struct cell_arena *arena);
