/* audit: keeps who did what in a hash chain with signed checkpoints. */
#include "auditor.h"
#include "macros.h"

#include <cell/cell.h>
#include <cell/internal/state.h>
#include <sodium.h>

static int start(struct auditor *auditor, struct cell_call *call)
{
	int err;

	if (!cell_state_folder())
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run audit");
	if (sodium_init() < 0)
		return cell_refuse(call, CELL_INTERNAL, "libsodium cannot start");
	cell_limit_large(call, 16 << 20);
	err = upkeep_resume(auditor);
	if (err)
		return err;
	err = cell_serve(call, &audit_service, &auditor_admin, auditor)
		      ?: cell_serve(call, &trail_service, &auditor_trail, auditor);
	if (err)
		return err;
	err = cell_serve(call, &ops_holder_service, &auditor_holder, auditor)
		      ?: cell_serve(call, &ops_metrics_service, &auditor_metrics, auditor);
	if (err)
		return err;
	return cell_provide_kit(call, &audit_kit, NULL);
}

int main(void)
{
	struct cell_call *call = cell_open(AUDIT_CELL);
	struct auditor auditor = { .root = call };
	const int exit_code = cell_exit(call, start(&auditor, call) ?: cell_loop_run(call));

	membership_stop(&auditor.membership);
	return exit_code;
}
