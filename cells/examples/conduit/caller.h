/* Who calls. The cell http has checked the token before a guarded handler runs. */
#pragma once

#include <cell/cell.h>

/*
 * The caller's id in the table person. It is 0, which no row has, for a guest or a user of
 * another cell.
 */
int64_t caller_id(struct cell_call *call);

/* Returns 0 if the caller is AUTHOR_ID, or else CELL_PERMISSION_DENIED, which names THING. */
int caller_check_is_author(struct cell_call *call, const char *thing, int64_t author_id);
