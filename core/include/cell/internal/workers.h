/* The threads that run queries. Each is started when it is first needed. */
#pragma once

#include <cell/internal/condition.h>

#define WORKERS_MAX 16

/* A zeroed one with a timeout is ready. */
struct workers {
	uint64_t timeout_ms; /* of one job, if its call has no deadline */
	unsigned n, n_idle;
	struct query_worker *idle[WORKERS_MAX];
	struct condition freed;
};

/* Wait until a worker is idle. It stays so until the caller waits again. */
int workers_await(struct workers *workers, struct cell_call *call);
/*
 * Run FN on a worker, and return its result; the text of an error is in CALL. FN may use the
 * arena of CALL. If CALL is cancelled, this waits for FN all the same, but the loop goes on.
 */
int workers_run(struct workers *workers, struct cell_call *call,
		int (*fn)(void *userdata, struct cell_error *err), void *userdata);
void workers_stop(struct workers *workers);

/* On a worker: whether FN should give up. A long FN asks often. */
bool worker_is_cancelled(void);

/*
 * From a worker: let the query's handler call FN, which may wait, and return its result. FN
 * leaves the text of an error in CALL; it is copied to ERR. It costs two wake-ups.
 */
int worker_on_loop(int (*fn)(struct cell_call *call, void *userdata), void *userdata,
		   struct cell_error *err);
