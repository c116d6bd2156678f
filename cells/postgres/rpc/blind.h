/*
 * A query behind writes needs to know who has locked the written rows: see recheck.h. Some
 * rows do not tell. Then each transaction that has committed since the snapshot may have held
 * one, and the commit runs again.
 */
#pragma once

#include "attempt.h"

/* locks.c sets this in the transaction if a policy has kept it from locking a row. */
#define BLIND_SETTING "cell.unlocked"

/* After the writes of C. SECOND is its copy in a new snapshot. Returns as attempt.h says. */
int blind_check(struct committing *c, struct committing *second);
