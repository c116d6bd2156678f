/* Says why each node runs a deployment's instances, or none. Pure. */
#pragma once

#include "decide.h"

/* The result points into ARENA and the arguments. WANTED has not ended. 0 or -ENOMEM. */
int reasons_make(const struct deploy_deployment *wanted, const struct tracker *tracker,
		 const struct mesh *mesh, const struct nucleus_distance_list *distances,
		 struct cell_arena *arena, struct autoscaler_explanation *ret_explanation);
