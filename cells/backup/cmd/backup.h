/* What the files of `cell backup` and `cell restore` share. All functions block. */
#pragma once

#include "../names.h"
#include "../plan.h"
#include "../tar.h"
#include "../treatment.h"
#include "hooks.h"

#include "core.cell.h"

#include <cell/internal/command_arena.h>
#include <cell/internal/show.h>
#include <signal.h>

/* The member that `cell consensus` wrote, and can restore. */
#define ONLINE_CONSENSUS "online/consensus"
/* The forgotten subjects, so that an older key file revives none of them. */
#define ONLINE_FORGOTTEN "online/forgotten"

/* In the state directory: what a restore leaves for the owner. */
#define RESTORE_KEPT ".restored"

struct backup_options {
	bool verify, force, no_keys, same_node, mesh, schedule, part, objects;
	bool same_mesh, mesh_key, region;
	bool continuous, changes, drill;
	const char *to;
	const struct replay *replay; /* the changes that --to has chosen, or NULL */
	bool copy, with_secrets;
	struct opts_list release;
	struct copy_plan *plan; /* of a restore; no option sets it */
	struct opts_list without;
	const char *statedir, *db_keys, *keys, *pipe, *read_back, *secret;
	uint64_t keep;     /* backups in a folder; 0: the path names a file */
	uint64_t every_ns; /* 0 ends the schedule */
};

/* ---- report.c ---- */

/* A progress bar, on a terminal. It also ends a copy if a blocked signal wants that. */
struct bar {
	struct tar_watcher watcher;
	struct out_progress line;
	const char *verb, *what;
	uint64_t done_bytes, total_bytes, drawn_ms;
	bool is_shown;
};

void bar_init(struct bar *bar, struct command *command);
/* Begin a step, such as "saving" "registry". TOTAL_BYTES 0: not known. */
void bar_step(struct bar *bar, const char *verb, const char *what, uint64_t total_bytes);

/* Print the list of a backup's CONTENTS, as a table or as JSON. */
int contents_print(struct command *command, json_t *contents);

/* 0, unless CONTENTS say that the backup is incomplete. ADVICE ends the error's text. */
int contents_check(struct command *command, const json_t *contents, const char *advice);

/* In the text of a row of "left_out" that --without has caused. Stored backups have it. */
#define WITHOUT_SAID ", as --without said"
/* The same for a server that did not answer. */
#define WAS_DOWN ", since it was down"
#define NO_KEYS  "--no-keys"

/* LACKS, which may be NULL, with the words for LEFT_OUT: a value of --without, or NO_KEYS. */
const char *lacks_add(struct command *command, const char *lacks, const char *left_out);
/* Name the parts that the options left out of the backup with these CONTENTS; or NULL. */
const char *contents_lacks(struct command *command, const json_t *contents);

/* One line on stderr, also with -q. */
void backup_warn(struct command *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The last error: the command's own, or else that of its call. */
const struct cell_error *backup_error(struct command *command);

/* folder_list() in the command's memory. */
int backup_list(struct command *command, const char *folder, const char *pattern,
		const char ***ret_names, size_t *ret_n);

/* Run `cell ARGV...` with OUT as its stdout. It prints its own errors. */
int backup_run(struct command *command, const char *const *argv, int out);
/* The same with IN as its stdin. */
int backup_feed(struct command *command, const char *const *argv, int in);
/* The same with both. */
int backup_filter(struct command *command, const char *const *argv, int in, int out);

/* ---- pause.c: see <cell/internal/pause.h> ---- */

struct pause {
	const char *cell, *path;
	size_t n_stopped; /* instances that we must start again */
	bool is_awaited;  /* it was ready, and the resolver starts it again */
	sigset_t signals; /* those blocked before */
	int fd;
};

/* Drain CELL, whose state is in FOLDER. Call pause_end() also after an error. */
int pause_begin(struct pause *pause, struct command *command, const char *cell,
		const char *folder);
/* Let it start again. An instance that does not is a warning. */
void pause_end(struct pause *pause, struct command *command);
/* Wait until each of CELLS, an array of names, has a ready instance. Warns if one has not. */
void pause_await(struct command *command, const json_t *cells);
/* A question of celldb starts consensus. Stop that again, unless it has found a cluster. */
void consensus_dismiss(struct command *command);

/* ---- target.c ---- */

/* In the state directory of a restored copy: a word for the names of its backups. */
#define COPY_FILE "backup" SHIPPED_STATE_SUFFIX "/" COPY_NAME

#define NOT_VERIFIED                                                                         \
	"the backup is not verified: add --read-back with a command that prints it"

struct target {
	struct command *command;
	const struct backup_options *options;
	const char *path;   /* NULL for a command */
	const char *folder; /* of that file; or for temporary ones */
	const char *stem;   /* of the names in a folder of backups */
	const char *temporary;
	const char *node;        /* its name */
	const char *statedir;    /* of the node */
	const char *older;       /* a saved server that has the alarm older-state; or NULL */
	const char *made_before; /* the last line of MADE_FILE before this backup */
	struct remote *remote;   /* NULL unless it goes to S3 */
	int fd;
	bool counts; /* save_counts(), once the file is written */
};

/* Whether the file at PATH may be written. */
int target_check_file(struct command *command, const struct backup_options *options,
		      const char *path);
/* Whether backups may lie in FOLDER. */
int target_check_place(struct command *command, const char *folder, const char *statedir);
/* Make the folder PATH for backups, unless it is there. */
int target_make_folder(struct command *command, const char *path);

/* Make an empty file without a name. *RET is for target_close(), also after an error. */
int target_open(struct target *ret, struct command *command,
		const struct backup_options *options, const struct core_node_status *node,
		const char *path);
/* It is written: give it its name, and remove old ones; or pipe it to the command. */
int target_finish(struct target *target, const json_t *contents);
/* Open the file NAME beside BACKUP. target_finish() replaces an older one. */
int target_open_beside(struct target *ret, const struct target *backup, const char *name);
/* Give the backups of the node in STATEDIR names of their own, unlike its original's. */
int target_mark_copy(struct command *command, const char *statedir);
/* Start the shell's LINE with IN and OUT; -1 is ours. Returns 0 or -errno. */
int target_shell_start(const char *line, int in, int out, pid_t *ret_pid);
/* Say where WHAT has gone. */
void target_note(const struct target *target, const char *what, uint64_t bytes);
void target_close(struct target *target);

/* A tar header has the size, so a stream waits in a file of FOLDER until it has ended. */
int spool_open(struct command *command, const char *folder);
/* Where such files go if the backup has no folder. */
const char *spool_folder(void);

/* ---- save.c, save_folder.c ---- */

/* The file of one of the `stores` of a cell's hooks. */
struct store_copy {
	const char *member; /* its folder; NULL: the cell does not send it */
	struct cell_stream *stream;
	const void *item; /* the next one */
};

/* Of one cell that has hooks. */
struct snapshot {
	const struct backup_hooks *hooks;
	bool has_begun;
	struct cell_stream *stream; /* NULL before it has begun, and after its last item */
	const void *item;           /* the next one */
	struct cell_stream *hold;   /* NULL unless the cell is held */
	struct store_copy *stores;  /* NULL: the cell is drained, if it has files */
	size_t n_stores;
	const char *copy; /* the member of the store that must catch up, or NULL */
};

struct saving {
	struct tar_writer tar;
	struct bar bar;
	struct command *command;
	const struct backup_options *options;
	struct core_node_status node;
	struct part *part;           /* NULL unless this is a part of a mesh's backup */
	const char *folder;          /* for spool_open() */
	const struct target *target; /* NULL for a part */
	json_t *contents;            /* it has the next three */
	json_t *cells, *programs, *left_out;
	json_t *awaited; /* for pause_await() */
	struct snapshot *snapshots;
	size_t n_snapshots;
	int *pauses; /* of outboxes.c */
	size_t n_pauses;
	bool tells_cursor; /* of a part: it is of a continuous backup */
	json_t *after;     /* the cursor, if only the changes since then are saved */
};

/* Write a backup of the running node, or of its mesh. PATH is NULL with --pipe. */
int backup_save(struct command *command, const struct backup_options *options,
		const char *path);

/* *RET is for saving_deinit(), also after an error. */
int saving_init(struct saving *ret, struct command *command,
		const struct backup_options *options);
void saving_deinit(struct saving *saving);

/* Have the cells check their immutable files. It is slow, so do it before anything pauses. */
void save_verify(struct saving *saving);
/* Write this node's backup into the empty file FD. */
int save_node(struct saving *saving, int fd);
/* Add the file FD as the member NAME, and its size to *BYTES. */
int save_fd(struct saving *saving, const char *name, int fd, uint64_t *bytes);
/* Whether the written backup counts for the health of each node that it has. */
bool save_counts(const struct saving *saving);
/* The backup is incomplete: NAME lacks WHAT. ADVICE may be NULL. */
void save_gap_note(struct saving *saving, const char *name, const char *what,
		   const char *advice);
/* Tell the nucleus that the backup is whole. */
void save_record(struct command *command);

bool save_is_without(const struct saving *saving, const char *cell);
/* Of the parts of a mesh's backup, only one saves what is replicated. */
bool save_has_replicated(const struct saving *saving);

/* Fail with CODE and the last error, and advise to leave CELL out. */
int save_blame(struct saving *saving, int code, const char *cell);

/* Note in the list that CELL is saved. */
void save_note(struct saving *saving, const char *cell, const char *how, uint64_t bytes);
/* Note in the list that WHAT is not saved. */
void save_leave_out(struct saving *saving, const char *what, const char *why);

struct state_folder {
	const char *name; /* in the state directory */
	struct folder_name owner;
	const struct facts *facts; /* NULL, unless a shipped cell owns it */
	bool is_unused;            /* the node's cell of that name has another folder */
	struct snapshot *online;   /* if its cell sends its stores; else NULL */
	/* Of the shipped cell, if an older cellcore may have given it this folder. */
	const struct facts *former_facts;
};

/* Save FOLDER as of one moment, and add its size to *BYTES. Sets *HOW. */
int save_folder(struct saving *saving, const struct state_folder *folder, const char **how,
		uint64_t *bytes);

/* ---- snapshot.c ---- */

/* Give SAVING a snapshot for each cell that has hooks. None has begun. */
void snapshots_init(struct saving *saving);
/* Whether this node's backup is to have it. */
bool snapshot_is_due(struct saving *saving, const struct snapshot *snapshot);
/* Make the cell take it now. */
int snapshot_begin(struct saving *saving, struct snapshot *snapshot);
/* Add its members to the file, and their size to *BYTES. It begins, unless it has begun. */
int snapshot_save(struct saving *saving, struct snapshot *snapshot, uint64_t *bytes);

/* ---- save_stores.c ---- */

/* The snapshot of FOLDER's cell, if that runs and sends its stores; else NULL. */
struct snapshot *stores_offer(struct saving *saving, const struct state_folder *folder);
/* Bring the replicated copies of the other cells up to date, or note the gap. */
void stores_catch_up_drained(struct saving *saving);
/* Make the cell copy them now, if it has offered them. */
int stores_begin(struct saving *saving, struct snapshot *snapshot);
/* Whether MEMBER is the folder of one. SNAPSHOT may be NULL. */
bool stores_have(const struct snapshot *snapshot, const char *member);
/* Add them to the file, and their size to *BYTES. */
int stores_save(struct saving *saving, struct snapshot *snapshot, uint64_t *bytes);

/* ---- outboxes.c ---- */

/*
 * No outbox of this node sends or deletes an entry until the second call. So a receiver that
 * is saved in between neither misses an entry nor has one too many.
 */
int outboxes_pause(struct saving *saving);
void outboxes_resume(struct saving *saving);

/* ---- save_immutable.c: these do nothing for a cell that has no such folder ---- */

/* Below the state directory; NULL if the cell has none, or is left out. */
const char *immutable_folder(struct saving *saving, const struct facts *facts);
/* The cell removes none of its immutable files until *FD, which is -1 at first, is closed. */
int immutable_lock(struct saving *saving, const struct facts *facts, int *fd);
int immutable_save(struct saving *saving, const struct facts *facts, int *fd);

/* ---- missing.c ---- */

#define REPLICATE_ADVICE "objects may lack their second copy, so run `cell blob repair`"

/* Have the cell set its damaged files aside. A failure makes the backup incomplete. */
void missing_verify(struct saving *saving, const struct facts *facts);
/* List the objects that no saved node has. Call it before any node copies its files. */
void missing_note(struct saving *saving, const struct facts *facts);
/* Have the cells of the running node in STATEDIR make the second copies of their objects. */
int missing_replicate(struct command *command, const char *statedir);
/* Give the running node its lost objects from the checked backup FD. */
int missing_restore(struct command *command, int fd, const json_t *contents);

/* Copy the part of NODE, a row in the list of the mesh's backup FD, to a file. Returns that.
 */
int part_spool(struct command *command, int fd, const json_t *node);
/* Go into a new folder at PATH. The caller removes *RET_FOLDER, also after an error. */
int scratch_enter(struct command *command, char *path, const char **ret_folder);

/* ---- region_restore.c ---- */

/* Give the running mesh the rows of the region in the checked backup FD. */
int region_restore(struct command *command, const struct backup_options *options, int fd,
		   const json_t *contents);

/* ---- key_file.c ---- */

/* Write the key file, if there are such keys. Call it after all data, before tar_finish(). */
int key_file_save(struct saving *saving);
/* For a part that saves no folders: note in its list that the node has such keys. */
void key_file_note(struct saving *saving);

struct key_file {
	const char *unused; /* advice, if keys lie beside a backup that knows of none */
	const struct facts *facts; /* of its cell; NULL: the backup needs none */
	const char *path;          /* for messages */
	int fd;                    /* -1: it is missing */
	int list;                  /* the backup's member ONLINE_FORGOTTEN, or -1 */
	bool is_same_lineage;      /* the restore takes the original's place */
	bool needs_only_lineage;   /* it has no keys, but a copy shares a database server */
};

/*
 * Find the key file of the checked backup FD, which is from PATH. *RET is for
 * key_file_close(), also after an error.
 */
int key_file_open(struct key_file *ret, struct command *command,
		  const struct backup_options *options, const char *path, int fd,
		  const json_t *contents);
/*
 * Give the keys to a stopped node with the folder STATEDIR; or with NULL, to the running one.
 * A copy must have its COPY_FILE already.
 */
int key_file_restore(const struct key_file *file, struct command *command,
		     const char *statedir);
/* Check every byte of it. A missing one is a warning, since it may be kept elsewhere. */
int key_file_verify(const struct key_file *file, struct command *command);
void key_file_close(struct key_file *file);

/* ---- mesh_key.c: FD is a checked backup with these CONTENTS ---- */

struct servers;

/* The running node holds the saved mesh key, and joins the DHT. For a mesh, all servers join.
 * SERVERS are their open sessions, or NULL. */
int mesh_key_restore(struct command *command, const struct backup_options *options, int fd,
		     const json_t *contents, struct servers *servers);
/* Say what a restore from PATH has left out, and how to get it. */
void mesh_key_warn(struct command *command, const char *path, int fd, const json_t *contents);
/* Join a DHT, unless the node is in one. The keys of SEEDS are addresses. */
int mesh_key_join(struct command *command, json_t *seeds);

/* ---- the files of restoring.h ---- */

int backup_verify(struct command *command, const struct backup_options *options,
		  const char *path);
int backup_restore(struct command *command, const struct backup_options *options,
		   const char *path);
/* Unpack the backup FD into the current folder, and give the running NODE its settings. */
int restore_stage(struct command *command, const struct core_node_status *node, int fd,
		  json_t *own);
/* Unpack only its immutable files. */
int restore_immutable(struct command *command, int fd);
/* Whether CONTENTS list NAME as left out. */
bool restore_lacks(const json_t *contents, const char *name);

/* ---- tied.c: deployed cells that are tied to a node ---- */

struct deploy_deployment;

/* Whether CONTENTS list state as left out that may have had local data of DEPLOYMENT. */
bool tied_is_left_out(struct command *command, const json_t *contents,
		      const struct deploy_deployment *deployment);

/* Say that CELL will not start, and how to go on. */
void tied_warn(struct command *command, const char *cell);

/* In the stage of a node's restore: keep each cell from starting whose data is not there. */
int tied_hold(struct command *command, const json_t *contents);

/* ---- schedule.c ---- */

/* PATH is the folder; NULL with --pipe, and to end the schedule. */
int schedule_set(struct command *command, const struct backup_options *options,
		 const char *path);
int schedule_show(struct command *command);

/* The member of a node's backup that has its schedule. */
#define SETTINGS_MEMBER "state/nucleus/settings"
#define SCHEDULE_MEMBER "state/backup" SHIPPED_STATE_SUFFIX "/schedule"

/*
 * Give this node the saved schedule at PATH, but paused. *RET_LINE is the command that
 * resumes it. That is NULL if the file has no schedule, or if the node has one of its own.
 */
int schedule_restore(struct command *command, const char *path, const char **ret_line);

/* ---- the files of mesh.h ---- */

/* 0 if this node is a server. */
int servers_check(struct command *command);
/* Save all servers, and finish TARGET. */
int mesh_save(struct saving *saving, struct target *target);
/* FD is the backup of a mesh, which is checked and has these CONTENTS. */
int mesh_restore(struct command *command, const struct backup_options *options, int fd,
		 json_t *contents, const struct key_file *keys, struct bar *bar);
/* cell backup --part */
int backup_part(struct command *command);
