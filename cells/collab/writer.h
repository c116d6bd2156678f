/* Group commit: the commits of many documents share one transaction. */
#pragma once

#include "store.h"

#include <cell/internal/batcher.h>

struct writer {
	struct batcher waiters;
	uint64_t n_commits;
};

/* As store_commit(). Waits for the outcome even if CALL is cancelled. */
int writer_commit(struct writer *writer, struct cell_call *call, const struct commit *commit);
