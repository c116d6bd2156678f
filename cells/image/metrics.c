#include "state.h"

#include <cell/internal/samples.h>

static void result_add(struct samples *samples, const struct image_tally *tally,
		       const char *result, uint64_t n)
{
	SAMPLE(samples, COUNTER, "image_conversions_total", "Attempts to make a variant.", n,
	       "bucket", tally->bucket, "variant", tally->variant, "recipe", tally->recipe,
	       "result", result);
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	const struct converter *converter = self;
	struct samples samples;
	int r = samples_begin(&samples, call, out);

	if (r < 0)
		return r;
	for (size_t i = 0; i < converter->n_tallies; i++) {
		const struct image_tally *tally = &converter->tallies[i];

		result_add(&samples, tally, "made", tally->made);
		result_add(&samples, tally, "refused", tally->refused);
		result_add(&samples, tally, "failed", tally->failed);
	}
	return samples.err;
}

int image_metrics_serve(struct cell_call *call, struct converter *converter)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, converter);
}
