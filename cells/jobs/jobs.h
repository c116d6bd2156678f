/*
 * The cell's state. A *queue* is the tables of runs and steps in one store. It has two tasks:
 * one watches the runs, and one *dispatches* each job when its time has come, which starts
 * the runs that are due. A *delivery* is one attempt under way.
 *
 * Queues and jobs are freed only at the end, so a task may keep them across its waits.
 */
#pragma once

#include "cut.h"
#include "declared.h"

#include "deliver.cell.h"
#include "ops_inventory.cell.h"

#include <cell/cell.h>
#include <cell/internal/condition.h>
#include <cell/internal/due_worker.h>
#include <cell/internal/membership.h>
#include <cell/internal/release.h>
#include <cell/kit.h>
#include <ev.h>

/* A program chooses the names in its table, so those without a job have a limit too. */
#define QUEUE_JOBS_MAX (8 * JOBS_MAX)
#define CELL_NAME_SIZE 64
#define JOB_NAME_SIZE  (CELL_NAME_SIZE + RUN_NAME_MAX + 1)
#define MESH_ASK_MS    5000
#define MESH_POLL_US   (5 * CELL_TIME_SECOND)

/* The search for times from a clock that was ahead; see clock.c. Zeroed, it begins anew. */
struct clock_check {
	int64_t from;     /* the due time at which the pass goes on, or RUN_NEVER */
	int64_t again_at; /* when the next pass begins, or RUN_NEVER */
	/* The end of the first pass that has found waits to move, by cell_now_ns(); or 0. */
	uint64_t noticed_ns;
	int64_t newest;      /* the latest start of those waits */
	int64_t patience_us; /* the least that this pass has found, or RUN_NEVER */
};

/* The failed runs that need a person. */
struct given_up {
	uint64_t n;
	bool may_be_more;
	char newest[RUN_ID_MAX + 1]; /* only of a workflow */
};

/*
 * All servers hear of a due run, and all but one would claim it in vain. So one that has lost
 * a claim leaves each run to the others for this time, until it wins again.
 */
#define JOB_YIELD_US (CELL_TIME_SECOND / 10)

struct job {
	struct list node;
	struct queue *queue;
	char name[JOB_NAME_SIZE];       /* "shop/send", for people */
	char first_name[JOB_NAME_SIZE]; /* the same before any rename, for all that is stored
					 */
	const char *stored; /* in its rows: that, or only its end in a program's queue */
	char program[CELL_NAME_SIZE]; /* that gets its runs */
	char method[METHOD_NAME_MAX + 1];
	uint64_t method_hash;    /* of the last method that it had; 0 = none yet */
	bool is_renamed;         /* so an instance of another version may lack its method */
	bool is_partial;         /* as in struct declared_job */
	bool has_older_instance; /* one has refused a token with DEBT_TAG_NAMED */
	struct job_policy policy;

	int64_t dispatch_at, sweep_at; /* or RUN_NEVER */
	int64_t hold_until; /* its program was out of reach; nothing starts before */
	uint64_t hold_ms, retry_ms;
	int64_t closed_until; /* its program is about to end; nothing starts before */
	bool yields;          /* another node has won its last claim; see JOB_YIELD_US */
	bool is_claiming;     /* so deliveries are about to start */
	struct list deliveries, waiters;
	uint32_t n_deliveries;
	uint64_t suspect_since_ns; /* a suspect runs, by cell_now_ns(); or 0 */
	/* The revision of the claim in `skew`, and when we first saw it, by cell_now_ns(). */
	uint64_t skew_revision, skew_seen_ns;

	struct clock_check clock_check;

	bool is_held, needs_hold_read;
	/* When it has last followed the servers' hold, by cell_now_ns(); or 0. */
	uint64_t hold_followed_ns, hold_revision;
	int64_t oldest_due; /* no run that waits is due earlier; or RUN_NEVER */
	/* When its first run was due, if that has waited too long or is held; or
	 * CELL_TIME_MAX. */
	int64_t stalled_at;

	/* replayed.c */
	bool is_reviewed;
	bool is_outdated; /* a restore has given it runs that are older than other tables */
	bool has_doubts;  /* some of them wait for a person */

	bool needs_count;
	bool needs_mend; /* a run may wait for a signal that it has under another name */
	bool has_alarm;  /* it is a schedule, or was one a moment ago */
	/* Runs that need a person: see job_trouble(). They keep their value until the next
	 * count. */
	uint64_t n_paused;
	struct given_up given_up;
	char late_cancel[RUN_ID_MAX + 1]; /* a run that is done in spite of a cancel, or "" */
	struct dropped_steps dropped;
	bool has_debts;       /* an unfinished run may owe a step */
	uint64_t n_left;      /* unfinished ones, if the job is gone */
	int64_t made_good_at; /* the end of a failed run that another node has made good */
	uint64_t n_attempts, n_failures;
	struct cell_error trouble; /* of the last dispatch */
	struct cell_error failure; /* why its program is out of reach */
	struct cell_error orphans; /* of a schedule: no node was restored with some runs */
	struct cell_error skew;    /* of a schedule: the claim of another node is far ahead */
	struct cell_error last;    /* of a schedule: why its last run has failed */
};

struct queue {
	struct list node;
	struct jobs *all;
	char program[CELL_NAME_SIZE]; /* "" for the cell's own */
	char database[CELL_NAME_SIZE];
	struct tables tables;
	struct list jobs;
	size_t n_jobs;
	struct cell_call *watcher; /* its task, while the queue is open */
	struct cell_event wake;
	ev_io timer;                              /* a timerfd of the wall clock */
	int64_t dispatched_at, dispatched_latest; /* by cell_time_now() and clock_latest() */
	bool is_open, is_watched, needs_rescan, is_dispatching;
	struct cell_error trouble;
};

/* A release that a deploy asks about, and the answer. */
struct trial {
	const struct ops_release *release;
	struct ops_amounts *dropped; /* see compat_count_dropped() */
};

/* A program that has a release, or has registered. */
struct program {
	struct list node;
	char name[CELL_NAME_SIZE];
	char placed[CELL_NAME_SIZE]; /* by Jobs.Place, for the next Register */
	bool placed_names_steps;
	struct cell_arena arena; /* of the next two */
	struct jobs_stored stored;
	struct declared declared;  /* of both its versions */
	struct cell_error trouble; /* its file is damaged */
	const struct trial *trial; /* only in the copy that program_try() makes */
};

struct jobs {
	struct cell_call *root;
	const char *state, *node;
	bool has_gateway, has_cluster, is_draining;
	struct list programs, queues, stand_ins;
	struct task_lock registering;
	struct condition idle; /* a dispatch or a delivery has ended */
	uint64_t n_started;
	struct membership membership;
	struct cell_error mesh_trouble;
};

/* Somebody waits for the end of one run. */
struct waiter {
	struct list node;
	const char *id;
	struct cell_event event;
};

extern const struct jobs_handlers jobs_rpc;
extern const struct deliver_deliverer_handlers jobs_deliverer;
extern const struct ops_releases_handlers jobs_releases;
extern const struct cell_kit jobs_kit;

/* ---- program.c ---- */

int programs_load(struct jobs *all, struct cell_call *call);
void programs_free(struct jobs *all);
struct program *program_find(const struct jobs *all, const char *name);
/* False for a program that was forgotten, too. */
bool program_is_known(const struct jobs *all, const char *name);
/* The engine that has the runs of PROGRAM, which may be NULL or forgotten. */
const char *program_database(const struct program *program);
/* The name that the rows of PROGRAM's JOB have, in OUT. */
const char *program_stored_name(const struct program *program, const struct declared_job *job,
				char out[static JOB_NAME_SIZE]);
int program_place(struct jobs *all, struct cell_call *call,
		  const struct jobs_placing *placing);
int program_register(struct jobs *all, struct cell_call *call, const char *name,
		     const struct ops_schema_report *report);
int program_match(struct jobs *all, struct cell_call *call,
		  const struct ops_release *release);
/* Fail as program_match() would for a new release, or for a sleep that goes. Changes nothing.
 */
int program_try(struct jobs *all, struct cell_call *call, const struct trial *trial);
int program_forget(struct jobs *all, struct cell_call *call, const char *name);

/* Delete what is remembered of NAME, if that program is forgotten. */
int program_erase(struct jobs *all, struct cell_call *call, const char *name);

/* Set up the jobs of NAME anew, because a test has begun or ended to stand in for it. */
int program_refresh(struct jobs *all, struct cell_call *call, const char *name);

/* ---- aliases.c ---- */

/* Fill `cells` of WANTED. They point into RELEASE. */
int aliases_take(struct cell_call *call, const struct ops_release *release,
		 struct jobs_stored *wanted);
/* Whether the cell of RELEASE is known, under any of its names. */
bool release_is_known(const struct jobs *all, const struct ops_release *release);
/* Whether A and B are names of one cell. */
bool programs_are_same(const struct jobs *all, const char *a, const char *b);
/* The name that PROGRAM's cell had first. */
const char *program_first_name(const struct program *program);
/* Another name of the cell NAME that has not ended; or NULL. */
const struct program *program_other(const struct jobs *all, const char *name);
/* NAME; but if that program has ended, a name of its cell that has not. */
const char *program_present_name(const struct jobs *all, const char *name);
/* PROGRAM; but if it is a new name of the cell that WANTED names, the one that it follows. */
const struct program *program_predecessor(const struct jobs *all,
					  const struct program *program,
					  const struct jobs_stored *wanted);
/* Let QUEUE use the tables of the program STORE. CELL_NOT_FOUND if that has none. */
int queue_look_in(struct queue *queue, struct cell_call *call, const char *store);
/* Find the tables of QUEUE again, which may have moved. CELL_NOT_FOUND if they are gone. */
int queue_follow(struct queue *queue, struct cell_call *call);
/* As cell_jobs_run_get(). If the table is missing and not the run, CELL_UNAVAILABLE. */
int job_run_get(struct cell_call *call, const struct job *job, const char *id,
		struct run *ret_run);

/* ---- renames.c ---- */

static inline struct jobs_names renames_in(const struct jobs_stored *stored)
{
	return (struct jobs_names){ .n_renamed = stored->n_renamed,
				    .renamed = stored->renamed };
}

/* The renamed jobs and signals of PROGRAM. They last until the next wait. */
struct jobs_names renames_of(const struct jobs *all, const char *program);
/*
 * Fill `renamed`, `moved` and `unused` of WANTED, which has its `cells`, from RELEASE and
 * from what OLD remembers. They live in CALL. CELL_FAILED_PRECONDITION if its newest version
 * cannot follow a rename.
 */
int renames_take(struct cell_call *call, const struct ops_release *release,
		 const struct jobs_stored *old, struct jobs_stored *wanted);
/* Give WANTED the former methods of OLD, and those that its jobs no longer have in NOW. */
int renames_note_methods(struct cell_call *call, const struct program *old,
			 const struct declared *now, struct jobs_stored *wanted);
/* CALL, which has no values yet, with those that name JOB's former methods. */
struct cell_call *renames_with_methods(struct cell_call *call, const struct job *job);
/* Give the signals of JOB's run ID their first names. If one had another, wake the run. */
int renames_mend_run(struct cell_call *call, const struct job *job, const char *id);
/* The same for all runs that wait, if JOB has `needs_mend`. */
int renames_mend_waiting(struct cell_call *call, struct job *job);

/* ---- moves.c ---- */

/* If JOB is gone and another cell has it now, what that declares of it. Else NULL. */
const struct declared_job *job_heir(const struct job *job);
/* CELL_FAILED_PRECONDITION if OLD's next version NOW cannot take a task of another cell. */
int moves_check(struct cell_call *call, struct jobs *all, const struct program *old,
		const struct jobs_stored *next, const struct declared *now);
/* If JOB has moved, give some of its unfinished runs to its new cell. */
int moves_dispatch(struct cell_call *call, struct job *job);
/* Have all jobs dispatched that have moved. Never waits. */
int moves_resume(struct cell_call *call, struct jobs *all);

/* ---- queue.c ---- */

/* The queue of PROGRAM in DATABASE; both are "" for the cell's own. NULL: see CALL. */
struct queue *queue_get(struct jobs *all, struct cell_call *call, const char *program,
			const char *database);
/* The same, and its tasks run. */
struct queue *queue_open(struct jobs *all, struct cell_call *call, const char *program,
			 const char *database);
/* Stop its tasks. queue_open() starts them again. */
void queue_close(struct queue *queue);
void queue_free(struct queue *queue);
/* The tables of the program STORE in DATABASE. Never waits. */
int tables_in(struct cell_call *call, const char *database, const char *store,
	      struct tables *ret_tables);
/* QUEUE's tables. The cell's own are created at their first use. */
int queue_tables(struct queue *queue, struct cell_call *call);
/* Wait until nothing is due or under way, and lower *NEXT to the next due time. */
int jobs_settle(struct cell_call *call, void *self, cell_time *next);

/* ---- job.c ---- */

/* The job of QUEUE with this stored name. A new one is of KIND_GONE. NULL without room. */
struct job *job_get(struct queue *queue, const char *stored);
/* JOB's first name, without its program. */
const char *job_first_name(const struct job *job);
/* NAME may be JOB's `program` itself. */
void job_set_program(struct job *job, const char *name);
/* Set JOB's `name`: to NAME, or with NULL to the last one that its program has given it. */
void job_set_name(struct job *job, const char *name);
/* Whether JOB has ever had NAME, such as "shop/send". */
bool job_has_name(const struct job *job, const char *name);
/* The tables of its queue, whose errors then name JOB. */
struct tables job_tables(const struct job *job);
/* Have JOB dispatched by AT. */
void job_wake(struct job *job, int64_t at);
/* Have it dispatched when the lease of RUN, which another node has, needs a step. */
void job_wake_for_lease(struct job *job, const struct run *run);
/* Have it dispatched when a run that is DUE has waited too long. */
void job_wake_if_overdue(struct job *job, int64_t due);
/* What a person has to do about JOB, in OUT; or NULL. */
const char *job_trouble(const struct job *job, struct cell_error *out);
/* What JOB's program declares of it, or else job_heir(). */
const struct declared_job *job_declared(const struct job *job);

/* ---- runs.c: the rows of a job ---- */

/* READ_PAST leaves out the runs that are due, or have ended, after the present time. */
enum reading { READ_HEADS = 0, READ_BODIES = 1, READ_BACKWARDS = 2, READ_PAST = 4 };

struct runs {
	struct run *items;
	size_t n;
};

/* False without memory. */
bool run_copy(struct cell_arena *arena, const struct run *from, struct run *to);
/* At most LIMIT of them in STATE, or all with 0, by their due time. */
struct cell_cursor runs_scan(struct cell_call *call, const struct job *job, uint32_t state,
			     uint64_t limit, enum reading how);
/* All in the states from FIRST to LAST, at one moment. A scan of each would miss a run that
 * moves. */
struct cell_cursor runs_scan_states(struct cell_call *call, const struct job *job,
				    uint32_t first, uint32_t last);
/* Copy the runs of CURSOR to CALL, and end it. */
int runs_collect(struct cell_call *call, struct cell_cursor cursor, enum reading how,
		 struct runs *ret_runs);
/* Both in one. */
int runs_read(struct cell_call *call, const struct job *job, uint32_t state, uint64_t limit,
	      enum reading how, struct runs *ret_runs);
int runs_count(struct cell_call *call, const struct job *job, uint32_t state,
	       uint64_t *ret_n);
int runs_count_unfinished(struct cell_call *call, const struct job *job, uint64_t *ret_n);
/* Count those of the job STORED in the table RUNS. It may stop early, unless they are tasks.
 */
int runs_count_given_up(struct cell_call *call, const struct cell_table *runs,
			const char *stored, const struct job_policy *policy,
			struct given_up *ret);
/* Those that wait for another attempt. */
int runs_count_retries(struct cell_call *call, const struct job *job, uint64_t *ret_n);
/* Record how the attempt TOKEN has ended, unless the run has gone on without it. */
int runs_settle(struct cell_call *call, struct job *job, const char *id, uint64_t token,
		const struct outcome *outcome);
/* Of a workflow: store what an older program has left out of the attempt that has ended. */
int ending_complete(struct cell_call *call, const struct job *job, struct run *run,
		    const struct outcome *outcome);
/* The newest run that is done in spite of a cancel, or "". */
int runs_find_late_cancel(struct cell_call *call, const struct job *job,
			  char ret_id[static RUN_ID_MAX + 1]);

/* Such as "'a', 'b'". A list that is too long ends with "...". */
struct step_names {
	char text[4 * RUN_NAME_MAX];
};

/* Add to NAMES the finished steps that a retry of RUN would run again. */
int run_find_repeats(struct cell_call *call, const struct job *job, const struct run *run,
		     struct step_names *names);
/* CELL_FAILED_PRECONDITION if the run has ended and owes a step, unless IS_FORCED. */
int runs_retry(struct cell_call *call, struct job *job, const char *id, bool is_forced,
	       struct step_names *repeats);
/* Pause all that wait, with the error WHY. Unless KIND is a workflow, they fail instead. */
int runs_pause(struct cell_call *call, struct job *job, enum kind kind,
	       const struct cell_error *why);
/* Delete the steps of the run with KEY, and add their number to *N_ROWS. */
int steps_delete(struct cell_call *call, const struct tables *tables, const char *key,
		 size_t *n_rows);

/* ---- clock.c ---- */

/* This node's time, or the mesh's if that is later. A stored time beyond it is wrong. */
int64_t clock_latest(void);
/* Shorten the lease or end the pause of the run ID, if a clock that was ahead has set it. */
int run_mend_time(struct cell_call *call, const struct job *job, const char *id);
/* The same for the next slice of the runs that wait. It also moves delays and sleeps. */
int runs_check_clock(struct cell_call *call, struct job *job);

/* ---- hold.c ---- */

/* Set JOB's `is_held` from its table. Only for its dispatch. */
int hold_read(struct cell_call *call, struct job *job);
/* Whether other nodes have the same runs of JOB. */
int job_is_shared(struct cell_call *call, const struct job *job, bool *ret_is_shared);
/* On a server, give JOB the servers' hold, unless its runs are shared. */
int hold_follow(struct cell_call *call, struct job *job);
/* The same before JOB's first run. Later, it looks now and then, and needs no majority. */
int hold_dispatch(struct cell_call *call, struct job *job);
int holds_serve(struct cell_call *call, struct jobs *all);

/* ---- expire.c ---- */

/* Delete some runs that have expired. *RET_NEXT is when to do that again. */
int runs_sweep(struct cell_call *call, const struct job *job, int64_t *ret_next);

/* ---- dispatch.c, schedule.c ---- */

/* Do all that is due for JOB. For cell_call_apart(). */
int job_dispatch(struct cell_call *call, void *job);

/* Add a run if JOB's schedule is due, and its N_ACTIVE runs leave room for one. */
int schedule_dispatch(struct cell_call *call, struct job *job,
		      const struct job_policy *policy, size_t n_active, int64_t now);

/* ---- delivery.c ---- */

/* Call the program for RUN, which is the claimed BEFORE. RUN is copied. */
void delivery_start(struct cell_call *call, struct job *job, const struct run *run,
		    const struct run *before);
/* The attempts of JOB that are retries, or so long that a drain may cut them off. */
uint64_t deliveries_count_unsure(const struct job *job);
bool delivery_exists(const struct job *job, uint64_t token);
/* Cancel the call of the attempt TOKEN, if it is ours. */
void delivery_drop(struct job *job, uint64_t token);
/* From now on, deliveries hear when their instances, or this one, drain and end. */
int deliveries_watch(struct jobs *all, struct cell_call *call);

/* ---- suspects.c ---- */

/* How many of the first N WAITING runs may start now. If none, JOB is woken later. */
size_t suspects_limit(struct job *job, const struct run *waiting, size_t n);
/* The attempt of JOB's suspect has ended, or has not begun. */
void suspect_end(struct job *job);

/* ---- compat.c ---- */

/*
 * CELL_FAILED_PRECONDITION if unfinished runs have passed a step that NOW lacks. Those of the
 * jobs that STORED leaves unused do not count.
 */
int compat_check_steps(struct cell_call *call, struct queue *queue,
		       const struct declared *now, const struct jobs_stored *stored);
/* The same for a sleep, if the newest version of RELEASE has others. */
int compat_check_sleeps(struct cell_call *call, struct queue *queue,
			const struct ops_release *release, const struct jobs_stored *stored);
/* The request that JOB has or has had. Its digest is 0 if that is not known. */
int compat_find_request(struct cell_call *call, const struct job *job,
			struct jobs_request *ret_request);
/* Give WANTED the requests of the jobs that OLD has ever had, and that NOW lacks. */
int compat_note_requests(struct cell_call *call, const struct program *old,
			 const struct declared *now, struct jobs_stored *wanted);
/* CELL_FAILED_PRECONDITION if NOW has another request for unfinished runs of OLD. */
int compat_check_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now);
/* Add to OUT the runs of OLD with a value that NOW would drop, as "member shop/mail.coupon".
 */
int compat_count_dropped(struct cell_call *call, struct jobs *all, const struct program *old,
			 const struct declared *now, struct ops_amounts *out);
/* A rollback is not checked first. Pause the runs whose request NOW does not take. */
int compat_pause_requests(struct cell_call *call, struct jobs *all, const struct program *old,
			  const struct declared *now);
/* It fails, and sets *IS_INCOMPATIBLE, if RUN has passed a step that JOB's release lacks. */
int compat_check_run(struct cell_call *call, const struct job *job, const struct run *run,
		     bool *is_incompatible);

/* ---- mesh.c ---- */

/* From now on, a change of the members has the jobs dispatched that it may concern. */
int mesh_watch(struct jobs *all);
/* Delete the claims, holds and notes of the jobs whose names begin with PREFIX. */
int mesh_erase(struct cell_call *call, struct jobs *all, const char *prefix);
/* Set `has_cluster`, and `mesh_trouble` if there are other nodes but no cluster. */
int mesh_refresh(struct jobs *all, struct cell_call *call);
/* The servers' hold of a job whose runs they do not share. */
struct mesh_hold {
	bool is_held;
	uint64_t revision; /* 0: nobody has held or released it */
};
int mesh_hold_write(struct cell_call *call, const struct job *job, bool is_held);
/* CELL_FAILED_PRECONDITION without a cluster. IS_STALE asks only this node's copy. */
int mesh_hold_read(struct cell_call *call, const struct job *job, bool is_stale,
		   struct mesh_hold *ret_hold);
/*
 * Let only one node start JOB for the time DUE. If another has, FIRING then starts nothing,
 * and names the first time that is still open. While JOB has a `skew`, DUE stays undecided.
 */
int mesh_claim(struct cell_call *call, struct job *job, int64_t due, struct firing *firing);

/* ---- erase.c ---- */

int jobs_erase_serve(struct cell_call *call, struct jobs *all);

/* ---- inventory.c ---- */

/* Whether other nodes have the same tables as STORE has here. */
int tables_are_shared(struct cell_call *call, const char *database, const char *store,
		      bool *ret_is_shared);
int jobs_inventory_serve(struct cell_call *call, struct jobs *all);
