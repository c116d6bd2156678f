/* payment: charges cards once, at Stripe or in a test ledger. */
#include "macros.h"
#include "state.h"

#include <cell/internal/health.h>
#include <cell/internal/state.h>

static void on_health_ask(struct cell_call *, void *userdata)
{
	struct payments *all = userdata;

	if (!all->is_started)
		due_queue_join_if_shared(&all->queue);
}

static int start(struct payments *all, struct cell_call *call)
{
	int err;

	if (!cell_state_folder())
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run payment");
	health_on_ask(call, on_health_ask, all);
	err = cell_serve(call, &payment_api_service, &payments_api, all)
		      ?: cell_serve(call, &payment_admin_service, &payments_admin, all);
	if (err)
		return err;
	err = cell_serve(call, &ops_eraser_service, &payments_eraser, all)
		      ?: cell_serve(call, &ops_metrics_service, &payments_metrics, all);
	if (err)
		return err;
	return cell_provide_kit(call, &payment_kit, NULL) ?: sweep_serve(all) ?: sweep_resume(all);
}

int main(void)
{
	struct cell_call *call = cell_open(PAYMENT_CELL);
	struct payments all = { .root = call };
	int exit_code;

	list_init(&all.batches);
	list_init(&all.busy);
	list_init(&all.endpoints);
	list_init(&all.followers);
	exit_code = cell_exit(call, start(&all, call) ?: cell_loop_run(call));
	batches_free(&all);
	follow_free(&all);
	return exit_code;
}
