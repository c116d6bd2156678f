#include "store.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/encode.h>
#include <cell/internal/memory.h>
#include <cell/internal/uuid.h>
#include <string.h>

#define TIMEOUT_MS 5000
/* Long enough for an election, or for a restart of consensus. */
#define PATIENCE_MS 1000
#define RETRY_MS    50

/* One request, sent again while it fails for a reason that may pass. */
struct attempt {
	struct cell_call *caller;
	struct cell_call *call; /* with the time-out */
	uint64_t began_ms;
	int r;
};

static struct attempt attempt_begin(struct cell_call *call)
{
	return (struct attempt){ call, cell_within_ms(call, TIMEOUT_MS),
				 clock_ms(CLOCK_MONOTONIC), 0 };
}

static bool attempt_again(struct attempt *attempt)
{
	int r = attempt->r;

	if (r != CELL_ABORTED && r != CELL_UNAVAILABLE && r != CELL_DEADLINE_EXCEEDED &&
	    r != CELL_CANCELLED)
		return false;
	if (clock_ms(CLOCK_MONOTONIC) - attempt->began_ms < PATIENCE_MS) {
		attempt->r = cell_sleep_ms(attempt->caller, RETRY_MS);
		return attempt->r == 0;
	}
	attempt->r = cell_wrap(cell_error_slot(attempt->caller), CELL_UNAVAILABLE,
			       "coord cannot use the consensus cluster");
	return false;
}

static int range(struct cell_call *call, const struct kv_range_request *request,
		 struct kv_range_reply *ret_reply)
{
	struct attempt attempt = attempt_begin(call);

	do
		attempt.r = kv_key_value_range(attempt.call, request, ret_reply);
	while (attempt_again(&attempt));
	return attempt.r;
}

int store_get(struct cell_call *call, const struct key *key, struct kv_pair *ret_pair)
{
	const struct kv_range_request request = { .n_key = key->len, .key = key->bytes };
	struct kv_range_reply reply;
	int r = range(call, &request, &reply);

	if (r == 0)
		*ret_pair = reply.n_pairs ? reply.pairs[0] : (struct kv_pair){ 0 };
	return r;
}

static int key_after(struct cell_call *call, const struct kv_pair *pair, struct key *ret_key)
{
	if (pair->n_key >= KEY_SIZE)
		return cell_refuse(call, CELL_DATA_LOSS, "a key of %zu bytes below coord/",
				   pair->n_key);
	memcpy(ret_key->bytes, pair->key, pair->n_key);
	ret_key->bytes[pair->n_key] = 0;
	ret_key->len = pair->n_key + 1;
	return 0;
}

int store_each(struct cell_call *call, const struct key *prefix, bool keys_only,
	       store_visit_fn *visit, void *userdata)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct key from = *prefix, end = *prefix;
	struct kv_range_request request = {
		.key = from.bytes,
		.n_end = end.len,
		.end = end.bytes,
		.keys_only = keys_only,
	};
	struct kv_range_reply reply;
	int r;

	end.bytes[end.len - 1]++; /* a slash or a NUL */
	do {
		request.n_key = from.len;
		r = range(call, &request, &reply);
		for (size_t i = 0; r == 0 && i < reply.n_pairs; i++)
			r = visit(call, &reply.pairs[i], userdata);
		if (r == 0 && reply.n_pairs)
			r = key_after(call, &reply.pairs[reply.n_pairs - 1], &from);
		cell_rewind(call, mark);
	} while (r == 0 && reply.more && reply.n_pairs);
	return r;
}

int store_commit(struct cell_call *call, struct kv_transaction transaction,
		 struct kv_outcome *ret_outcome)
{
	struct attempt attempt = attempt_begin(call);
	uint8_t id[16];

	uuid_make(id);
	transaction.request = id;
	transaction.n_request = sizeof id;
	do
		attempt.r = kv_key_value_commit(attempt.call, &transaction, ret_outcome);
	while (attempt_again(&attempt));
	if (attempt.r == 0 && ret_outcome->held &&
	    ret_outcome->n_results != transaction.n_then)
		return cell_refuse(call, CELL_INTERNAL,
				   "consensus gave %zu results for %zu operations",
				   ret_outcome->n_results, transaction.n_then);
	return attempt.r;
}

int store_grant(struct cell_call *call, uint64_t lease, uint32_t ttl_s)
{
	const struct kv_grant_request request = { .lease = lease, .ttl_ms = ttl_s * 1000ull };
	struct attempt attempt = attempt_begin(call);

	do
		attempt.r =
			kv_key_value_grant(attempt.call, &request, &(struct kv_lease){ 0 });
	while (attempt_again(&attempt));
	return attempt.r;
}

int store_keep(struct cell_call *call, uint64_t lease)
{
	const struct kv_lease_request request = { .lease = lease };
	struct attempt attempt = attempt_begin(call);

	do
		attempt.r =
			kv_key_value_keep(attempt.call, &request, &(struct kv_lease){ 0 });
	while (attempt_again(&attempt));
	return attempt.r;
}

int store_revoke(struct cell_call *call, uint64_t lease)
{
	const struct kv_lease_request request = { .lease = lease };
	struct attempt attempt = attempt_begin(call);

	do
		attempt.r =
			kv_key_value_revoke(attempt.call, &request, &(struct kv_lease){ 0 });
	while (attempt_again(&attempt));
	return attempt.r == CELL_NOT_FOUND ? 0 : attempt.r;
}

struct kv_comparison store_if(const struct key *key, enum kv_field field, uint64_t number)
{
	return (struct kv_comparison){
		.n_key = key->len,
		.key = key->bytes,
		.field = field,
		.number = number,
	};
}

int store_put(struct cell_call *call, const struct key *key,
	      const struct cell_message_type *type, const void *message, uint64_t lease,
	      struct kv_operation *ret_put)
{
	struct cell_bytes value = message_encode(cell_arena(call), type, message);

	if (!value.at)
		return no_memory(cell_error_slot(call), "a %s", type->name);
	*ret_put = (struct kv_operation){
		.action = KV_ACTION_PUT,
		.n_key = key->len,
		.key = key->bytes,
		.n_value = value.len,
		.value = value.at,
		.lease = lease,
	};
	return 0;
}

int store_decode(struct cell_call *call, const struct kv_pair *pair,
		 const struct cell_message_type *type, void *ret_message)
{
	if (type->decode(ret_message, pair->value, pair->n_value, 0, cell_arena(call),
			 cell_error_slot(call)) == 0)
		return 0;
	return cell_wrap(cell_error_slot(call), CELL_DATA_LOSS,
			 "coord did not write the value of '%.*s'", (int)pair->n_key,
			 (const char *)pair->key);
}
