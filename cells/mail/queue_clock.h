/*
 * The clock of due times and leases. All servers share the queue. One whose clock is ahead
 * must neither put a mail off nor take another's attempt, so it goes by the mesh's time.
 */
#pragma once

#include <cell/call.h>
#include <cell/time.h>

/* The first use waits a few seconds at most for the mesh's time. Fails if CALL ends. */
int queue_clock_open(struct cell_call *root, struct cell_call *call);

cell_time queue_clock_now(void);
