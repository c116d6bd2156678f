#include "auditor.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct auditor *auditor = self;
	struct samples samples;
	const int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, COUNTER, "audit_entries_total",
	       "Entries that cells have sent to this node.", auditor->n_taken);
	SAMPLE(&samples, GAUGE, "audit_waiting_files",
	       "Files with entries that wait for the chain.", auditor->n_spooled);
	return samples.err;
}

const struct ops_metrics_handlers auditor_metrics = { .collect = collect };
