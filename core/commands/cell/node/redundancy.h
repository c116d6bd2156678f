/* cell health --mesh --redundancy: gathers the reports for verdict.h, and prints its answer.
 */
#pragma once

#include <cell/internal/command.h>

/* *ret_is_redundant: every check passes. TIMEOUT_NS is as for mesh_health(). */
int redundancy_check(struct command *command, uint64_t timeout_ns, bool *ret_is_redundant);
