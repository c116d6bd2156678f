/*
 * The files of a copy, in the folder of its name:
 *
 *	log        the number and the incarnation of the log that it follows
 *	keys       of encrypted columns
 *	store.N    the store; a snapshot becomes store.N+1, and the highest N counts
 *	differs    the store differs from those of the majority
 *	diverged   the log went on without some of its commits; then the folder is set aside
 *	incoming   a snapshot on its way
 */
#include "inside.h"

#include "../rpc/serve.h"
#include "fork.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/path.h>
#include <cell/internal/thread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A shard keeps fewer commits in memory, since there are many. */
#define SHARD_MEMORY_BYTES ((size_t)2 << 20)

static const char *path_of(const struct replica *replica, const char *name,
			   char out[static PATH_BYTES])
{
	(void)snprintf(out, PATH_BYTES, "%s/%s", replica->dir, name);
	return out;
}

static const char *store_path(const struct replica *replica, unsigned generation,
			      char out[static PATH_BYTES])
{
	(void)snprintf(out, PATH_BYTES, "%s/store.%u", replica->dir, generation);
	return out;
}

static int run_remove(void *path)
{
	return path_remove(path, NULL);
}

/* What stays is removed when the copy is opened next. */
static void remove_soon(struct cell_call *call, const char *path)
{
	(void)thread_run(call, run_remove, (void *)path);
}

/* ---- opening ---- */

/* Find the newest store, and remove the others. */
static int generation_find(struct replica *replica, struct cell_call *call)
{
	char path[PATH_BYTES];
	const char **names;
	size_t n;
	int r = folder_list(replica->dir, "store.[0-9]*", cell_arena(call), &names, &n,
			    cell_error_slot(call));

	if (r < 0)
		return r;
	replica->generation = 1;
	for (size_t i = 0; i < n; i++) {
		unsigned generation = (unsigned)strtoul(strchr(names[i], '.') + 1, NULL, 10);

		if (generation > replica->generation)
			replica->generation = generation;
	}
	for (size_t i = 0; i < n; i++)
		if (strtoul(strchr(names[i], '.') + 1, NULL, 10) != replica->generation)
			remove_soon(call, path_of(replica, names[i], path));
	remove_soon(call, path_of(replica, "incoming", path));
	return 0;
}

static int store_open(struct replica *replica, struct cell_call *call)
{
	cell_cleanup(database_unrefp) struct database *db = NULL;
	char dir[PATH_BYTES], keys[PATH_BYTES];
	struct database_options options = {
		.keys = path_of(replica, "keys", keys),
		.journal_bytes = replica_is_shard(replica) ? SHARD_MEMORY_BYTES : 0,
		.log = &replica->writer.log,
		.news = &replica->news,
	};
	const struct view *view;
	int r = generation_find(replica, call);

	options.dir = store_path(replica, replica->generation, dir);
	if (r == 0)
		r = mesh_clock_start(&replica->context->clock, replica->context->call);
	if (r == 0)
		r = mesh_clock_await(&replica->context->clock, call);
	if (r == 0)
		r = database_open(&db, replica->context, call, &options);
	if (r == 0)
		r = reader_view(db->reader, &view, cell_error_slot(call));
	if (r == 0)
		r = position_read(view->txn, &replica->writer.position,
				  cell_error_slot(call));
	if (r < 0)
		return r;
	if (!replica_is_shard(replica))
		db->commit_large = stage_commit;
	replica->follower.applied = replica->writer.position.index;
	atomic_store(&replica->stored, replica->follower.applied);
	replica->copy = cell_steal(&db);
	audit_recall(replica);
	return 0;
}

static int run_idle(struct engine *engine, struct job *)
{
	struct writer *writer = cell_container_of(engine->options.log, struct writer, log);

	spool_reset(&writer->spool);
	writer->has_parts = false;
	writer->engine = NULL;
	return 0;
}

/*
 * Readers keep the store until they are done. No job of it touches the writer's state again.
 */
static int store_close(struct replica *replica, struct cell_call *call)
{
	cell_cleanup(job_freep) struct job *job = NULL;
	int r;

	if (!replica->copy)
		return 0;
	lead_end(replica);
	r = job_new(&job, call, run_idle, NULL, NULL, 0);
	if (r < 0)
		return r;
	job->is_raw = job->is_solo = true;
	r = job_wait(&job, replica->copy->group, call);
	if (r < 0)
		return r;
	replica->fresh_ns = 0;
	follower_forget(&replica->follower);
	audit_unpin(replica);
	keys_reset(replica);
	database_retire(cell_steal(&replica->copy));
	return 0;
}

static int copy_set_aside(struct replica *replica, struct cell_call *call)
{
	char path[PATH_BYTES];
	int r = store_close(replica, call);

	(void)snprintf(path, sizeof path, "%s/aside", replica->context->dir);
	if (r == 0)
		r = folder_create(path, cell_error_slot(call));
	(void)snprintf(path, sizeof path, "%s/aside/%s.%" PRIu64, replica->context->dir,
		       replica->name, clock_ms(CLOCK_REALTIME));
	if (r == 0)
		r = path_rename(replica->dir, path, cell_error_slot(call));
	if (r == 0)
		cell_log(CELL_LOG_WARN, "raft", "copy_set_aside", "database=%s folder=\"%s\"",
			 replica->name, path);
	return r;
}

int copy_discard(struct replica *replica, struct cell_call *call)
{
	char path[PATH_BYTES];
	int r = 0;

	/* A damaged copy is not open. */
	if (replica->copy)
		r = path_write(path_of(replica, REPLICA_DIVERGED, path), "", 0,
			       cell_error_slot(call));
	return r ?: copy_set_aside(replica, call);
}

enum { LOG_OTHER = 1, LOG_NONE };

static const char *log_text(const struct logs_log *log, char out[static 64])
{
	(void)snprintf(out, 64, "cell-copy 1\nlog %" PRIu64 " %016" PRIx64 "\n", log->log,
		       log->incarnation);
	return out;
}

/* 0 if the folder has a copy that follows LOG. */
static int log_check(const struct replica *replica, struct cell_call *call,
		     const struct logs_log *log)
{
	char path[PATH_BYTES], wanted[64], *text;
	size_t len;
	int r = path_read(path_of(replica, "log", path), 4096, cell_arena(call), &text, &len,
			  cell_error_slot(call));

	if (r == -ENOENT)
		return path_exists(store_path(replica, 1, path)) ? LOG_OTHER : LOG_NONE;
	return r == 0 && strcmp(text, log_text(log, wanted)) != 0 ? LOG_OTHER : r;
}

static int log_write(const struct replica *replica, const struct logs_log *log,
		     struct cell_error *err)
{
	char path[PATH_BYTES], text[64];
	int r = path_write(path_of(replica, "log", path), text, strlen(log_text(log, text)),
			   err);

	if (r == 0 && folder_flush_above(replica->dir) < 0)
		r = path_fail(err, -EIO, "sync", replica->dir);
	return r;
}

int copy_open(struct replica *replica, struct cell_call *call, const struct logs_log *log)
{
	int r = log_check(replica, call, log);

	if (r == LOG_OTHER)
		r = copy_set_aside(replica, call) ?: LOG_NONE;
	/* A look at the folder may have opened an empty store. */
	if (r == LOG_NONE)
		r = store_close(replica, call)
			    ?: log_write(replica, log, cell_error_slot(call));
	if (r < 0 || replica->copy)
		return r;
	return store_open(replica, call);
}

void copy_peek(struct replica *replica, struct cell_call *call)
{
	const struct cell_error why = *cell_error(call);

	if (!replica->copy && path_exists(replica->dir))
		(void)store_open(replica, call);
	*cell_error_slot(call) = why;
}

int copy_install(struct replica *replica, struct cell_call *call)
{
	char from[PATH_BYTES], to[PATH_BYTES];
	int r = store_close(replica, call);

	if (r == 0)
		r = path_rename(path_of(replica, "incoming", from),
				store_path(replica, replica->generation + 1, to),
				cell_error_slot(call));
	if (r == 0)
		audit_acquit(replica);
	if (r < 0)
		return r;
	return store_open(replica, call);
}

static int home_note(const struct replica *replica, struct cell_call *call)
{
	char path[PATH_BYTES];
	int r;

	if (!replica->home)
		return 0;
	(void)snprintf(path, sizeof path, "%s/" HOME_HELD_PREFIX "%s", replica->context->dir,
		       replica->home);
	r = path_put(path, "", 0, 0600, PUT_SYNC_NAME);
	if (r < 0)
		return path_fail(cell_error_slot(call), r, "write", path);
	return 0;
}

int copy_leave(struct replica *replica, struct cell_call *call)
{
	char path[PATH_BYTES];
	struct logs_log log;
	int r;

	if (!path_exists(replica->dir))
		return 0;
	r = home_note(replica, call) ?: logs_open(call, &replica->follower.name, &log);
	if (r == 0)
		r = log_check(replica, call, &log);
	/* Outside the cluster, or after a recovery, it may have rows that all others lack. */
	if (r > 0 || r == CELL_FAILED_PRECONDITION)
		return copy_set_aside(replica, call);
	if (r == 0)
		r = store_close(replica, call);
	if (r < 0)
		return r;
	/* Half a copy must not be taken for a whole one. */
	(void)snprintf(path, sizeof path, "%s/removed.%s", replica->context->dir,
		       replica->name);
	remove_soon(call, path);
	r = path_rename(replica->dir, path, cell_error_slot(call));
	remove_soon(call, path);
	return r;
}

int serve_position(struct database *db, struct cell_call *call, const struct request *request)
{
	struct replica_fork *fork = cell_arena_alloc(cell_arena(call), sizeof *fork);
	struct cell_error *err = cell_error_slot(call);
	struct replica_head *out = request->out;
	struct position position;
	const struct view *view;
	int r;

	if (!fork)
		return no_memory(err, "a head");
	r = reader_view(db->reader, &view, err);
	if (r == 0)
		r = position_read(view->txn, &position, err);
	if (r == 0)
		r = fork_read(view->txn, fork, err);
	if (r == 0)
		*out = (struct replica_head){ .origin = position.origin,
					      .index = position.index,
					      .fork = fork };
	return r;
}
