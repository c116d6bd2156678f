/* The check of a method that only the node's owner may call. */
#pragma once

#include <cell/cell.h>

/* Returns 0, or CELL_PERMISSION_DENIED for any other caller. */
static inline int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED, "only the node's owner may do that");
}
