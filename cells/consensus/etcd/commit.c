/*
 * Transactions that are done once, however often they are sent. etcd has no request ids, so
 * each change also writes a receipt: a key named after the id, which a lease removes later.
 *
 *	if    GUARDS and the client's comparisons
 *	then  the client's THEN, put the receipt
 *	else  get the base, get the receipt,
 *	      if GUARDS then the client's OTHERWISE, put the receipt
 *
 * GUARDS say that the base is the same, that there is no receipt, and what the plan needs.
 * The receipt has the branch and the plan's revision; outcome.c rebuilds the answer from
 * these. The stamp of base.h goes with it. THEN must stay at the top level, where etcd checks
 * its quota and the user's permissions.
 */
#include <cell/internal/clock.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "lease.h"
#include "methods.h"
#include "plan.h"

/* Receipts last 5 minutes or more. They share leases, but etcd pauses to end a large one. */
#define RECEIPT_KEEP_S     300
#define RECEIPT_SHARE_S    30
#define RECEIPTS_PER_LEASE 2000
/* Plans that other writers may spoil before we give up. */
#define TRIES_MAX 32

struct commit {
	struct job *job;
	const struct kv_transaction *in;
	char id[2 * KV_REQUEST_BYTES + 1];
	bool puts, deletes;
	bool has_receipt;
	uint64_t lease; /* of the receipt */
	struct etcd_key receipt;
	struct base_guard base;
	struct plan plan;
};

struct receipt_op {
	char value[32];
	struct etcd_put put;
	struct etcd_delete erase;
};

/* Operation I of both branches, or NULL. */
static const struct kv_operation *operation_at(const struct kv_transaction *in, size_t i)
{
	if (i < in->n_then)
		return &in->then[i];
	return i - in->n_then < in->n_otherwise ? &in->otherwise[i - in->n_then] : NULL;
}

/* ---- Receipts ---- */

static int receipt_lease_take(struct commit *commit)
{
	struct etcd *etcd = commit->job->etcd;
	uint64_t now_ms = clock_ms(CLOCK_BOOTTIME);
	struct etcd_grant in = { .ttl_s = RECEIPT_KEEP_S + 2 * RECEIPT_SHARE_S };
	struct etcd_lease_reply out;
	struct etcd_request request = { ETCD_METHOD("Lease/LeaseGrant", grant, &in,
						    lease_reply, &out) };

	if (!etcd->receipts.lease || ++etcd->receipts.uses % RECEIPTS_PER_LEASE == 0 ||
	    (now_ms - etcd->receipts.granted_at_ms) / 1000 >= RECEIPT_SHARE_S) {
		int r = job_ask(commit->job, &request);

		if (r < 0)
			return r;
		etcd->receipts.lease = out.lease;
		etcd->receipts.granted_at_ms = now_ms;
	}
	commit->lease = etcd->receipts.lease;
	return 0;
}

/* End a branch with its receipt and the stamp. Returns how many operations it has then. */
static size_t receipt_append(struct commit *commit, bool held, struct receipt_op *op)
{
	struct plan_branch *branch = held ? &commit->plan.then : &commit->plan.otherwise;
	int len = snprintf(op->value, sizeof op->value, "%d %" PRIu64, held,
			   commit->plan.read_at);
	size_t n = branch->n;

	op->put = (struct etcd_put){ ETCD_KEY(&commit->receipt), .n_value = (size_t)len,
				     .value = (const uint8_t *)op->value,
				     .lease = commit->lease };
	op->erase = (struct etcd_delete){ ETCD_KEY(&commit->receipt) };
	if (commit->has_receipt)
		branch->ops[n++].put = &op->put;
	else if (commit->deletes) /* deletes nothing, but etcd checks that we may write */
		branch->ops[n++].erase = &op->erase;
	if (commit->has_receipt && commit->job->id)
		branch->ops[n++].put = &commit->base.stamp;
	return n;
}

/* The change is done, so no error may say "not done" any more. */
static int results_lost(struct job *job, uint64_t revision)
{
	job->in_doubt = false;
	return cell_wrap(cell_error_slot(job->call), CELL_UNAVAILABLE,
			 "done at revision %" PRIu64 ", but its results cannot be read",
			 revision + job->base.offset);
}

static int receipt_answer(struct commit *commit, const struct etcd_pair *receipt,
			  struct kv_outcome *out)
{
	struct job *job = commit->job;
	uint64_t numbers[2] = { 0 };
	int r = job_numbers(job, receipt->value, receipt->n_value, numbers, 2);
	struct plan_done done = { .held = numbers[0],
				  .before = receipt->modified - 1,
				  .after = receipt->modified };
	struct plan plan = { .read_at = numbers[1] };

	job_witness(job, done.after, false);
	r = r ? r : plan_make(job, commit->in, &plan);
	r = r ? r : plan_outcome(job, &plan, &done, out);
	return r < 0 ? results_lost(job, done.after) : 0;
}

/* ---- One try. -EAGAIN asks for another. ---- */

static int txn_send(struct commit *commit, struct etcd_txn_reply *ret_reply)
{
	struct plan *plan = &commit->plan;
	struct receipt_op receipts[2];
	const struct etcd_txn inner = {
		.n_compares = plan->n_guards,
		.compares = plan->compares,
		.n_then = receipt_append(commit, false, &receipts[0]),
		.then = plan->otherwise.ops,
	};
	const struct etcd_op otherwise[] = {
		{ .range = &commit->base.read },
		{ .range = &(struct etcd_range){ ETCD_KEY(&commit->receipt) } },
		{ .txn = &inner },
	};
	const struct etcd_txn txn = {
		.n_compares = plan->n_compares,
		.compares = plan->compares,
		.n_then = receipt_append(commit, true, &receipts[1]),
		.then = plan->then.ops,
		.n_otherwise = commit->in->n_comparisons ? 3 : 2,
		.otherwise = otherwise,
	};
	const struct etcd_request how = { .is_change = commit->puts || commit->deletes,
					  .is_once = !commit->has_receipt };

	job_guard(commit->job, &commit->base);
	memcpy(plan->compares, commit->base.is_same, sizeof commit->base.is_same);
	plan->compares[BASE_GUARDS] = (struct etcd_compare){ ETCD_KEY(&commit->receipt),
							     .field = ETCD_FIELD_VERSION };
	return job_txn(commit->job, &txn, how, ret_reply);
}

static int branch_answer(struct commit *commit, const struct etcd_txn_reply *reply,
			 struct kv_outcome *out)
{
	const struct etcd_txn_reply *branch = reply->held ? reply : reply->replies[2].txn;
	struct plan_done done = { .held = reply->held,
				  .after = reply->header->revision,
				  .replies = branch->replies };
	bool has_changed = commit->has_receipt;
	int r;

	for (size_t i = 0; i < branch->n_replies; i++)
		has_changed |= branch->replies[i].erase && branch->replies[i].erase->deleted;
	done.before = done.after - has_changed;
	job_witness(commit->job, done.after, commit->has_receipt && commit->job->id);
	r = plan_outcome(commit->job, &commit->plan, &done, out);
	return r < 0 && has_changed ? results_lost(commit->job, done.after) : r;
}

static int reply_answer(struct commit *commit, const struct etcd_txn_reply *reply,
			struct kv_outcome *out)
{
	int r;

	if (reply->held || (commit->in->n_comparisons && reply->replies[2].txn->held))
		return branch_answer(commit, reply, out);
	r = job_base_check(commit->job, reply->replies[0].range);
	if (r < 0)
		return r;
	if (reply->replies[1].range->n_pairs)
		return receipt_answer(commit, reply->replies[1].range->pairs, out);
	return -EAGAIN;
}

/* etcd does not say which lease is missing. */
static int on_missing_lease(struct commit *commit)
{
	const struct kv_operation *operation;
	int r = etcd_lease_check(commit->job, commit->lease);

	if (r == CELL_NOT_FOUND) {
		commit->job->etcd->receipts.lease = 0;
		return -EAGAIN;
	}
	for (size_t i = 0; !r && (operation = operation_at(commit->in, i)); i++)
		if (operation->action == KV_ACTION_PUT && operation->lease)
			r = etcd_lease_check(commit->job, operation->lease);
	return r ? r : -EAGAIN;
}

/* etcd may report "no space" for a change that it has done. The receipt tells. */
static int on_no_room(struct commit *commit, struct kv_outcome *out)
{
	struct job *job = commit->job;
	struct cell_error why = *cell_error(job->call);
	struct etcd_range_reply reply;
	int r = job_read(job, &(struct etcd_range){ ETCD_KEY(&commit->receipt) }, NULL,
			 &reply);

	if (r < 0) {
		job->in_doubt |= r != -ESTALE;
		return r;
	}
	if (reply.n_pairs)
		return receipt_answer(commit, reply.pairs, out);
	if (commit->puts || job->in_doubt)
		return cell_refuse(job->call, why.code, "%s; see `etcdctl alarm list`",
				   why.text);
	/* Deletes must work in a full store. */
	commit->has_receipt = false;
	return -EAGAIN;
}

static int commit_try(struct commit *commit, struct kv_outcome *out)
{
	struct etcd_txn_reply reply;
	int r = commit->has_receipt ? receipt_lease_take(commit) : 0;

	job_key(commit->job, ETCD_RECEIPTS, commit->id, sizeof commit->id - 1,
		&commit->receipt);
	commit->plan.read_at = 0;
	r = r ? r : plan_make(commit->job, commit->in, &commit->plan);
	r = r ? r : txn_send(commit, &reply);
	if (r == 0)
		return reply_answer(commit, &reply, out);
	if (r == CELL_NOT_FOUND)
		return on_missing_lease(commit);
	if (r == CELL_RESOURCE_EXHAUSTED && commit->has_receipt)
		return on_no_room(commit, out);
	if (r == -EMSGSIZE && !commit->plan.is_lean &&
	    (commit->has_receipt || !commit->deletes)) {
		commit->plan.is_lean = true;
		return -EAGAIN;
	}
	return r;
}

int etcd_commit(struct job *job, const struct kv_transaction *in, struct kv_outcome *out)
{
	struct cell_arena_mark mark = cell_mark(job->call);
	struct commit commit = { .job = job, .in = in };
	const struct kv_operation *operation;
	uint8_t id[KV_REQUEST_BYTES];
	size_t bytes;
	int r = kv_transaction_check(in, &bytes, cell_error_slot(job->call));

	if (r < 0)
		return r;
	for (size_t i = 0; (operation = operation_at(in, i)); i++) {
		commit.puts |= operation->action == KV_ACTION_PUT;
		commit.deletes |= operation->action == KV_ACTION_DELETE;
	}
	commit.has_receipt = commit.puts || commit.deletes;
	randombytes_buf(id, sizeof id);
	sodium_bin2hex(commit.id, sizeof commit.id,
		       in->n_request && commit.has_receipt ? in->request : id, sizeof id);
	for (int i = 0; i < TRIES_MAX; i++) {
		r = commit_try(&commit, out);
		if (r != -EAGAIN && r != -ESTALE)
			return r;
		cell_rewind(job->call, mark);
	}
	return cell_refuse(job->call, CELL_ABORTED,
			   "other writers keep changing these keys: try again");
}
