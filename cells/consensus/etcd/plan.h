/*
 * A transaction of kv.proto in etcd's terms.
 *
 * etcd cannot limit a delete, and "value is not X" never holds for a missing key there. For
 * those two the plan reads first, and adds guards: comparisons that fail if what it read has
 * changed. Plans made at the same revision are the same.
 *
 * etcd refuses a put of a key that its branch also deletes. So a delete spares the keys that
 * later steps put.
 */
#pragma once

#include "job.h"

struct plan_step {
	const struct kv_operation *in;
	struct kv_span keys; /* for a delete: cut to its limit */
	bool is_cut;
	struct etcd_span span; /* the same in etcd */
	union {
		struct etcd_range range;
		struct etcd_put put;
		struct etcd_delete erase;
		struct etcd_txn gaps; /* a delete that spares keys */
	};
};

struct plan_branch {
	size_t n;
	struct plan_step *steps;
	struct etcd_op *ops; /* one for each step, and two free ones at the end */
	bool spares;         /* so etcd's replies are not the results of the steps */
};

/* The first comparisons are left for the caller's own guards. */
#define PLAN_FREE_GUARDS (BASE_GUARDS + 1)

struct plan {
	/* The caller sets these. */
	uint64_t read_at; /* 0 = now; set if the plan had to read */
	bool is_lean;     /* ask for no pairs: they did not fit into one answer */

	struct etcd_compare *compares; /* guards, then the client's comparisons */
	size_t n_guards, n_compares;
	struct plan_branch then, otherwise;
};

/* IN has been checked. The plan lives in the call's arena. */
int plan_make(struct job *job, const struct kv_transaction *in, struct plan *plan);

/* Whether a step before STEP has deleted or replaced PAIR. */
bool plan_hides(const struct plan_branch *branch, const struct plan_step *step,
		const struct kv_pair *pair);

/* Of the steps from FROM up to TO that put one of KEYS: the next by key after LAST, or NULL.
 */
const struct plan_step *plan_put_next(const struct plan_step *from,
				      const struct plan_step *to, const struct kv_span *keys,
				      const struct plan_step *last);

/* A branch that etcd has carried out. */
struct plan_done {
	bool held;
	uint64_t before, after;              /* revisions */
	const struct etcd_op_reply *replies; /* NULL = lost */
};

/* The answer for the client. What the replies lack is read from etcd's history (outcome.c).
 */
int plan_outcome(struct job *job, const struct plan *plan, const struct plan_done *done,
		 struct kv_outcome *out);
