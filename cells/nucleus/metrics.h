/* The metrics of the nodes of the mesh. */
#pragma once

struct cell_call;
struct nucleus;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int nucleus_metrics_serve(struct cell_call *call, struct nucleus *nucleus);
