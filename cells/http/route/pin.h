/* The instances that serve a route which only some versions have. See follow_pin(). */
#pragma once

#include "route.h"

#include <cell/internal/condition.h>

struct route_pin {
	struct cell_arena arena;
	struct witness *instances;
	size_t n_instances, turn;
	uint64_t n_changes, until_ns; /* the list holds until either is passed */
	struct task_lock finding;
};
