/* The hash chain of proto/audit.proto: adding to it, expiry, and verifying it. Pure. */
#pragma once

#include "audit.cell.h"

#include <cell/codec.h>
#include <cell/internal/identity.h>
#include <cell/time.h>

#define CHAIN_HASH_BYTES 32
#define CHAIN_KEY_DIGITS ((size_t)2 * IDENTITY_KEY_SIZE)
#define CHAIN_NEVER      CELL_TIME_MAX

/* Zeroed, it is that of an empty chain. */
struct chain_head {
	uint64_t length;
	uint8_t hash[CHAIN_HASH_BYTES];
};

struct chain_signer {
	struct identity identity;
	char node[64];
};

/*
 * Make a signed block of N LINKS, which have only their entry and expiry, and move HEAD
 * behind them. N is not 0. The block points to LINKS, SIGNER and into ARENA. Returns 0 or
 * -ENOMEM.
 */
int chain_extend(struct chain_head *head, struct audit_link *links, size_t n,
		 const struct chain_signer *signer, cell_time now, struct cell_arena *arena,
		 struct audit_block *ret_block);

/* When the next entry of BLOCK expires, or CHAIN_NEVER. */
cell_time block_due(const struct audit_block *block);

/* Replace each entry that has expired by its digest. Returns 0 or -ENOMEM. */
int block_expire(struct audit_block *block, cell_time now, struct cell_arena *arena);

/* Whether CHECKPOINT is whole, and its own key has signed it. */
bool checkpoint_is_valid(const struct audit_checkpoint *checkpoint);

/* Whether TEXT is a public key in hex. */
bool chain_is_key(const char *text);

/* ---- verifying ---- */

enum chain_fault {
	CHAIN_INTACT,
	CHAIN_CHANGED,
	CHAIN_REMOVED,
	CHAIN_MOVED,
	CHAIN_UNSIGNED,  /* no valid checkpoint covers the entry */
	CHAIN_REWRITTEN, /* a checkpoint has another hash for this entry or a later one */
	CHAIN_UNTRUSTED, /* the caller does not accept the key */
	CHAIN_REPLACED   /* the kept checkpoint has another hash for this entry */
};

/* Set the first two members, and give it all links and checkpoints in their order. */
struct verifier {
	cell_time now;
	const struct audit_checkpoint *kept; /* a valid one from elsewhere; or NULL */

	struct chain_head head;
	uint64_t n_signed, n_expired;
	enum chain_fault fault; /* the first one */
	uint64_t fault_at;      /* the number of its entry */
};

void verifier_take_link(struct verifier *verifier, const struct audit_link *link);
void verifier_take_checkpoint(struct verifier *verifier,
			      const struct audit_checkpoint *checkpoint);
/* Note a fault that the caller has found, unless there is an earlier one. */
void verifier_fail(struct verifier *verifier, enum chain_fault fault, uint64_t number);
/* Nothing follows. The chain is known to have had LENGTH entries. */
void verifier_end(struct verifier *verifier, uint64_t length);
