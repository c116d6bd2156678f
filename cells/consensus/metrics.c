#include "metrics.h"

#include "kv.cell.h"

#include <cell/internal/samples.h>

static const struct kv_cluster_handlers *back_end;

static void status_add(struct samples *samples, const struct kv_cluster_status *s)
{
	unsigned voters = 0;

	for (size_t i = 0; i < s->n_members; i++)
		voters += s->members[i].votes;
	SAMPLE(samples, GAUGE, "consensus_has_leader", "1 if this node knows a leader.",
	       s->leader && *s->leader);
	SAMPLE(samples, GAUGE, "consensus_healthy", "0 if consensus reports trouble.",
	       !s->trouble || !*s->trouble);
	SAMPLE(samples, GAUGE, "consensus_voters", "Members that vote.", voters);
	SAMPLE(samples, GAUGE, "consensus_term", "The Raft term. Each election raises it.",
	       s->term);
	SAMPLE(samples, GAUGE, "consensus_committed_index", "The last committed entry.",
	       s->committed);
	SAMPLE(samples, GAUGE, "consensus_applied_index", "The last applied entry.",
	       s->applied);
	SAMPLE(samples, GAUGE, "consensus_keys", "Keys in the store.", s->keys);
	SAMPLE(samples, GAUGE, "consensus_store_bytes", "The size of the store.",
	       s->store_bytes);
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct kv_cluster_status status = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = back_end->status(call, self, &(struct kv_status_request){ 0 }, &status);
	if (err)
		return err;
	if (status.n_cluster)
		status_add(&samples, &status);
	return samples.err;
}

int consensus_metrics_serve(struct cell_call *call, const struct kv_cluster_handlers *cluster,
			    void *self)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	back_end = cluster;
	return cell_serve(call, &ops_metrics_service, &handlers, self);
}
