/*
 * An exec reaches the server as one statement for each row: see table/exec.h. These checks
 * refuse it where the owner's triggers would then give another result than plain SQL.
 */
#pragma once

#include "attempt.h"

/* Before the transaction: refuse a statement of several rows that has a statement trigger. */
int exec_check_rows(struct committing *c);

/* The row that an INSERT gave, if WRITE is its DO UPDATE. Otherwise it is empty. */
struct cell_bytes exec_excluded_of(const struct driver_write *write);
/* Before such a WRITE: fire the triggers of the INSERT. Refuse it if they change what it
 * uses. */
int exec_check_excluded(struct committing *c, const struct driver_write *write);
