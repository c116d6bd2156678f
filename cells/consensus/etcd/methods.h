/* The methods of proto/kv.proto on etcd. rpc.c turns their errors into those of the contract.
 */
#pragma once

#include "job.h"

int etcd_range(struct job *job, const struct kv_range_request *in,
	       struct kv_range_reply *out);
int etcd_commit(struct job *job, const struct kv_transaction *in, struct kv_outcome *out);
int etcd_watch(struct job *job, const struct kv_watch_request *in,
	       struct kv_changes_sink *out);
int etcd_compact(struct job *job, const struct kv_compact_request *in,
		 struct kv_compacted *out);

int etcd_grant(struct job *job, const struct kv_grant_request *in, struct kv_lease *out);
int etcd_keep(struct job *job, const struct kv_lease_request *in, struct kv_lease *out);
int etcd_revoke(struct job *job, const struct kv_lease_request *in, struct kv_lease *out);
int etcd_leases(struct job *job, const struct kv_leases_request *in,
		struct kv_lease_list *out);

int etcd_status(struct job *job, const struct kv_status_request *in,
		struct kv_cluster_status *out);
int etcd_backup(struct job *job, const struct kv_backup_request *in,
		struct kv_piece_sink *out);
int etcd_restore(struct job *job, struct kv_piece_source *in, struct kv_restored *out);
