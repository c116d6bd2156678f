/*
 * The settings that all servers share: proto/config.proto.
 *
 * Consensus says which value is the latest. But any member, and any cell that uses consensus,
 * can write there. So a server obeys only its own copy, and takes a value from consensus only
 * if the copy of another server has it. The first copy is that of the server that wrote it.
 * Consensus never has the text of a file: that goes only from one server's copy to another's.
 */
#pragma once

#include "setting.h"

#include "ops.cell.h"

#include <cell/internal/checks.h>
#include <cell/internal/condition.h>

/* A cell that takes longer to start calls Get all the same. */
#define CONFIG_WAKE_MS 2000
/* A server that takes longer to show its copy counts as silent. */
#define CONFIG_ASK_MS 3000

struct nucleus;

struct config {
	struct task_lock lock;         /* of those who call consensus */
	struct task_lock files_lock;   /* of those who read or write a cell's files */
	struct task_lock restart_lock; /* taken before files_lock */
	struct condition news;
	bool has_task;
	bool has_news;  /* that the task has not seen */
	bool must_tell; /* the other servers may be behind */
	bool is_writing;
	bool has_synced; /* with all other servers, since its start as a server */
};

/* ---- copy.c: the node's file. Only the last two wait. ---- */

/* Results lie in CALL. */
int copy_read(struct cell_call *call, struct config_copy *ret_copy);
int copy_get(struct cell_call *call, const char *cell, struct config_setting *ret_setting);
/* Do not wait between copy_get() and this. A change wakes the task. */
int copy_put(struct nucleus *nucleus, struct cell_call *call,
	     const struct config_setting *setting);
/* Note what the manifest and the overrides of CELL allow. */
int copy_note_hosts(struct nucleus *nucleus, struct cell_call *call, const char *cell);
/* The same for all cells of the kind "hosts". A manifest with a mistake keeps its note. */
void copy_note_all_hosts(struct nucleus *nucleus, struct cell_call *call);

/* ---- sync.c: consensus, and the other servers. These wait. ---- */

/* CALL for the nucleus of NODE, with a deadline. */
struct cell_call *sync_call(struct cell_call *call, const char *node, uint64_t ms);

struct sync_result {
	bool is_complete; /* all other servers have answered */
	const char *old;  /* a server with an earlier release; or NULL */
};

/* Bring the copy up to date. */
int sync_run(struct nucleus *nucleus, struct cell_call *call, struct sync_result *ret_result);

/*
 * Make NEXT the mesh's value. With IF_LATEST it is CELL_ABORTED unless the serial of NEXT is
 * the latest.
 */
int sync_commit(struct nucleus *nucleus, struct cell_call *call, struct config_setting next,
		bool if_latest);

/* The same, and wait until another server has it. */
int sync_write(struct nucleus *nucleus, struct cell_call *call, struct config_setting next,
	       bool if_latest);

/* Ask the other servers to sync. Returns the error of one that has not. */
int sync_tell(struct nucleus *nucleus, struct cell_call *call, size_t *ret_n_told);

/* ---- files.c: settings of the kind "files". Those with a nucleus wait. ---- */

/* Decode a hidden part. */
int files_decode(struct cell_call *call, const uint8_t *bytes, size_t len,
		 struct config_files *ret_files);

/* The mesh's value of SAVED, without the files that must not come back from a backup. */
int files_restored(struct cell_call *call, const struct config_setting *saved,
		   struct config_setting *ret_next);

/* Note what the files of CELL say. CELL_UNIMPLEMENTED: cellcore has an earlier release. */
int files_note(struct nucleus *nucleus, struct cell_call *call, const char *cell);
/* The same for all cells, if the node is a server. */
int files_note_all(struct nucleus *nucleus, struct cell_call *call);

/* Replace them with those of the mesh, if the node follows it. */
int files_update(struct nucleus *nucleus, struct cell_call *call, const char *cell);
/* CELL reads them anew, so it needs no restart. */
int files_note_start(struct nucleus *nucleus, struct cell_call *call, const char *cell);
/* Write them, and restart CELL if it must read them. */
int files_apply(struct nucleus *nucleus, struct cell_call *call, const char *cell);

/* ---- share.c ---- */

/* The actions SHARE and REPLACE. Waits. */
int share_run(struct nucleus *nucleus, struct cell_call *call, const struct config_order *in,
	      struct config_outcome *out);

/* ---- held.c: the mark of a copy. The first two wait. ---- */

/* If SETTING is that mark, give it to cellcore. */
int held_setting_obey(struct cell_call *call, const struct config_setting *setting);
/* Share the node's mark, if it is the only server. */
int held_setting_found(struct nucleus *nucleus, struct cell_call *call);
int held_setting_serve(struct cell_call *call, struct nucleus *nucleus);

/* ---- task.c ---- */

/* The copy or the servers may have changed. Never waits. */
void config_review(struct nucleus *nucleus);

/* Start the shipped CELL, and ask for its health. One that cannot run is healthy. Waits. */
int config_wake_cell(struct cell_call *call, const char *cell,
		     struct ops_health_report *ret_health);

/* Retire it, also if it has failed. One that starts with the node starts now. Waits. */
int config_stop_cell(struct cell_call *call, const char *cell);

/* ---- rpc.c ---- */

int config_serve(struct cell_call *call, struct nucleus *nucleus);

/* ---- check.c ---- */

/* The check "settings" of a server. Waits. */
void config_check(struct checks *checks, struct nucleus *nucleus);
