/* The server's side of memory that a client shares for as long as its connection lasts. */
#pragma once

#include <cell/call.h>

/* A flag of a served method: its request brings a memfd in place of a body. */
#define METHOD_SHARES_MEMORY 0x20000u

/*
 * In the handler of such a method: map the memory, which must have SIZE bytes and cannot
 * shrink. ON_END runs when the connection has ended, and must not wait. The caller unmaps it.
 *
 * Returns 0, CELL_ALREADY_EXISTS if this connection has shared before, CELL_INVALID_ARGUMENT
 * or -errno.
 */
int share_accept(struct cell_call *call, size_t size,
		 void (*on_end)(void *userdata, const char *reason), void *userdata,
		 void **ret_memory);
