/* A handle is "JOB KEY ID". A later run may have the same id, but has another key. */
#include "handle.h"

#include <cell/internal/memory.h>
#include <jobs_cancel.cell.h>
#include <stdio.h>

void handle_write(char handle[static HANDLE_SIZE], const struct job *job,
		  const struct run *run)
{
	(void)snprintf(handle, HANDLE_SIZE, "%s %s %s", job->first_name, run->key, run->id);
}

static struct job *job_named(struct jobs *all, const char *name)
{
	struct job *job, *found = NULL;
	struct queue *queue;

	list_walk(queue, &all->queues, struct queue, node)
		list_walk(job, &queue->jobs, struct job, node) {
			if (!queue->is_open || !job_has_name(job, name))
				continue;
			if (!found || job->policy.kind != KIND_GONE)
				found = job;
		}
	return found;
}

static int check(struct cell_call *call, void *all, const struct jobs_run_handle *in,
		 struct jobs_cancellation *out)
{
	char *rest = cell_arena_strdup(cell_arena(call), in->text);
	const struct job *job;
	const char *key;
	struct run run;
	int err;

	if (!rest)
		return no_memory(cell_error_slot(call), "a handle");
	job = job_named(all, strsep(&rest, " "));
	key = strsep(&rest, " ");
	if (!job || !rest)
		return 0;
	err = queue_tables(job->queue, call) ?: job_run_get(call, job, rest, &run);
	if (err)
		return err == CELL_NOT_FOUND ? 0 : err;
	out->is_cancelled = run.state == JOBS_STATE_CANCELLED && strcmp(run.key, key) == 0;
	return 0;
}

int handles_serve(struct cell_call *call, struct jobs *all)
{
	static const struct jobs_cancellations_handlers handlers = { .check = check };

	return cell_serve(call, &jobs_cancellations_service, &handlers, all);
}
