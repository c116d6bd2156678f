/* The inner side of cell/observe.h. */
#pragma once

#include "tables.h"

#include <cell/observe.h>

/* Most programs have none, so test it first. */
extern struct cell_table_observer *table_observers;

/* The database REF has committed REQUEST. */
void table_observers_tell(struct cell_call *call, const struct cell_ref *ref,
			  const struct table_commit_request *request);
