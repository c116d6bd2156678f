/*
 * What the code of a job may call. See jobs-macros(7). A duration is a text such as "90s",
 * "2h" or "30d".
 */
#pragma once

#include <cell/call.h>
#include <cell/permanent.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * In a workflow: go on after DURATION. Until then it returns an error, which the workflow
 * must return. The workflow is called again when the time is over, and then this returns 0.
 * CELL_CANCELLED if the run was cancelled.
 */
int jobs_sleep(struct cell_call *call, const char *name, const char *duration);

/*
 * In a workflow: take the next signal NAME, and wait for it as jobs_sleep() does. Its text
 * lives until the workflow returns; RET_TEXT may be NULL. CELL_DEADLINE_EXCEEDED after
 * TIMEOUT, unless that is NULL.
 */
int jobs_await(struct cell_call *call, const char *name, const char *timeout,
	       const char **ret_text);

/* The id of the run that CALL serves; "" outside of a job. */
const char *jobs_id(struct cell_call *call);

/*
 * A text of at most 64 bytes that is the same in each attempt of this task, step or undo, and
 * in no other. Give it to a server that must not act twice. "" outside of a job.
 */
const char *jobs_key(struct cell_call *call);

/* --- what generated code calls; a type is NULL where the function has no such message --- */

/*
 * Each call of jobs_await() or jobs_sleep() leaves the source text of its name in the program's
 * file, where `cell deploy` reads it. Only assembly can fill a section from a template of C++.
 */
#define jobs_await(...) cell_jobs_await(CELL_JOBS_NOTED("signal ", __VA_ARGS__))
#define jobs_sleep(...) jobs_sleep(CELL_JOBS_NOTED("sleep ", __VA_ARGS__))
#define CELL_JOBS_NOTED(kind, call, name, ...)                                               \
	__extension__({                                                                      \
		CELL_JOBS_NOTE(kind, #name);                                                 \
		false;                                                                       \
	}) ? NULL : call, name, __VA_ARGS__
#define CELL_JOBS_NOTE(kind, text)                                                           \
	__asm__(".pushsection cell_jobs_signals, \"aR\"\n"                                   \
		".ascii " #kind "\n"                                                         \
		".asciz " #text "\n"                                                         \
		".popsection")
int cell_jobs_await(struct cell_call *call, const char *name, const char *timeout,
		    const char **ret_text);

/* Create the tables, and tell the cell `jobs` where they are. For a program's start. */
int cell_jobs_attach(struct cell_call *call, void *self);

/* KEY_FORMAT makes the run's id; NULL gives it a new one. RET_ID may be NULL. */
int cell_jobs_add(struct cell_call *call, const char *job, bool is_workflow,
		  const struct cell_message_type *type, const void *in, const char *delay,
		  const char **ret_id, const char *key_format, ...)
	__attribute__((format(printf, 8, 9)));
/* The same, but CELL_ALREADY_EXISTS if the run with that id has another request. */
int cell_jobs_add_same(struct cell_call *call, const char *job, bool is_workflow,
		       const struct cell_message_type *type, const void *in,
		       const char *delay, const char **ret_id, const char *key_format, ...)
	__attribute__((format(printf, 8, 9)));
int cell_jobs_wait(struct cell_call *call, const char *job, const char *id,
		   const struct cell_message_type *type, void *out);
int cell_jobs_cancel(struct cell_call *call, const char *job, const char *id);
int cell_jobs_signal(struct cell_call *call, const char *job, const char *id,
		     const char *name, const char *text);
/* The same for a workflow whose request, a TYPE, names a subject. */
int cell_jobs_signal_typed(struct cell_call *call, const struct cell_message_type *type,
			   const char *job, const char *id, const char *name,
			   const char *text);

/* Around a workflow. */
int cell_jobs_workflow_begin(struct cell_call *call, const char *job, uint32_t retries);
int cell_jobs_workflow_end(struct cell_call *call, void *out, int err);

/* Around a step. With *RET_IS_DONE there is nothing to run or end, and OUT has the result. */
int cell_jobs_step_begin(struct cell_call *call, bool *ret_is_done, const char *name,
			 const char *shape, const struct cell_message_type *in_type,
			 const void *in, const struct cell_message_type *out_type, void *out,
			 int (*undo)(struct cell_call *, const void *in, const void *out));
int cell_jobs_step_end(struct cell_call *call, int err);

/* Each step also leaves its types in the program, so that the schema can describe them. */
struct cell_jobs_step_types {
	const char *name;
	const struct cell_message_type *in, *out;
};

#define cell_jobs_step_begin(call, is_done, name, shape, in_type, in, out_type, out, undo)   \
	__extension__({                                                                      \
		static const struct cell_jobs_step_types cell_types = { name, in_type,       \
									out_type };          \
		static const struct cell_jobs_step_types *const cell_types_link              \
			__attribute__((used, retain, section("cell_jobs_step_types"))) =     \
				&cell_types;                                                 \
		cell_jobs_step_begin(call, is_done, name, shape, in_type, in, out_type, out, \
				     undo);                                                  \
	})

/* Whether CALL serves a workflow, and is outside of its steps. */
bool cell_jobs_may_sleep(const struct cell_call *call);
/* The last thing inside the transaction of a step. */
int cell_jobs_step_commit(struct cell_call *call, int err);

/*
 * Another cell may go on with a request after the step has left, as with a charge. An undo
 * cannot take that back, since it runs only if its step has succeeded. So a run-time library
 * first stores a withdrawal, which the run sends if it gives the step up. It may come twice,
 * and also if the request has never arrived.
 */
struct cell_jobs_withdrawal {
	const char *cell, *method; /* the method's full name */
	const struct cell_message_type *type;
	const void *message;
};

/* The request and its withdrawal have this value: the key of their step. */
#define CELL_JOBS_VALUE_STEP "cell-step"
/* A withdrawal has this value if its step has no known outcome. */
#define CELL_JOBS_VALUE_IN_DOUBT "cell-step-in-doubt"
/* Any request of a run has this value, also without a withdrawal; see jobs_cancel.proto. */
#define CELL_JOBS_VALUE_RUN "cell-run-handle"

/*
 * Store WITHDRAWAL for the running step, and set *RET_KEY to the step's key. Outside of a step
 * it does neither. Waits. Not in a transaction.
 */
int cell_jobs_pending_add(struct cell_call *call, const struct cell_jobs_withdrawal *withdrawal,
			  const char **ret_key);

#ifdef __cplusplus
}
#endif
