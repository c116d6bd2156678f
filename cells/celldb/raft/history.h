/* The changes that a copy's log still has, for a continuous backup. All functions wait. */
#pragma once

#include "../database.h"
#include "entry.h"

#include <upkeep.cell.h>

/* Where the snapshot TXN of DB is in its log. All zeros for a database without a log. */
int history_place(struct database *db, struct cell_call *call, struct cell_store_txn *txn,
		  struct upkeep_place *ret);

/* 1 if the log leads from AFTER to NOW, 0 if it does not, or an error. */
int history_reaches(struct database *db, struct cell_call *call,
		    const struct upkeep_place *after, const struct upkeep_place *now);

typedef int history_fn(void *userdata, const struct entry_change *change);

/* The log has lost entries that are needed. FN may have got some changes. */
#define HISTORY_TRIMMED 1

/* Call FN for each change on that way, in order. FN may wait. Also returns HISTORY_TRIMMED.
 */
int history_read(struct database *db, struct cell_call *call,
		 const struct upkeep_place *after, const struct upkeep_place *now,
		 history_fn *fn, void *userdata);
