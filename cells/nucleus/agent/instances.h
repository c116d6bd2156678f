/* The instances of a deployed cell on this node, as cellcore lists them. */
#pragma once

#include "core.cell.h"

#include <cell/call.h>

struct instances {
	struct core_instance_info *all; /* the oldest first */
	size_t n;
};

/* Ask cellcore. The list lives in CALL. */
int instances_list(struct cell_call *call, const char *cell, struct instances *ret_instances);

/* 0 if it has none. */
uint64_t instance_revision(const struct core_instance_info *info);

/* Whether one of them is of no revision: `cell run` has started it. */
bool instances_have_strays(const struct instances *instances);

/* What cellcore knows of CELL. Without such a cell, *RET_INFO has no name. */
int cell_look_up(struct cell_call *call, const char *cell, struct core_cell_info *ret_info);
