#include "crowd.h"

#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

struct member {
	sem_t go;
	pid_t pid;
	double result;
};

/* All members share this memory. */
static struct crowd {
	sem_t done;
	crowd_job *job;
	uint64_t end_ns;
	size_t n;
	struct member members[];
} * crowd;

static _Noreturn void member_run(const struct scale_side *side, size_t i, pid_t parent)
{
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	while (getppid() == parent) {
		if (sem_wait(&crowd->members[i].go) < 0)
			continue;
		crowd->members[i].result = crowd->job(side, i);
		(void)sem_post(&crowd->done);
	}
	_exit(1);
}

void crowd_start(const struct scale_side *side)
{
	pid_t parent = getpid();

	crowd = mmap(NULL, sizeof *crowd + side->size * sizeof *crowd->members,
		     PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (crowd == MAP_FAILED)
		bench_die("mmap: %s", strerror(errno));
	crowd->n = side->size;
	(void)sem_init(&crowd->done, 1, 0);
	for (size_t i = 0; i < side->size; i++) {
		pid_t pid;

		(void)sem_init(&crowd->members[i].go, 1, 0);
		pid = fork();
		if (pid < 0)
			bench_die("starting client %zu: %s", i, strerror(errno));
		if (pid == 0)
			member_run(side, i, parent);
		crowd->members[i].pid = pid;
	}
}

/* A member that fails says why, and ends. */
static void done_await(void)
{
	for (;;) {
		struct timespec until = { .tv_sec = time(NULL) + 2 };

		if (sem_timedwait(&crowd->done, &until) == 0)
			return;
		if (waitpid(-1, NULL, WNOHANG) > 0)
			bench_die("a client or the node has ended");
	}
}

double crowd_run(size_t first, size_t n, crowd_job *job)
{
	double sum = 0;

	crowd->job = job;
	for (size_t i = first; i < first + n; i++)
		(void)sem_post(&crowd->members[i].go);
	for (size_t i = 0; i < n; i++)
		done_await();
	for (size_t i = first; i < first + n; i++)
		sum += crowd->members[i].result;
	return sum;
}

bool crowd_goes_on(void)
{
	return bench_now_ns() < crowd->end_ns;
}

double crowd_run_for(unsigned ms, crowd_job *job)
{
	crowd->end_ns = bench_now_ns() + (uint64_t)ms * 1000000;
	return crowd_run(0, crowd->n, job);
}

uint64_t crowd_cpu_ns(void)
{
	uint64_t ns = 0;

	for (size_t i = 0; i < crowd->n; i++)
		ns += bench_cpu_ns(crowd->members[i].pid);
	return ns;
}
