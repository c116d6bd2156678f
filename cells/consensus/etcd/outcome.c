/*
 * The results of a transaction. Mostly etcd's answer has them. If it was lost or too long, or
 * a delete has spared keys, they are read from the history: a step saw the revision before
 * the transaction, changed by the steps before it. etcd lets a put be only the last change of
 * its key, so those puts are in the revision after it.
 */
#include "plan.h"
#include "scan.h"

/* The result of one step, while it is collected. */
struct result {
	struct job *job;
	const struct plan_done *done;
	const struct plan_branch *branch;
	const struct plan_step *step;
	struct kv_pairs pairs;
	uint64_t seen;
	const struct plan_step *last_put; /* that was merged in */
};

static bool wants_pairs(const struct kv_operation *in)
{
	return in->action == KV_ACTION_GET || in->previous;
}

static int pair_add(struct result *result, const struct kv_pair *pair)
{
	const struct kv_operation *in = result->step->in;

	result->seen++;
	if (in->action == KV_ACTION_GET && in->limit && result->seen > in->limit)
		result->pairs.more = true;
	if (wants_pairs(in) && !result->pairs.more &&
	    kv_pairs_add(&result->pairs, pair, false) < 0)
		return no_memory(cell_error_slot(result->job->call), "an answer");
	return 0;
}

/* ---- From the answer ---- */

static int pairs_add(struct result *result, const struct etcd_pair *pairs, size_t n)
{
	struct kv_pair pair;
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		r = job_pair(result->job, &pairs[i], &pair);
		r = r ? r : pair_add(result, &pair);
	}
	return r;
}

static bool is_whole(const struct etcd_op_reply *reply, const struct kv_operation *in)
{
	return !reply->range || !reply->range->more || reply->range->n_pairs == in->limit;
}

static int reply_take(struct result *result, const struct etcd_op_reply *reply)
{
	int r;

	if (reply->put)
		return pairs_add(result, reply->put->previous, reply->put->previous ? 1 : 0);
	if (reply->range) {
		r = pairs_add(result, reply->range->pairs, reply->range->n_pairs);
		result->pairs.more |= reply->range->more;
	} else {
		r = pairs_add(result, reply->erase->previous, reply->erase->n_previous);
		result->seen = reply->erase->deleted;
	}
	return r;
}

/* ---- From the history ---- */

/* Of the earlier puts into the step's span: the next by key, or NULL. */
static const struct plan_step *put_next(const struct result *result)
{
	return plan_put_next(result->branch->steps, result->step, &result->step->keys,
			     result->last_put);
}

static int put_add(struct result *result, const struct plan_step *put)
{
	cell_cleanup(scan_deinit) struct scan scan = { .job = result->job,
						       .span = put->span,
						       .revision = result->done->after };
	struct kv_pair pair;

	result->last_put = put;
	return scan_next(&scan, &pair) ? pair_add(result, &pair) : scan.error;
}

/* Merge in the earlier puts that sort before KEY; NULL = all. */
static int puts_add(struct result *result, const struct cell_store_bytes *key)
{
	const struct plan_step *put;
	int r = 0;

	while (!r && (put = put_next(result)) &&
	       (!key || kv_bytes_order(put->keys.key, *key) < 0))
		r = put_add(result, put);
	return r;
}

static int history_read(struct result *result)
{
	const struct kv_operation *in = result->step->in;
	cell_cleanup(scan_deinit) struct scan scan = { .job = result->job,
						       .span = result->step->span,
						       .revision = result->done->before,
						       .keys_only = !wants_pairs(in) };
	struct kv_pair pair;
	int r = 0;

	if (in->action == KV_ACTION_PUT && !in->previous)
		return 0;
	while (!r && scan_next(&scan, &pair)) {
		r = puts_add(result, &(struct cell_store_bytes){ pair.key, pair.n_key });
		if (!r && !plan_hides(result->branch, result->step, &pair))
			r = pair_add(result, &pair);
		if (in->action == KV_ACTION_GET && result->pairs.more)
			return r;
	}
	r = r ? r : scan.error;
	return r ? r : puts_add(result, NULL);
}

int plan_outcome(struct job *job, const struct plan *plan, const struct plan_done *done,
		 struct kv_outcome *out)
{
	const struct plan_branch *branch = done->held ? &plan->then : &plan->otherwise;
	struct cell_arena *arena = cell_arena(job->call);
	struct kv_result *results = cell_arena_calloc(arena, branch->n, sizeof *results);
	size_t bytes = 0;

	if (!results)
		return no_memory(cell_error_slot(job->call), "an answer");
	for (size_t i = 0; i < branch->n; i++) {
		const struct plan_step *step = &branch->steps[i];
		struct result result = {
			.job = job,
			.done = done,
			.branch = branch,
			.step = step,
			.pairs = { .arena = arena,
				   .bytes = bytes,
				   .max_bytes = KV_OUTCOME_MAX },
		};
		int r = done->replies && !plan->is_lean && !branch->spares &&
					is_whole(&done->replies[i], step->in)
				? reply_take(&result, &done->replies[i])
				: history_read(&result);

		if (r < 0)
			return r;
		bytes = result.pairs.bytes;
		results[i] = (struct kv_result){
			.n_pairs = result.pairs.n,
			.pairs = result.pairs.items,
			.deleted = step->in->action == KV_ACTION_DELETE ? result.seen : 0,
			.more = result.pairs.more || step->is_cut,
		};
	}
	*out = (struct kv_outcome){ .held = done->held,
				    .revision = done->after + job->base.offset,
				    .n_results = branch->n,
				    .results = results };
	return 0;
}
