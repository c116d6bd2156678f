/* The metrics of the topics and their groups. */
#pragma once

struct cell_call;
struct stream;

/* Serve Metrics.Collect. Returns as cell_serve(). */
int stream_metrics_serve(struct cell_call *call, struct stream *stream);
