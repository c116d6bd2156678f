/* The test ledger: a provider that has no state but the record. Pure. */
#pragma once

#include "record.h"

/* Do all that RECORD wants, and add its events. Returns 0 or -ENOMEM. */
int ledger_settle(struct payment_record *record, cell_time now, struct cell_arena *arena,
		  struct cell_error *err);

/* Act as the customer. CELL_FAILED_PRECONDITION if RECORD does not wait for that. */
int ledger_answer(struct payment_record *record, bool approves, cell_time now,
		  struct cell_arena *arena, struct cell_error *err);
