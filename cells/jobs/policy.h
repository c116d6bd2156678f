/* What a job's mark means, and the scheduler's decisions. Pure. Times are microseconds. */
#pragma once

#include "client/rows.h"
#include "cron.h"

#include "jobs_marks.cell.h"

#include <cell/internal/due.h>

#define PARALLEL_MAX 256 /* a connection carries 1,024 calls */
#define RETRIES_MAX  1000
#define EVERY_MIN_MS 1000
#define SPAN_MAX_MS  (RUN_DELAY_MAX_US / 1000)
#define RENEW_MS     10000
/* With `missed = "none"`, a run may still start this late. */
#define GRACE_US (60 * CELL_TIME_SECOND)
/* A clock that is set back by less than this repeats no due time. */
#define SKEW_US (60 * CELL_TIME_SECOND)

enum kind { KIND_GONE, KIND_TASK, KIND_WORKFLOW, KIND_EVERY, KIND_CRON };
enum missed { MISSED_ONE, MISSED_ALL, MISSED_NONE };

struct job_policy {
	enum kind kind;
	uint32_t retries, parallel;
	int64_t backoff_us, timeout_us, keep_us;
	/* Of a schedule: */
	enum missed missed;
	int64_t every_us;
	struct cron cron;
	char zone[65];
	char schedule[RUN_ID_MAX]; /* for people, and to notice a change */
};

/* For runs whose job is gone. */
extern const struct job_policy policy_gone;

static inline bool policy_is_schedule(const struct job_policy *policy)
{
	return policy->kind == KIND_EVERY || policy->kind == KIND_CRON;
}

/* The state of the runs that wait for a person. */
static inline enum jobs_state policy_stuck_state(const struct job_policy *policy)
{
	return policy->kind == KIND_WORKFLOW ? JOBS_STATE_PAUSED : JOBS_STATE_FAILED;
}

/* Whether a later run of the job makes up for one that has failed. */
static inline bool policy_replaces_runs(const struct job_policy *policy)
{
	return policy_is_schedule(policy) && policy->missed != MISSED_ALL;
}

/* Whether RUN, with its output, has failed and needs a person. It then does not expire. */
bool policy_is_given_up(const struct job_policy *policy, const struct run *run);

/* Returns 0 or CELL_INVALID_ARGUMENT. It does not check that the zone exists. */
int policy_read(struct job_policy *ret, const struct jobs_job *mark, struct cell_error *err);

/* A run of another node is taken over when its lease has ended. */
struct due_rules policy_rules(const struct job_policy *policy);

/* The first due time of a schedule after AFTER. */
int64_t policy_next(const struct job_policy *policy, int64_t after, cron_offset_fn *offset);

/*
 * Whether only a clock that is far ahead of NOW gives NEXT as the next due time. One due time
 * may have had its run early: a small correction must not repeat a daily job.
 */
bool policy_is_ahead(const struct job_policy *policy, int64_t next, int64_t now,
		     cron_offset_fn *offset);
/* False if ALARM is of another schedule, or of a clock that was ahead. */
bool policy_keeps_alarm(const struct job_policy *policy, const struct run *alarm, int64_t now,
			cron_offset_fn *offset);
/* Whether the waiting RUN is not due at NOW only because a clock was ahead. */
bool policy_is_put_off(const struct job_policy *policy, const struct run *run, int64_t now);
/* Returns the next step for RUN, which another node runs. NOW is the mesh's time. */
enum due_step policy_lease_step(const struct run *run, int64_t now);
int64_t policy_lease_end(int64_t now);
/* Whether the waiting RUN may start, also if a clock that was ahead has stored it. */
bool policy_is_due(const struct job_policy *policy, const struct run *run, int64_t now);

/* What to do about a schedule whose time DUE has come. */
struct firing {
	bool starts;     /* a run for DUE */
	int64_t covered; /* it stands for all due times up to this one */
	int64_t next;
};
struct firing policy_fire(const struct job_policy *policy, int64_t due, int64_t now,
			  cron_offset_fn *offset);

/* The lowest slot that none of the N RUNS has. */
uint32_t policy_free_slot(const struct run *runs, size_t n);

/* An attempt of RUN begins. TOKEN is random, and NOW is the mesh's time. */
void policy_claim(struct run *run, uint32_t slot, const char *node, uint64_t token,
		  int64_t now);

/*
 * Note in a running RUN that a drain has begun. If nobody stores the attempt's end, it then
 * does not count. The note is an error's text without a status.
 */
void policy_note_drain(struct run *run);
bool policy_is_excused(const struct run *run);

/* How an attempt has ended, if it has left its run RUNNING. */
struct outcome {
	bool was_sent;        /* else no handler has seen it, and it does not count */
	int64_t due;          /* that the run then gets back */
	bool is_first;        /* no handler has seen the run before */
	bool was_interrupted; /* by a drain: the same follows as if it was not sent */
	bool pauses;          /* the program cannot continue the run, so it was not sent */
	bool is_permanent;    /* the handler wants no retry */
	bool has_crashed;     /* the program has ended during the attempt */
	bool is_lost;         /* nobody knows how it has ended */
	bool is_shared;       /* other attempts were in that instance, too */
	bool was_suspect;     /* the run had RUN_NOTE_SUSPECT */
	bool was_in_step;     /* it had RUN_NOTE_IN_STEP */
	int code;
	const char *text;
	uint32_t n_steps; /* that a workflow has now */
	size_t n_output;
	const uint8_t *output;
};

/* End RUN, or let it wait for its next attempt. RUN then points into OUTCOME. */
void policy_settle(const struct job_policy *policy, struct run *run,
		   const struct outcome *outcome, int64_t now);

/* Whether a lock keeps the job's runs on different nodes apart. */
bool policy_needs_lock(const struct job_policy *policy);
/* The claimed RUN is not sent yet. As after a drain, its loss costs no attempt. */
void policy_note_lock_wait(struct run *run);
