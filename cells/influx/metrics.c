#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct influx *influx = self;
	struct samples samples;
	const int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, COUNTER, "influx_stored_total", "Points that this node has stored.",
	       influx->n_stored);
	SAMPLE(&samples, COUNTER, "influx_refused_total",
	       "Points that the table or the server has refused.", influx->n_refused);
	return samples.err;
}

const struct ops_metrics_handlers metrics_handlers = { .collect = collect };
