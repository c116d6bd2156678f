/*
 * A running cell sends the files of its stores. They take the same place in the backup as
 * those of a drained cell, so a restore sees no difference.
 *
 * The backup of one node also has its copy of what is replicated. That copy may lack what the
 * leader has acknowledged, and what an outbox has deleted since. So it catches up first.
 */
#include "backup.h"

#include "kv.cell.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define OFFER_MS    30000
#define CATCH_UP_MS 10000
#define AGAIN_MS    200

/* The snapshot of FOLDER's cell, if that has stores to save; else NULL. */
static struct snapshot *snapshot_find(struct saving *saving,
				      const struct state_folder *folder)
{
	if (!folder->facts || folder->is_unused ||
	    save_is_without(saving, folder->facts->name))
		return NULL;
	for (size_t i = 0; i < saving->n_snapshots; i++) {
		const struct backup_hooks *hooks = saving->snapshots[i].hooks;

		if (hooks->stores && strcmp(hooks->cell, folder->facts->name) == 0)
			return &saving->snapshots[i];
	}
	return NULL;
}

/* The member of the store NAME of FOLDER. */
static const char *member_of(struct saving *saving, const struct state_folder *folder,
			     const char *name)
{
	return command_text(saving->command, "state/%s/%s", folder->name, name);
}

static bool is_replicated(const struct state_folder *folder, const char *member)
{
	const char *path = text_after(member, "state/");

	return treatment_of_file(folder->facts, path).flags & TREAT_REPLICATED;
}

/* Nobody writes to the log of a cell that is disabled on the cluster's only member. */
static bool log_rests(struct saving *saving, const char *cell)
{
	struct cell_call *call = cell_within_ms(command_call(saving->command), OFFER_MS);
	const char *mark = command_text(saving->command, "%s/" DISABLED_FOLDER "/%s",
					saving->node.statedir, cell);
	struct kv_cluster_status status;

	return path_exists(mark) &&
	       kv_cluster_status(call, &(struct kv_status_request){ 0 }, &status) == 0 &&
	       status.n_members <= 1;
}

/* The member of FOLDER's copy, if the backup saves one that may lag; else NULL. */
static const char *copy_find(struct saving *saving, const struct state_folder *folder,
			     const struct backup_hooks *hooks)
{
	if (saving->part)
		return NULL;
	for (const char *const *name = hooks->stores; *name; name++) {
		const char *member = member_of(saving, folder, *name);

		if (is_replicated(folder, member) &&
		    path_exists(command_text(saving->command, "%s/%s/%s",
					     saving->node.statedir, folder->name, *name)))
			return log_rests(saving, hooks->cell) ? NULL : member;
	}
	return NULL;
}

/* A snapshot begins when the copy is up to date. Older releases take such a snapshot, too. */
static int snapshot_try(const struct backup_hooks *hooks, struct cell_call *call)
{
	struct cell_stream *stream =
		hooks->snapshot_open(call, (struct backup_scope){ .has_replicated = true });
	const bool has_begun = cell_stream_recv(stream);
	const int r = cell_stream_end(stream, NULL);

	return has_begun ? 0 : r;
}

static void copy_catch_up(struct saving *saving, const struct snapshot *snapshot)
{
	struct cell_call *call = command_call(saving->command);
	struct cell_call *brief = cell_within_ms(call, CATCH_UP_MS);
	const struct backup_hooks *hooks = snapshot->hooks;
	int r;

	if (!snapshot->copy)
		return;
	r = snapshot_try(hooks, brief);
	/* The cluster may be electing a leader. */
	while (r == CELL_UNAVAILABLE &&
	       cell_call_left_ns(brief) > 2 * AGAIN_MS * UINT64_C(1000000) &&
	       cell_sleep_ms(call, AGAIN_MS) == 0)
		r = snapshot_try(hooks, brief);
	/* Without a cluster, as after a restore, the copy is all there is. */
	if (r == 0 || (r == CELL_FAILED_PRECONDITION && node_runs(call, hooks->cell)))
		return;
	save_gap_note(saving, snapshot->copy,
		      command_text(saving->command, "the newest replicated data of %s",
				   hooks->cell),
		      command_text(saving->command,
				   "back up again when `cell health %s` passes (%s)",
				   hooks->cell, cell_error(call)->text));
}

void stores_catch_up_drained(struct saving *saving)
{
	for (size_t i = 0; i < saving->n_snapshots; i++)
		if (!saving->snapshots[i].stores)
			copy_catch_up(saving, &saving->snapshots[i]);
}

struct snapshot *stores_offer(struct saving *saving, const struct state_folder *folder)
{
	struct command *command = saving->command;
	struct cell_call *call = command_call(command);
	struct snapshot *snapshot = snapshot_find(saving, folder);
	struct cell_stream *stream;

	if (!snapshot)
		return NULL;
	snapshot->copy = copy_find(saving, folder, snapshot->hooks);
	/* Only the cell can bring its copy up to date, so then the call may start it. */
	if (!snapshot->copy && !node_runs(call, folder->facts->name))
		return NULL;
	/* A cell of an older release refuses. */
	stream = snapshot->hooks->store_open(cell_within_ms(call, OFFER_MS), "");
	(void)cell_stream_recv(stream);
	if (cell_stream_end(stream, NULL) < 0)
		return NULL;
	snapshot->n_stores = strings_count(snapshot->hooks->stores);
	snapshot->stores =
		command_alloc(command, snapshot->n_stores * sizeof *snapshot->stores);
	for (size_t i = 0; i < snapshot->n_stores; i++) {
		const char *member = member_of(saving, folder, snapshot->hooks->stores[i]);

		if (!saving->part || !is_replicated(folder, member))
			snapshot->stores[i].member = member;
	}
	return snapshot;
}

int stores_begin(struct saving *saving, struct snapshot *snapshot)
{
	struct cell_call *call =
		cell_within_ms(command_call(saving->command), BACKUP_LONG_MS);

	if (snapshot->stores)
		copy_catch_up(saving, snapshot);
	for (size_t i = 0; i < snapshot->n_stores; i++) {
		struct store_copy *store = &snapshot->stores[i];
		int r;

		if (!store->member)
			continue;
		store->stream = snapshot->hooks->store_open(call, snapshot->hooks->stores[i]);
		store->item = cell_stream_recv(store->stream);
		if (store->item)
			continue;
		r = cell_stream_end(cell_steal(&store->stream), NULL);
		if (r != CELL_NOT_FOUND)
			return r ?: CELL_DATA_LOSS;
		store->member = NULL;
	}
	return 0;
}

bool stores_have(const struct snapshot *snapshot, const char *member)
{
	for (size_t i = 0; snapshot && i < snapshot->n_stores; i++)
		if (snapshot->stores[i].member &&
		    strcmp(snapshot->stores[i].member, member) == 0)
			return true;
	return false;
}

static int store_receive(struct saving *saving, const struct backup_hooks *hooks,
			 struct store_copy *store, int fd)
{
	struct cell_error *err = &saving->command->error;

	for (; store->item; store->item = cell_stream_recv(store->stream)) {
		const struct cell_bytes bytes = hooks->store_bytes(store->item);
		int r = fd_write_all(fd, bytes.at, bytes.len);

		if (r < 0)
			return path_fail(err, r, "write in", saving->folder);
		r = saving->bar.watcher.on_bytes(&saving->bar.watcher, bytes.len, err);
		if (r < 0)
			return r;
	}
	return cell_stream_end(cell_steal(&store->stream), NULL);
}

static int store_save(struct saving *saving, const struct backup_hooks *hooks,
		      struct store_copy *store, uint64_t *bytes)
{
	struct command *command = saving->command;
	const struct stat folder = { .st_mode = S_IFDIR | 0700 };
	cell_cleanup(fd_close) int fd = spool_open(command, saving->folder);
	int r;

	if (fd < 0)
		return fd;
	bar_step(&saving->bar, "reading", store->member, 0);
	r = store_receive(saving, hooks, store, fd)
		    ?: tar_add(&saving->tar, store->member, &folder, -1, NULL,
			       &command->error);
	if (r < 0)
		return r;
	return save_fd(saving, command_text(command, "%s/data.mdb", store->member), fd,
		       bytes);
}

int stores_save(struct saving *saving, struct snapshot *snapshot, uint64_t *bytes)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < snapshot->n_stores; i++)
		if (snapshot->stores[i].member)
			r = store_save(saving, snapshot->hooks, &snapshot->stores[i], bytes);
	return r;
}
