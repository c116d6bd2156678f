/*
 * The settings that all servers share: proto/config.proto.
 *
 * Consensus says which value is the latest. But any member, and any cell that uses consensus,
 * can write there. So a server obeys only its own copy, and takes a value from consensus only
 * if the copy of another server has it. The first copy is that of the server that wrote it.
 */
#pragma once

#include "setting.h"

#include <cell/internal/checks.h>
#include <cell/internal/condition.h>

/* A cell that takes longer to start calls Get all the same. */
#define CONFIG_WAKE_MS 2000

struct nucleus;

struct config {
	struct task_lock lock; /* of those who call consensus */
	struct condition news;
	bool has_task;
	bool has_news;  /* that the task has not seen */
	bool must_tell; /* the other servers may be behind */
	bool is_writing;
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

/* Bring the copy up to date. *RET_IS_COMPLETE: all other servers have answered. */
int sync_run(struct nucleus *nucleus, struct cell_call *call, bool *ret_is_complete);

/*
 * Make NEXT the mesh's value, and wait until another server has it. With IF_LATEST it is
 * CELL_ABORTED unless the serial of NEXT is the latest.
 */
int sync_write(struct nucleus *nucleus, struct cell_call *call, struct config_setting next,
	       bool if_latest);

/* Ask the other servers to sync. Returns the error of one that has not. */
int sync_tell(struct nucleus *nucleus, struct cell_call *call, size_t *ret_n_told);

/* ---- task.c ---- */

/* The copy or the servers may have changed. Never waits. */
void config_review(struct nucleus *nucleus);

/* Start the shipped CELL, and ask for its health. It then calls Get. Waits. */
int config_wake_cell(struct cell_call *call, const char *cell);

/* The same for a short time, if it may have a file and does not run. */
void config_ask_cell(struct cell_call *call, const char *cell);

/* Retire it, so that it calls Get again. One that starts with the node starts now. Waits. */
int config_stop_cell(struct cell_call *call, const char *cell);

/* ---- rpc.c ---- */

int config_serve(struct cell_call *call, struct nucleus *nucleus);

/* ---- check.c ---- */

/* The check "settings" of a server. Waits. */
void config_check(struct checks *checks, struct nucleus *nucleus);
