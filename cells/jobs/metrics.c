#include "metrics.h"

#include "jobs.cell.h"
#include "jobs.h"

#include <cell/internal/samples.h>

/* Prometheus keeps the label "job" for itself. */
static void runs_add(struct samples *samples, const struct jobs_job_list *list)
{
	static const char *const states[] = { "waiting", "running", "paused",
					      "done",    "failed",  "cancelled" };

	for (size_t i = 0; i < list->n_jobs; i++) {
		const struct jobs_job_info *job = &list->jobs[i];
		const uint64_t counts[] = { job->waiting, job->running, job->paused,
					    job->done,    job->failed,  job->cancelled };

		for (size_t k = 0; k < sizeof states / sizeof *states; k++)
			SAMPLE(samples, GAUGE, "jobs_runs", "Runs that have not expired.",
			       counts[k], "name", job->job, "state", states[k]);
		SAMPLE(samples, GAUGE, "jobs_late_seconds",
		       "How long the oldest due run has waited.", (double)job->late_us / 1e6,
		       "name", job->job);
		SAMPLE(samples, COUNTER, "jobs_attempts_total", "Calls of the job.",
		       job->attempts, "name", job->job);
		SAMPLE(samples, COUNTER, "jobs_failures_total", "Attempts that have failed.",
		       job->failures, "name", job->job);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct jobs_job_list list = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = jobs_rpc.list(call, self, &(struct jobs_query){ .job = "" }, &list);
	if (err)
		return err;
	runs_add(&samples, &list);
	return samples.err;
}

int jobs_metrics_serve(struct cell_call *call, struct jobs *jobs)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, jobs);
}
