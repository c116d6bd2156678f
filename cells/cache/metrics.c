#include "metrics.h"

#include "cache.cell.h"
#include "state.h"

#include <cell/internal/samples.h>

static void status_add(struct samples *samples, const struct cache_status *status)
{
	SAMPLE(samples, GAUGE, "cache_limit_bytes", "The memory for entries.",
	       status->limit_bytes);
	SAMPLE(samples, COUNTER, "cache_evictions_total", "Entries that made room.",
	       status->evictions);
	for (const struct cache_usage *row = status->cells;
	     row < status->cells + status->n_cells; row++) {
		SAMPLE(samples, GAUGE, "cache_bytes", "The memory of a cell's entries.",
		       row->bytes, "cell", row->cell);
		SAMPLE(samples, COUNTER, "cache_hits_total", "Results that were found.",
		       row->hits + row->process_hits, "cell", row->cell);
		SAMPLE(samples, COUNTER, "cache_misses_total", "Results that were computed.",
		       row->misses, "cell", row->cell);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct cache_status status = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = cache_handlers.describe(call, self, &status);
	if (err)
		return err;
	status_add(&samples, &status);
	return samples.err;
}

int cache_metrics_serve(struct cell_call *call, struct cache *cache)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, cache);
}
