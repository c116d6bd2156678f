/* What the files of the cell `backup` share. Functions with a call may wait. */
#pragma once

#include "watcher.h"

#include "backup.cell.h"

#include <cell/cell.h>
#include <cell/internal/checks.h>
#include <cell/internal/condition.h>
#include <cell/internal/due_worker.h>
#include <sys/types.h>

#define PRINTED_MAX_BYTES 4096
#define SCHEDULE_FILE     "schedule"

struct backups {
	struct cell_call *root;
	const char *folder;
	const char *node;
	const char *program; /* the path of cell-backup */
	unsigned n_sessions;

	/* schedule.c */
	struct cell_arena arena; /* has SCHEDULE */
	struct backup_schedule schedule;
	struct cell_event changed;
	uint64_t n_changes;
	bool is_running;
	uint64_t began_ms;            /* of the last backup, since 1970 */
	struct cell_error file_error; /* of reading or writing the schedule */

	/* successor.c */
	struct task_lock reviewing;
	struct cell_event review_wake;

	/* stand_in.c */
	bool is_standing_in;
	struct cell_error turn_trouble;

	/* shipping.c */
	struct cell_event shipping_wake;
	uint64_t shipped_ms; /* monotonic: when the last good round began; 0 = none is due */
	uint64_t based_ms;   /* the same for the last full backup that a round has needed */
	struct cell_error shipping_error; /* of the last round */
	cell_time shipped_at; /* when the last good round began, by the wall clock; or 0 */
	uint64_t n_rounds, ended_round, good_round; /* they count from 1 */
	bool wants_round;                           /* somebody waits for the next one */
	struct condition round_ended;

	struct watcher watcher;
};

/* ---- state.c: these never wait ---- */

/* The path of the cell's file NAME, in CALL. */
const char *state_path(const struct backups *self, struct cell_call *call, const char *name);
/* Read the message of TYPE that is the file PATH. It lives in CALL. */
int state_read(struct cell_call *call, const char *path, size_t max_bytes,
	       const struct cell_message_type *type, void *ret_message);
/* Replace all in ARENA by a copy of MESSAGE. NULL: ARENA is as before, and CALL has the
 * error. */
const void *state_keep(struct cell_call *call, struct cell_arena *arena,
		       const struct cell_message_type *type, const void *message);

/* ---- program.c ---- */

struct program {
	pid_t pid;   /* 0: it does not run */
	int ended;   /* readable then */
	int printed; /* its stderr: a file in memory */
	off_t n_read;
};

/* Find the command, and set the variables that it needs. */
int program_find(struct backups *self, struct cell_call *call);

/* Start `cell backup -q WORDS...`. IN or OUT -1 is /dev/null. Always call program_end(). */
int program_start(struct program *ret, const struct backups *self, struct cell_call *call,
		  const char *const *words, size_t n_words, int in, int out);

/* The same for `cell alert -q OPTION`, with no input and no output. */
int program_start_alert(struct program *ret, const struct backups *self,
			struct cell_call *call, const char *option);

/* Wait for its end. *RET_STATUS is that of waitpid(2). */
int program_wait(struct program *program, struct cell_call *call, int *ret_status);

/* Replace all but ASCII text, since a message takes only valid text. */
void printed_make_plain(char *text, size_t len);

/* The end of what it has printed since the last time, as plain text in CALL. Never NULL. */
const char *program_printed(struct program *program, struct cell_call *call);

/* Stop it and its children, unless it has ended. Waits also if CALL is cancelled. */
void program_end(struct program *program, struct cell_call *call);

/* ---- session.c ---- */

/* 0 if the owner of this node or of another server calls, or else CELL_PERMISSION_DENIED. */
int session_check_caller(struct cell_call *call);

int session_serve(struct cell_call *call, void *userdata, struct backup_step_source *in,
		  struct backup_answer_sink *out);

/* ---- schedule.c ---- */

/* Read the schedule, and start the task that follows it. */
int schedule_start(struct backups *self, struct cell_call *call);
int schedule_put(struct backups *self, struct cell_call *call,
		 const struct backup_schedule *in);
int schedule_set(struct cell_call *call, void *self, const struct backup_schedule *in);
int schedule_get(struct cell_call *call, void *self, struct backup_schedule *out);

/* From the start of one backup to that of the next. */
int64_t schedule_pause_us(const struct backup_schedule *schedule, bool has_failed);
/* When this node's next backup is due, by due_clock_now(). */
cell_time schedule_due(const struct backups *self);
/* The last line of PRINTED, by a command that has ended with STATUS; or NULL. In CALL. */
const char *schedule_failure_of(struct cell_call *call, const char *printed, int status);
/* Make one backup. Returns why it has failed, or "". That and *WARNINGS lie in CALL. */
const char *schedule_attempt(const struct backups *self, struct cell_call *call,
			     const struct backup_schedule *schedule, const char **warnings);

/* Why the schedule's last backup cannot be restored, in CALL; or NULL. */
const char *schedule_failure(const struct backups *self, struct cell_call *call);

/* Whether schedule_failure() looks after the file PATH. */
bool schedule_has_file(const struct backups *self, struct cell_call *call, const char *path);

/* What the health is to say, in CALL; or NULL. Never waits. */
const char *schedule_trouble(const struct backups *self, struct cell_call *call);

/* ---- shipping.c: the rounds of --continuous ---- */

int shipping_start(struct backups *self);
/* The handler of AwaitRound. */
int shipping_await(struct cell_call *call, void *self, const struct backup_forget *in);
/* What the health is to say, in CALL; or NULL. Never waits. */
const char *shipping_trouble(const struct backups *self, struct cell_call *call);

/* ---- checks.c ---- */

/* Checks.Report. The nucleus knows only when the last backup was made. */
int backups_report(struct cell_call *call, void *self, struct ops_check_report *out);

/* ---- successor.c: the schedule of the mesh outlasts the server that runs it ---- */

/* Start the task that shares this node's schedule, or follows that of another server. */
int successor_start(struct backups *self);

/* schedule_set(), and then such a review. */
int successor_set(struct cell_call *call, void *self, const struct backup_schedule *in);
/* The handler of GetMeshSchedule. */
int successor_get(struct cell_call *call, void *self, struct backup_mesh_schedule *out);
/* 0 if the node's owner calls, or else CELL_PERMISSION_DENIED. */
int schedule_check_owner(struct cell_call *call);

struct core_servers;
void successor_check(struct backups *self, struct checks *checks,
		     const struct core_servers *servers);

/* ---- stand_in.c: another server makes the backup while that one is down ---- */

struct config_setting;
/*
 * Tell the other servers when this node's backup is due, or make the one that another server
 * has missed. SHARED is the mesh's schedule. Lowers *NEXT to the time of the next look.
 */
int stand_in_look(struct backups *self, struct cell_call *call,
		  const struct config_setting *shared, cell_time *next);
