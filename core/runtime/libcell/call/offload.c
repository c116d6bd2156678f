#include <cell/internal/own_error.h>
#include <cell/offload.h>

#include "callstate.h"
#include "crash.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/condition.h>
#include <cell/internal/fd.h>
#include <cell/internal/thread.h>
#include <string.h>
#include <sys/eventfd.h>

#define THREADS_MAX 64
/* The kernel still counts a thread for a moment after it was joined. */
#define START_TRIES    20
#define START_PAUSE_MS 10

struct work {
	struct list node;
	int (*fn)(void *);
	void *userdata;
	const struct call_root *root;
	pthread_t thread;
	int done_fd, result;
	atomic_bool is_cancelled;
};

/* Those of one loop. */
struct works {
	struct list running;
	unsigned n;
	struct condition ended;
};

static _Thread_local struct work *current;

/* cell_close() is about to free the stacks that the threads use. */
static void on_end(void *state)
{
	struct works *works = state;
	struct work *work;

	list_walk(work, &works->running, struct work, node) {
		work->is_cancelled = true;
		(void)pthread_join(work->thread, NULL);
	}
}

static const struct cell_slot slot = { sizeof(struct works), .is_shared = true,
				       .on_end = on_end };

static void *work_run(void *userdata)
{
	char signal_stack[CRASH_STACK_SIZE];

	current = userdata;
	cell_crash_watch_worker(current->root, signal_stack);
	current->result = current->fn(current->userdata);
	(void)eventfd_write(current->done_fd, 1);
	return NULL;
}

/* 0 or -errno. */
static int work_start(struct works *works, struct work *work)
{
	int r;

	if (works->n == THREADS_MAX)
		return -EAGAIN;
	work->done_fd = eventfd(0, EFD_CLOEXEC);
	if (work->done_fd < 0)
		return -errno;
	r = thread_start(&work->thread, work_run, work);
	if (r < 0) {
		fd_close(&work->done_fd);
		return r;
	}
	list_append(&works->running, &work->node);
	works->n++;
	return 0;
}

static int work_start_in_turn(struct works *works, struct work *work, struct cell_call *call)
{
	unsigned n_tries = 0;
	int r;

	while ((r = work_start(works, work)) < 0) {
		if (works->n) {
			n_tries = 0;
			r = condition_wait(&works->ended, call);
		} else if (++n_tries < START_TRIES) {
			r = cell_sleep_ms(call, START_PAUSE_MS);
		} else {
			r = call_refuse(call, CELL_RESOURCE_EXHAUSTED,
					"cannot start a thread: %s; raise `tasks` under "
					"[limits] in the manifest",
					strerror(-r));
		}
		if (r < 0)
			return r;
	}
	return 0;
}

int cell_offload(struct cell_call *call, int (*fn)(void *), void *userdata)
{
	struct works *works = cell_slot_get(call, &slot);
	struct work work = { .fn = fn, .userdata = userdata, .root = call->root };
	int r;

	if (!works)
		return cell_error(call)->code;
	if (!works->running.next)
		list_init(&works->running);
	r = work_start_in_turn(works, &work, call);
	if (r < 0)
		return r;
	r = thread_wait(call, work.done_fd, &work.is_cancelled);
	(void)pthread_join(work.thread, NULL);
	fd_close(&work.done_fd);
	list_unlink(&work.node);
	works->n--;
	condition_wake(&works->ended);
	if (r < 0)
		return call_refuse(call, r, "waiting for a thread: %s", cell_status_name(r));
	return work.result;
}

bool cell_offload_is_cancelled(void)
{
	return current && current->is_cancelled;
}
