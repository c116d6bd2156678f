/*
 * The keys on disk, and the rule against double signing.
 *
 * CometBFT records its last vote in a file, and never signs an earlier one. That file and the
 * validator's key are in no backup. A key that may have voted never gets a new such file.
 */
#pragma once

#include "state.h"

#define VALIDATOR_FOLDER "validator"
#define LISTEN_FILE      VALIDATOR_FOLDER "/listen"
#define LAST_VOTE_FILE   VALIDATOR_FOLDER "/%s.json" /* with the ledger's id */

enum role {
	ROLE_RESTORED,  /* there is no record of votes, so CometBFT must not run */
	ROLE_CANDIDATE, /* the ledger does not know this node's key yet */
	ROLE_VALIDATOR,
	ROLE_REPLACED,
};

/* Load the keys, and create missing ones. These three block. */
int keys_load(struct keys *keys, struct cell_error *err);
/* Replace the validator's key. CometBFT must not run. */
int keys_renew(struct keys *keys, struct cell_error *err);
/* Begin the record of votes, unless it exists. */
int keys_allow_votes(const struct ledger_id *id, struct cell_error *err);

/* Whether there is a ledger, and it names this node's key. */
bool keys_are_current(const struct bft *bft);
/* There must be a ledger. */
enum role keys_role(const struct bft *bft, struct cell_call *call);
