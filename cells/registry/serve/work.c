#include "registry.h"

#include "../base/memory.h"

#include <cell/internal/thread.h>

#define JOBS_MAX 12

struct job {
	work_fn *fn;
	void *userdata;
	struct cell_arena *arena;
	struct cell_error error;
};

static int job_run(void *userdata)
{
	struct job *job = userdata;
	int r;

	memory_use(job->arena);
	r = job->fn(job->userdata, &job->error);
	memory_use(NULL);
	return r;
}

int work_run(struct registry *registry, struct cell_call *call, struct cell_arena *arena,
	     work_fn *fn, void *userdata)
{
	struct job job = { .fn = fn, .userdata = userdata, .arena = arena };
	int r = 0;

	while (r == 0 && registry->n_jobs == JOBS_MAX)
		r = condition_wait(&registry->job_ended, call);
	if (r < 0)
		return r;
	registry->n_jobs++;
	r = thread_run(call, job_run, &job);
	registry->n_jobs--;
	condition_wake(&registry->job_ended);
	return r < 0 ? cell_refuse(call, r, "%s", job.error.text) : 0;
}
