/* This node's copy of a ledger. */
#pragma once

#include "ledger/machine.h"

#include <cell/store.h>

#define CHARTER_FILE   "charter"
#define LEDGERS_FOLDER "ledgers"

/* Each member has its own share of the mempool, so none can crowd the others out. */
#define SHARE_BYTES        (2u << 20)
#define SHARE_TRANSACTIONS 8192u

struct share {
	size_t bytes, n_transactions;
};

struct ledger {
	struct cell_arena arena;
	struct bft_charter charter;
	struct ledger_id id;
	size_t self; /* this mesh's index among the members */

	struct cell_store *store;
	struct head head;            /* as committed */
	struct cell_store_txn block; /* open from FinalizeBlock to Commit */
	struct head next;            /* of that block */

	/* Only for health. Validators do not agree on these. */
	uint64_t progress_ms;        /* monotonic: the last commit, or the start */
	uint64_t first_height;       /* at the start */
	uint64_t proposed_height;    /* of the last proposal that this node has judged */
	uint64_t voted[MEMBERS_MAX]; /* the last height with each member's vote */

	struct share shares[MEMBERS_MAX]; /* admitted since the last commit */
	struct verifier verifier;
};

/* Open or create the copy of the member with KEY. Checks and copies CHARTER. Blocks. */
int ledger_open(struct ledger **ret_ledger, const struct bft_charter *charter,
		const uint8_t key[IDENTITY_KEY_SIZE], struct cell_error *err);
void ledger_close(struct ledger *ledger);

/* Begin the next block, in place of one that is open. The machine uses CALL's memory. */
int ledger_begin(struct ledger *ledger, struct cell_call *call, struct machine *ret_machine);
/* Commit its entries, height and hash together. */
int ledger_commit(struct ledger *ledger, struct cell_error *err);

/* A machine that reads the committed state, until the caller aborts TXN. */
int ledger_read(struct ledger *ledger, struct cell_call *call, struct cell_store_txn *txn,
		struct machine *ret_machine);

/* One page of the rows in TXN, in CALL's memory. */
int ledger_list(struct cell_store_txn *txn, struct cell_call *call,
		const struct bft_list_request *request, struct bft_listing *listing);

/* Add all rows and payments to CHARTER, sorted by key, in CALL's memory. */
int ledger_export(struct ledger *ledger, struct cell_call *call, struct bft_charter *charter);

static inline const struct member *ledger_self(const struct ledger *ledger)
{
	return &ledger->head.members[ledger->self];
}
