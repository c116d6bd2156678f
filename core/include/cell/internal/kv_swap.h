/* Compare-and-set on one key of consensus. */
#pragma once

#include <cell/bytes.h>
#include <kv.cell.h>

struct kv_swap {
	struct cell_bytes key, value;
	uint64_t modified;               /* as the key was read; 0: it did not exist */
	const struct kv_operation *also; /* in the same commit; or NULL */
};

/* Put the value, unless the key has changed: `held` of *RET_OUTCOME tells. It waits. */
static inline int kv_swap_commit(struct cell_call *call, struct kv_swap swap,
				 struct kv_outcome *ret_outcome)
{
	const struct kv_comparison unchanged = { .key = swap.key.at,
						 .n_key = swap.key.len,
						 .field = KV_FIELD_MODIFIED,
						 .number = swap.modified };
	struct kv_operation changes[2] = { { .action = KV_ACTION_PUT,
					     .key = swap.key.at,
					     .n_key = swap.key.len,
					     .value = swap.value.at,
					     .n_value = swap.value.len } };
	struct kv_transaction transaction = {
		.comparisons = &unchanged, .n_comparisons = 1, .then = changes, .n_then = 1
	};

	if (swap.also)
		changes[transaction.n_then++] = *swap.also;
	return kv_key_value_commit(call, &transaction, ret_outcome);
}
