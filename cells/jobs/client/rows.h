/*
 * Runs and steps as rows, and the changes that both a program and the cell `jobs` make to
 * them. Functions with a call read and write tables, join the call's transaction, and return
 * as those of cell/table.h do. Times are microseconds since 1970.
 */
#pragma once

#include <cell/call.h>
#include <cell/own.h>
#include <cell/personal_message.h>
#include <cell/table.h>
#include <cell/time.h>
#include <jobs.cell.h>
#include <string.h>

#define RUN_NEVER        INT64_MAX
#define RUN_NAME_MAX     100 /* bytes of the name of a job, a step or a signal */
#define RUN_ID_MAX       200
#define RUN_BODY_MAX     (1 << 20) /* of a request, a result, or a signal's text */
#define RUN_STEPS_MAX    10000     /* each replay reads them all */
#define RUN_TRACE_BYTES  25
#define RUN_SIGNALS_MAX  10000
#define RUN_DELAY_MAX_US (INT64_C(36500) * 86400 * CELL_TIME_SECOND)

/*
 * A workflow that is done in spite of a cancel has so much more in `due`, and so has one that
 * has ended and owes a step. It then comes last in the index, and does not expire.
 */
#define RUN_LATE_CANCEL_US (10 * RUN_DELAY_MAX_US)

/* How `waits_for` begins, before the name. */
#define RUN_SLEEPS "sleep "
#define RUN_AWAITS "signal "

/* The values of a delivery. They say which run it is, and which attempt. */
#define RUN_VALUE_ID    "cell-run"
#define RUN_VALUE_TOKEN "cell-attempt"
/*
 * This comes before a token if only a program that names its steps may run the attempt. An
 * older program reads the token as 0, and refuses the attempt before any step.
 */
#define RUN_NAMED_PREFIX "n"

/* The status of a run that has paused before a wait. A retry then lets that wait begin. */
#define RUN_WOULD_WAIT_AGAIN CELL_ALREADY_EXISTS

/* The state of the one row, with the id "", that has the next due time of a schedule. */
#define RUN_ALARM 100
/* That of the one row that holds a job. Its id is too long for a run. */
#define RUN_HOLD 101

struct run {
	const char *job, *id;
	uint32_t state; /* enum jobs_state */
	/* When it may start, when its lease ends, or when it has ended. */
	int64_t due;
	/* A running run has a number below its job's `parallel`. A unique index guards it. */
	bool has_slot;
	uint32_t slot;
	const char *key; /* random, and new when the run starts anew; its steps have it */
	/* Random for each attempt; only that attempt may write. 0: no handler has seen the
	 * run. */
	uint64_t token;
	const char *node;
	uint32_t attempts;
	uint32_t n_steps;   /* when its last attempt failed */
	uint32_t n_signals; /* that were sent to it */
	bool is_cancelled;  /* somebody has asked for it */
	int64_t created;
	const char *waits_for;
	uint32_t status; /* of its last error, as on the wire */
	const char *error;
	size_t n_input, n_output, n_trace;
	const uint8_t *input, *output, *trace;
};

static inline struct cell_bytes run_input(const struct run *run)
{
	return (struct cell_bytes){ .at = run->input, .len = run->n_input };
}

enum run_key { RUN_BY_ID, RUN_BY_DUE, RUN_BY_SLOT };

enum step_kind {
	STEP_CALL = 1, /* a function with jobs::step */
	STEP_SLEEP,
	STEP_AWAIT,
	STEP_SIGNAL,  /* its count is among all signals of the run */
	STEP_FAILURE, /* the workflow has failed, and is being undone */
	STEP_UNDO,    /* of the call with this name and count */
	STEP_PENDING, /* see pending.c */
	STEP_CUT,     /* see ../debt.h; no program reads it */
	/*
	 * The one row, with the name "", that says which call has begun last. `text` and
	 * `until` are its name and count, and `input_hash` is the attempt's token. `output`
	 * has the hash of the call's input, with its lowest byte first.
	 */
	STEP_BEGUN
};

struct step {
	const char *run; /* the run's key */
	uint32_t kind;
	const char *name;
	uint32_t count; /* from 1, for each kind and name */
	int64_t at;
	/* The end of a sleep or an await; 0 once an await has its result. See step_fits(). */
	int64_t until;
	const char
		*shape; /* of a wait: the name of one that the run was let to miss; or "" */
	uint64_t input_hash;
	bool has_undo;
	uint32_t status;
	const char *text; /* of the error, or of the signal */
	size_t n_output;
	const uint8_t *output; /* of a signal: the envelope of a sealed text */
};

/* The two tables of one store. */
struct tables {
	const struct cell_table *runs, *steps;
	const char *job_name; /* for errors, since rows have a job's first name; or NULL */
};

/* ---- pure ---- */

static inline bool run_has_ended(const struct run *run)
{
	return run->state >= JOBS_STATE_DONE && run->state <= JOBS_STATE_CANCELLED;
}

static inline bool run_is_cancel_late(const struct run *run)
{
	return run->state == JOBS_STATE_DONE && run->is_cancelled &&
	       run->due >= RUN_LATE_CANCEL_US;
}

static inline bool run_has_dropped_step(const struct run *run)
{
	return run_has_ended(run) && run->due >= RUN_LATE_CANCEL_US &&
	       !run_is_cancel_late(run);
}

/*
 * A run without a result may have one of these bytes as its `output`. A failed workflow has
 * that of stored_error.h.
 */
enum run_note {
	/* It waits, and its last attempt has ended in a crash. */
	RUN_NOTE_SUSPECT = 0xf1,
	/* It has failed, and its schedule's next run stands for it. */
	RUN_NOTE_REPLACEABLE,
	/* A workflow may be in a step. Its next attempt finishes that despite a cancel. */
	RUN_NOTE_IN_STEP
};

static inline bool run_has_note(const struct run *run, enum run_note note)
{
	return run->n_output == 1 && *run->output == note;
}

static inline void run_set_note(struct run *run, enum run_note note)
{
	static const uint8_t notes[] = { RUN_NOTE_SUSPECT, RUN_NOTE_REPLACEABLE,
					 RUN_NOTE_IN_STEP };

	run->output = &notes[note - RUN_NOTE_SUSPECT];
	run->n_output = 1;
}

/* Of a run that has ended. */
static inline int64_t run_ended_at(const struct run *run)
{
	if (run_is_cancel_late(run) || run_has_dropped_step(run))
		return run->due - RUN_LATE_CANCEL_US;
	return run->due;
}

/* Keep a workflow's run in view if it is done in spite of a cancel. Returns whether it
 * changed. */
static inline bool run_note_late_cancel(struct run *run)
{
	if (run->state != JOBS_STATE_DONE || !run->is_cancelled || run_is_cancel_late(run))
		return false;
	run->due += RUN_LATE_CANCEL_US;
	return true;
}

/*
 * Whether the stored call ROW has the messages of a step with this SHAPE and DIGEST. A call
 * has its digest in `until`. That is 0 in the rows of earlier releases.
 */
static inline bool step_fits(const struct step *row, const char *shape, uint64_t digest)
{
	return strcmp(row->shape, shape) == 0 || (digest && (uint64_t)row->until == digest);
}

/* Give it a STATE other than RUNNING. */
static inline void run_move(struct run *run, enum jobs_state state, int64_t due)
{
	run->state = state;
	run->due = due;
	run->has_slot = false;
}

/* Note the error CODE, or none with 0. TEXT is not copied. */
static inline void run_set_error(struct run *run, int code, const char *text)
{
	run->status = cell_status_to_wire(code);
	run->error = code ? text : "";
}

/* ---- rows ---- */

extern const struct cell_own_table cell_jobs_runs, cell_jobs_steps;

/* Those of this program. The first call creates them. */
int cell_jobs_tables(struct cell_call *call, struct tables *ret_tables);

/* CELL_INVALID_ARGUMENT unless TEXT is UTF-8 of 1 to MAX bytes. WHAT names it. */
int cell_jobs_name_check(struct cell_call *call, const char *what, const char *text,
			 size_t max);

/* ERR's text, made fit for a column: bytes that are not UTF-8 become '?'. */
const char *cell_jobs_error_text(struct cell_error *err);

/* A new `key` in CALL, or NULL with the error in CALL. */
const char *cell_jobs_key_new(struct cell_call *call);

/* CELL_NOT_FOUND names the job and the id. */
int cell_jobs_run_get(struct cell_call *call, const struct tables *tables, const char *job,
		      const char *id, struct run *ret_run);

/*
 * Store a waiting run with the job, id, due time and input of RUN. It makes an id if that is
 * NULL. CELL_ALREADY_EXISTS if the id is taken, unless that run has ended and MAY_REPLACE.
 */
int cell_jobs_run_add(struct cell_call *call, const struct tables *tables, struct run *run,
		      bool may_replace);

/*
 * A run that HAS_UNDO is woken to undo its steps. Another ends at once.
 * CELL_FAILED_PRECONDITION if it is done.
 */
int cell_jobs_run_cancel(struct cell_call *call, const struct tables *tables, const char *job,
			 const char *id, bool has_undo);

/*
 * Somebody has learnt what a cancel of the run cannot undo. One that is done leaves health.
 * One that is paused in a step can be cancelled without that step.
 */
int cell_jobs_run_dismiss(struct cell_call *call, const struct tables *tables,
			  const char *job, const char *id);

/* CELL_FAILED_PRECONDITION if the run has ended. PLAN is that of its input. */
int cell_jobs_run_signal(struct cell_call *call, const struct tables *tables, const char *job,
			 const struct cell_personal_plan *plan,
			 const struct jobs_sending *signal);

/* All steps of the run with KEY, by kind, name and count. They live in CALL. */
int cell_jobs_steps_load(struct cell_call *call, const struct tables *tables, const char *key,
			 struct step **ret_steps, size_t *ret_n);

/* The same for the steps that have the first N_COLUMNS of BOUND's key. */
int cell_jobs_steps_find(struct cell_call *call, const struct tables *tables,
			 const struct step *bound, uint32_t n_columns,
			 struct step **ret_steps, size_t *ret_n);
