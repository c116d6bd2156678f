/* For the run-time library of audit::log. See proto/trail.proto. */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls ------------------------------------------------------ */

/*
 * The first fields of an encoded Entry, in CALL: a new id, the time and the node. With
 * NAMES_CALLER, also the user, the caller and the trace. Never waits. Returns 0 or -errno.
 */
int cell_trail_stamp(struct cell_call *call, bool names_caller, struct cell_bytes *ret_part);

/*
 * ON_FAILURE runs before each error reply of this process, also that of a guard. It may wait.
 * HAS_USER: the call has a valid ticket. Returns 0 or -ENOMEM.
 */
typedef void cell_trail_failure_fn(struct cell_call *call, int status, bool has_user);
int cell_trail_on_failure(struct cell_call *call, cell_trail_failure_fn *on_failure);

#ifdef __cplusplus
}
#endif
