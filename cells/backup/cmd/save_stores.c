/*
 * A running cell sends the files of its stores. They take the same place in the backup as
 * those of a drained cell, so a restore sees no difference.
 */
#include "backup.h"

#include <cell/cell.h>
#include <cell/internal/command_node.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/text.h>

#define OFFER_MS 30000

struct snapshot *stores_offer(struct saving *saving, const struct state_folder *folder)
{
	struct command *command = saving->command;
	struct cell_call *call = command_call(command);
	struct snapshot *snapshot = NULL;
	struct cell_stream *stream;

	for (size_t i = 0; folder->facts && i < saving->n_snapshots; i++)
		if (strcmp(saving->snapshots[i].hooks->cell, folder->facts->name) == 0)
			snapshot = &saving->snapshots[i];
	if (!snapshot || !snapshot->hooks->stores || folder->is_unused ||
	    save_is_without(saving, folder->facts->name) ||
	    !node_runs(call, folder->facts->name))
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
		const char *path = command_text(command, "%s/%s", folder->name,
						snapshot->hooks->stores[i]);

		if (!saving->part ||
		    !(treatment_of_file(folder->facts, path).flags & TREAT_REPLICATED))
			snapshot->stores[i].member = command_text(command, "state/%s", path);
	}
	return snapshot;
}

int stores_begin(struct saving *saving, struct snapshot *snapshot)
{
	struct cell_call *call =
		cell_within_ms(command_call(saving->command), BACKUP_LONG_MS);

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
