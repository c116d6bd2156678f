/* Work that computes or blocks for long, on a thread of its own. See cell_offload(3). */
#pragma once

#include <cell/call.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Run FN(USERDATA) on another thread, while the process serves on. FN must not use CALL. This
 * never returns while FN runs, so USERDATA may be on the stack.
 *
 * Returns FN's result; CELL_CANCELLED or CELL_DEADLINE_EXCEEDED if CALL ends first; or
 * CELL_RESOURCE_EXHAUSTED if the process can have no thread.
 */
int cell_offload(struct cell_call *call, int (*fn)(void *), void *userdata);

/* In such an FN: whether its call has ended, so that it should return. Elsewhere false. */
bool cell_offload_is_cancelled(void);

#ifdef __cplusplus
}
#endif
