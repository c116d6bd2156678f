/*
 * Releases of former servers. Such a key may be in other hands, so its signature alone proves
 * nothing. But a server that has accepted the release did so while the signer had the right.
 */
#pragma once

#include "deploy.cell.h"

struct agent;

extern const struct witness_handlers witness_handlers;

/*
 * Whether this node is a server, RELEASE of CELL has a former server's key, and another
 * server has accepted it. Waits, so both arguments must outlast other tasks.
 */
bool witness_find(struct cell_call *call, const char *cell,
		  const struct deploy_release *release);
