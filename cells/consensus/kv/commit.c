/* Applies a transaction. */
#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

/* What the operations of one transaction share. */
struct commit {
	struct kv *kv;
	struct cell_arena *arena;
	uint64_t deletes;
	size_t bytes; /* of its results */
	bool has_changed;
};

static struct kv_head head_of(const struct cell_store_bytes *record)
{
	struct kv_head head = { 0 };

	if (record)
		memcpy(&head, record->at, sizeof head);
	return head;
}

/* ---- Comparisons ---- */

static bool order_holds(int order, enum kv_relation relation)
{
	switch (relation) {
	case KV_RELATION_EQUAL: return order == 0;
	case KV_RELATION_NOT_EQUAL: return order != 0;
	case KV_RELATION_LESS: return order < 0;
	case KV_RELATION_GREATER: return order > 0;
	}
	return false;
}

static bool value_holds(const struct kv_comparison *comparison,
			const struct cell_store_bytes *record)
{
	struct cell_store_bytes wanted = { comparison->value, comparison->n_value };

	if (!record)
		return comparison->relation == KV_RELATION_NOT_EQUAL;
	return order_holds(kv_bytes_order(kv_bytes_after(*record, sizeof(struct kv_head)),
					  wanted),
			   comparison->relation);
}

static bool comparison_holds(const struct kv_comparison *comparison,
			     const struct cell_store_bytes *record)
{
	struct kv_head head = head_of(record);
	uint64_t is, wanted = comparison->number;

	switch (comparison->field) {
	case KV_FIELD_CREATED: is = head.created; break;
	case KV_FIELD_MODIFIED: is = head.modified; break;
	case KV_FIELD_VERSION: is = head.version; break;
	case KV_FIELD_LEASE: is = head.lease; break;
	default: return value_holds(comparison, record);
	}
	return order_holds((is > wanted) - (is < wanted), comparison->relation);
}

static int compare(struct kv *kv, const struct kv_transaction *in, bool *ret_held,
		   struct cell_error *err)
{
	*ret_held = true;
	for (size_t i = 0; *ret_held && i < in->n_comparisons; i++) {
		const struct kv_comparison *comparison = &in->comparisons[i];
		struct cell_store_bytes record;
		struct kv_key key;
		int r;

		kv_key_set(&key, KV_TYPE_PAIR, kv->state.present.number, comparison->key,
			   comparison->n_key);
		r = kv_get(kv, &key, &record, err);
		if (r < 0)
			return r;
		*ret_held = comparison_holds(comparison, r == 0 ? &record : NULL);
	}
	return 0;
}

/* ---- Operations ---- */

/* One operation under way. */
struct step {
	struct commit *commit;
	const struct kv_operation *operation;
	struct kv_pairs pairs;
	uint64_t deleted;
};

static int previous_add(struct step *step, struct cell_store_bytes name,
			struct cell_store_bytes record, struct cell_error *err)
{
	struct kv_pair pair;

	if (!step->operation->previous)
		return 0;
	pair = kv_pair_of(name, record);
	return kv_pairs_add(&step->pairs, &pair, false) < 0 ? no_memory(err, "an answer") : 0;
}

static int owner_change(struct kv *kv, struct cell_store_bytes name, uint64_t from,
			uint64_t to, struct cell_error *err)
{
	int r = 0;

	if (from == to)
		return 0;
	if (from)
		r = kv_lease_own(kv, kv->state.present.number, from, name, false, err);
	if (r == 0 && to)
		r = kv_lease_own(kv, kv->state.present.number, to, name, true, err);
	if (r == CELL_STORE_ABSENT)
		return cell_fail(err, CELL_DATA_LOSS, "the store lacks the lease of a key");
	return r;
}

/* Write OPERATION's value under KEY, in place of OLD (NULL: the key is new). */
static int pair_write(struct kv *kv, const struct kv_operation *operation,
		      struct cell_store_bytes key, const struct cell_store_bytes *old,
		      struct cell_error *err)
{
	struct kv_head before = head_of(old);
	struct kv_pair pair = {
		.n_value = operation->n_value,
		.value = operation->value,
		.created = old ? before.created : kv->state.revision + 1,
		.modified = kv->state.revision + 1,
		.version = before.version + 1,
		.lease = operation->lease,
	};
	struct cell_store_bytes name = kv_bytes_after(key, KV_PREFIX_BYTES);
	struct cell_store_bytes record = kv_pair_record(&pair, &kv->scratch);
	int r = record.at ? kv_set(kv, key, old, &record, err) : no_memory(err, "a value");

	if (r == 0)
		r = owner_change(kv, name, before.lease, pair.lease, err);
	kv->state.present.keys += !old;
	return r < 0 ? r : kv_change_add(kv, name, record, false, err);
}

static int put(struct step *step, struct cell_store_bytes name, struct cell_error *err)
{
	struct kv *kv = step->commit->kv;
	struct cell_store_bytes old;
	struct kv_key key;
	int r;

	kv_key_set(&key, KV_TYPE_PAIR, kv->state.present.number, name.at, name.len);
	r = kv_get(kv, &key, &old, err);
	if (r == 0)
		r = previous_add(step, name, old, err);
	if (r < 0)
		return r;
	step->commit->has_changed = true;
	return pair_write(kv, step->operation, kv_key_bytes(&key), r == 0 ? &old : NULL, err);
}

int kv_delete(struct kv *kv, struct cell_store_bytes key, struct cell_store_bytes record,
	      struct cell_error *err)
{
	struct kv_head gone = { .modified = kv->state.revision + 1 };
	struct cell_store_bytes name = kv_bytes_after(key, KV_PREFIX_BYTES);
	int r = owner_change(kv, name, head_of(&record).lease, 0, err);

	if (r == 0)
		r = kv_set(kv, key, &record, NULL, err);
	if (r < 0)
		return r;
	kv->state.present.keys--;
	return kv_change_add(kv, name, (struct cell_store_bytes){ &gone, sizeof gone }, true,
			     err);
}

static int on_delete(void *userdata, struct cell_store_bytes key,
		     struct cell_store_bytes record, struct cell_error *err)
{
	struct step *step = userdata;
	uint32_t limit = step->operation->limit;
	int r = 0;

	step->pairs.more =
		step->commit->deletes == KV_DELETES_MAX || (limit && step->deleted == limit);
	if (!step->pairs.more)
		r = previous_add(step, kv_bytes_after(key, KV_PREFIX_BYTES), record, err);
	if (r < 0 || step->pairs.more)
		return r < 0 ? r : KV_STOP;
	step->deleted++;
	step->commit->deletes++;
	step->commit->has_changed = true;
	return kv_delete(step->commit->kv, key, record, err);
}

static int operation_run(struct commit *commit, const struct kv_operation *operation,
			 struct kv_result *result, struct cell_error *err)
{
	struct step step = {
		.commit = commit,
		.operation = operation,
		.pairs = { .arena = commit->arena,
			   .bytes = commit->bytes,
			   .max_bytes = KV_OUTCOME_MAX },
	};
	struct kv_span span = { { operation->key, operation->n_key },
				{ operation->end, operation->n_end },
				operation->prefix };
	int r;

	if (operation->action == KV_ACTION_PUT)
		r = put(&step, span.key, err);
	else if (operation->action == KV_ACTION_GET)
		r = kv_pairs_read(commit->kv, &span, operation->limit, false, &step.pairs,
				  err);
	else
		r = kv_span_each(commit->kv, &span, on_delete, &step, err);
	commit->bytes = step.pairs.bytes;
	*result = (struct kv_result){ .n_pairs = step.pairs.n,
				      .pairs = step.pairs.items,
				      .deleted = step.deleted,
				      .more = step.pairs.more };
	return r;
}

/* ---- The transaction ---- */

/* Refuse it in ANSWER, before anything is changed, if a put names a lease that has ended. */
static int leases_check(struct kv *kv, const struct kv_operation *operations, size_t n,
			struct kv_answer *answer, struct cell_error *err)
{
	for (size_t i = 0; i < n && !answer->code; i++) {
		struct kv_lease_record lease;
		int r;

		if (operations[i].action != KV_ACTION_PUT || !operations[i].lease)
			continue;
		r = kv_lease_get(kv, kv->state.present.number, operations[i].lease, &lease,
				 err);
		if (r < 0)
			return r;
		if (r == CELL_STORE_ABSENT || !lease.granted)
			answer->code = kv_lease_missing(operations[i].lease, &answer->err);
	}
	return 0;
}

static int operations_run(struct commit *commit, const struct kv_operation *operations,
			  size_t n, struct kv_outcome *outcome, struct cell_error *err)
{
	struct kv_result *results = cell_arena_calloc(commit->arena, n, sizeof *results);
	int r = 0;

	if (!results)
		return no_memory(err, "an answer");
	for (size_t i = 0; r == 0 && i < n; i++)
		r = operation_run(commit, &operations[i], &results[i], err);
	if (commit->has_changed)
		commit->kv->state.revision++;
	outcome->revision = commit->kv->state.revision;
	outcome->n_results = n;
	outcome->results = results;
	return r;
}

int kv_commit(struct kv *kv, const struct kv_transaction *in, struct cell_arena *arena,
	      struct kv_answer *answer, struct cell_error *err)
{
	struct commit commit = { .kv = kv, .arena = arena };
	/* A transaction that only reads can simply run again. */
	bool is_kept = in->n_request && (kv_transaction_has(in, KV_ACTION_PUT) ||
					 kv_transaction_has(in, KV_ACTION_DELETE));
	const struct kv_operation *operations;
	size_t n;
	int r = is_kept ? kv_request_find(kv, in->request, arena, answer, err)
			: CELL_STORE_ABSENT;

	if (r != CELL_STORE_ABSENT)
		return r;
	r = compare(kv, in, &answer->outcome.held, err);
	operations = answer->outcome.held ? in->then : in->otherwise;
	n = answer->outcome.held ? in->n_then : in->n_otherwise;
	if (r == 0)
		r = leases_check(kv, operations, n, answer, err);
	if (r == 0 && !answer->code)
		r = operations_run(&commit, operations, n, &answer->outcome, err);
	return r == 0 && is_kept ? kv_request_keep(kv, in->request, answer, err) : r;
}
