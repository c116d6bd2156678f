/* A reply that is an open file, for a caller on this node. It travels as a payload does. */
#pragma once

#include <cell/call.h>

/* A flag of a called method: its reply is a descriptor. */
#define METHOD_BORROWS_FILE 0x40000u

/*
 * In a handler whose reply is Empty: answer with a copy of FD. The caller must use
 * file_borrow(). Returns 0, -errno, or CELL_UNIMPLEMENTED if the connection has no rings.
 */
int file_lend(struct cell_call *call, int fd);

/*
 * Call METHOD, which has that flag. The caller closes *RET_FD. Returns 0 or the call's
 * status. A connection breaks if more than eight descriptors wait on it, so make no more
 * than eight calls at once.
 */
int file_borrow(struct cell_call *call, struct cell_ref *ref,
		const struct cell_method *method, const void *in, int *ret_fd);
