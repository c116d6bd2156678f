/* A thread that works for the loop, with the lock and the condition that they share. */
#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct worker {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	pthread_t thread;
	bool is_running;
	bool stops; /* under the lock: the thread must return */
};

void worker_init(struct worker *worker);
/* Start the thread. It gets no signals. 0 or -errno. */
int worker_start(struct worker *worker, void *(*run)(void *), void *userdata);
/* Set STOPS, and wait until the thread has returned. */
void worker_deinit(struct worker *worker);

/* With the lock held: wait for WAKE, at most until the monotonic clock shows UNTIL_NS. */
void worker_sleep(struct worker *worker, uint64_t until_ns);
