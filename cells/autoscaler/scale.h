/*
 * Autoscaling: how many instances a load needs. The rules are those of Kubernetes' horizontal
 * autoscaler; cell-autoscaler(8) lists them. Pure.
 */
#pragma once

#include "autoscaler.cell.h"
#include "load.h"

#include <cell/error.h>

#define SCALE_PERIOD_MS   15000
#define SCALE_COOLDOWN_MS 300000
#define SCALE_INPUTS_MAX  5
#define SCALE_MARKS_MAX   16

/* The highest recommendations of the last cooldown: the later, the lower. Starts zeroed. */
struct scale_memory {
	struct scale_mark {
		uint64_t at_ms;
		uint32_t wanted;
	} marks[SCALE_MARKS_MAX];
	size_t n;
};

/* One period of a deployment. */
struct scale_sample {
	uint32_t count; /* at least 1 */
	uint32_t ready; /* instances; the others carry no load */
	uint64_t period_ms;
	const struct load *load;
	bool is_rolling; /* a rollout runs */
};

/* As struct autoscaler_decision, but it can be copied. An input of the metric has no name. */
struct scale_decision {
	struct autoscaler_input inputs[SCALE_INPUTS_MAX];
	size_t n_inputs;
	uint32_t count, measured, wanted, result;
	char reason[CELL_ERROR_TEXT_MAX];
};

uint64_t scale_period_ms(const struct deploy_scaling *scaling);

struct scale_decision scale_decide(struct scale_memory *memory,
				   const struct deploy_scaling *scaling,
				   const struct scale_sample *sample, uint64_t now_ms);
