/* Signs the waiting operations as one transaction, and sends it until its nonce is used. */
#pragma once

#include "ledger/machine.h"

#include <cell/internal/list.h>
#include <cell/server.h>

struct bft;

struct writer {
	struct list queue, sent; /* of requests */
	size_t n_requests;
	struct cell_event wake;
	uint64_t id, nonce; /* of the transaction with the sent requests */
	bool is_applied;
};

int writer_start(struct bft *bft, struct cell_call *call);

/* Wait until a block with the checked OPERATION is committed. A refusal is an error. */
int writer_submit(struct bft *bft, struct cell_call *call,
		  const struct bft_operation *operation, struct bft_receipt *ret_receipt);

/* The open block has applied a transaction of this mesh. */
void writer_on_applied(struct writer *writer, const struct bft_transaction *body,
		       const struct outcome *outcomes);
/* A block is committed, and this mesh's last nonce is NONCE. */
void writer_on_commit(struct writer *writer, uint64_t nonce);
/* The ledger closes, so all requests fail. */
void writer_on_close(struct writer *writer);
