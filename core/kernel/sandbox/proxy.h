/*
 * The network namespace of a cell with a proxy. bwrap's own would not do: no process in it
 * may bind port 443, or give the loopback another address.
 */
#pragma once

#include "fds.h"

#include <cell/arena.h>
#include <cell/error.h>

struct cell_manifest;

/* Whether this process can make the namespace without a user namespace, as root can. */
bool proxy_is_privileged(void);

/*
 * Enter a new network namespace, and open the proxy's sockets there. FDS keeps them, and
 * *RET_NUMBERS lists them, in ARENA. Returns 0 or -errno.
 */
int proxy_open(const struct cell_manifest *manifest, struct fds *fds,
	       struct cell_arena *arena, const char **ret_numbers, struct cell_error *err);
