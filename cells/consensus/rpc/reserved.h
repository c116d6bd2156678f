/* The keys that only the autoscaler, and the node's owner, may write. telemetry writes none. Pure. */
#pragma once

#include "kv.cell.h"

#include <cell/call.h>

/* 0, or CELL_PERMISSION_DENIED if PEER may not make the changes of IN. */
int reserved_check(const struct cell_peer *peer, const struct kv_transaction *in,
		   struct cell_error *err);
