/* The operations of a history, on the table `note` of tests/integration/celldb/replicas/teller.c. */
#pragma once

#include "tests/linear/history.h"

#include <cell/call.h>

/*
 * Carry OP out, on keys that begin with PREFIX. On success it gets its outcome, and what it
 * saw, which lives in CALL. Returns 0, or the status of the call that failed.
 * *ret_may_be_done is always written: the error came when the writes were on their way.
 */
int history_table_run(struct cell_call *call, const char *prefix, struct history_op *op,
		      bool *ret_may_be_done);

/* 0 if the table can be read now. */
int history_table_probe(struct cell_call *call);
