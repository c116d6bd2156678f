/* For the run-time library of audit::log. See proto/trail.proto. */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

#ifdef __cplusplus
extern "C" {
#endif

/* --- what generated code calls ------------------------------------------------------ */

/*
 * The first fields of an encoded Entry, in CALL: a new id, the time, the node, the user, the
 * caller and the trace. Never waits. Returns 0 or -errno.
 */
int cell_trail_stamp(struct cell_call *call, struct cell_bytes *ret_part);

/* Add a refusal without a user to a sum, which becomes an entry later. Never waits. */
void cell_trail_count_refusal(struct cell_call *call, const char *method, const char *action,
			      uint32_t retention_s, int status);

/*
 * ON_FAILURE runs before each error reply of this process, also that of a guard. It may wait.
 * HAS_USER: the call has a valid ticket. Returns 0 or -ENOMEM.
 */
typedef void cell_trail_failure_fn(struct cell_call *call, int status, bool has_user);
int cell_trail_on_failure(struct cell_call *call, cell_trail_failure_fn *on_failure);

#ifdef __cplusplus
}
#endif
