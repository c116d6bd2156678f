/* blob: keeps files of any size in buckets. */
#include "disk.h"
#include "program.h"
#include "release.h"
#include "rename.h"
#include "s3/s3.h"

#include <cell/internal/health.h>
#include <cell/internal/state.h>

static int services_serve(struct blob *blob, struct cell_call *call)
{
	int err = blob_metrics_serve(call, blob);

	if (err)
		return err;
	err = blob_backup_serve(call, blob);
	if (err)
		return err;
	err = blob_checks_serve(call, blob);
	if (err)
		return err;
	err = blob_holder_serve(call, blob);
	if (err)
		return err;
	err = blob_erase_serve(call, blob);
	if (err)
		return err;
	err = blob_inventory_serve(call, blob);
	if (err)
		return err;
	err = cell_serve(call, &blob_service, &blob_rpc, blob);
	if (err)
		return err;
	err = cell_serve(call, &blob_peer_service, &blob_peer_rpc, blob);
	if (err)
		return err;
	err = cell_serve(call, &blob_s3_service, &blob_s3_rpc, blob);
	if (err)
		return err;
	err = web_serve(blob, call);
	if (err)
		return err;
	return release_serve(blob, call) ?: cell_provide_kit(call, &blob_kit, blob);
}

static int start(struct blob *blob, struct cell_call *call)
{
	int err;

	if (!blob->state)
		return cell_refuse(call, CELL_FAILED_PRECONDITION,
				   "it has no state folder; start it with: cell run blob");
	err = membership_init(blob->membership, call, &blob_membership_rules, blob);
	if (err)
		return err;
	blob->node = blob->membership->node;
	err = disk_drop_unfinished(blob, call);
	if (err)
		return err;
	err = programs_load(blob, call) ?: renames_load(blob, call);
	if (err)
		return err;
	return services_serve(blob, call) ?: upkeep_start(blob, call);
}

int main(void)
{
	struct cell_call *call = cell_open(BLOB_CELL);
	struct membership membership = { 0 };
	struct blob blob = { .root = call,
			     .state = cell_state_folder(),
			     .membership = &membership };
	int err, exit_code;

	list_init(&blob.fetches);
	err = start(&blob, call) ?: cell_loop_run(call);
	health_on_ask(call, NULL, NULL);
	exit_code = cell_exit(call, err);
	membership_stop(&membership);
	renames_free(&blob);
	cell_arena_deinit(&blob.arena);
	return exit_code;
}
