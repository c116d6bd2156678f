/* Sends a call to the instance that the resolver's plan prefers: see proto/steering.proto. */
#pragma once

#include <cell/steer.h>

struct steering_plan;

/* As cell_invoke() for a METHOD with MARKS, in a program without stubs, hooks or tables. */
int steer_invoke(struct cell_call *call, struct cell_ref *ref,
		 const struct cell_method *method, struct cell_steer_marks marks,
		 const void *in, void *out);

/*
 * The target of PLAN for the encoded REQUEST, or NULL. RANDOM chooses among several, by their
 * weights. Any plan and any bytes are safe. Pure.
 */
const struct steering_target *steer_choose(const struct steering_plan *plan,
					   struct cell_bytes request, uint64_t random);
