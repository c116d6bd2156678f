/* The client's side of cell/internal/share.h. */
#pragma once

#include "callstate.h"

#include <cell/internal/share.h>

/* A memfd of SIZE zeros, which take no memory yet. Returns its descriptor, or -errno. */
int share_create(size_t size);

/*
 * Call METHOD over CONN with a copy of the descriptor FD, and wait for its empty answer.
 * Returns 0, the call's status, or CELL_UNIMPLEMENTED if CONN cannot carry descriptors.
 */
int share_offer(struct connection *conn, struct cell_call *call,
		const struct cell_method *method, int fd, size_t size);
