/*
 * The owner of an external table mostly writes at READ COMMITTED, where SERIALIZABLE does not
 * see it. It may commit after the snapshot of our commit, which still gets the rows that it
 * writes. locks.c protects the rows that were read, but no lock protects a range or an absent
 * row. A lock of the table would stop the owner, and wait for each vacuum.
 *
 * So a commit that writes an external table checks those reads once more, when it holds all
 * its locks. That needs a new snapshot, and so a second connection. An owner who commits
 * later has not held a row that the commit writes, and is ordered behind it.
 *
 * The second connection cannot see the writes that a query has followed. So such a commit
 * locks its rows first, and runs again if another has held one since its snapshot. Then that
 * snapshot has all owners who are ordered before it. See blind.h for rows that it cannot
 * lock.
 *
 * The new snapshot also shows a new trigger, if the commit could not lock its table first.
 *
 * The functions return as those of attempt.h.
 */
#pragma once

#include "attempt.h"

struct recheck {
	bool is_needed;
	bool is_held;                       /* then it has no marks */
	uint8_t (*marks)[DRIVER_MARK_SIZE]; /* for each range that is a query */
};

/* Whether a query of C follows writes, so that C needs attempt_lock_writes(). */
bool recheck_lacks_writes(const struct committing *c);
/* Fill the zeroed RECHECK, after the ranges are checked and before the writes. */
int recheck_begin(struct committing *c, struct recheck *recheck);
/* After the writes. CELL_ABORTED if a read is out of date. */
int recheck_run(struct committing *c, const struct recheck *recheck);

/*
 * A hold cannot compare its reads again, since it sees its own writes. So its commit checks
 * all of them here, but for fences, which need a lock. A query within the hold gets the mark
 * that it has here, without any writes.
 */
int recheck_held(struct committing *c);
bool recheck_is_fence(const struct driver_read *read);
int recheck_mark(struct committing *c, const struct query_request *query,
		 uint8_t ret_mark[static DRIVER_MARK_SIZE]);
/* The same on the connection of C. The mark is zero if the query fails without its writes. */
int recheck_bare_mark(struct committing *c, const struct query_request *query,
		      uint8_t ret_mark[static DRIVER_MARK_SIZE]);
