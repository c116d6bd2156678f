/* Our leases are etcd's, with the same ids. A mark tells them from those of other programs.
 */
#pragma once

#include "scan.h"

/* 0 if etcd has LEASE, or CELL_NOT_FOUND. */
int etcd_lease_check(struct job *job, uint64_t lease);

/* Grant or renew a lease, without its mark. CELL_ALREADY_EXISTS: it is shorter, or not ours.
 */
int etcd_lease_obtain(struct job *job, const struct kv_grant_request *in,
		      struct kv_lease *ret_lease);

/* The put that marks a lease. It must not move. */
struct lease_mark {
	struct etcd_key key;
	char value[24];
	struct etcd_put put;
};
void etcd_lease_mark(const struct job *job, const struct kv_lease *lease,
		     struct lease_mark *ret_mark);

/* As scan_next(), over marks: the id and time of a lease. */
bool etcd_lease_next(struct scan *scan, struct kv_lease *ret_lease);
