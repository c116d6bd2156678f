/*
 * A worker is a process with one document in yrs. If yrs aborts or hangs, only that copy is
 * lost. Each Work and each Result goes over a socket, behind its length in four bytes.
 */
#pragma once

#include <collab.cell.h>

#define WORKER_OPTION "--worker"

/* For each input of ACTION_APPLY. */
enum verdict { VERDICT_APPLIED, VERDICT_INCOMPLETE, VERDICT_MALFORMED };

/* Start a worker. It ends when *ret_fd is closed. */
int process_start(struct cell_call *call, int *ret_fd);

/*
 * *ret_result is in CALL. Returns 0, CELL_ABORTED if the worker has ended, or
 * CELL_UNAVAILABLE. After an error, close FD.
 */
int process_ask(struct cell_call *call, int fd, const struct collab_work *work,
		struct collab_result *ret_result);

/* The main() of a worker. */
int process_serve(void);
