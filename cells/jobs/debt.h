/* Which step a run owes after a cut, and when it has paid. Pure. See README.md. */
#pragma once

#include "client/history.h"

/*
 * A debt is a row of the kind STEP_CUT. `shape` is the name of its step, `until` the count
 * of that call, and `input_hash` that of its input.
 *
 * A program of an earlier release does not say which step it begins. Then `shape` is "",
 * `until` is the number of steps and waits that the run had passed, `output` is the name of
 * the last one, and `input_hash` is the program's version. Nothing shows that such a
 * step has run again, unless the run is done.
 *
 * `has_undo` marks the debt of an attempt that was running at a forced cancel. The attempt's
 * answer takes that debt back.
 */
static inline bool debt_has_name(const struct step *debt)
{
	return *debt->shape;
}

/* A run as it is now. */
struct ledger {
	struct history history; /* only its steps */
	uint64_t version; /* a digest of the names of the program's steps; 0 = unknown */
	int64_t now;
};

bool ledger_has_open_wait(const struct ledger *ledger);

/*
 * The high bits of a workflow's token tell each node what it must know after a cut. They are
 * one of these tags, or else the program's version. In an early 0.1.0 they are random.
 */
#define DEBT_TAG_BITS     24
#define DEBT_VERSION_BITS 20

enum debt_tag {
	DEBT_TAG_NAMED = 0xc311a7,  /* only a program that names its steps runs the attempt */
	DEBT_TAG_SETTLED = 0xc311a8 /* the attempt is over, and its debt is stored */
};

static inline uint64_t debt_token_tagged(uint64_t random, enum debt_tag tag)
{
	return (random & UINT64_MAX >> DEBT_TAG_BITS) | (uint64_t)tag << (64 - DEBT_TAG_BITS);
}

static inline bool debt_token_has(uint64_t token, enum debt_tag tag)
{
	return token >> (64 - DEBT_TAG_BITS) == tag;
}

static inline uint64_t debt_token(uint64_t random, uint64_t version)
{
	return random >> DEBT_VERSION_BITS | version << (64 - DEBT_VERSION_BITS);
}

static inline uint64_t debt_token_version(uint64_t token)
{
	return token >> (64 - DEBT_VERSION_BITS);
}

/* Whether RUN is between two attempts, and nobody has checked the last one for a cut. */
static inline bool debt_is_unchecked(const struct run *run)
{
	if (run->state != JOBS_STATE_WAITING && run->state != JOBS_STATE_PAUSED)
		return false;
	return run->token && !*run->waits_for &&
	       !debt_token_has(run->token, DEBT_TAG_SETTLED);
}

/*
 * Whether RUN shows that an older cell has stored any cut of its last attempt, or that there
 * was none. VERSION is that of struct ledger.
 */
bool debt_is_ruled_out(const struct run *run, uint64_t version);

/* Each release stores these as the error of an attempt whose caller is gone. */
#define DEBT_LOST_HERE      "the cell jobs has lost the attempt"
#define DEBT_LOST_ELSEWHERE "its node has stopped"

/* The attempt TOKEN was cut. False if it was in no step. The caller fills the row's key. */
bool debt_make(const struct ledger *ledger, uint64_t token, struct step *ret_debt);

bool debt_equals(const struct step *a, const struct step *b);

enum debt_state {
	DEBT_OPEN,   /* no attempt has stored a result for the step */
	DEBT_FAILED, /* a later attempt has failed, or had another input */
	DEBT_UNSURE, /* it has no name, and the steps have changed, or one has failed since */
	DEBT_PASSED, /* it has no name, and the step in its place may be another */
	DEBT_PAID
};

/* The caller sets `status` in a debt that is DEBT_UNSURE, which a rollback must not pay. */
enum debt_state debt_state_of(const struct ledger *ledger, const struct step *debt);

/* Whether a person must hear of DEBT, in STATE, once its run has ended. */
bool debt_is_finding(const struct step *debt, enum debt_state state, bool is_run_done);
