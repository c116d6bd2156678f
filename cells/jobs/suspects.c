/*
 * A crash ends all attempts in an instance, and only one of them may be to blame. Their runs
 * are then *suspects*. A suspect runs alone in its job, and the jobs of a program take turns.
 */
#include "jobs.h"

/* Then the suspect of another job may start, because this one may be waiting for it. */
#define TURN_NS UINT64_C(60000000000)

/* How long the suspects of JOB's program still have their turn. */
static uint64_t turn_left_ns(const struct job *job)
{
	const uint64_t now_ns = cell_now_ns();
	const struct queue *queue;
	const struct job *other;
	uint64_t end_ns = now_ns;

	list_walk(queue, &job->queue->all->queues, struct queue, node)
		list_walk(other, &queue->jobs, struct job, node)
			if (other->suspect_since_ns &&
			    other->suspect_since_ns + TURN_NS > end_ns &&
			    strcmp(other->program, job->program) == 0)
				end_ns = other->suspect_since_ns + TURN_NS;
	return end_ns - now_ns;
}

size_t suspects_limit(struct job *job, const struct run *waiting, size_t n)
{
	size_t n_plain = 0;
	uint64_t left_ns;

	if (job->suspect_since_ns)
		return 0;
	while (n_plain < n && !run_has_note(&waiting[n_plain], RUN_NOTE_SUSPECT))
		n_plain++;
	/* The end of a delivery causes the next dispatch. */
	if (n_plain || !n || job->n_deliveries)
		return n_plain;
	left_ns = turn_left_ns(job);
	if (!left_ns)
		return 1;
	job_wake(job, cell_time_now() + (int64_t)(left_ns / 1000));
	return 0;
}

void suspect_end(struct job *job)
{
	struct queue *queue;
	struct job *other;

	job->suspect_since_ns = 0;
	list_walk(queue, &job->queue->all->queues, struct queue, node)
		list_walk(other, &queue->jobs, struct job, node)
			if (strcmp(other->program, job->program) == 0)
				job_wake(other, 0);
}
