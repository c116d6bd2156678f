#include "etcd.h"

#include <sodium.h>

#include "../checks.h"
#include "../metrics.h"
#include "../rpc/reserved.h"
#include "logs.cell.h"
#include "methods.h"

/* Restores that may overtake one call. */
#define RESTARTS_MAX 3

static struct job job_begin(struct cell_call *call, struct etcd *etcd)
{
	return (struct job){ .call = call,
			     .etcd = etcd,
			     .base = etcd->base,
			     .id = etcd->client.witness.seen.id };
}

/* Once a change may have been done, no status may say that it was not. */
static int job_end(const struct job *job, int r)
{
	struct cell_error *err = cell_error_slot(job->call);

	if (r == 0)
		return 0;
	if (job->in_doubt)
		r = CELL_UNAVAILABLE;
	else if (r == -ESTALE)
		r = CELL_ABORTED;
	else if (r == -EMSGSIZE)
		r = CELL_RESOURCE_EXHAUSTED;
	return err->code = r;
}

/* Run a function of methods.h, and again if it has learned a new base. */
#define RUN(method, call, etcd, in, out)                                                     \
	({                                                                                   \
		struct job job_ = job_begin(call, etcd);                                     \
		int r_ = -ESTALE;                                                            \
                                                                                             \
		for (int i_ = 0; r_ == -ESTALE && i_ <= RESTARTS_MAX; i_++)                  \
			r_ = method(&job_, in, out);                                         \
		job_end(&job_, r_);                                                          \
	})

static int owner_check(struct cell_call *call)
{
	if (cell_call_peer(call)->is_owner)
		return 0;
	return cell_refuse(call, CELL_PERMISSION_DENIED,
			   "only the owner of the node may do this");
}

static int on_range(struct cell_call *call, void *self, const struct kv_range_request *in,
		    struct kv_range_reply *out)
{
	return RUN(etcd_range, call, self, in, out);
}

static int on_commit(struct cell_call *call, void *self, const struct kv_transaction *in,
		     struct kv_outcome *out)
{
	int r = reserved_check(cell_call_peer(call), in, cell_error_slot(call));

	return r ? r : RUN(etcd_commit, call, self, in, out);
}

static int on_watch(struct cell_call *call, void *self, const struct kv_watch_request *in,
		    struct kv_changes_sink *out)
{
	return RUN(etcd_watch, call, self, in, out);
}

static int on_grant(struct cell_call *call, void *self, const struct kv_grant_request *in,
		    struct kv_lease *out)
{
	return RUN(etcd_grant, call, self, in, out);
}

static int on_keep(struct cell_call *call, void *self, const struct kv_lease_request *in,
		   struct kv_lease *out)
{
	return RUN(etcd_keep, call, self, in, out);
}

static int on_revoke(struct cell_call *call, void *self, const struct kv_lease_request *in,
		     struct kv_lease *out)
{
	return RUN(etcd_revoke, call, self, in, out);
}

static int on_leases(struct cell_call *call, void *self, const struct kv_leases_request *in,
		     struct kv_lease_list *out)
{
	return RUN(etcd_leases, call, self, in, out);
}

static int on_compact(struct cell_call *call, void *self, const struct kv_compact_request *in,
		      struct kv_compacted *out)
{
	return RUN(etcd_compact, call, self, in, out);
}

static int on_status(struct cell_call *call, void *self, const struct kv_status_request *in,
		     struct kv_cluster_status *out)
{
	return RUN(etcd_status, call, self, in, out);
}

static int on_backup(struct cell_call *call, void *self, const struct kv_backup_request *in,
		     struct kv_piece_sink *out)
{
	int r = owner_check(call);

	return r ? r : RUN(etcd_backup, call, self, in, out);
}

static int on_restore(struct cell_call *call, void *self, struct kv_piece_source *in,
		      struct kv_restored *out)
{
	int r = owner_check(call);

	return r ? r : RUN(etcd_restore, call, self, in, out);
}

static int on_member_change(struct cell_call *call, void *self,
			    const struct kv_member_request *in, struct kv_cluster_status *out)
{
	(void)self;
	(void)in;
	(void)out;
	return cell_refuse(
		call, CELL_UNIMPLEMENTED,
		"the back end is etcd: use `etcdctl member` or `etcdctl move-leader`");
}

static const struct kv_key_value_handlers key_value = {
	.range = on_range,
	.commit = on_commit,
	.watch = on_watch,
	.grant = on_grant,
	.keep = on_keep,
	.revoke = on_revoke,
	.leases = on_leases,
	.compact = on_compact,
};

static const struct kv_cluster_handlers cluster = {
	.status = on_status,
	.backup = on_backup,
	.restore = on_restore,
	.add = on_member_change,
	.remove = on_member_change,
	.transfer = on_member_change,
};

#define REFUSE_LOGS(method, in_type, out_type)                                               \
	static int on_logs_##method(struct cell_call *call, void *self,                      \
				    const struct in_type *in, struct out_type *out)          \
	{                                                                                    \
		(void)self;                                                                  \
		(void)in;                                                                    \
		(void)out;                                                                   \
		return cell_refuse(call, CELL_UNIMPLEMENTED,                                 \
				   "etcd has no named logs: they need backend = raft");      \
	}

REFUSE_LOGS(open, logs_name, logs_log)
REFUSE_LOGS(locate, logs_name, logs_location)
REFUSE_LOGS(place, logs_placing, logs_done)
REFUSE_LOGS(follow, logs_position, logs_batch_sink)
REFUSE_LOGS(lead, logs_log, logs_leadership)
REFUSE_LOGS(append, logs_proposal, logs_position)
REFUSE_LOGS(barrier, logs_log, logs_position)
REFUSE_LOGS(release, logs_position, logs_done)
REFUSE_LOGS(list, logs_list_request, logs_log_list)
REFUSE_LOGS(steer, logs_steering, logs_done)
REFUSE_LOGS(drop, logs_log, logs_done)

static const struct logs_handlers logs = {
	.open = on_logs_open,
	.locate = on_logs_locate,
	.find = on_logs_locate,
	.hand_over = on_logs_drop,
	.steer = on_logs_steer,
	.place = on_logs_place,
	.follow = on_logs_follow,
	.lead = on_logs_lead,
	.append = on_logs_append,
	.barrier = on_logs_barrier,
	.release = on_logs_release,
	.list = on_logs_list,
	.drop = on_logs_drop,
};

static int on_report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	struct kv_cluster_status status = { 0 };
	struct checks checks;
	int r = checks_begin(&checks, call, out);

	if (r == 0)
		r = cluster.status(call, self, &(struct kv_status_request){ 0 }, &status);
	if (r < 0)
		return r;
	return consensus_voters_check(&checks, &status,
				      (struct ops_resource){
					      .name = "the etcd cluster",
					      .remedy = "give etcd three members" });
}

static const struct ops_checks_handlers checks_handlers = { .report = on_report };

int etcd_run(struct cell_call *root, const struct conf *conf)
{
	/* Handlers and tasks use it until the caller closes ROOT. */
	static struct etcd etcd;
	int r;

	if (sodium_init() < 0)
		return cell_refuse(root, CELL_INTERNAL, "libsodium does not start");
	r = etcd_client_start(root, &etcd.client, conf);
	r = r ? r : cell_serve(root, &kv_key_value_service, &key_value, &etcd);
	r = r ? r : cell_serve(root, &kv_cluster_service, &cluster, &etcd);
	r = r ? r : cell_serve(root, &logs_service, &logs, NULL);
	if (r == 0)
		r = consensus_metrics_serve(root, &cluster, &etcd);
	if (r == 0)
		r = cell_serve(root, &ops_checks_service, &checks_handlers, &etcd);
	return r ? r : cell_loop_run(root);
}
