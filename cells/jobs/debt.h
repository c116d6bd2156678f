/* Which step a run owes after a cut, and when it has paid. Pure. See README.md. */
#pragma once

#include "client/history.h"

/*
 * A debt is a row of the kind STEP_CUT. `shape` is the name of its step, `until` the count
 * of that call, and `input_hash` that of its input.
 *
 * A program of an earlier release does not say which step it begins. Then `shape` is "",
 * `until` is the number of steps and waits that the run had passed, `output` is the name of
 * the last one, and `input_hash` is the program's version. A newer program leaves such a debt
 * too, if it is cut before it begins a step. `has_undo` says that it may be one of those.
 */
static inline bool debt_has_name(const struct step *debt)
{
	return *debt->shape;
}

/* A run as it is now. */
struct ledger {
	struct history history; /* only its steps */
	uint64_t version; /* a digest of the names of the program's steps; 0 = unknown */
	bool names_steps; /* its last attempt was in a program that names them */
	int64_t now;
};

/* The token of an attempt carries the version, so each node knows it after a cut. */
#define DEBT_VERSION_BITS 20

static inline uint64_t debt_token(uint64_t random, uint64_t version)
{
	return random >> DEBT_VERSION_BITS | version << (64 - DEBT_VERSION_BITS);
}

static inline uint64_t debt_token_version(uint64_t token)
{
	return token >> (64 - DEBT_VERSION_BITS);
}

/* For debt_make(), if nobody knows the token of the attempt. */
#define DEBT_ANY_ATTEMPT 0

/* The attempt TOKEN was cut. False if it was in no step. The caller fills the row's key. */
bool debt_make(const struct ledger *ledger, uint64_t token, struct step *ret_debt);

bool debt_equals(const struct step *a, const struct step *b);

enum debt_state {
	DEBT_OPEN,   /* no attempt has stored a result for the step */
	DEBT_FAILED, /* a later attempt has failed, or had another input */
	DEBT_UNSURE, /* it has no name, and the program's steps have changed */
	DEBT_PASSED, /* it has no name, and the step in its place may be another */
	DEBT_PAID
};

/* The caller sets `status` in a debt that is DEBT_UNSURE, which a rollback must not pay. */
enum debt_state debt_state_of(const struct ledger *ledger, const struct step *debt);

/* Whether a person must hear of DEBT, in STATE, once its run has ended. */
bool debt_is_finding(const struct step *debt, enum debt_state state, bool is_run_done);
