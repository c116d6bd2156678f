/* The metrics of the jobs and their runs. */
#pragma once

struct cell_call;
struct jobs;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int jobs_metrics_serve(struct cell_call *call, struct jobs *jobs);
