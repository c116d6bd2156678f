#include "metrics.h"

#include "rpc.h"
#include "search.cell.h"

#include <cell/internal/samples.h>

static void listing_add(struct samples *samples, const struct search_listing *list)
{
	for (const struct search_index *i = list->indexes;
	     i < list->indexes + list->n_indexes; i++) {
		SAMPLE(samples, GAUGE, "search_ready",
		       "0 while the index does not follow its table.",
		       i->state == SEARCH_STATE_READY, "store", i->store, "table", i->table);
		SAMPLE(samples, GAUGE, "search_rows", "Rows in the index.", i->rows, "store",
		       i->store, "table", i->table);
		SAMPLE(samples, COUNTER, "search_builds_total",
		       "Times that the whole table was read.", i->builds, "store", i->store,
		       "table", i->table);
		SAMPLE(samples, COUNTER, "search_searches_total", "Searches of the index.",
		       i->searches, "store", i->store, "table", i->table);
	}
}

static int collect(struct cell_call *call, void *self, struct ops_sample_list *out)
{
	struct search_listing list = { 0 };
	struct samples samples;
	int err = samples_begin(&samples, call, out);

	if (err)
		return err;
	err = search_handlers.list(call, self, &list);
	if (err)
		return err;
	listing_add(&samples, &list);
	return samples.err;
}

int search_metrics_serve(struct cell_call *call, struct indexes *indexes)
{
	static const struct ops_metrics_handlers handlers = { .collect = collect };

	return cell_serve(call, &ops_metrics_service, &handlers, indexes);
}
