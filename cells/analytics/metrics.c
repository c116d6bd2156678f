#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct analytics *analytics = self;
	struct samples samples;
	const int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, COUNTER, "analytics_counted_total",
	       "Events that this node has counted.", analytics->n_counted);
	SAMPLE(&samples, COUNTER, "analytics_sent_total", "Events that Mixpanel has taken.",
	       analytics->n_sent);
	SAMPLE(&samples, COUNTER, "analytics_refused_total",
	       "Events that Mixpanel has refused.", analytics->n_refused);
	return samples.err;
}

const struct ops_metrics_handlers metrics_handlers = { .collect = collect };
