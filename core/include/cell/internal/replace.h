/* For commands: a new instance in place of an old one. */
#pragma once

#include <cell/call.h>
#include <stdint.h>

/*
 * Start a successor of INSTANCE of CELL, and retire INSTANCE. The successor starts first, if
 * max-instances leaves room for it; if it then fails, INSTANCE goes on. Each step waits
 * TIMEOUT_MS at most. Errors are in CALL.
 */
int instance_replace(struct cell_call *call, const char *cell, uint64_t instance,
		     uint64_t timeout_ms);
