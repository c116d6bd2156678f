#include <cell/internal/thread.h>

#include "callstate.h"
#include "connection.h"
#include "server.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <time.h>

int thread_start(pthread_t *ret_thread, void *(*run)(void *), void *userdata)
{
	sigset_t all, before;
	int r;

	sigfillset(&all);
	/* A blocked fault would end the process without a report. */
	sigdelset(&all, SIGSEGV);
	sigdelset(&all, SIGBUS);
	sigdelset(&all, SIGFPE);
	sigdelset(&all, SIGILL);
	sigdelset(&all, SIGTRAP);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = pthread_create(ret_thread, NULL, run, userdata);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return -r;
}

struct job {
	int (*fn)(void *);
	void *userdata;
	int done_fd, result;
};

static void *job_run(void *userdata)
{
	struct job *job = userdata;

	job->result = job->fn(job->userdata);
	(void)eventfd_write(job->done_fd, 1);
	return NULL;
}

int thread_run(struct cell_call *call, int (*fn)(void *), void *userdata)
{
	cell_cleanup(fd_close) int done_fd = eventfd(0, EFD_CLOEXEC);
	struct job job = { fn, userdata, done_fd, 0 };
	pthread_t thread;

	if (done_fd < 0 || thread_start(&thread, job_run, &job) < 0)
		return fn(userdata);
	(void)cell_wait_readable(call, done_fd);
	pthread_join(thread, NULL);
	return job.result;
}

void thread_poll_caller(struct cell_call *call)
{
	struct connection *conn;

	if (!call->root->is_served)
		return;
	conn = cell_container_of(call->root, struct served, root)->conn;
	if (conn->is_broken || conn->is_hot || conn->carrier.kind != CARRIER_RING)
		return;
	ring_awake(&conn->carrier.ring);
	runtime_make_hot(call->root->rt, conn);
}

bool thread_is_alone(const struct cell_call *call)
{
	return call->root->rt->n_hot <= 1 && !call->root->rt->n_thread_waits;
}

int thread_wait(struct cell_call *call, int fd, atomic_bool *give_up)
{
	struct runtime *rt = call->root->rt;
	eventfd_t count;
	int r;

	rt->n_thread_waits++;
	r = cell_wait_readable(call, fd);
	if (r < 0) {
		struct call_root patient = { 0 };

		*give_up = true;
		call_root_init(&patient, rt, &rt->self, UINT64_MAX);
		(void)cell_wait_readable(&patient.call, fd);
		call_root_deinit(&patient);
	}
	rt->n_thread_waits--;
	(void)eventfd_read(fd, &count);
	thread_poll_caller(call);
	return r;
}

void thread_wait_event(struct cell_call *call, struct cell_event *event)
{
	struct runtime *rt = call->root->rt;
	struct call_root patient = { 0 };

	call_root_init(&patient, rt, &rt->self, UINT64_MAX);
	(void)cell_event_wait(&patient.call, event);
	call_root_deinit(&patient);
}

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
	int r = thread_start(&worker->thread, run, userdata);

	worker->is_running = r == 0;
	return r;
}

void worker_stop(struct worker *worker)
{
	pthread_mutex_lock(&worker->lock);
	worker->stops = true;
	pthread_mutex_unlock(&worker->lock);
	pthread_cond_broadcast(&worker->wake);
	if (worker->is_running)
		pthread_join(worker->thread, NULL);
	worker->is_running = false;
}

void worker_deinit(struct worker *worker)
{
	worker_stop(worker);
	pthread_cond_destroy(&worker->wake);
	pthread_mutex_destroy(&worker->lock);
}

void worker_sleep(struct worker *worker, uint64_t until_ns)
{
	struct timespec until = { (time_t)(until_ns / 1000000000),
				  (long)(until_ns % 1000000000) };

	(void)pthread_cond_timedwait(&worker->wake, &worker->lock, &until);
}
