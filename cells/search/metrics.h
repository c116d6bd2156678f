/* The metrics of the indexes. */
#pragma once

struct cell_call;
struct indexes;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int search_metrics_serve(struct cell_call *call, struct indexes *indexes);
