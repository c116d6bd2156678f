#include <cell/internal/memory.h>
#include <string.h>

#include <cell/cell.h>

#include "inside.h"

/* What the operations of one transaction share. */
struct commit {
	struct kv *kv;
	struct cell_arena *arena;
	uint64_t revision; /* of its changes */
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

/* ---- Comparisons ------------------------------------------------------------------------
 */

static bool order_holds(int order, enum kv_relation relation)
{
	switch (relation) {
	case KV_RELATION_EQUAL:
		return order == 0;
	case KV_RELATION_NOT_EQUAL:
		return order != 0;
	case KV_RELATION_LESS:
		return order < 0;
	case KV_RELATION_GREATER:
		return order > 0;
	}
	return false;
}

static bool value_holds(const struct kv_comparison *comparison,
			const struct cell_store_bytes *record)
{
	struct cell_store_bytes wanted = { comparison->value, comparison->n_value };
	struct cell_store_bytes value;

	if (!record)
		return comparison->relation == KV_RELATION_NOT_EQUAL;
	value = (struct cell_store_bytes){
		(const uint8_t *)record->at + sizeof(struct kv_head),
		record->len - sizeof(struct kv_head),
	};
	return order_holds(kv_bytes_order(value, wanted), comparison->relation);
}

static bool comparison_holds(const struct kv_comparison *comparison,
			     const struct cell_store_bytes *record)
{
	struct kv_head head = head_of(record);
	uint64_t is, wanted = comparison->number;

	switch (comparison->field) {
	case KV_FIELD_CREATED:
		is = head.created;
		break;
	case KV_FIELD_MODIFIED:
		is = head.modified;
		break;
	case KV_FIELD_VERSION:
		is = head.version;
		break;
	case KV_FIELD_LEASE:
		is = head.lease;
		break;
	default:
		return value_holds(comparison, record);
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

		kv_key_set(&key, 'k', kv->state.present.number, comparison->key,
			   comparison->n_key);
		r = kv_get(kv, &key, &record, err);
		if (r < 0)
			return r;
		*ret_held = comparison_holds(comparison, r == 0 ? &record : NULL);
	}
	return 0;
}

/* ---- Operations -------------------------------------------------------------------------
 */

/* What was there before, if it was asked for. */
static int previous_add(const struct kv_operation *operation, const struct kv_key *key,
			struct cell_store_bytes record, struct kv_pairs *pairs)
{
	struct cell_store_bytes name = { key->at + 2, key->len - 2 };
	struct kv_pair pair;

	return operation->previous && kv_pair_of(name, record, &pair)
		       ? kv_pairs_add(pairs, &pair, false)
		       : 0;
}

static int owner_change(struct kv *kv, const struct kv_key *key, uint64_t from, uint64_t to,
			struct cell_error *err)
{
	struct cell_store_bytes name = { key->at + 2, key->len - 2 };
	int r = 0;

	if (from == to)
		return 0;
	if (from)
		r = kv_lease_own(kv, kv->state.present.number, from, name, false, err);
	if (r == 0 && to)
		r = kv_lease_own(kv, kv->state.present.number, to, name, true, err);
	return r == CELL_STORE_ABSENT
		       ? cell_fail(err, CELL_DATA_LOSS, "the lease of a key is not there")
		       : r;
}

static int put(struct commit *commit, const struct kv_operation *operation,
	       struct kv_pairs *pairs, struct cell_error *err)
{
	struct kv *kv = commit->kv;
	struct cell_store_bytes old, record = { kv->pair,
						sizeof(struct kv_head) + operation->n_value };
	struct kv_head before, head;
	struct kv_key key;
	bool is_there;
	int r;

	kv_key_set(&key, 'k', kv->state.present.number, operation->key, operation->n_key);
	r = kv_get(kv, &key, &old, err);
	if (r < 0)
		return r;
	is_there = r == 0;
	if (is_there && previous_add(operation, &key, old, pairs) < 0)
		return no_memory(err, "an answer");
	before = head_of(is_there ? &old : NULL);
	head = (struct kv_head){
		.created = is_there ? before.created : commit->revision,
		.modified = commit->revision,
		.version = before.version + 1,
		.lease = operation->lease,
	};
	memcpy(kv->pair, &head, sizeof head);
	if (operation->n_value)
		memcpy(kv->pair + sizeof head, operation->value, operation->n_value);
	r = kv_set(kv, &key, is_there ? &old : NULL, &record, err);
	if (r == 0)
		r = owner_change(kv, &key, before.lease, head.lease, err);
	if (r < 0)
		return r;
	kv->state.present.keys += !is_there;
	commit->has_changed = true;
	return kv_change_add(
		kv, (struct cell_store_bytes){ operation->key, operation->n_key }, record,
		false, err);
}

int kv_delete(struct kv *kv, const struct kv_key *key, struct cell_store_bytes old,
	      uint64_t revision, uint64_t ending, struct cell_error *err)
{
	struct kv_head gone = { .modified = revision }, before = head_of(&old);
	int r = kv_set(kv, key, &old, NULL, err);

	if (r == 0 && before.lease != ending)
		r = owner_change(kv, key, before.lease, 0, err);
	if (r < 0)
		return r;
	kv->state.present.keys--;
	return kv_change_add(kv, (struct cell_store_bytes){ key->at + 2, key->len - 2 },
			     (struct cell_store_bytes){ &gone, sizeof gone }, true, err);
}

/* Whether a transaction may delete one more, and PAIRS take it. */
static bool may_delete(const struct commit *commit, const struct kv_operation *operation,
		       uint64_t deleted, const struct kv_pairs *pairs)
{
	return !pairs->more && commit->deletes < KV_DELETES_MAX &&
	       (!operation->limit || deleted < operation->limit);
}

static int delete_one(struct commit *commit, const struct kv_operation *operation,
		      const struct kv_key *key, struct cell_store_bytes record,
		      struct kv_pairs *pairs, struct kv_result *result, struct cell_error *err)
{
	if (may_delete(commit, operation, result->deleted, pairs) &&
	    previous_add(operation, key, record, pairs) < 0)
		return no_memory(err, "an answer");
	pairs->more = !may_delete(commit, operation, result->deleted, pairs);
	if (pairs->more)
		return 0;
	result->deleted++;
	commit->deletes++;
	commit->has_changed = true;
	return kv_delete(commit->kv, key, record, commit->revision, 0, err);
}

static int delete_span(struct commit *commit, const struct kv_operation *operation,
		       const struct kv_span *span, struct kv_pairs *pairs,
		       struct kv_result *result, struct cell_error *err)
{
	struct kv *kv = commit->kv;
	struct cell_store_bytes at, record;
	struct cell_store_cursor cursor;
	struct kv_key key;
	int r = cell_store_cursor_open(&kv->txn, &cursor, err);

	if (r < 0)
		return r;
	kv_key_set(&key, 'k', kv->state.present.number, span->key.at, span->key.len);
	r = cell_store_seek(&cursor, kv_key_bytes(&key), false, &at, &record, err);
	while (r == 0) {
		const uint8_t *bytes = at.at;

		if (at.len < 2 || bytes[0] != 'k' ||
		    bytes[1] != (uint8_t)kv->state.present.number ||
		    kv_span_compare(span,
				    (struct cell_store_bytes){ bytes + 2, at.len - 2 }) > 0)
			break;
		kv_key_set(&key, 'k', kv->state.present.number, bytes + 2, at.len - 2);
		r = delete_one(commit, operation, &key, record, pairs, result, err);
		if (r < 0 || pairs->more)
			break;
		r = cell_store_next(&cursor, false, &at, &record, err);
	}
	cell_store_cursor_close(&cursor);
	return r < 0 ? r : 0;
}

static int delete_key(struct commit *commit, const struct kv_operation *operation,
		      struct kv_pairs *pairs, struct kv_result *result, struct cell_error *err)
{
	struct kv *kv = commit->kv;
	struct cell_store_bytes record;
	struct kv_key key;
	int r;

	kv_key_set(&key, 'k', kv->state.present.number, operation->key, operation->n_key);
	r = kv_get(kv, &key, &record, err);
	if (r != 0)
		return r < 0 ? r : 0;
	return delete_one(commit, operation, &key, record, pairs, result, err);
}

static int operation_run(struct commit *commit, const struct kv_operation *operation,
			 struct kv_result *result, struct cell_error *err)
{
	struct kv_pairs pairs = { .arena = commit->arena,
				  .bytes = commit->bytes,
				  .max_bytes = KV_OUTCOME_MAX };
	struct kv_span span = { { operation->key, operation->n_key },
				{ operation->end, operation->n_end },
				operation->prefix };
	int r;

	if (operation->action == KV_ACTION_PUT)
		r = put(commit, operation, &pairs, err);
	else if (operation->action == KV_ACTION_GET)
		r = kv_pairs_read(commit->kv, &span, operation->limit, false, &pairs, err);
	else if (span.is_prefix || span.end.len)
		r = delete_span(commit, operation, &span, &pairs, result, err);
	else
		r = delete_key(commit, operation, &pairs, result, err);
	commit->bytes = pairs.bytes;
	result->n_pairs = pairs.n;
	result->pairs = pairs.items;
	result->more = pairs.more;
	return r;
}

/* ---- The whole --------------------------------------------------------------------------
 */

/* All leases must be there before anything is done. *ret_missing: the first that is not. */
static int leases_check(struct kv *kv, const struct kv_operation *operations, size_t n,
			uint64_t *ret_missing, struct cell_error *err)
{
	struct kv_lease_record lease;

	*ret_missing = 0;
	for (size_t i = 0; i < n; i++) {
		int r = 0;

		if (operations[i].action == KV_ACTION_PUT && operations[i].lease)
			r = kv_lease_get(kv, operations[i].lease, &lease, err);
		if (r < 0)
			return r;
		if (r == CELL_STORE_ABSENT) {
			*ret_missing = operations[i].lease;
			return 0;
		}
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
		commit->kv->state.revision = commit->revision;
	outcome->revision = commit->kv->state.revision;
	outcome->n_results = n;
	outcome->results = results;
	return r;
}

static bool only_reads(const struct kv_operation *operations, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (operations[i].action != KV_ACTION_GET)
			return false;
	return true;
}

int kv_commit(struct kv *kv, const struct kv_transaction *in, struct cell_arena *arena,
	      struct kv_answer *answer, struct cell_error *err)
{
	struct commit commit = { .kv = kv,
				 .arena = arena,
				 .revision = kv->state.revision + 1 };
	bool is_kept = in->n_request && !(only_reads(in->then, in->n_then) &&
					  only_reads(in->otherwise, in->n_otherwise));
	const struct kv_operation *operations;
	uint64_t missing = 0;
	size_t n;
	int r = CELL_STORE_ABSENT;

	if (is_kept)
		r = kv_request_find(kv, in->request, arena, answer, err);
	if (r != CELL_STORE_ABSENT)
		return r;
	r = compare(kv, in, &answer->outcome.held, err);
	operations = answer->outcome.held ? in->then : in->otherwise;
	n = answer->outcome.held ? in->n_then : in->n_otherwise;
	if (r == 0)
		r = leases_check(kv, operations, n, &missing, err);
	if (r < 0)
		return r;
	if (missing)
		answer->code = cell_fail(&answer->err, CELL_NOT_FOUND,
					 "there is no lease %" PRIu64, missing);
	else
		r = operations_run(&commit, operations, n, &answer->outcome, err);
	return r == 0 && is_kept ? kv_request_keep(kv, in->request, answer, err) : r;
}
