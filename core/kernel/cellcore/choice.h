/* Which ready instance of this node takes a connection. Pure. */
#pragma once

#include "kernel.h"

/* The instance said goaway to REQUEST's client, and so is ending. */
bool choice_excludes(const struct kernel_request *request,
		     const struct kernel_instance *instance);

/* The best instance of CELL for REQUEST, or NULL. */
struct kernel_instance *choice_best(const struct kernel_cell *cell,
				    const struct kernel_request *request);

/*
 * Grant REQUEST the instance that the resolver prefers, or else one of the same revision, or
 * else any. PREFERRED may be 0. False if no instance takes it; then nothing has changed.
 */
bool choice_grant(struct kernel *kernel, struct kernel_request *request, uint64_t preferred,
		  uint64_t now_ns);

/* The resolver or the gateway has failed REQUEST. The same, if its cell is deployed here. */
bool choice_stand_in(struct kernel *kernel, struct kernel_request *request, uint64_t now_ns);
