/*
 * A table goes, with all that is kept of it: in one transaction of its own, on the writing
 * thread.
 */
#pragma once

#include "engine.h"

#include <celldb.cell.h>

/* Admin.DropTable: CELL_NOT_FOUND if there is no such table. *ret_rows were in it. */
int drop_table(struct engine *engine, const struct celldb_drop_request *in, uint64_t *ret_rows,
	       struct cell_error *err);
/* Only whether it may be dropped. */
int drop_check(struct engine *engine, const struct celldb_drop_request *in,
	       uint64_t *ret_rows, struct cell_error *err);
