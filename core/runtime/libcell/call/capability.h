/*
 * A call may name a capability, such as "gpu-compute:nearby", in place of a cell. The
 * resolver names the cells that have it. The caller connects to one by its real name, so
 * cellcore checks the rights as for any other call.
 */
#pragma once

#include "callstate.h"

/* A cell's name, '@', a node's, and the NUL. */
#define TARGET_NAME_MAX 128

struct connection;
struct core_connect_request;

typedef int capability_connect_fn(struct cell_call *call,
				  const struct core_connect_request *request,
				  uint64_t deadline_ns, struct connection **ret_conn);

/*
 * CONNECT to the first cell that has the capability `request->cell`, and admits the caller.
 * Cell and node fit in TARGET_NAME_MAX. Waits.
 * CELL_NOT_FOUND: no healthy instance has it.
 */
int capability_connect(struct cell_call *call, const struct core_connect_request *request,
		       capability_connect_fn *connect, uint64_t deadline_ns,
		       struct connection **ret_conn);
