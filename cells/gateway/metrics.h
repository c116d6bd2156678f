/* The metrics of the links to other nodes. */
#pragma once

struct cell_call;
struct gateway;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int gateway_metrics_serve(struct cell_call *call, struct gateway *gateway);
