/* Joins what the engines of all nodes know of running programs: proto/ops_running.proto. */
#pragma once

#include "../nucleus.h"
#include "ops_running.cell.h"

/* The handler of Compare. SELF is the nucleus. Waits. */
int rules_compare(struct cell_call *call, void *self, const struct ops_compare_request *in,
		  struct ops_comparison *out);
