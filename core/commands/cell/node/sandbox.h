/* The sandbox of this user's node: which mode it has, and whether that works here. */
#pragma once

#include "../../../runtime/machine/sandbox_mode.h"
#include "probe.h"

#include <cell/internal/command_setup.h>
#include <stdbool.h>

/* The setting in SETUP's node.conf. SANDBOX_UNSET if it has none, or cannot be read. */
enum sandbox_mode sandbox_setting(const struct setup *setup);

/* The mode that the node would start with. Returns 0 or CELL_INVALID_ARGUMENT. */
int sandbox_next(const struct setup *setup, enum sandbox_mode *ret_mode,
		 struct cell_error *err);

/*
 * Whether the cells of SETUP can start in MODE. If not, OUT says why, and what mends it.
 * Otherwise it has one line for each thing that the mode landlock does not protect.
 */
bool sandbox_works(const struct setup *setup, enum sandbox_mode mode,
		   char out[static PROBE_MAX_BYTES]);
