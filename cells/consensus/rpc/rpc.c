/* The list of services, and the service Leader. */
#include "rpc.h"

#include "../checks.h"
#include "../metrics.h"
#include "route.h"

#include <cell/internal/node.h>
#include <cell/internal/text.h>

int rpc_check_owner(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner || members_is_fellow(call))
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the owner of a node may do this");
}

/* A client that has cancelled does not read this. Else the cell ends, and comes back. */
int rpc_end_stream(struct cell_call *call, int err)
{
	return err == CELL_CANCELLED
		       ? cell_refuse(call, CELL_UNAVAILABLE, "consensus is ending")
		       : err;
}

int rpc_advise_upgrade(struct cell_call *call, int err)
{
	if (err != CELL_UNIMPLEMENTED)
		return err;
	return cell_refuse(
		call, CELL_FAILED_PRECONDITION,
		"the leader of the consensus cluster runs an older release: upgrade "
		"Cell on all members (cell consensus members lists them)");
}

static int audit(struct cell_call *call, void *self, const struct consensus_report *in,
		 struct consensus_verdict *out)
{
	int err = members_check_fellow(call);

	if (!err)
		err = route_check_leader(self, NULL, call);
	return err ? err : audit_judge(self, call, in, out);
}

/* The entries and snapshots of a log may have the rows of a table with secret members. */
static bool is_plain(void *, const struct cell_method *method, struct cell_bytes)
{
	static const char *const with_entries[] = { "Append", "Follow", "Exchange",
						    "Install" };

	return !strings_have(with_entries, sizeof with_entries / sizeof *with_entries,
			     method->name);
}

int rpc_serve(struct consensus *consensus)
{
	static const struct consensus_leader_handlers leader_handlers = {
		.audit = audit,
		.register_ = rpc_register,
		.yield = rpc_yield,
		.seek = rpc_seek,
		.arrange = rpc_register,
		.vacate = rpc_vacate
	};
	struct cell_call *call = consensus->call;
	int err = cell_serve(call, &kv_key_value_service, &rpc_key_value_handlers, consensus);

	cell_guard_taps(call, is_plain, NULL);
	if (!err)
		err = cell_serve(call, &logs_service, &rpc_logs_handlers, consensus);
	if (!err)
		err = cell_serve(call, &kv_cluster_service, &rpc_cluster_handlers, consensus);
	if (!err)
		err = consensus_metrics_serve(call, &rpc_cluster_handlers, consensus);
	if (!err)
		err = consensus_checks_serve(call, consensus);
	return err ? err
		   : cell_serve(call, &consensus_leader_service, &leader_handlers, consensus);
}
