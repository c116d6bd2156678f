/* Runs CometBFT as a child, and starts it again when it ends. */
#pragma once

#include <cell/server.h>
#include <sys/types.h>

#define COMET_MODULE "github.com/cometbft/cometbft/cmd/cometbft@v0.40.1"

/* CometBFT's settings and both sockets. */
#define RUN_FOLDER  "run"
#define ABCI_SOCKET RUN_FOLDER "/abci.sock"
#define RPC_SOCKET  RUN_FOLDER "/rpc.sock"

/* CometBFT waits so long after a block, for late votes and new transactions. */
#define COMMIT_PAUSE_MS 200

/* After so many ends without a block, CometBFT counts as failed. */
#define COMET_TRIES 3

struct bft;

struct comet {
	pid_t pid; /* 0: it does not run */
	int listener;
	uint64_t n_starts;
	unsigned n_failures; /* since the last block */
	struct cell_error failure;
	struct cell_event wake;
};

/* Returns 0 if CometBFT is installed, or CELL_FAILED_PRECONDITION with advice. */
int comet_check(struct cell_error *err);

/* Keep it running whenever the node has a ledger and may vote. */
int comet_supervise(struct bft *bft, struct cell_call *call);

/* Both end it before they return. After a failure, its next start is delayed. */
void comet_restart(struct comet *comet);
void comet_fail(struct comet *comet, const struct cell_error *failure);
