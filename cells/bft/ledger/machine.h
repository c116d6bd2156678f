/*
 * The ledger's state machine. Pure: the same blocks give the same state and hash everywhere.
 *
 * A negative result is a fault of this node, such as a full disk. It is never an outcome, as
 * the other validators would not share it. The caller must then drop the whole block.
 */
#pragma once

#include "transaction.h"

struct member {
	char name[NAME_SIZE];
	char address[HOST_SIZE];
	uint8_t validator[IDENTITY_KEY_SIZE];
	uint64_t credits;
	uint64_t nonce;
	uint64_t taken_over;    /* a height, or 0 */
	uint64_t double_signed; /* the same */
};

/* All state but the entries. The members are in the order of the charter. */
struct head {
	uint64_t height;
	uint8_t hash[HASH_SIZE];
	size_t n_members;
	struct member members[MEMBERS_MAX];
};

enum { MACHINE_ABSENT = 1, MACHINE_WRONG_NONCE };

/* A transaction of the store. A value from get() lasts until the next put(). */
struct entries {
	/* Returns 0, MACHINE_ABSENT or an error. */
	int (*get)(void *self, const char *key, struct cell_bytes *ret_value,
		   struct cell_error *err);
	int (*put)(void *self, const char *key, struct cell_bytes value,
		   struct cell_error *err);
	void *self;
};

enum refusal {
	REFUSAL_NONE,
	REFUSAL_FOREIGN_KEY,
	REFUSAL_VERSION,
	REFUSAL_NO_MEMBER,
	REFUSAL_CREDITS,
	REFUSAL_REFERENCE,
	REFUSAL_CARD,
};

struct outcome {
	enum refusal refusal;
	struct bft_receipt receipt; /* with REFUSAL_VERSION, it has the row's version */
};

struct machine {
	struct head *head; /* for a block, with that block's height */
	struct entries entries;
	struct cell_arena *arena;
	struct cell_error *err;
};

/* Load the head. An empty store gets the state of CHARTER, which was checked. */
int machine_start(struct machine *machine, const struct bft_charter *charter,
		  const struct ledger_id *id);

/* Fill OUTCOMES, one for each operation. With MACHINE_WRONG_NONCE, nothing has changed. */
int machine_apply(struct machine *machine, const struct transaction *transaction,
		  struct outcome *outcomes);

/* Record CometBFT's evidence that VALIDATOR has signed twice at HEIGHT. */
int machine_accuse(struct machine *machine, struct key_id validator, uint64_t height);

/* End a block: put the head beside the entries. */
int machine_save(struct machine *machine);

/* These return 0, MACHINE_ABSENT or an error. Results are in the arena. */
int machine_get_row(struct machine *machine, const char *key, struct bft_row *ret_row);
int machine_get_payment(struct machine *machine, const char *payer, const char *reference,
			struct bft_payment *ret_payment);
/* It also finds the member of a validator that was replaced. */
int machine_find_validator(struct machine *machine, struct key_id validator,
			   size_t *ret_index);

/* The member with NAME, or NULL. */
struct member *head_find(struct head *head, const char *name);

/* The votes that a block needs. */
static inline size_t head_quorum(const struct head *head)
{
	return 2 * head->n_members / 3 + 1;
}

static inline bool head_needs_every_vote(const struct head *head)
{
	return head_quorum(head) == head->n_members;
}

/* The first height at which its present key votes. CometBFT delays a change by two blocks. */
static inline uint64_t member_since(const struct member *member)
{
	return member->taken_over ? member->taken_over + 2 : 1;
}

/* Whether that key has signed twice. */
static inline bool member_is_accused(const struct member *member)
{
	return member->double_signed >= member_since(member);
}
