#include "metrics.h"

#include "gateway.cell.h"
#include "gateway.h"

#include <cell/internal/samples.h>

static void links_add(struct samples *samples, const struct gateway_gateway_status *status)
{
	SAMPLE(samples, GAUGE, "links", "Links to other nodes.", status->n_links);
	for (size_t i = 0; i < status->n_links; i++) {
		const struct gateway_link_status *link = &status->links[i];

		/* Several links may lead to one mesh. */
		SAMPLE(samples, MAXIMUM, "link_rtt_seconds", "The smoothed round trip.",
		       link->rtt_us / 1e6, "peer", link->node);
		SAMPLE(samples, GAUGE, "link_connections",
		       "Connections between cells that the link carries.", link->sessions,
		       "peer", link->node);
		SAMPLE(samples, COUNTER, "link_received_bytes_total",
		       "Since the link came up.", link->bytes_in, "peer", link->node);
		SAMPLE(samples, COUNTER, "link_sent_bytes_total", "Since the link came up.",
		       link->bytes_out, "peer", link->node);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct gateway_gateway_status status = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = gateway_handlers.status(call, self, &status);
	if (err)
		return err;
	links_add(&samples, &status);
	return samples.err;
}

int gateway_metrics_serve(struct cell_call *call, struct gateway *gateway)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, gateway);
}
