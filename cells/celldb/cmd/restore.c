/*
 * cell db restore: a backup becomes the state of a cell that has none. The database does not
 * run meanwhile, so this is done on its folder: all is built in a folder within it, checked,
 * and then moved up.
 */
#include "restore.h"

#include "core.cell.h"
#include "../gossip/restored.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/table/mode.h>
#include <cell/internal/text.h>
#include <cell/store.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPY_BYTES (1024 * 1024)

/* The end of the advice to move the state away, for one who has forgotten --only. */
#define OR_ONLY "; for a cluster's tables, keep it and give --only raft --only sharded"

static int fail(const struct restoring *r, const char *what, const char *path)
{
	return command_fail(r->command, -errno, "%s '%s': %s", what, path, strerror(errno));
}

/* ---- where
 * ------------------------------------------------------------------------------------ */

static int refuse_running(const struct restoring *r, struct cell_call *call)
{
	struct core_instance_page page;

	if (core_list_instances(call, &(struct core_list_request){ .cell = "celldb" },
				&page) < 0 ||
	    page.n_instances == 0)
		return 0;
	return command_fail(r->command, CELL_FAILED_PRECONDITION,
			    "celldb is running: stop it first (cell disable celldb)%s",
			    r->options->only.n ? "" : ", and move its state away" OR_ONLY);
}

static bool is_disabled(struct cell_call *call)
{
	const struct core_list_request request = { .cell = "celldb" };
	struct core_cell_page page;

	return core_list_cells(call, &request, &page) == 0 && page.n_cells &&
	       page.cells->disabled;
}

/* Of the node if it is up; else $CELL_STATEDIR must say it. */
static int folder_find(struct restoring *r, const char *into)
{
	struct cell_call *call = command_call(r->command);
	const char *statedir = getenv("CELL_STATEDIR");
	struct core_node_status status;
	int err = 0;

	if (core_status(call, &status) == 0) {
		statedir = status.statedir;
		if (!into)
			err = refuse_running(r, call);
	}
	if (err < 0)
		return err;
	if (!into && (!statedir || !*statedir))
		return command_fail(r->command, CELL_FAILED_PRECONDITION,
				    "no node is running, so the state folder is unknown: "
				    "give --into DIR, or CELL_STATEDIR");
	r->statedir = statedir;
	if (snprintf(r->folder, sizeof r->folder, "%s%s", into ? into : statedir,
		     into ? "" : "/celldb") >= (int)sizeof r->folder)
		return command_fail(r->command, -ENAMETOOLONG,
				    "the name of the folder is too long");
	return 0;
}

static int modes_read(struct restoring *r, const struct opts_list *only)
{
	r->modes = only->n ? 0 : ~0u;
	for (size_t i = 0; i < only->n; i++) {
		int mode = table_mode_by_name(only->items[i]);

		if (mode < 0)
			return command_fail(
				r->command, CELL_INVALID_ARGUMENT,
				"--only takes local, raft, sharded or gossip, not '%s'",
				only->items[i]);
		r->modes |= 1u << mode;
	}
	return 0;
}

const char *restore_path(const struct restoring *r, const char *folder, const char *name)
{
	const char *path = cell_arena_printf(cell_arena(command_call(r->command)), "%s/%s",
					     folder, name);

	if (!path)
		abort();
	return path;
}

static int refuse_present(const struct restoring *r, const char *name, const char *more)
{
	if (path_exists(restore_path(r, r->folder, name)))
		return command_fail(r->command, CELL_ALREADY_EXISTS,
				    "'%s' has a database already: move its %s away first%s",
				    r->folder, name, more);
	return 0;
}

static int folder_check(const struct restoring *r)
{
	/* What is left of a journal would be carried out on top of the backup. */
	static const char *const names[] = { DATA, "journal.0", "journal.1" };
	int err = 0;

	for (size_t i = 0; err == 0 && i < sizeof names / sizeof *names; i++)
		if (r->modes & 1u << TABLE_LOCAL)
			err = refuse_present(r, names[i], r->options->only.n ? "" : OR_ONLY);
	if (err == 0 && mkdir(r->folder, 0700) < 0 && errno != EEXIST)
		return fail(r, "making", r->folder);
	return err;
}

/* ---- the copy
 * ----------------------------------------------------------------------------------- */

static int copy_fd(const struct restoring *r, int from, int to)
{
	uint8_t *bytes = malloc(COPY_BYTES);
	ssize_t n = 0;
	int err = bytes ? 0 : command_fail(r->command, -ENOMEM, "no memory to copy");

	while (err == 0 && (n = read(from, bytes, COPY_BYTES)) != 0) {
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			err = fail(r, "reading", r->from);
			break;
		}
		err = fd_write_all(to, bytes, (size_t)n);
		if (err < 0)
			err = command_fail(r->command, err, "writing into '%s': %s",
					   r->temporary, strerror(-err));
	}
	if (err == 0 && fsync(to) < 0)
		err = fail(r, "writing into", r->temporary);
	free(bytes);
	return err;
}

/* A backup of local tables is a store. Its first N_HEAD bytes were read already. */
static int store_take(struct restoring *r, int from, const char *head, size_t n_head)
{
	const char *name = restore_path(r, r->temporary, DATA);
	cell_cleanup(fd_close) int to =
		open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int err;

	if (to < 0 || fd_write_all(to, head, n_head) < 0)
		err = fail(r, "making", name);
	else
		err = copy_fd(r, from, to);
	if (err == 0)
		err = cell_store_verify(r->temporary, &r->entries, &r->command->error);
	if (err == CELL_DATA_LOSS)
		return command_fail(r->command, err, "'%s' is not a backup, or is damaged",
				    r->from);
	r->has = r->modes & 1u << TABLE_LOCAL;
	return err;
}

static int file_take(struct restoring *r, const char *path, bool is_keys)
{
	cell_cleanup(fd_close) int fd =
		strcmp(path, "-") == 0 ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC);
	char head[ARCHIVE_MAGIC_LEN];
	ssize_t n;

	r->from = strcmp(path, "-") == 0 ? "stdin" : path;
	if (fd < 0)
		return command_fail(r->command, errno == ENOENT ? CELL_NOT_FOUND : -errno,
				    "opening '%s': %s", path, strerror(errno));
	n = fd_read_all(fd, head, sizeof head);
	if (n < 0)
		return fail(r, "reading", r->from);
	if ((size_t)n == sizeof head && memcmp(head, ARCHIVE_MAGIC, sizeof head) == 0)
		return restore_unpack(r, fd, is_keys);
	if (is_keys)
		return command_fail(r->command, CELL_INVALID_ARGUMENT,
				    "'%s' was not written by `cell db backup --keys`",
				    r->from);
	return store_take(r, fd, head, (size_t)n);
}

/* ---- into place ---- */

/* A folder that stayed, for its keys, may be another user's, whom the cell runs as. */
static int give_away(void *userdata, const char *path, const struct stat *)
{
	const struct restoring *r = userdata;
	struct stat folder;

	if (stat(r->folder, &folder) < 0)
		return fail(r, "looking at", r->folder);
	if (folder.st_uid == geteuid() || lchown(path, folder.st_uid, folder.st_gid) == 0)
		return 0;
	return fail(r, "setting the owner of", path);
}

static bool is_file(const char *name)
{
	return strcmp(name, DATA) == 0 || strcmp(name, "keys") == 0;
}

/* What was built, as paths within both folders. The local store comes last. */
static int built_list(const struct restoring *r, const char ***ret_names, size_t *ret_n)
{
	struct cell_arena *arena = cell_arena(command_call(r->command));
	static const char *const others[] = { "gossip", "keys", DATA };
	const char **alone, **names;
	size_t n;
	int err = folder_list(restore_path(r, r->temporary, "alone"), "*", arena, &alone, &n,
			      &r->command->error);

	if (err < 0)
		return err;
	names = cell_arena_calloc(arena, n + sizeof others / sizeof *others, sizeof *names);
	if (!names)
		return command_fail(r->command, -ENOMEM, "no memory for names");
	*ret_names = names;
	*ret_n = 0;
	for (size_t i = 0; i < n + sizeof others / sizeof *others; i++) {
		const char *name = i < n ? restore_path(r, "alone", alone[i]) : others[i - n];
		const char *path = restore_path(r, r->temporary, name);

		/* The file of keys may name a database that the backup lacks. */
		if (path_exists(is_file(name) ? path : restore_path(r, path, DATA)))
			names[(*ret_n)++] = name;
	}
	return 0;
}

/* Unless somebody made a database there meanwhile. */
static int move_one(const struct restoring *r, const char *name)
{
	const char *from = restore_path(r, r->temporary, name);
	const char *to = restore_path(r, r->folder, name);

	if ((is_file(name) ? link(from, to) : rename(from, to)) < 0) {
		if (errno == EEXIST || errno == ENOTEMPTY)
			return command_fail(r->command, CELL_ALREADY_EXISTS,
					    "'%s' got a database during the restore",
					    r->folder);
		return fail(r, "moving the copy to", to);
	}
	if (folder_flush_above(to) < 0)
		return fail(r, "syncing the folder of", to);
	return 0;
}

static int move(struct restoring *r)
{
	const char *alone = restore_path(r, r->folder, "alone"), **names = NULL;
	size_t n = 0;
	int err = built_list(r, &names, &n);

	/* Shards of two times, or of two counts, must not mix. */
	if (err == 0 && r->has & 1u << TABLE_SHARDED)
		err = refuse_present(r, "alone/shard-0", "");
	for (size_t i = 0; err == 0 && i < n; i++)
		err = refuse_present(r, names[i], "");
	if (err == 0)
		err = path_walk(r->temporary, give_away, r);
	if (err == 0 && n && starts_with(names[0], "alone/"))
		err = folder_create(alone, &r->command->error) ?: give_away(r, alone, NULL);
	for (size_t i = 0; err == 0 && i < n; i++)
		err = move_one(r, names[i]);
	if (err == 0 && folder_flush(r->folder) < 0)
		return fail(r, "syncing", r->folder);
	return err;
}

/* A node that is restored as a whole must not undo what the others have deleted since. */
static bool undoes_deletes(const struct restoring *r)
{
	return r->options->only.n && r->has & 1u << TABLE_GOSSIP;
}

static int gossip_mark(const struct restoring *r)
{
	const char *path = restore_path(r, r->temporary, "gossip/" RESTORED_FILE);
	int err = path_put(path, "", 0, 0600, PUT_SYNC | PUT_SYNC_NAME);

	if (err < 0)
		return path_fail(&r->command->error, err, "write", path);
	return 0;
}

/* The file does not say when it was written, so all tokens must end. */
static int tokens_end(const struct restoring *r)
{
	return restored_end_tokens(r->statedir, 0, &r->command->error);
}

static int restore(struct restoring *r, const char *path, const struct options *options)
{
	int err = 0;

	(void)snprintf(r->temporary, sizeof r->temporary, "%s/restore.XXXXXX", r->folder);
	if (!mkdtemp(r->temporary))
		return fail(r, "making a folder in", r->folder);
	if (options->keys)
		err = file_take(r, options->keys, true);
	if (err == 0)
		err = file_take(r, path, false);
	if (err == 0 && !r->has)
		err = command_fail(r->command, CELL_NOT_FOUND,
				   "'%s' has no database of that mode: leave out --only",
				   r->from);
	if (err == 0 && undoes_deletes(r))
		err = gossip_mark(r);
	if (err == 0)
		err = move(r);
	if (err == 0 && !options->into)
		err = tokens_end(r) ?: restored_notify(r->statedir, &r->command->error);
	(void)path_remove(r->temporary, NULL);
	return err;
}

/* Only `cell restore` has such a file. Its folder is not in use yet, so we write there. */
static int changes_take(struct restoring *r, const char *path)
{
	int err;

	r->modes = 1u << TABLE_RAFT | 1u << TABLE_SHARDED;
	(void)snprintf(r->temporary, sizeof r->temporary, "%s", r->folder);
	err = restore_changes(r, path);
	if (err < 0 || !r->options->keys)
		return err;
	return file_take(r, r->options->keys, true);
}

static int restore_all(struct restoring *r)
{
	int err = modes_read(r, &r->options->only);

	if (err == 0)
		err = folder_find(r, r->options->into);
	if (err == 0)
		err = folder_check(r);
	return err ?: restore(r, command_arg(r->command, 0), r->options);
}

int restore_quietly(struct command *command, const struct options *options)
{
	return restore_all(&(struct restoring){ .command = command, .options = options });
}

int db_restore(struct command *command, const struct options *options)
{
	struct restoring r = { .command = command, .options = options };
	int err;

	if (options->into && restore_is_of_changes(command_arg(command, 0)))
		return folder_find(&r, options->into)
			       ?: changes_take(&r, command_arg(command, 0));
	if (options->region)
		return restore_region(command, options);
	err = restore_all(&r);
	if (err < 0)
		return err;
	if (command->is_json)
		return command_json(command, json_pack("{s:s, s:I}", "folder", r.folder,
						       "entries", (json_int_t)r.entries));
	if (restored_issuer_has(r.statedir, CELL_DEPLOYED_FILE))
		command_note(command, RESTORED_LOGINS_NOTE);
	command_note(command, "%" PRIu64 " entries in '%s'; start the cell: cell %s celldb",
		     r.entries, r.folder,
		     is_disabled(command_call(command)) ? "enable" : "run");
	if (r.has & (1u << TABLE_RAFT | 1u << TABLE_SHARDED))
		command_note(command,
			     "in a cluster, celldb then moves the raft and sharded rows "
			     "to all copies; `cell health` says if it cannot");
	if (undoes_deletes(&r))
		command_note(command,
			     "gossip rows that were deleted since the backup then return on "
			     "all nodes; other changes since then stay");
	else if (r.has & 1u << TABLE_GOSSIP)
		command_note(
			command,
			"in a mesh, gossip rows that were deleted since the backup are "
			"deleted again; to get them back, move '%s/gossip' away, and restore "
			"with --only gossip",
			r.folder);
	return 0;
}
