/* What a cell that handles secrets needs before its sandbox closes. See cell-secret(8). */
#pragma once

#include "fds.h"

#include <cell/internal/manifest.h>

/*
 * Keep the memory of such a cell out of core dumps. Add variables to MANIFEST:
 *
 *	CELL_START_CHECK     if it names secrets; cell_loop_run() then checks them
 *	CELL_CREDENTIALS_FD  for the cell `secret`: systemd's credentials, as lines "NAME HEX"
 *
 * Only the node's user can read credentials, so call it before giving up rights. 0 or -errno.
 */
int secrets_prepare(struct cell_manifest *manifest, struct fds *fds, struct cell_arena *arena,
		    struct cell_error *err);
