#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct payments *all = self;
	struct samples samples;
	uint64_t n = 0;
	int err = samples_begin(&samples, call, out);

	if (err || !all->store.payments)
		return err;
	SAMPLE(&samples, COUNTER, "payment_webhooks_total",
	       "Webhooks that this node has verified.", all->n_webhooks);
	SAMPLE(&samples, COUNTER, "payment_webhooks_refused_total",
	       "Webhooks that this node has refused.", all->n_webhooks_refused);
	for (enum payment_state state = PAYMENT_STATE_UNKNOWN;
	     state <= PAYMENT_STATE_AUTHORIZED; state++) {
		err = store_count(&all->store, call,
				  &(struct payment_query){ .state = state }, &n);
		if (err)
			return err;
		SAMPLE(&samples, GAUGE, "payment_unfinished",
		       "Unfinished payments of the mesh.", n, "state", state_name(state));
	}
	err = store_count(&all->store, call, &(struct payment_query){ .in_trouble = true },
			  &n);
	if (err)
		return err;
	SAMPLE(&samples, GAUGE, "payment_in_trouble",
	       "Payments of the mesh that health reports.", n);
	return samples.err;
}

const struct ops_metrics_handlers payments_metrics = { .collect = collect };
