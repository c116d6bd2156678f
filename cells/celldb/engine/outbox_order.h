/* Keeps the order of an outbox, whose entries are sorted by time, when a clock is set back.
 */
#pragma once

#include "draft.h"

/*
 * If VALUES is a new entry of an outbox, and one that waits is later than NOW_US, give it a
 * time behind that one. Returns 0, or an error of the store.
 */
int outbox_order_entry(struct draft *draft, const struct catalog_version *version,
		       struct value *values, int64_t now_us, struct cell_error *err);
