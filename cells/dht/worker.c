#include "worker.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>

struct work {
	int (*fn)(void *);
	void *userdata;
	int done_fd, result;
};

static void *work_do(void *userdata)
{
	struct work *work = userdata;

	work->result = work->fn(work->userdata);
	(void)eventfd_write(work->done_fd, 1);
	return NULL;
}

/* Signals are for the loop. */
static bool thread_start(pthread_t *ret_thread, struct work *work)
{
	sigset_t all, before;
	int r;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	r = pthread_create(ret_thread, NULL, work_do, work);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return r == 0;
}

int worker_run(struct cell_call *call, int (*fn)(void *), void *userdata)
{
	cell_cleanup(fd_close) int done_fd = eventfd(0, EFD_CLOEXEC);
	struct work work = { fn, userdata, done_fd, 0 };
	pthread_t thread;

	if (done_fd < 0 || !thread_start(&thread, &work))
		return fn(userdata);
	(void)cell_wait_readable(call, done_fd);
	(void)pthread_join(thread, NULL);
	return work.result;
}
