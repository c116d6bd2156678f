/* Which unique index or reference a statement has broken. */
#pragma once

#include "../postgres.h"

/*
 * If FAULT is of that kind, add a Violation to CALL's error. It asks PostgreSQL, so give the
 * failed session back first. If that fails, the error stays as it is.
 */
void violation_add(struct cell_call *call, struct postgres *postgres,
		   const struct pg_fault *fault);
