/*
 * A commit has checked a row that it does not write. Another one may change that row, and end
 * first. SERIALIZABLE then orders the slower one before it, but shows it later. A transaction
 * with a single scan or query is not checked, and would miss the slower one. So scans and
 * queries of transactions first wait for such commits of this cell.
 */
#pragma once

#include <cell/internal/driver/driver.h>

/* The commits that run, the oldest first. A zeroed one is empty. */
struct skews {
	struct list running;
	struct condition ended;
};

struct skew {
	struct list node;
	uint64_t began_ns;
};

/* Note COMMIT in the zeroed SKEW, if it writes, and has read other rows. */
void skew_begin(struct skews *skews, struct skew *skew, const struct driver_commit *commit);
void skew_end(struct skews *skews, struct skew *skew);

/* Wait for those that run now, until they are a second old. Hold no session meanwhile. */
int skews_await(struct skews *skews, struct cell_call *call);
