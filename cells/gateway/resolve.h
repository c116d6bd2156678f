/* The DNS name in a node's addresses. It finds the node after its numbers have changed. */
#pragma once

#include "roster/roster.h"

struct cell_call;

/* The addresses that NAME ("host:port") has now. Waits. 0, or an error in CALL. */
int resolve_name(struct cell_call *call, const char *name, struct roster_addresses *ret);

/* The DNS name among ADDRESSES, or NULL. */
const char *resolve_find_name(const struct roster_addresses *addresses);

/* Add those of MORE that are new and no names, while there is room. Returns whether any was.
 */
bool resolve_merge(struct roster_addresses *addresses, const struct roster_addresses *more);
