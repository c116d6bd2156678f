/* cell db backup: what celldb sends goes to a file, and the keys to another one. */
#include "cmd.h"

#include "core.cell.h"
#include "locator.cell.h"

#include <cell/cell.h>
#include <cell/internal/backup_file.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_warning.h>
#include <cell/internal/facts.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <string.h>

static int receive(struct command *command, struct backup_file *data,
		   struct backup_file *keys)
{
	struct cell_call *call = db_call(command, true);
	struct cell_stream *stream = keys->path ? celldb_admin_backup_with_keys(call).stream
						: celldb_admin_backup(call).stream;
	const struct celldb_chunk *chunk;
	int r = 0, end;

	while (r == 0 && (chunk = cell_stream_recv(stream))) {
		r = backup_file_write(data, command, chunk->data, chunk->n_data);
		if (r == 0)
			r = backup_file_write(keys, command, chunk->keys, chunk->n_keys);
	}
	end = cell_stream_end(stream, NULL);
	return r ? r : end;
}

/* Whoever has only the copy cannot read encrypted columns. */
static void note_key(struct command *command)
{
	struct celldb_table_list list;
	bool has_any = false;

	if (celldb_admin_list_tables(db_call(command, false),
				     &(struct celldb_tables_query){ .store = "" }, &list) < 0)
		return;
	for (size_t i = 0; i < list.n_tables; i++)
		has_any = has_any || list.tables[i].encrypted;
	if (has_any)
		command_warn_always(command,
				    "encrypted columns need the cell's key file, too: "
				    "it is not in the copy; --keys FILE saves it");
}

/* Their keys are in another cell, which marks its folder once it has one. */
static void note_personal(struct command *command)
{
	struct core_node_status node;

	if (core_status(command_call(command), &node) == 0 &&
	    path_exists(command_text(command,
				     "%s/security" SHIPPED_STATE_SUFFIX
				     "/" CELL_DEPLOYED_FILE,
				     node.statedir)))
		command_warn_always(command,
				    "personal data needs its keys, too: they are not in the "
				    "copy; `cell security backup FILE` saves them");
}

static void note_homes(struct command *command)
{
	struct locator_homes all;
	int r = locator_note_backup(db_call(command, false),
				    &(struct locator_homes_request){ 0 }, &all);

	if (r < 0 && r != CELL_UNIMPLEMENTED)
		command_warn_always(command, "the copy may lack rows of other regions: %s",
				    cell_error(command_call(command))->text);
	if (r < 0)
		return;
	for (size_t i = 0; i < all.n_homes; i++)
		if (!all.homes[i].is_here)
			command_warn_always(
				command,
				"the rows whose home is '%s' are not in the copy; run this on a node there, too",
				all.homes[i].region);
}

int db_backup(struct command *command, const struct options *options)
{
	const char *path = command_arg(command, 0);
	struct backup_file data = { 0 }, keys = { 0 };
	char size[OUT_NUMBER_SIZE];
	int r;

	if (options->keys && strcmp(options->keys, path) == 0)
		return command_fail(
			command, CELL_INVALID_ARGUMENT,
			"the keys need a file of their own: give --keys another name");
	r = backup_file_open(&data, command, path, options->force);
	if (r == 0 && options->keys)
		r = backup_file_open(&keys, command, options->keys, options->force);
	if (r == 0)
		r = receive(command, &data, &keys);
	r = backup_file_close(&data, command, backup_file_close(&keys, command, r));
	if (r < 0)
		return r;
	if (!keys.path)
		note_key(command);
	note_personal(command);
	note_homes(command);
	if (!data.temporary || (keys.path && !keys.temporary))
		return 0;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:I}", "file", path, "bytes",
						       (json_int_t)data.bytes));
	command_note(command, "%s in '%s'", out_bytes(size, data.bytes), path);
	return 0;
}
