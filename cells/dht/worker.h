/* Blocking work for a handler or task, on a thread of its own. */
#pragma once

#include <cell/call.h>

/*
 * Run FN and return its result, while the process serves on. FN always runs to its end: if
 * CALL is cancelled or no thread can be made, the loop waits for it.
 */
int worker_run(struct cell_call *call, int (*fn)(void *), void *userdata);
