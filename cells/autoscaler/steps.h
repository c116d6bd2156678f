/* Rolling, canary and blue-green, each as a list of steps for one state machine. Pure. */
#pragma once

#include "gate.h"

#include <cell/internal/deployment.h>

struct step {
	uint32_t new, old;      /* instances */
	uint32_t weight_before; /* the new version's percent while its instances start */
	uint32_t weight;        /* and while the gate watches */
	struct gate_rule rule;
};

/*
 * The steps that replace COUNT instances, which is at least 1. Returns how many there are.
 * IS_IN_PLACE: a node has no room for both versions. PACE may be NULL.
 */
size_t steps_make(struct step steps[static DEPLOYMENT_STEPS_MAX],
		  const struct deploy_pace *pace, uint32_t count, bool is_in_place);
