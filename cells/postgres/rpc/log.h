/* The lines that commits add to cell.changes. watch.c reads them. */
#pragma once

#include "../postgres.h"

/*
 * Add one statement to the next trip of SESSION, for the N CHANGES of the commit VERSION.
 * They are numbered from FIRST on. Those of external tables are left out, and those that a
 * trigger logs. Returns how many statements were added, 0 or 1; or -ENOMEM.
 */
int log_add(struct cell_call *call, struct pg_session *session, uint64_t version,
	    size_t first, const struct driver_change *changes, size_t n);
