/* market: buys and sells calls among accepted meshes. */
#include "buy/buy.h"
#include "macros/macros.h"
#include "quotes.h"
#include "services.h"

#include <cell/internal/state.h>

static int start(struct market *market, struct cell_call *call)
{
	int err;

	if (!cell_state_folder())
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run market");
	err = cell_serve(call, &market_peer_service, &market_for_peers, market)
		      ?: cell_serve(call, &market_admin_service, &market_for_owner, market);
	if (err)
		return err;
	err = cell_serve(call, &deliver_deliverer_service, &market_deliverer, market)
		      ?: cell_serve(call, &ops_metrics_service, &market_metrics, market);
	if (err)
		return err;
	err = cell_serve(call, &market_service, &market_for_programs, market)
		      ?: cell_serve(call, &market_storage_service, &market_storage_for_owner,
				    market);
	if (err)
		return err;
	return cell_provide_kit(call, &market_kit, NULL) ?: market_serve_queue(market) ?: market_resume(market);
}

int main(void)
{
	struct cell_call *call = cell_open(MARKET_CELL);
	struct market market = { .root = call };
	int code;

	list_init(&market.searches);
	code = cell_exit(call, start(&market, call) ?: cell_loop_run(call));
	buy_deinit(&market);
	quotes_deinit(&market);
	return code;
}
