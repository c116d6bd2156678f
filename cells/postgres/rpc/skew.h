/*
 * lone.h lets the server order a read behind a slow commit. The server can do that only if
 * the writer in between is SERIALIZABLE too, and a plain query or another application may not
 * be. So the scans and queries of a transaction also wait for this instance's slow commits.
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
