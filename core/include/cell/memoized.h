/* For a library that reads data which may lag, inside a function whose result is stored. */
#pragma once

#ifdef __cplusplus
extern "C" {
#endif

struct cell_call;

/* This value of a call has the keys of the last computations that it is part of. */
#define CELL_MEMOIZED_LEADS "cell-computes"
/* With this value, a watch ends with CELL_ABORTED when its table is migrated. */
#define CELL_MEMOIZED_WATCH "cell-keeps-rows"

/*
 * CALL has read data that may lack a change which was already announced. If a change would
 * invalidate the result that CALL computes in this process, that result is not stored.
 * NULL in a program without memoized functions.
 */
void cell_memoized_note_lag(struct cell_call *call) __attribute__((weak));

#ifdef __cplusplus
}
#endif
