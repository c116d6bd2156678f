#include "cluster.h"

#include "local.h"

#include "kv.cell.h"

#include <cell/internal/node.h>
#include <cell/internal/state.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MARK_FILE "has-consensus"
#define ASK_MS    1000
/* A cluster is mostly founded right after the cell starts, so the pauses grow. */
#define PAUSE_MIN_MS 20
#define PAUSE_MAX_MS 1000

/* ---- the mark -------------------------------------------------------------- */

static int open_folder(void)
{
	return open(cell_state_folder() ?: "", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int mark_in(int dir, bool is_set)
{
	int fd;

	if (!is_set)
		return unlinkat(dir, MARK_FILE, 0) < 0 && errno != ENOENT ? -errno : 0;
	fd = openat(dir, MARK_FILE, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	(void)close(fd);
	/* This blocks the loop, once in a node's life. */
	return fsync(dir) < 0 ? -errno : 0;
}

/* After a failure, the next change of the directory tries again. */
static void mark(struct cluster *cluster)
{
	int dir = open_folder();
	int r = dir < 0 ? -errno : mark_in(dir, cluster->is_known);

	if (dir >= 0)
		(void)close(dir);
	if (r < 0)
		cell_log(CELL_LOG_ERR, "cluster", "not_stored", "file=%s reason=\"%s\"",
			 MARK_FILE, strerror(-r));
	else
		cluster->is_marked = cluster->is_known;
}

void cluster_init(struct cluster *cluster)
{
	int dir = open_folder();

	if (dir < 0)
		return;
	cluster->is_known = cluster->is_marked = faccessat(dir, MARK_FILE, F_OK, 0) == 0;
	(void)close(dir);
}

bool cluster_update(struct nucleus *nucleus)
{
	struct cluster *cluster = &nucleus->cluster;
	bool is_new = !cluster->is_known && directory_has_cluster(nucleus->directory);

	if (is_new) {
		cell_log(CELL_LOG_INFO, "cluster", "consensus_found", "singletons=locked");
		cluster->is_known = true;
	}
	if (cluster->is_marked != cluster->is_known)
		mark(cluster);
	return is_new;
}

/* ---- asking ---------------------------------------------------------------- */

enum answer { ANSWER_NO_CELL, ANSWER_NO, ANSWER_YES, ANSWER_NONE };

/* Does this node's consensus cell know a cluster? */
static enum answer ask(struct nucleus *nucleus, struct cell_call *call)
{
	uint64_t instance = local_ready(nucleus, CLUSTER_CELL);
	struct cell_arena_mark arena = cell_mark(call);
	struct kv_cluster_status status;
	int err;

	if (!instance)
		return ANSWER_NO_CELL;
	/* A call to a certain instance never starts another one. */
	err = kv_cluster_status(cell_within_ms(cell_to(call, CLUSTER_CELL, instance), ASK_MS),
				&(struct kv_status_request){ 0 }, &status);
	err = err ? err : directory_set_cluster(nucleus->directory, status.n_cluster > 0);
	cell_rewind(call, arena);
	nucleus_changed(nucleus);
	if (err)
		return ANSWER_NONE;
	return status.n_cluster ? ANSWER_YES : ANSWER_NO;
}

static void ask_task(struct cell_call *call, void *userdata)
{
	struct nucleus *nucleus = userdata;
	uint64_t pause_ms = PAUSE_MIN_MS;

	cell_idle_begin(call);
	for (;;) {
		enum answer answer = ask(nucleus, call);

		if (answer == ANSWER_NO_CELL || answer == ANSWER_YES ||
		    cell_sleep_ms(call, pause_ms))
			break;
		if (pause_ms < PAUSE_MAX_MS)
			pause_ms += PAUSE_MIN_MS;
	}
	cell_idle_end(call);
	nucleus->cluster.is_asking = false;
}

void cluster_ready(struct nucleus *nucleus)
{
	if (nucleus->cluster.is_asking)
		return;
	nucleus->cluster.is_asking = true;
	if (cell_spawn_task(nucleus->call, ask_task, nucleus) < 0)
		nucleus->cluster.is_asking = false;
}

bool cluster_exists(struct nucleus *nucleus, struct cell_call *call)
{
	struct cell_call *within = cell_within_ms(call, NUCLEUS_HEAR_MS);

	while (!nucleus->cluster.is_known && directory_unheard(nucleus->directory, true) &&
	       nucleus_wait(nucleus, within))
		;
	/* A cell that gives no answer may be waiting for its etcd. */
	if (!nucleus->cluster.is_known && ask(nucleus, call) == ANSWER_NONE)
		return true;
	return nucleus->cluster.is_known;
}

bool cluster_forget(struct nucleus *nucleus, struct cell_call *call)
{
	(void)ask(nucleus, call);
	if (directory_has_cluster(nucleus->directory) ||
	    !directory_is_complete(nucleus->directory))
		return false;
	cell_log(CELL_LOG_WARN, "cluster", "consensus_gone", "singletons=unlocked");
	nucleus->cluster.is_known = false;
	mark(&nucleus->cluster);
	cluster_ready(nucleus);
	return true;
}
