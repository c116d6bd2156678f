#include "plan.h"

#include <sys/param.h>

#include "scan.h"

/* What the deletes of one branch may still take. */
struct budget {
	size_t keys, bytes;
};

/* ---- Operations ---- */

/* No key may enter the span before the delete, and none whose value is wanted may grow. */
static void delete_guard(struct plan *plan, const struct plan_step *step)
{
	struct etcd_compare *guard = &plan->compares[plan->n_guards++];

	*guard = (struct etcd_compare){ ETCD_SPAN(&step->span),
					.relation = ETCD_RELATION_LESS };
	if (step->in->previous) {
		guard->field = ETCD_FIELD_MODIFIED;
		guard->modified = plan->read_at + 1;
	} else {
		guard->field = ETCD_FIELD_CREATED;
		guard->created = plan->read_at + 1;
	}
}

static int cut_before(struct job *job, struct plan_step *step, const struct kv_pair *pair)
{
	const char *end = cell_arena_strndup(cell_arena(job->call), (const char *)pair->key,
					     pair->n_key);

	if (!end)
		return no_memory(cell_error_slot(job->call), "a key");
	step->keys = (struct kv_span){ .key = step->keys.key, .end = { end, pair->n_key } };
	step->is_cut = true;
	job_span(job, &step->keys, &step->span);
	return 0;
}

bool plan_hides(const struct plan_branch *branch, const struct plan_step *step,
		const struct kv_pair *pair)
{
	const struct cell_store_bytes key = { pair->key, pair->n_key };

	for (const struct plan_step *at = branch->steps; at < step; at++)
		if (at->in->action != KV_ACTION_GET && kv_span_compare(&at->keys, key) == 0)
			return true;
	return false;
}

/* End a delete of a range before the first key that is beyond its limits. */
static int delete_cut(struct job *job, struct plan *plan, const struct plan_branch *branch,
		      struct plan_step *step, struct budget *budget)
{
	const struct kv_operation *in = step->in;
	cell_cleanup(scan_deinit) struct scan scan = { .job = job,
						       .span = step->span,
						       .revision = plan->read_at,
						       .keys_only = !in->previous };
	size_t left = in->limit ? MIN(in->limit, budget->keys) : budget->keys;
	struct kv_pair pair;
	int r = 0;

	while (scan_next(&scan, &pair)) {
		size_t bytes = in->previous ? sizeof pair + pair.n_key + pair.n_value : 0;

		if (plan_hides(branch, step, &pair))
			continue;
		if (!left || bytes > budget->bytes) {
			r = cut_before(job, step, &pair);
			break;
		}
		left--;
		budget->keys--;
		budget->bytes -= bytes;
	}
	plan->read_at = scan.revision;
	if (in->limit || in->previous)
		delete_guard(plan, step);
	return r ? r : scan.error;
}

static struct etcd_op op_make(struct plan_step *step, bool is_lean)
{
	const struct kv_operation *in = step->in;
	bool previous = in->previous && !is_lean;

	switch (in->action) {
	case KV_ACTION_PUT:
		step->put = (struct etcd_put){ ETCD_KEY(&step->span.key),
					       .n_value = in->n_value, .value = in->value,
					       .lease = in->lease, .previous = previous };
		return (struct etcd_op){ .put = &step->put };
	case KV_ACTION_DELETE:
		step->erase =
			(struct etcd_delete){ ETCD_SPAN(&step->span), .previous = previous };
		return (struct etcd_op){ .erase = &step->erase };
	default:
		step->range = (struct etcd_range){
			ETCD_SPAN(&step->span),
			.limit =
				in->limit ? MIN(in->limit, SCAN_FIRST_PAGE) : SCAN_FIRST_PAGE,
			.count_only = is_lean,
		};
		return (struct etcd_op){ .range = &step->range };
	}
}

const struct plan_step *plan_put_next(const struct plan_step *from,
				      const struct plan_step *to, const struct kv_span *keys,
				      const struct plan_step *last)
{
	const struct plan_step *next = NULL;

	for (const struct plan_step *at = from; at < to; at++)
		if (at->in->action == KV_ACTION_PUT &&
		    kv_span_compare(keys, at->keys.key) == 0 &&
		    (!last || kv_bytes_order(at->keys.key, last->keys.key) > 0) &&
		    (!next || kv_bytes_order(at->keys.key, next->keys.key) < 0))
			next = at;
	return next;
}

/* Add a delete from FROM up to END to GAPS, unless that is empty. */
static void gap_add(struct etcd_txn *gaps, struct etcd_op *ops, struct etcd_delete *erases,
		    struct cell_store_bytes from, const struct etcd_key *end)
{
	size_t n = gaps->n_then;

	if (kv_bytes_order(from, (struct cell_store_bytes){ end->at, end->len }) >= 0)
		return;
	erases[n] = (struct etcd_delete){
		.n_key = from.len, .key = from.at, .n_end = end->len, .end = end->at
	};
	ops[n].erase = &erases[n];
	gaps->n_then++;
}

/* Turn delete I into deletes of the gaps between the keys that later steps put. */
static int delete_split(struct job *job, struct plan_branch *branch, size_t i)
{
	struct plan_step *step = &branch->steps[i], *end = branch->steps + branch->n;
	const struct plan_step *put = plan_put_next(step, end, &step->keys, NULL);
	struct cell_store_bytes from = { step->span.key.at, step->span.key.len };
	struct cell_arena *arena = cell_arena(job->call);
	struct etcd_delete *erases;
	struct etcd_op *ops;

	if (!put)
		return 0;
	erases = cell_arena_calloc(arena, branch->n, sizeof *erases);
	ops = cell_arena_calloc(arena, branch->n, sizeof *ops);
	if (!erases || !ops)
		return no_memory(cell_error_slot(job->call), "a transaction");
	step->gaps = (struct etcd_txn){ .then = ops };
	for (; put; put = plan_put_next(step, end, &step->keys, put)) {
		gap_add(&step->gaps, ops, erases, from, &put->span.key);
		/* With its NUL, a key is the next key. */
		from = (struct cell_store_bytes){ put->span.key.at, put->span.key.len + 1 };
	}
	gap_add(&step->gaps, ops, erases, from, &step->span.end);
	branch->ops[i] = (struct etcd_op){ .txn = &step->gaps };
	branch->spares = true;
	return 0;
}

static int branch_make(struct job *job, struct plan *plan, const struct kv_operation *in,
		       size_t n, struct plan_branch *branch)
{
	struct budget budget = { KV_DELETES_MAX, KV_OUTCOME_MAX };
	struct cell_arena *arena = cell_arena(job->call);
	int r = 0;

	*branch = (struct plan_branch){ .n = n };
	branch->steps = cell_arena_calloc(arena, n, sizeof *branch->steps);
	branch->ops = cell_arena_calloc(arena, n + 2, sizeof *branch->ops);
	if (!branch->steps || !branch->ops)
		return no_memory(cell_error_slot(job->call), "a transaction");
	for (size_t i = 0; !r && i < n; i++) {
		struct plan_step *step = &branch->steps[i];

		step->in = &in[i];
		step->keys = (struct kv_span){ { in[i].key, in[i].n_key },
					       { in[i].end, in[i].n_end },
					       in[i].prefix };
		job_span(job, &step->keys, &step->span);
		if (in[i].action == KV_ACTION_DELETE && step->span.end.len)
			r = delete_cut(job, plan, branch, step, &budget);
		branch->ops[i] = op_make(step, plan->is_lean);
	}
	for (size_t i = 0; !r && i < n; i++)
		if (in[i].action == KV_ACTION_DELETE)
			r = delete_split(job, branch, i);
	return r;
}

/* ---- Comparisons ---- */

/* No key of etcd has revision 1, so that stands for all revisions before a restore. */
static uint64_t revision_in(const struct job *job, uint64_t revision)
{
	if (revision <= job->base.offset)
		return revision ? 1 : 0;
	return MIN(revision - job->base.offset, (uint64_t)INT64_MAX);
}

static struct etcd_compare compare_make(const struct job *job, const struct kv_comparison *in,
					const struct etcd_key *key)
{
	static const enum etcd_relation relations[] = {
		[KV_RELATION_EQUAL] = ETCD_RELATION_EQUAL,
		[KV_RELATION_NOT_EQUAL] = ETCD_RELATION_NOT_EQUAL,
		[KV_RELATION_LESS] = ETCD_RELATION_LESS,
		[KV_RELATION_GREATER] = ETCD_RELATION_GREATER,
	};
	struct etcd_compare compare = { ETCD_KEY(key), .relation = relations[in->relation] };

	switch (in->field) {
	case KV_FIELD_CREATED:
		compare.field = ETCD_FIELD_CREATED;
		compare.created = revision_in(job, in->number);
		break;
	case KV_FIELD_MODIFIED:
		compare.field = ETCD_FIELD_MODIFIED;
		compare.modified = revision_in(job, in->number);
		break;
	case KV_FIELD_VERSION:
		compare.field = ETCD_FIELD_VERSION;
		compare.version = MIN(in->number, (uint64_t)INT64_MAX);
		break;
	case KV_FIELD_LEASE:
		compare.field = ETCD_FIELD_LEASE;
		compare.lease = in->number;
		break;
	default:
		compare.field = ETCD_FIELD_VALUE;
		compare.n_value = in->n_value;
		compare.value = in->value;
	}
	return compare;
}

/* Guard that KEY stays present or absent. For an absent one, the guard replaces COMPARE. */
static int presence_guard(struct job *job, struct plan *plan, const struct etcd_key *key,
			  struct etcd_compare *compare)
{
	struct etcd_compare guard = { ETCD_KEY(key), .field = ETCD_FIELD_VERSION };
	struct etcd_range_reply reply;
	int r = job_read(job, &(struct etcd_range){ ETCD_KEY(key), .count_only = true }, NULL,
			 &reply);

	if (r < 0)
		return r;
	if (reply.count)
		guard.relation = ETCD_RELATION_GREATER;
	else
		*compare = guard;
	plan->compares[plan->n_guards++] = guard;
	return 0;
}

static int compares_make(struct job *job, struct plan *plan, const struct kv_comparison *in,
			 size_t n)
{
	struct etcd_key *keys = cell_arena_calloc(cell_arena(job->call), n, sizeof *keys);
	struct etcd_compare *made = cell_arena_calloc(cell_arena(job->call), n, sizeof *made);
	int r = 0;

	if (!keys || !made)
		return no_memory(cell_error_slot(job->call), "a transaction");
	for (size_t i = 0; !r && i < n; i++) {
		job_key(job, ETCD_KEYS, in[i].key, in[i].n_key, &keys[i]);
		made[i] = compare_make(job, &in[i], &keys[i]);
		if (in[i].field == KV_FIELD_VALUE && in[i].relation == KV_RELATION_NOT_EQUAL)
			r = presence_guard(job, plan, &keys[i], &made[i]);
	}
	plan->n_compares = plan->n_guards;
	for (size_t i = 0; i < n; i++)
		plan->compares[plan->n_compares++] = made[i];
	return r;
}

int plan_make(struct job *job, const struct kv_transaction *in, struct plan *plan)
{
	size_t most = PLAN_FREE_GUARDS + 2 * in->n_comparisons + in->n_then + in->n_otherwise;
	int r;

	plan->n_guards = PLAN_FREE_GUARDS;
	plan->compares =
		cell_arena_calloc(cell_arena(job->call), most, sizeof *plan->compares);
	if (!plan->compares)
		return no_memory(cell_error_slot(job->call), "a transaction");
	r = branch_make(job, plan, in->then, in->n_then, &plan->then);
	r = r ? r : branch_make(job, plan, in->otherwise, in->n_otherwise, &plan->otherwise);
	return r ? r : compares_make(job, plan, in->comparisons, in->n_comparisons);
}
