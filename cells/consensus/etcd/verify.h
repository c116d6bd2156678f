/* The part of a probe that finds out whether a member holds the store that this node knows.
 */
#pragma once

#include "endpoint.h"

/*
 * Read the keys of base.h, and give a new store its id. *ret_header is that of the last
 * answer, or zeroed. Returns 0, an error of endpoint_ask(), or CELL_DATA_LOSS with the next
 * step if it holds another store or has lost changes.
 */
int endpoint_verify(struct cell_call *call, struct endpoint *endpoint,
		    struct etcd_header *ret_header);
