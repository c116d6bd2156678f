/* The metrics of the entries and their hits. */
#pragma once

struct cell_call;
struct cache;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int cache_metrics_serve(struct cell_call *call, struct cache *cache);
