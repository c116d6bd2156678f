#include "account.h"
#include "meshes.h"
#include "services.h"

#include <cell/internal/samples.h>

static void account_sample(struct samples *samples, const struct account *account,
			   const char *mesh)
{
	SAMPLE(samples, MAXIMUM, "market_bought_credits",
	       "Credits of the whole mesh's purchases.", account->bought, "mesh", mesh);
	SAMPLE(samples, MAXIMUM, "market_sold_credits", "Credits of the whole mesh's sales.",
	       account->sold, "mesh", mesh);
	SAMPLE(samples, MAXIMUM, "market_failed_calls", "Calls that a seller has failed.",
	       account->failed, "mesh", mesh);
	SAMPLE(samples, MAXIMUM, "market_wrong_answers",
	       "Answers of a seller that were wrong.", account->wrong, "mesh", mesh);
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct market *market = self;
	const struct account *accounts;
	struct mesh_state meshes;
	struct samples samples;
	size_t n;
	int err = samples_begin(&samples, call, out);

	if (err || !market->accounts)
		return err;
	SAMPLE(&samples, COUNTER, "market_quotes_total", "Quotes that this node has signed.",
	       market->n_quotes);
	SAMPLE(&samples, COUNTER, "market_orders_total", "Orders that this node has taken.",
	       market->n_orders);
	SAMPLE(&samples, COUNTER, "market_receipts_refused_total",
	       "Receipts that have failed this node's check.", market->n_receipts_refused);
	err = accounts_list(market, call, &accounts, &n);
	if (!err && n)
		err = mesh_show(call, &meshes);
	for (size_t i = 0; !err && i < n; i++) {
		struct peer peer;

		if (meshes_find(&meshes, accounts[i].key, &peer))
			account_sample(&samples, &accounts[i], peer.name);
	}
	return err ?: samples.err;
}

const struct ops_metrics_handlers market_metrics = { .collect = collect };
