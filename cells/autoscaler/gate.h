/*
 * The gate between two steps of a rollout. It compares the new version's errors and latency
 * with those of the old one over the same time. Pure.
 *
 * Deliveries do not follow the weights, so one version may get all of them. That is why they
 * are compared only with deliveries, and requests only with requests.
 */
#pragma once

#include "load.h"

#include <cell/error.h>

/* Fewer calls say nothing of a version's latency. */
#define GATE_CALLS_MIN 50

enum gate_verdict { GATE_WAITS, GATE_LACKS_CALLS, GATE_PASSES, GATE_FAILS };

struct gate_rule {
	uint64_t wait_ms; /* it watches at least so long, if there are calls */
	bool needs_calls; /* without them it never passes */
	bool is_standby;  /* the new version gets none */
	bool is_undo;     /* the old version is the bad one, so nothing is compared */
	bool accepts_slower;
};

/* The gate's history of requests, or of deliveries. */
struct gate_history {
	uint64_t slow_since_ms;   /* 0: the new version is not slower now */
	struct load_part earlier; /* of the old version, for a step in which that gets none */
	uint64_t last_calls,
		last_faults; /* of the last step in which the old one had calls */
};

/* A zeroed one knows nothing. */
struct gate {
	uint64_t opened_ms;
	struct load old, new; /* since it was opened */
	struct gate_history requests, deliveries;
};

/* Begin a new comparison. */
void gate_open(struct gate *gate, uint64_t now_ms);

/* Judge what has been added to `old` and `new`. WHY gets the reason of every verdict. */
enum gate_verdict gate_judge(struct gate *gate, struct gate_rule rule, uint64_t now_ms,
			     char why[static CELL_ERROR_TEXT_MAX]);
