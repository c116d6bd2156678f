/* A snapshot is what a running cell sends through its hooks. It becomes a member of the file.
 */
#include "mesh.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>

void snapshots_init(struct saving *saving)
{
	size_t n = 0;

	hooks_each(hooks)
		n++;
	saving->snapshots = command_alloc(saving->command, n * sizeof *saving->snapshots);
	hooks_each(hooks)
		saving->snapshots[saving->n_snapshots++].hooks = hooks;
}

bool snapshot_is_due(struct saving *saving, const struct snapshot *snapshot)
{
	const struct backup_hooks *hooks = snapshot->hooks;
	struct command *command = saving->command;

	if (save_is_without(saving, hooks->cell))
		return false;
	if (saving->after && !saving->part->is_main)
		return false;
	if (hooks->kind == BACKUP_TOPICS && !(saving->part && saving->part->is_main))
		return false;
	if (!hooks->has_database)
		return true;
	return hooks->has_database(command,
				   hooks_folder(hooks, command, saving->node.statedir));
}

static bool has_cursor(const struct saving *saving)
{
	return saving->tells_cursor && saving->part->is_main;
}

static struct cell_stream *changes_open(struct saving *saving,
					const struct backup_hooks *hooks,
					struct cell_call *call)
{
	const struct cell_bytes cursor = cursor_of_cell(saving, hooks->cell);

	return hooks->changes_open(call, saving->after ? &cursor : NULL);
}

int snapshot_begin(struct saving *saving, struct snapshot *snapshot)
{
	struct cell_call *call =
		cell_within_ms(command_call(saving->command), BACKUP_LONG_MS);
	const struct backup_scope scope = { .has_replicated = save_has_replicated(saving),
					    .has_keys = !saving->options->no_keys };

	snapshot->has_begun = true;
	if (has_cursor(saving))
		snapshot->stream = changes_open(saving, snapshot->hooks, call);
	else
		snapshot->stream = snapshot->hooks->snapshot_open(call, scope);
	snapshot->item = cell_stream_recv(snapshot->stream);
	if (snapshot->item)
		return 0;
	return cell_stream_end(cell_steal(&snapshot->stream), NULL);
}

/* KEYS is -1 if they are left out. */
static int item_write(struct saving *saving, const struct snapshot *snapshot, int data,
		      int keys)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct cell_error *err = &saving->command->error;
	struct backup_piece piece;
	int r;

	if (has_cursor(saving))
		r = snapshot->hooks->changes_encode(snapshot->item, &arena, &piece, err);
	else
		r = snapshot->hooks->snapshot_encode(snapshot->item, &arena, &piece, err);
	if (r < 0)
		return r;
	cursor_note(saving, snapshot->hooks->cell, &piece);
	r = fd_write_all(data, piece.data.at, piece.data.len);
	if (r == 0 && keys >= 0)
		r = fd_write_all(keys, piece.keys.at, piece.keys.len);
	if (r < 0)
		return path_fail(err, r, "write in", saving->folder);
	return saving->bar.watcher.on_bytes(&saving->bar.watcher, piece.data.len, err);
}

static int items_receive(struct saving *saving, struct snapshot *snapshot, int data, int keys)
{
	int r = 0, end;

	if (!snapshot->has_begun)
		r = snapshot_begin(saving, snapshot);
	if (!snapshot->stream)
		return r;
	while (snapshot->item) {
		r = item_write(saving, snapshot, data, keys);
		if (r < 0)
			break;
		snapshot->item = cell_stream_recv(snapshot->stream);
	}
	end = cell_stream_end(cell_steal(&snapshot->stream), NULL);
	return r < 0 ? r : end;
}

/* A snapshot has no rows of other regions. */
static int homes_note(struct saving *saving, const struct backup_hooks *hooks)
{
	const struct backup_home *homes;
	size_t n = 0;
	int r = hooks->homes_list(saving->command, &homes, &n);

	for (size_t i = 0; r == 0 && i < n; i++) {
		const char *region = homes[i].region;

		if (homes[i].is_here)
			(void)json_object_set_new(saving->contents, "home",
						  json_string(region));
		else
			save_leave_out(
				saving,
				command_text(saving->command, LEFT_OUT_REGION "%s", region),
				"the rows whose home it is; run `cell backup` on a node there");
	}
	return r;
}

int snapshot_save(struct saving *saving, struct snapshot *snapshot, uint64_t *bytes)
{
	const struct backup_hooks *hooks = snapshot->hooks;
	cell_cleanup(fd_close) int data = spool_open(saving->command, saving->folder);
	cell_cleanup(fd_close) int keys = -1;
	int r;

	if (data < 0)
		return data;
	if (hooks->keys_member && saving->options->no_keys) {
		save_leave_out(saving, hooks->keys_member, "the keys of encrypted columns");
	} else if (hooks->keys_member) {
		keys = spool_open(saving->command, saving->folder);
		if (keys < 0)
			return keys;
	}
	bar_step(&saving->bar, "reading", hooks->cell, 0);
	r = items_receive(saving, snapshot, data, keys);
	if (r == 0 && hooks->homes_list && save_has_replicated(saving))
		r = homes_note(saving, hooks);
	if (r < 0)
		return r;
	r = save_fd(saving,
		    command_text(saving->command, "%s%s", hooks->member,
				 saving->after ? CHANGES_MEMBER_END : ""),
		    data, bytes);
	if (r < 0 || keys < 0)
		return r;
	return save_fd(saving, hooks->keys_member, keys, bytes);
}
