#include "lease.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "methods.h"

static int no_lease(struct job *job, uint64_t lease)
{
	(void)cell_refuse(job->call, CELL_NOT_FOUND, "there is no lease %" PRIu64, lease);
	return CELL_NOT_FOUND;
}

/* ---- Marks ---- */

static void mark_key(const struct job *job, uint64_t lease, struct etcd_key *ret_key)
{
	char name[17];

	(void)snprintf(name, sizeof name, "%016" PRIx64, lease);
	job_key(job, ETCD_LEASES, name, sizeof name - 1, ret_key);
}

void etcd_lease_mark(const struct job *job, const struct kv_lease *lease,
		     struct lease_mark *ret_mark)
{
	int len =
		snprintf(ret_mark->value, sizeof ret_mark->value, "%" PRIu64, lease->ttl_ms);

	mark_key(job, lease->lease, &ret_mark->key);
	ret_mark->put = (struct etcd_put){ ETCD_KEY(&ret_mark->key), .n_value = (size_t)len,
					   .value = (const uint8_t *)ret_mark->value,
					   .lease = lease->lease };
}

bool etcd_lease_next(struct scan *scan, struct kv_lease *ret_lease)
{
	struct kv_pair mark;

	if (!scan_next(scan, &mark))
		return false;
	*ret_lease = (struct kv_lease){ .lease = mark.lease };
	scan->error = job_numbers(scan->job, mark.value, mark.n_value, &ret_lease->ttl_ms, 1);
	return !scan->error;
}

static int mark_read(struct job *job, uint64_t lease, struct kv_lease *ret_lease)
{
	cell_cleanup(scan_deinit) struct scan scan = { .job = job };

	mark_key(job, lease, &scan.span.key);
	if (etcd_lease_next(&scan, ret_lease))
		return 0;
	return scan.error ? scan.error : no_lease(job, lease);
}

/* ---- etcd's leases ---- */

static int look_up(struct job *job, struct etcd_lease in, struct etcd_lease_reply *ret_reply)
{
	struct etcd_request request = {
		ETCD_METHOD("Lease/LeaseTimeToLive", lease, &in, lease_reply, ret_reply),
	};
	int r = job_ask(job, &request);

	/* It has too many keys to list them. */
	if (r == -EMSGSIZE) {
		in.with_keys = false;
		r = job_ask(job, &request);
	}
	return r == 0 && !ret_reply->ttl_s ? no_lease(job, in.lease) : r;
}

int etcd_lease_check(struct job *job, uint64_t lease)
{
	struct etcd_lease_reply reply;

	return look_up(job, (struct etcd_lease){ .lease = lease }, &reply);
}

static size_t keys_below(const struct etcd_lease_reply *reply, const struct etcd_key *prefix)
{
	size_t n = 0;

	for (size_t i = 0; i < reply->n_keys; i++)
		n += reply->keys[i].len >= prefix->len &&
		     memcmp(reply->keys[i].at, prefix->at, prefix->len) == 0;
	return n;
}

/* Fill in all of LEASE from its id. *ret_is_foreign (or NULL): it has keys of other programs.
 */
static int describe(struct job *job, struct kv_lease *lease, bool *ret_is_foreign)
{
	struct cell_arena_mark mark = cell_mark(job->call);
	struct etcd_lease_reply reply;
	struct etcd_key prefix;
	int r = look_up(job, (struct etcd_lease){ lease->lease, .with_keys = true }, &reply);

	if (r < 0)
		return r;
	job_key(job, ETCD_KEYS, NULL, 0, &prefix);
	lease->keys = keys_below(&reply, &prefix);
	lease->ttl_ms = reply.ttl_s * 1000;
	lease->left_ms = reply.left_s > 0 ? (uint64_t)reply.left_s * 1000 : 0;
	prefix.len = strlen(job->etcd->client.conf->prefix);
	if (ret_is_foreign)
		*ret_is_foreign = keys_below(&reply, &prefix) < reply.n_keys;
	cell_rewind(job->call, mark);
	return 0;
}

static int renew(struct job *job, struct kv_lease *lease)
{
	struct etcd_lease in = { .lease = lease->lease };
	struct etcd_lease_reply out;
	struct etcd_request request = {
		ETCD_METHOD("Lease/LeaseKeepAlive", lease, &in, lease_reply, &out),
	};
	int r = job_ask(job, &request);

	if (r < 0)
		return r;
	if (out.left_s <= 0)
		return no_lease(job, lease->lease);
	lease->left_ms = lease->ttl_ms = (uint64_t)out.left_s * 1000;
	return 0;
}

static int grant_again(struct job *job, const struct kv_grant_request *in,
		       struct kv_lease *lease)
{
	bool is_foreign = false;
	int r = describe(job, lease, &is_foreign);

	if (r < 0)
		return r;
	if (is_foreign)
		return cell_refuse(job->call, CELL_ALREADY_EXISTS,
				   "lease %" PRIu64 " belongs to another user of etcd",
				   in->lease);
	if (lease->ttl_ms < in->ttl_ms)
		return cell_refuse(job->call, CELL_ALREADY_EXISTS,
				   "lease %" PRIu64 " lasts %" PRIu64
				   " ms, and etcd cannot change that",
				   in->lease, lease->ttl_ms);
	return renew(job, lease);
}

int etcd_lease_obtain(struct job *job, const struct kv_grant_request *in,
		      struct kv_lease *ret_lease)
{
	struct etcd_grant grant = { .ttl_s = (in->ttl_ms + 999) / 1000, .lease = in->lease };
	struct etcd_lease_reply out;
	struct etcd_request request = {
		ETCD_METHOD("Lease/LeaseGrant", grant, &grant, lease_reply, &out),
	};
	int r = job_ask(job, &request);

	*ret_lease = (struct kv_lease){ .lease = in->lease };
	if (r == 0)
		ret_lease->left_ms = ret_lease->ttl_ms = (uint64_t)out.left_s * 1000;
	return r == CELL_FAILED_PRECONDITION ? grant_again(job, in, ret_lease) : r;
}

/* ---- Methods ---- */

int etcd_grant(struct job *job, const struct kv_grant_request *in, struct kv_lease *out)
{
	struct kv_grant_request chosen = *in;
	struct lease_mark mark;
	uint64_t revision;
	int r;

	while (!chosen.lease) {
		randombytes_buf(&chosen.lease, sizeof chosen.lease);
		chosen.lease &= INT64_MAX;
	}
	r = kv_grant_check(&chosen, cell_error_slot(job->call));
	r = r ? r : etcd_lease_obtain(job, &chosen, out);
	if (r == 0) {
		etcd_lease_mark(job, out, &mark);
		r = job_put(job, &mark.put, &revision);
	}
	if (r == CELL_NOT_FOUND)
		return cell_refuse(job->call, CELL_ABORTED,
				   "lease %" PRIu64 " is ending: try again", chosen.lease);
	return r;
}

/* A leader that is cut off still renews leases. Reading the mark proves its majority first.
 */
int etcd_keep(struct job *job, const struct kv_lease_request *in, struct kv_lease *out)
{
	int r = mark_read(job, in->lease, out);

	return r ? r : renew(job, out);
}

int etcd_revoke(struct job *job, const struct kv_lease_request *in, struct kv_lease *out)
{
	struct etcd_lease lease = { .lease = in->lease };
	struct etcd_empty reply;
	struct etcd_request request = {
		ETCD_METHOD("Lease/LeaseRevoke", lease, &lease, empty, &reply),
		.is_change = true,
	};
	int r = mark_read(job, in->lease, out);

	r = r ? r : describe(job, out, NULL);
	r = r ? r : job_ask(job, &request);
	out->left_ms = 0;
	if (r == 0)
		job_stamp(job);
	if (r == CELL_NOT_FOUND)
		return job->in_doubt ? 0 : no_lease(job, in->lease);
	return r;
}

int etcd_leases(struct job *job, const struct kv_leases_request *, struct kv_lease_list *out)
{
	cell_cleanup(scan_deinit) struct scan scan = { .job = job };
	struct etcd_range_reply all;
	struct kv_lease *leases;
	size_t n = 0;
	int r;

	job_area(job, ETCD_LEASES, &scan.span);
	r = job_read(job, &(struct etcd_range){ ETCD_SPAN(&scan.span), .count_only = true },
		     NULL, &all);
	if (r < 0)
		return r;
	scan.revision = all.header->revision;
	leases = cell_arena_calloc(cell_arena(job->call), all.count, sizeof *leases);
	if (!leases)
		return no_memory(cell_error_slot(job->call), "%" PRIu64 " leases", all.count);
	while (n < all.count && etcd_lease_next(&scan, &leases[n])) {
		r = describe(job, &leases[n], NULL);
		if (r < 0 && r != CELL_NOT_FOUND)
			return r;
		n += r == 0;
	}
	*out = (struct kv_lease_list){ .n_leases = n, .leases = leases };
	return scan.error;
}
