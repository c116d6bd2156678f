/*
 * What is known of the mesh on this node's disk, as its gateway keeps it: cell-gateway(8).
 */
#pragma once

#include <cell/internal/command_setup.h>

/*
 * Whether the node may be called NAME from now on. A member that others know by its name may
 * not: CELL_FAILED_PRECONDITION, and ERR says what to do.
 */
int member_check_name(const struct setup *setup, const char *name, struct cell_error *err);
