#include <cell/internal/workers.h>

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/thread.h>
#include <errno.h>
#include <sched.h>
#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define BOUND_NS 1000000

/* The handler and the thread take turns, so no lock is needed. */
struct query_worker {
	pthread_t thread;
	sem_t turn;                                 /* the thread's */
	int turn_fd;                                /* the handler's */
	int (*fn)(void *, struct cell_error *);     /* NULL: the thread ends */
	int (*on_loop)(struct cell_call *, void *); /* what FN asks for; NULL: FN is done */
	void *userdata;
	int result;
	struct cell_error error;
	atomic_bool is_cancelled;
	int cpu; /* that it is bound to; -1 = none */
	uint64_t bound_until_ns;
	cpu_set_t cpus; /* the loop's */
};

static _Thread_local struct query_worker *self;

static void turn_await(void)
{
	while (sem_wait(&self->turn) < 0)
		;
}

static void *work(void *worker)
{
	self = worker;
	for (turn_await(); self->fn; turn_await()) {
		self->result = self->fn(self->userdata, &self->error);
		(void)eventfd_write(self->turn_fd, 1);
	}
	return NULL;
}

int worker_on_loop(int (*fn)(struct cell_call *, void *), void *userdata,
		   struct cell_error *err)
{
	self->on_loop = fn;
	self->userdata = userdata;
	(void)eventfd_write(self->turn_fd, 1);
	turn_await();
	if (self->result < 0)
		*err = self->error;
	return self->result;
}

/*
 * To wake a thread on another CPU takes longer than most queries. So a worker is bound to the
 * CPU of a loop that would only sleep, for BOUND_NS at most. CPU -1 sets it free.
 */
static void worker_bind(struct query_worker *worker, int cpu)
{
	cpu_set_t one;

	if (cpu == worker->cpu ||
	    (cpu >= 0 && sched_getaffinity(0, sizeof worker->cpus, &worker->cpus) < 0))
		return;
	CPU_ZERO(&one);
	if (cpu >= 0)
		CPU_SET(cpu, &one);
	(void)pthread_setaffinity_np(worker->thread, sizeof one,
				     cpu < 0 ? &worker->cpus : &one);
	worker->cpu = cpu;
}

bool worker_is_cancelled(void)
{
	if (self->cpu >= 0 && clock_ns(CLOCK_MONOTONIC) > self->bound_until_ns)
		worker_bind(self, -1);
	return atomic_load(&self->is_cancelled);
}

static int worker_add(struct workers *workers, struct cell_call *call)
{
	struct query_worker *worker = calloc(1, sizeof *worker);
	int r = -ENOMEM;

	if (worker) {
		worker->cpu = -1;
		(void)sem_init(&worker->turn, 0, 0);
		worker->turn_fd = eventfd(0, EFD_CLOEXEC);
		r = worker->turn_fd < 0 ? -errno
					: thread_start(&worker->thread, work, worker);
	}
	if (r == 0) {
		workers->idle[workers->n_idle++] = worker;
		workers->n++;
		return 0;
	}
	if (worker && worker->turn_fd >= 0)
		(void)close(worker->turn_fd);
	free(worker);
	return cell_refuse(call, CELL_RESOURCE_EXHAUSTED, "no thread for a query: %s",
			   strerror(-r));
}

int workers_await(struct workers *workers, struct cell_call *call)
{
	int r = 0;

	while (r == 0 && !workers->n_idle) {
		if (workers->n < WORKERS_MAX)
			r = worker_add(workers, call);
		else
			r = condition_wait(&workers->freed, call);
	}
	return r;
}

int workers_run(struct workers *workers, struct cell_call *call,
		int (*fn)(void *, struct cell_error *), void *userdata)
{
	struct cell_call *bounded = call;
	struct query_worker *worker;
	int r = workers_await(workers, call);

	if (r < 0)
		return r;
	/* A runaway must not keep its thread. Scans outlive a job, so they get CALL. */
	if (cell_call_left_ns(call) == UINT64_MAX)
		bounded = cell_within_ms(call, workers->timeout_ms);
	worker = workers->idle[--workers->n_idle];
	worker->fn = fn;
	worker->userdata = userdata;
	worker->is_cancelled = false;
	worker->bound_until_ns = clock_ns(CLOCK_MONOTONIC) + BOUND_NS;
	worker_bind(worker, thread_is_alone(call) ? sched_getcpu() : -1);
	do {
		worker->on_loop = NULL;
		(void)sem_post(&worker->turn);
		r = thread_wait(bounded, worker->turn_fd, &worker->is_cancelled);
		if (worker->on_loop) {
			worker->result = r ?: worker->on_loop(call, worker->userdata);
			worker->error = *cell_error(call);
		}
	} while (worker->on_loop);
	workers->idle[workers->n_idle++] = worker;
	condition_wake(&workers->freed);
	if (r < 0)
		return cell_refuse(call, r, "the query was stopped: %s",
				   r == CELL_DEADLINE_EXCEEDED ? "its deadline has passed"
							       : "its caller gave up");
	r = worker->result;
	if (r < 0)
		return cell_refuse(call, r, "%s", worker->error.text);
	return r;
}

void workers_stop(struct workers *workers)
{
	while (workers->n_idle) {
		struct query_worker *worker = workers->idle[--workers->n_idle];

		worker->fn = NULL;
		(void)sem_post(&worker->turn);
		(void)pthread_join(worker->thread, NULL);
		(void)close(worker->turn_fd);
		free(worker);
	}
}
