/*
 * Group commit. The first few commits of one write to a table run alone. Further ones queue
 * up, and run in batches: see batch.h. Writes of one row take turns, so none loses a race.
 */
#pragma once

#include <cell/internal/driver/driver.h>

/* Tables and kinds of writes for which batches have failed. So many are told apart. */
#define GROUP_UNFIT_SLOTS 61

/* A zeroed one is empty. */
struct groups {
	struct group *all; /* one for each table that has members */
	uint64_t unfit_until_ms[GROUP_UNFIT_SLOTS];
};

struct group_member {
	struct list node;
	struct group *group; /* NULL: it is in none */
	struct driver_commit *commit;
	uint64_t key; /* a hash */
	struct cell_event event;
	unsigned n_races; /* that its batches have lost */
	bool is_queued, is_done, has_given_up;
	int result;
};

/*
 * Commit COMMIT in a batch, and return as `commit` of struct driver_ops; S may be closed
 * then. Or return BATCH_ALONE: the caller runs it in S. MEMBER is zeroed. Waits.
 */
int group_join(struct group_member *member, struct driver_session *s,
	       struct driver_commit *commit);
/* After the commit has ended, in either way. Accepts a zeroed MEMBER. */
void group_leave(struct group_member *member);
