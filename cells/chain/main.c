/* chain: calls contracts on Ethereum, and has each transaction mined once. */
#include "macros/macros.h"
#include "state.h"

#include <cell/internal/health.h>
#include <cell/internal/state.h>
#include <sodium.h>

static void on_health_ask(struct cell_call *, void *userdata)
{
	struct chains *all = userdata;

	if (!all->is_started)
		due_queue_join_if_shared(&all->queue);
	workers_report_health(all);
}

static int start(struct chains *all, struct cell_call *call)
{
	int err;

	if (!cell_state_folder())
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run chain");
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "cannot set up libsodium");
	health_on_ask(call, on_health_ask, all);
	err = cell_serve(call, &chain_api_service, &chains_api, all)
		      ?: cell_serve(call, &chain_admin_service, &chains_admin, all);
	if (err)
		return err;
	err = cell_serve(call, &ops_eraser_service, &chains_eraser, all)
		      ?: cell_serve(call, &ops_metrics_service, &chains_metrics, all);
	if (err)
		return err;
	err = cell_serve(call, &ops_checks_service, &chains_checks, all)
		      ?: cell_provide_macros(call, &chain_provider, NULL);
	return err ?: watch_serve(all) ?: watch_resume(all);
}

int main(void)
{
	struct cell_call *call = cell_open(CHAIN_CELL);
	struct chains all = { .root = call };

	list_init(&all.workers);
	list_init(&all.waiters);
	return cell_exit(call, start(&all, call) ?: cell_loop_run(call));
}
