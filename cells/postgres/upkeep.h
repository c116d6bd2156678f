/* Background tasks: listen for changes, resolve in-doubt transactions, prune old rows. */
#pragma once

#include "postgres.h"

#include <ev.h>

/* A task that runs at intervals. A turn is skipped while the last one still runs. */
struct upkeep_job {
	ev_timer timer;
	struct postgres *postgres;
	void (*run)(struct cell_call *call, struct postgres *postgres);
	uint64_t timeout_ms;
	bool is_running;
};

struct upkeep {
	struct upkeep_job recover, prune, expire, outboxes;
};

/* 0, or why no task could start. UPKEEP must live until cell_exit() has returned. */
int upkeep_start(struct upkeep *upkeep, struct postgres *postgres);
void upkeep_stop(struct upkeep *upkeep, struct postgres *postgres);
