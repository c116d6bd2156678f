/* The transactions of a coordinator, found by their ids, and the cells that take part. */
#pragma once

#include <cell/internal/hash.h>
#include <cell/internal/invariant.h>
#include <cell/internal/list.h>

#include "decide.h"

struct transaction;

/* A participant's part in a transaction. */
struct part {
	struct list link; /* in its participant's queue, unless told or being told */
	struct transaction *transaction;
	struct participant *participant;
	bool is_acked;
	bool is_queued;
	uint64_t version;
};

struct participant {
	struct list link;
	char name[DECIDE_NAME_BYTES];
	size_t refs; /* parts of transactions, and tells under way */
	size_t in_flight;
	struct list queue;  /* decisions to commit that it is to be told */
	uint64_t wait_ms;   /* between tries; 0 = it is well */
	uint64_t retry_ms;  /* when to try next, if it is not */
};

struct owner {
	struct list link;
	char name[DECIDE_NAME_BYTES];
	size_t pending;
};

struct transaction;

struct transaction {
	struct list link;
	struct list *list; /* it is in */
	struct hash_link by_id;
	uint8_t id[DECIDE_ID_BYTES];
	enum decide_stage stage;
	char owner[DECIDE_NAME_BYTES];
	uint64_t began_ms;
	uint64_t due_ms; /* pending: given up; committed: forgotten, if all know it */
	struct list answer_link;
	uint64_t answer_ms; /* 0 = answered */
	uint64_t lease;     /* 0 = it has no key in consensus */
	bool holds_key;     /* which is not released yet */
	size_t n_parts, n_acked;
	struct part parts[];
};

struct decide {
	struct hash known; /* by id */
	size_t n_pending, in_flight;
	struct list pending; /* by when they are given up */
	struct list logging; /* and proposing */
	struct list keeping;   /* committed, by when they are forgotten */
	struct list overdue;   /* they would be, but somebody does not know them yet */
	struct list answering; /* committed, and somebody may wait, by answer_ms */
	struct list participants;
	size_t n_participants;
	struct list owners;
	uint64_t committed, aborted;
};

struct transaction *transaction_find(const struct decide *decide, const uint8_t *id);

/* For transaction_move(). NULL without memory. */
struct transaction *transaction_add(struct decide *decide, const uint8_t *id,
				    const char *owner, const char *const *participants,
				    size_t n);
/* Out of all lists, and gone. */
void transaction_remove(struct decide *decide, struct transaction *transaction);

/* Out of the list where it is, if in any, and into LIST, which is sorted by due_ms. */
void transaction_move(struct list *list, struct transaction *transaction);

/* The one of NAME, which is made if it is not there: with one reference more. NULL without
 * memory. */
struct participant *participant_ref(struct decide *decide, const char *name);
void participant_unref(struct decide *decide, struct participant *participant);
struct participant *participant_find(const struct decide *decide, const char *name);

/* How many OWNER has pending, and one more or less. False without memory. */
size_t owner_pending(const struct decide *decide, const char *name);
bool owner_add(struct decide *decide, const char *name);
void owner_drop(struct decide *decide, const char *name);

/* Assert that the totals of DECIDE are the sums over its owners and participants. */
COSTLY_CHECK void decide_assert(const struct decide *decide);
