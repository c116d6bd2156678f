/* search: full-text indexes of tables. See cell-search(8). */
#include "index.h"
#include "metrics.h"
#include "release.h"
#include "rpc.h"

#include <cell/cell.h>
#include <cell/internal/health.h>
#include <cell/internal/node.h>

/* A row may have secret members beside those that are indexed. */
static bool is_plain(void *, const struct cell_method *, struct cell_bytes)
{
	return false;
}

static int serve(struct indexes *indexes, struct cell_call *call)
{
	int err = search_metrics_serve(call, indexes);

	if (!err)
		err = release_serve(indexes, call);
	if (err)
		return err;
	cell_guard_taps(call, is_plain, NULL);
	health_on_ask(call, health_update, indexes);
	cell_before_drain(call, indexes_flush, indexes);
	return cell_serve(call, &search_service, &search_handlers, indexes)
		?: cell_provide_macros(call, &search_provider, indexes) ?: cell_loop_run(call);
}

int main(void)
{
	struct cell_call *call = cell_open("search");
	struct indexes indexes;
	int exit_code =
		cell_exit(call, indexes_open(&indexes, call) ?: serve(&indexes, call));

	indexes_close(&indexes);
	return exit_code;
}
