/*
 * A source whose rows come by scans, from wherever they are: a sharded table, or a raft table
 * of which this node has no copy. Each seek is a scan with a snapshot of its own.
 */
#pragma once

#include "../celldb.h"
#include "source.h"

/* The table REF of MODE, in CALL. It may wait, and fails as a get does. */
int routed_open(struct source **ret, struct celldb *celldb, struct cell_call *call,
		enum table_mode mode, const struct table_table_ref *ref,
		const struct catalog_peer *peer);
/* Ends its scans. It may wait. */
void routed_close(struct source *source);
