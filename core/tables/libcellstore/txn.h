/* What transactions and their cursors share. */
#pragma once

#include "checksum.h"
#include "inside.h"

/* The error of TXN, which has failed or ended. */
int txn_why_over(const struct cell_store_txn *txn, struct cell_error *err);

/* The first error of TXN again, or that it has ended; 0 = go on. */
static inline int txn_begin_failed(const struct cell_store_txn *txn, struct cell_error *err)
{
	return txn->handle && !txn->failed ? 0 : txn_why_over(txn, err);
}

/* CODE and TEXT happened in TXN: a write transaction is inert from here on. Returns CODE. */
int txn_fail(struct cell_store_txn *txn, int code, struct cell_error *err,
	     const struct cell_error *text);
/* The same with LMDB's RC. */
int txn_fail_rc(struct cell_store_txn *txn, int rc, const char *doing,
		struct cell_error *err);

/* KEY is empty or too long. Returns CELL_INVALID_ARGUMENT. */
int txn_fail_key(struct cell_store_txn *txn, struct cell_store_bytes key,
		 struct cell_error *err);

static inline int txn_check_key(struct cell_store_txn *txn, struct cell_store_bytes key,
				struct cell_error *err)
{
	return key.len > 0 && key.len <= CELL_STORE_KEY_MAX ? 0 : txn_fail_key(txn, key, err);
}

/* The checksum of KEY's value is wrong. Returns CELL_DATA_LOSS. */
int txn_fail_damaged(struct cell_store_txn *txn, struct cell_store_bytes key,
		     struct cell_error *err);

/* *ret_value out of what is STORED under KEY; CELL_DATA_LOSS if its checksum is another. */
static inline int txn_take(struct cell_store_txn *txn, struct cell_store_bytes key,
			   struct cell_store_bytes stored, struct cell_store_bytes *ret_value,
			   struct cell_error *err)
{
	return checksum_take(key, stored, ret_value) ? 0 : txn_fail_damaged(txn, key, err);
}

/* Whether TXN writes to the map itself, and so changes the pages that it reads. */
static inline bool txn_is_direct(const struct cell_store_txn *txn)
{
	return txn->is_write && !txn->recent[0];
}
