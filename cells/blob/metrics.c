#include "state.h"

#include <cell/internal/samples.h>

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct blob *blob = self;
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	SAMPLE(&samples, GAUGE, "blob_objects", "Objects at the last count.",
	       blob->n_objects);
	SAMPLE(&samples, GAUGE, "blob_single_objects", "Objects with only one copy.",
	       blob->n_single);
	SAMPLE(&samples, GAUGE, "blob_lost_objects", "Objects without a whole copy.",
	       blob->n_lost);
	SAMPLE(&samples, GAUGE, "blob_uploads", "Puts that are running.", blob->n_uploads);
	SAMPLE(&samples, COUNTER, "blob_written_bytes_total", "Bytes of finished puts.",
	       blob->written_bytes);
	SAMPLE(&samples, COUNTER, "blob_read_bytes_total", "Bytes of finished reads.",
	       blob->read_bytes);
	SAMPLE(&samples, COUNTER, "blob_copies_total", "Copies taken from other servers.",
	       blob->n_fetched);
	SAMPLE(&samples, COUNTER, "blob_damaged_total", "Damaged files that were found.",
	       blob->n_damaged);
	SAMPLE(&samples, COUNTER, "blob_collected_total", "Objects whose space was freed.",
	       blob->n_collected);
	return samples.err;
}

int blob_metrics_serve(struct cell_call *call, struct blob *blob)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, blob);
}
