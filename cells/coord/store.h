/*
 * The key-value store of this node's consensus. Everything here waits, for 5 s at most, and
 * gives CELL_UNAVAILABLE if the cluster does not answer. Results live in CALL.
 */
#pragma once

#include "key.h"
#include "kv.cell.h"

/* A key that is not there gives a zeroed pair. */
int store_get(struct cell_call *call, const struct key *key, struct kv_pair *ret_pair);

/* Call VISIT for each key that begins with PREFIX, until it fails. PAIR is only lent. */
typedef int store_visit_fn(struct cell_call *call, const struct kv_pair *pair,
			   void *userdata);
int store_each(struct cell_call *call, const struct key *prefix, bool keys_only,
	       store_visit_fn *visit, void *userdata);

/* Gives the transaction its request id. */
int store_commit(struct cell_call *call, struct kv_transaction transaction,
		 struct kv_outcome *ret_outcome);

int store_grant(struct cell_call *call, uint64_t lease, uint32_t ttl_s);
/* CELL_NOT_FOUND: the lease has ended. */
int store_keep(struct cell_call *call, uint64_t lease);
/* Also 0 if it has ended. */
int store_revoke(struct cell_call *call, uint64_t lease);

/* Parts of a transaction. They point to KEY. */
struct kv_comparison store_if(const struct key *key, enum kv_field field, uint64_t number);
int store_put(struct cell_call *call, const struct key *key,
	      const struct cell_message_type *type, const void *message, uint64_t lease,
	      struct kv_operation *ret_put);

/* PAIR's value. CELL_DATA_LOSS: it is no such message. */
int store_decode(struct cell_call *call, const struct kv_pair *pair,
		 const struct cell_message_type *type, void *ret_message);
