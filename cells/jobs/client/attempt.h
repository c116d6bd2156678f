/*
 * One call of a workflow. It replays the stored steps, and stores new ones. Each write reads
 * the run's row in the same transaction, so an attempt that was replaced stores nothing.
 *
 * C cannot leave a function in the middle. So an attempt *halts*: from then on each step
 * returns an error at once, and what the workflow returns does not count.
 */
#pragma once

#include "history.h"
#include "jobs.h"
#include "names.h"
#include "stored_error.h"

#include <cell/bytes.h>
#include <cell/codec.h>
#include <cell/context.h>
#include <cell/extend.h>
#include <cell/personal_message.h>

enum halt {
	HALT_NONE,
	HALT_WAIT,  /* for `wait` */
	HALT_RETRY, /* the cell `jobs` calls again, after a pause */
	HALT_PAUSE  /* a person has to look */
};

/* A call of a step. Those with an undo stay in a list, the newest first. */
struct step_call {
	struct step_call *next;
	struct step row;
	const struct cell_message_type *in_type, *out_type;
	struct cell_bytes input;
	void *out; /* the caller's, while the step runs */
	int (*undo)(struct cell_call *, const void *in, const void *out);
};

struct attempt {
	struct cell_arena arena; /* the workflow may rewind its call */
	struct tables tables;
	struct jobs_names names;
	struct run run; /* as it was at the start, but for `is_cancelled` */
	struct history history;
	uint32_t retries, n_stored; /* steps that this attempt has stored */
	enum halt halt;
	struct cell_error why; /* of the halt */
	struct step wait;
	bool is_wait_new;
	const struct step *failure; /* stored: the run only has to be undone */
	int step_error;             /* the last error that a step has given for good */
	bool has_step_given_up;     /* that error was transient */
	bool was_refused;           /* a step did not run, because the run is cancelled */
	bool may_finish_step;       /* see RUN_NOTE_IN_STEP */
	bool is_irreversible;       /* the last step that has done something has no undo */
	struct step_call *current, *to_undo;
	const struct step *keyed; /* the step or undo that runs now */
	unsigned depth;           /* of steps inside steps */
	bool is_committed;        /* the current step's transaction has its row */
	bool has_begun;           /* the run has a row of STEP_BEGUN */
	bool has_pending;         /* the run has a withdrawal of pending.c */
};

/* As causal_call() of cell/internal/table/hints.h, which a client may not include. */
static inline struct cell_call *causally(struct cell_call *call)
{
	return cell_with_value(call, "cell-causal", cell_own_name(call));
}

/* FNV-1a. Its values are stored. */
static inline uint64_t hash_of(const void *bytes, size_t len)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const uint8_t *)bytes)[i]) * UINT64_C(0x100000001b3);
	return hash;
}

/*
 * This program's tables, for the runs of JOB, and its renamed jobs and signals. Both live
 * until cell_close(). The first call waits for the cell `jobs`.
 */
int cell_jobs_open(struct cell_call *call, const char *job, struct tables *ret_tables,
		   struct jobs_names *ret_names);

/* As StepDigest of proto/jobs.proto. Either type may be NULL. Its values are stored. */
uint64_t cell_jobs_step_digest(const struct cell_message_type *in,
			       const struct cell_message_type *out);

/* CALL's attempt, or NULL if it serves no workflow. */
struct attempt *cell_jobs_attempt(const struct cell_call *call);

/* Halt, unless it has halted before. Returns the error that steps give from now on. */
int cell_jobs_halt(struct cell_call *call, struct attempt *attempt, enum halt halt,
		   const char *format, ...) __attribute__((format(printf, 4, 5)));

/* Whether another attempt could mend the error ERR of the running code. */
bool cell_jobs_may_pass(struct cell_call *call, int err);

/* Whether the error ERR of the running code is worth another attempt. */
bool cell_jobs_may_retry(struct cell_call *call, const struct attempt *attempt, int err);

/*
 * Store STEP in the call's transaction, or in a new one. Only an await, a withdrawal or
 * the row of STEP_BEGUN may be there already.
 */
int cell_jobs_store(struct cell_call *call, struct step *step);

/* The result of jobs_key() in STEP, in CALL. NULL without memory. */
const char *cell_jobs_step_key(struct cell_call *call, const struct attempt *attempt,
			       const struct step *step);

/* The run has failed or is cancelled: send the withdrawals that no undo makes needless. */
int cell_jobs_pending_withdraw(struct cell_call *call, const struct attempt *attempt);

/* MESSAGE as bytes in ARENA; none if TYPE is NULL. CELL_OUT_OF_RANGE if it is too large. */
int cell_jobs_encode(struct cell_call *call, struct cell_arena *arena,
		     const struct cell_message_type *type, const void *message,
		     struct cell_bytes *ret_bytes);

/* The same with its personal members sealed. May wait for keys. */
int cell_jobs_seal(struct cell_call *call, struct cell_arena *arena,
		   const struct cell_message_type *type, const void *message,
		   struct cell_bytes *ret_bytes);

/* A stored message has failed with ERR. Only a key that is out of reach may come back. */
static inline enum halt halt_for(int err)
{
	return err == CELL_UNAVAILABLE || err == CELL_DEADLINE_EXCEEDED ||
			       err == CELL_CANCELLED || err == CELL_RESOURCE_EXHAUSTED
		       ? HALT_RETRY
		       : HALT_PAUSE;
}

/* Now plus DURATION. CELL_INVALID_ARGUMENT if that is no duration. */
int cell_jobs_after(struct cell_call *call, const char *duration, int64_t *ret_time);

/* The error of CALL if it has the code ERR, else a text for ERR. */
struct cell_error cell_jobs_error(const struct cell_call *call, int err);
