#include "worker.h"

#include <signal.h>
#include <time.h>

void worker_init(struct worker *worker)
{
	pthread_condattr_t monotonic;

	*worker = (struct worker){ .is_running = false };
	pthread_mutex_init(&worker->lock, NULL);
	pthread_condattr_init(&monotonic);
	pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	pthread_cond_init(&worker->wake, &monotonic);
	pthread_condattr_destroy(&monotonic);
}

int worker_start(struct worker *worker, void *(*run)(void *), void *userdata)
{
	sigset_t all, before;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	r = pthread_create(&worker->thread, NULL, run, userdata);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	worker->is_running = r == 0;
	return -r;
}

void worker_deinit(struct worker *worker)
{
	pthread_mutex_lock(&worker->lock);
	worker->stops = true;
	pthread_mutex_unlock(&worker->lock);
	pthread_cond_broadcast(&worker->wake);
	if (worker->is_running)
		pthread_join(worker->thread, NULL);
	pthread_cond_destroy(&worker->wake);
	pthread_mutex_destroy(&worker->lock);
}

void worker_sleep(struct worker *worker, uint64_t until_ns)
{
	struct timespec until = { (time_t)(until_ns / 1000000000),
				  (long)(until_ns % 1000000000) };

	(void)pthread_cond_timedwait(&worker->wake, &worker->lock, &until);
}
