/* Threads for work that would block the loop. They get no signals: those are the loop's. */
#pragma once

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct cell_call;
struct cell_event;

/* As pthread_create(), but with all signals blocked. 0 or -errno. */
int thread_start(pthread_t *ret_thread, void *(*run)(void *), void *userdata);

/*
 * Run FN on a new thread and return its result. Only CALL waits for it. FN always runs to its
 * end: if CALL is cancelled, or no thread can be made, the whole loop waits.
 */
int thread_run(struct cell_call *call, int (*fn)(void *), void *userdata);

/*
 * Wait until a thread writes to the eventfd FD, and read it. If CALL is cancelled or its
 * deadline passes, set *GIVE_UP and wait on: the loop keeps running. Returns 0, or that
 * status.
 */
int thread_wait(struct cell_call *call, int fd, atomic_bool *give_up);

/* Wait for EVENT even though CALL is cancelled, since a thread still uses its memory. */
void thread_wait_event(struct cell_call *call, struct cell_event *event);

/* The loop has slept for a thread. Let it poll for the next request of CALL's peer again. */
void thread_poll_caller(struct cell_call *call);

/* Whether the loop has nothing in sight but CALL: no other caller, and no thread_wait(). */
bool thread_is_alone(const struct cell_call *call);

/* A lasting thread, with the lock and the condition that it shares with the loop. */
struct worker {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	pthread_t thread;
	bool is_running;
	bool stops; /* under the lock: the thread must return */
};

void worker_init(struct worker *worker);
/* Start the thread. 0 or -errno. */
int worker_start(struct worker *worker, void *(*run)(void *), void *userdata);
/* Set STOPS, and wait until the thread has returned. */
void worker_stop(struct worker *worker);
/* Stop it, and destroy the lock and the condition. */
void worker_deinit(struct worker *worker);

/* With the lock held: wait for WAKE, at most until the monotonic clock shows UNTIL_NS. */
void worker_sleep(struct worker *worker, uint64_t until_ns);
