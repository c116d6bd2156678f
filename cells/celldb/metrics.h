/* The metrics of the database and its replicas. */
#pragma once

struct cell_call;
struct celldb;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int celldb_metrics_serve(struct cell_call *call, struct celldb *db);
