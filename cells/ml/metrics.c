#include "metrics.h"

#include "model/models.h"
#include "train/trainer.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct samples samples = { .call = call, .out = out };
	/* The nucleus reads the CPU time of models, for autoscaling. */
	const int err =
		facts_caller_is(call, "nucleus") ? 0 : samples_begin(&samples, call, out);

	if (err)
		return err;
	models_collect(&samples);
	served_collect(self, &samples);
	return samples.err;
}

const struct ops_metrics_handlers metrics_handlers = { .collect = collect };
