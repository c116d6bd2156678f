#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct chains *all = self;
	struct chain_accounts known;
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err || !all->store.accounts)
		return err;
	SAMPLE(&samples, COUNTER, "chain_signed_total",
	       "Transactions to which this node has given a nonce.", all->n_signed);
	SAMPLE(&samples, COUNTER, "chain_raised_total", "Fees that this node has raised.",
	       all->n_raised);
	SAMPLE(&samples, COUNTER, "chain_events_total",
	       "Events that this node has published.", all->n_events);
	err = store_get_accounts(&all->store, call, &known);
	for (size_t i = 0; !err && i < known.n_accounts; i++) {
		const struct chain_account *it = &known.accounts[i];
		uint64_t n_queued = 0;

		err = store_count(&all->store, call, it->name, STAGE_QUEUED, &n_queued);
		SAMPLE(&samples, GAUGE, "chain_unfinished",
		       "Queued and pending transactions of the mesh.",
		       n_queued + it->next_nonce - it->settled_nonce, "account", it->name);
	}
	return err ?: samples.err;
}

const struct ops_metrics_handlers chains_metrics = { .collect = collect };
