/* cell sqlite: the files that keep the tables of sqlite::. See cell-sqlite(1). */
#include "layout.h"

#include <cell/cell.h>
#include <cell/internal/command_arena.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/driver/command.h>
#include <cell/internal/path.h>
#include <cell/internal/show.h>
#include <cell/internal/fd.h>
#include <cell/internal/table/sqlite_decimal.h>
#include <errno.h>
#include <fcntl.h>
#include <sqlite.cell.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

#define LOCK_WAIT_MS 10000
#define STORE_HELP   "a program's name, or that of a shared store"

struct options {
	bool force;
};

static const struct opts_command status_verb = {
	.name = "status",
	.summary = "list the tables",
};
static const struct opts_command path_verb = {
	.name = "path",
	.summary = "print the path of a store's file, or of all files",
	.arguments =
		(const struct opts_argument[]){
			{ "STORE", .help = STORE_HELP, .is_optional = true },
			{ 0 },
		},
};
static const struct opts_command adopt_verb = {
	.name = "adopt",
	.summary = "make a copy of a database the file of a store",
	.arguments =
		(const struct opts_argument[]){
			{ "STORE", .help = STORE_HELP },
			{ "FILE", .help = "an SQLite database", .words = OPTS_FILE },
			{ 0 },
		},
};
static const struct opts_command pull_verb = {
	.name = "pull",
	.summary = "write structs that view the tables of another application",
	.arguments =
		(const struct opts_argument[]){
			{ "TABLE", .help = "NAME or STORE/NAME; all tables if left out",
			  .is_optional = true, .repeats = true },
			{ 0 },
		},
};
static const struct opts_command drop_verb = {
	.name = "drop",
	.summary = "delete the file of a store",
	.options =
		(const struct opts_option[]){
			{ 'f', "force", OPTS_FLAG, offsetof(struct options, force),
			  .help = "yes, delete all of its rows" },
			{ 0 },
		},
	.arguments = (const struct opts_argument[]){ { "STORE", .help = STORE_HELP }, { 0 } },
};
static const struct opts_command rotate_verb = {
	.name = "rotate-key",
	.summary = "seal all encrypted columns with a new key",
};

static const struct opts_command table = {
	.name = "cell sqlite",
	.summary = "find, adopt and delete the SQLite files that keep tables",
	.text = "Tables come from sqlite:: attributes; see sqlite-macros(7).",
	.examples =
		(const struct opts_example[]){
			{ "cell sqlite", "list the tables" },
			{ "cell sqlite path shop", "print the file of the program shop" },
			{ "cell sqlite adopt shop old.db",
			  "let shop begin with a copy of old.db" },
			{ 0 },
		},
	.commands = (const struct opts_command *const[]){ &status_verb, &path_verb,
							  &adopt_verb, &pull_verb, &drop_verb,
							  &rotate_verb, NULL },
	.stands_alone = true,
	.has_json = true,
};

static const struct sqlite_file *file_find(const struct sqlite_file_list *list,
					   const char *store)
{
	for (size_t i = 0; store && i < list->n_files; i++)
		if (strcmp(list->files[i].store, store) == 0)
			return &list->files[i];
	return NULL;
}

static int files_print(struct command *command, const struct sqlite_file *files, size_t n)
{
	const struct sqlite_file_list list = { .folder = "", .files = files, .n_files = n };

	if (command->is_json)
		return command_json(command,
				    show_value(&sqlite_file_list_type, &list, "files"));
	for (size_t i = 0; i < n; i++)
		out_print(&command->out, OUT_PLAIN, "%s\n", files[i].path);
	return 0;
}

/* SQLite makes the copy, so it is of one moment and includes a write-ahead log. */
static int database_copy(struct command *command, const char *from, const char *to)
{
	char *sql = sqlite3_mprintf("VACUUM INTO %Q", to);
	sqlite3 *db = NULL;
	int r = 0;

	if (!sql || sqlite3_open_v2(from, &db, SQLITE_OPEN_READONLY, NULL) ||
	    sqlite_decimal_add_collation(db) || sqlite3_busy_timeout(db, LOCK_WAIT_MS) ||
	    sqlite3_exec(db, sql, NULL, NULL, NULL))
		r = command_fail(command, CELL_FAILED_PRECONDITION, "cannot copy '%s': %s",
				 from, sqlite3_errmsg(db));
	(void)sqlite3_close(db);
	sqlite3_free(sql);
	return r;
}

/* Give PATH to the cell's user, and make it durable. */
static int hand_over(void *userdata, const char *path, const struct stat *)
{
	const struct stat *owner = userdata;
	cell_cleanup(fd_close) int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 ||
	    (geteuid() != owner->st_uid && fchown(fd, owner->st_uid, owner->st_gid) < 0) ||
	    fsync(fd) < 0)
		return -errno;
	return 0;
}

/* The store's folder gets its name last, so the cell never sees a part of it. */
static int folder_make(struct command *command, const char *stores, const char *store,
		       const char *source)
{
	cell_cleanup(path_removep) const char *draft =
		mkdtemp(command_text(command, "%s/.adopt-XXXXXX", stores));
	const char *name = basename(source);
	struct cell_error *err = &command->error;
	struct stat owner;
	int r;

	if (!draft || stat(stores, &owner) < 0)
		return path_fail(err, -errno, "write to", stores);
	r = database_copy(command, source, command_text(command, "%s/%s", draft, name))
		    ?: path_write(command_text(command, "%s/" LAYOUT_MARKER, draft), name,
				  strlen(name), err);
	if (r)
		return r;
	r = path_walk(draft, hand_over, &owner);
	if (r)
		return path_fail(err, r, "write to", draft);
	return path_rename(draft, command_text(command, "%s/%s", stores, store), err);
}

static int adopt(struct command *command, struct sqlite_file_list *list)
{
	const char *store = command_arg(command, 0), *source = command_arg(command, 1);
	int r;

	if (!schema_store_is_valid(store) || *layout_suffix(store))
		return command_usage(command, "'%s' is not a valid store name", store);
	if (access(source, R_OK) < 0)
		return path_fail(&command->error, -errno, "read", source);
	if (!layout_file_is_valid(basename(source)))
		return command_usage(command, "rename '%s': " LAYOUT_FILE_RULE, source);
	if (file_find(list, store))
		return command_fail(
			command, CELL_ALREADY_EXISTS,
			"store '%s' has a file; `cell sqlite drop --force %s` deletes it with all rows",
			store, store);
	r = folder_make(command, list->folder, store, source);
	/* The cell notices the file when it is asked. */
	return r ?: sqlite_files(command_call(command), list);
}

static int drop(struct command *command, const struct sqlite_file *file, bool force)
{
	if (!force)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "this deletes %s with all rows; add --force", file->path);
	return sqlite_drop(command_call(command),
			   &(struct sqlite_drop_request){ .store = file->store })
		       ?: files_print(command, file, 1);
}

static int act(struct command *command, const struct options *options)
{
	const struct opts_command *verb = command->opts.command;
	const char *store = command_arg(command, 0);
	const struct sqlite_file *file;
	struct sqlite_file_list list;
	int r;

	if (verb == &table || verb == &status_verb)
		return driver_command_status(command, "sqlite");
	if (verb == &pull_verb)
		return driver_command_pull(command, "sqlite", 0);
	if (verb == &rotate_verb)
		return driver_command_rotate_key(command, "sqlite", false);
	r = sqlite_files(command_call(command), &list);
	if (!r && verb == &adopt_verb)
		r = adopt(command, &list);
	if (r)
		return r;
	if (!store)
		return files_print(command, list.files, list.n_files);
	file = file_find(&list, store);
	if (!file)
		return command_fail(
			command, CELL_NOT_FOUND,
			"store '%s' has no file on this node; `cell sqlite path` lists all",
			store);
	if (verb == &drop_verb)
		return drop(command, file, options->force);
	return files_print(command, file, 1);
}

int main(int argc, char **argv)
{
	struct options options = { 0 };
	struct command command;

	if (!command_begin(&command, &table, argc, argv, &options))
		return command.exit_code;
	command_audit(&command, "sqlite.adopt sqlite.drop sqlite.rotate-key", argv);
	return command_end(&command, act(&command, &options));
}
