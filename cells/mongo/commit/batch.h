/* Several commits in one transaction of MongoDB. Each succeeds or fails by itself. */
#pragma once

#include "../mongo.h"

#define BATCH_COMMITS 256

/*
 * Run N COMMITS in order, and set their RESULTS. The text of an error is in its commit's
 * `env`. When this returns, a majority has all that a refusal rests on, so log_replied() is
 * reliable.
 */
void batch_run(struct mongo *mongo, struct link *link, struct driver_commit *const *commits,
	       int *results, size_t n);

/* Give them all the error R, whose text is in CALL. */
void batch_fail(struct cell_call *call, int r, struct driver_commit *const *commits,
		int *results, size_t n);
