/* The metrics of the cluster, on Raft or on etcd. */
#pragma once

struct cell_call;
struct kv_cluster_handlers;

/* Serve Metrics.Collect from the status of the back end CLUSTER. Returns as cell_serve(). */
int consensus_metrics_serve(struct cell_call *call, const struct kv_cluster_handlers *cluster,
			    void *self);
