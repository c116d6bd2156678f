/*
 * A restore builds everything in the folder RESTORE_STAGE of an empty state directory, and
 * then moves the cells' folders up. What is left in it, the owner may still need: it becomes
 * RESTORE_KEPT.
 */
#include "copy.h"
#include "maker.h"
#include "own.h"
#include "record.h"
#include "replay.h"

#include "../last.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/command_setup.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/held.h>
#include <cell/internal/manifest.h>
#include <cell/internal/node.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/table/engine.h>
#include <cell/internal/text.h>
#include <fcntl.h>
#include <sys/file.h>

struct restoring {
	struct command *command;
	const struct backup_options *options;
	const char *path, *db_keys;
	struct setup setup;
	struct bar bar;
	json_t *contents;
	struct key_file keys;
	int fd;
	bool is_part; /* of the restore of a mesh */
};

static int backup_file_read(struct restoring *restoring, const char *verb,
			    tar_wants_fn *wants)
{
	struct cell_error *err = &restoring->command->error;
	json_t *contents = NULL;
	int r;

	bar_step(&restoring->bar, verb, restoring->path,
		 (uint64_t)lseek(restoring->fd, 0, SEEK_END));
	r = tar_read(restoring->fd, wants, restoring, &restoring->bar.watcher, &contents,
		     err);
	json_decref(restoring->contents);
	restoring->contents = contents;
	out_progress_end(&restoring->bar.line);
	return r < 0 ? cell_wrap(err, r, "'%s'", restoring->path) : 0;
}

static int file_check(struct restoring *restoring)
{
	struct stat status;

	if (stat(restoring->path, &status) == 0 && S_ISDIR(status.st_mode))
		return command_fail(restoring->command, -EINVAL,
				    "'%s' is a folder: name one of its files",
				    restoring->path);
	bar_init(&restoring->bar, restoring->command);
	if (remote_is_url(restoring->path))
		restoring->fd = remote_download(restoring->command, restoring->options,
						restoring->path, &restoring->bar);
	else
		restoring->fd = path_open(restoring->path, SIZE_MAX, &(size_t){ 0 },
					  &restoring->command->error);
	if (restoring->fd < 0)
		return restoring->fd;
	if (backup_file_read(restoring, "checking", NULL) < 0)
		return restoring->command->error.code;
	if (json_object_get(restoring->contents, "round"))
		return command_fail(
			restoring->command, CELL_INVALID_ARGUMENT,
			"'%s' has only changes: give the folder of the backups to `cell restore --to`",
			restoring->path);
	return 0;
}

static void restoring_deinit(struct restoring *restoring)
{
	fd_close(&restoring->fd);
	key_file_close(&restoring->keys);
	json_decref(restoring->contents);
}

static bool is_of_mesh(const json_t *contents)
{
	return json_object_get(contents, "nodes") != NULL;
}

int backup_verify(struct command *command, const struct backup_options *options,
		  const char *path)
{
	cell_cleanup(restoring_deinit) struct restoring restoring = { .command = command,
								      .options = options,
								      .path = path };
	int r = file_check(&restoring) ?: contents_print(command, restoring.contents);
	const char *lacks;

	if (r == 0)
		r = contents_check(command, restoring.contents, "the rest can be restored");
	if (r == 0)
		r = key_file_open(&restoring.keys, command, options, path, restoring.fd,
				  restoring.contents)
			    ?: key_file_verify(&restoring.keys, command);
	if (r < 0)
		return r;
	lacks = contents_lacks(command, restoring.contents);
	if (!lacks && json_object_get(restoring.contents, "is_part"))
		lacks = "the other parts of the mesh's backup";
	if (lacks)
		backup_warn(command, "'%s' is undamaged, but partial: it lacks %s", path,
			    lacks);
	if (plan_other_region(restoring.contents)) {
		backup_warn(
			command,
			"'%s' is undamaged, but lacks the rows of the region '%s': each region needs its own backup; see db-home(7)",
			path, plan_other_region(restoring.contents));
		return 0;
	}
	if (lacks)
		return 0;
	command_note(command, "'%s' is whole: %s%s at %s", path,
		     is_of_mesh(restoring.contents) ? "the mesh of " : "",
		     show_text(restoring.contents, "node"),
		     show_text(restoring.contents, "time"));
	return 0;
}

struct process {
	char name[16];
	unsigned parent;
};

/* All zeros if it cannot be seen. */
static struct process process_read(unsigned pid)
{
	struct process process = { 0 };
	char path[32], text[512];

	(void)snprintf(path, sizeof path, "/proc/%u/stat", pid);
	if (file_read_text(path, text, sizeof text) > 0)
		(void)sscanf(text, "%*u (%15[^)]) %*c %u", process.name, &process.parent);
	return process;
}

/*
 * Whether a container ends with the node whose cellcore is PID: the node is process 1, or it
 * runs in the foreground of a container's init.
 */
static bool ends_container(unsigned pid)
{
	const struct process first = process_read(1);
	struct process above = process_read(pid);

	if (strcmp(first.name, "cell-up") == 0 || strcmp(first.name, "cellcore") == 0)
		return true;
	while (strcmp(above.name, "cellcore") == 0)
		above = process_read(above.parent);
	return strcmp(above.name, "cell-up") == 0 && above.parent == 1 &&
	       strcmp(first.name, "systemd") != 0;
}

/* Returns the state directory, open and locked. A running cellcore has that lock. */
static int statedir_take(struct restoring *restoring)
{
	struct command *command = restoring->command;
	const char *path = restoring->setup.statedir, **names;
	cell_cleanup(fd_close) int fd = -1;
	struct core_node_status node;
	size_t n = 0;
	int r;

	if (restoring->setup.has_node && core_status(command_call(command), &node) == 0) {
		if (plan_is_of_one_region(restoring->contents))
			return command_fail(command, CELL_FAILED_PRECONDITION,
					    "a node runs in '%s'; " ADD_REGION_ADVICE,
					    restoring->setup.rundir);
		if (ends_container(node.pid))
			return command_fail(
				command, CELL_FAILED_PRECONDITION,
				"a node runs in '%s', and this container ends with it: restore in a one-off container on an empty volume; see Restoring in cell-container(7)",
				restoring->setup.rundir);
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"a node runs in '%s': stop it with `cell down`, or choose another with --rundir; if a container ends with it, see Restoring in cell-container(7)",
			restoring->setup.rundir);
	}
	if (folder_create_above(command_text(command, "%s", path), 0755) < 0 ||
	    (mkdir(path, 0700) < 0 && errno != EEXIST) ||
	    (fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
		return path_fail(&command->error, -errno, "make", path);
	if (flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK)
		return command_fail(command, CELL_FAILED_PRECONDITION,
				    "a node or another restore uses '%s'", path);
	r = backup_list(restoring->command, path, "*", &names, &n);
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++)
		if (strcmp(names[i], RESTORE_STAGE) != 0 &&
		    strcmp(names[i], OWN_FOLDER) != 0 && strcmp(names[i], "lost+found") != 0)
			return command_fail(
				command, CELL_ALREADY_EXISTS,
				"'%s' has state already, such as '%s': move it away, or give --statedir",
				path, names[i]);
	r = path_remove(command_text(command, "%s/" RESTORE_STAGE, path), &command->error);
	if (r < 0)
		return r;
	r = fd;
	fd = -1;
	return r;
}

/* ---- in the stage, which is the current folder ---- */

static bool was_drained(const json_t *contents, const char *cell)
{
	const json_t *rows = json_object_get(contents, "cells");

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		if (strcmp(show_text(row, "cell"), cell) == 0 &&
		    strcmp(show_text(row, "how"), "drained") == 0)
			return true;
	}
	return false;
}

/* The facts of the shipped cell that owned FOLDER when it was saved, or NULL. */
static const struct facts *owner_facts(const json_t *contents,
				       const struct folder_name *folder)
{
	const struct facts *facts = facts_shipped(folder->cell);

	if (folder->is_apart || !facts_give_way(facts))
		return facts;
	if (!facts_get(facts, "cell", "plain-state"))
		return NULL;
	/* Every release has drained a user's cell, whatever its name. */
	if (!treatment_drains(facts) && was_drained(contents, folder->cell))
		return NULL;
	return facts;
}

static unsigned flags_of(const json_t *contents, const char *member)
{
	const char *path = text_after(member, "state/");
	struct folder_name folder;

	if (!path || !folder_name_parse(&folder, path))
		return 0;
	return treatment_of_file(owner_facts(contents, &folder), path).flags;
}

static bool is_replaced_by_own(const struct restoring *restoring, const char *member)
{
	const char *path = text_after(member, "state/");
	const struct facts *facts = own_cell_of(member);
	struct folder_name folder;

	if (path && folder_name_parse(&folder, path))
		facts = owner_facts(restoring->contents, &folder);
	return own_replaces(restoring->options->plan->own, facts, member);
}

static bool is_wanted(void *userdata, const char *member)
{
	const struct restoring *restoring = userdata;
	const unsigned flags = flags_of(restoring->contents, member);

	if ((flags & TREAT_NEVER) || is_replaced_by_own(restoring, member))
		return false;
	/* These stay in the stage, where later steps read them. */
	if (restoring->is_part &&
	    (strcmp(member, SCHEDULE_MEMBER) == 0 || strcmp(member, SETTINGS_MEMBER) == 0 ||
	     strcmp(member, "state/" COPY_FILE) == 0 ||
	     strcmp(member, "state/" MAKER_FILE) == 0))
		return true;
	return restoring->options->same_node || !(flags & TREAT_SAME_NODE);
}

/* The cell's own verb makes its folder of the snapshot. */
static int snapshot_unpack(struct restoring *restoring, const struct backup_hooks *hooks)
{
	struct command *command = restoring->command;
	const bool has_keys = hooks->keys_member && path_exists(hooks->keys_member);
	const char *keys = has_keys ? hooks->keys_member : restoring->db_keys;
	const char *folder = hooks_folder(hooks, command, "state");
	const char *const argv[] = {
		"cell",        hooks->restore_verb,         "restore", "-q", "--into", folder,
		hooks->member, keys ? "--keys" : "--force", keys,      NULL
	};
	int r = backup_run(command, argv, -1);

	if (r < 0)
		return r;
	r = path_remove(hooks->member, &command->error);
	if (r < 0 || !has_keys)
		return r;
	return path_remove(hooks->keys_member, &command->error);
}

static int cells_prepare(struct command *command)
{
	hooks_each(hooks) {
		int r;

		if (!hooks->node_prepare)
			continue;
		r = hooks->node_prepare(command, hooks_folder(hooks, command, "state"));
		if (r < 0)
			return r;
	}
	return 0;
}

/* A file that the node has already stays. */
static int conf_place(void *userdata, const char *path, const struct stat *status)
{
	struct restoring *restoring = userdata;
	struct command *command = restoring->command;
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *conf = restoring->setup.conf, *to = conf, *server;
	char *saved, *present;
	size_t len, present_len;
	int r;

	if (!status || S_ISDIR(status->st_mode))
		return 0;
	/* A new server always has its own. */
	if (restoring->is_part && strcmp(path, "conf/node.conf") == 0)
		return 0;
	if (strcmp(path, "conf/node.conf") != 0)
		to = command_text(command, "%.*s%s", (int)(base_name(conf) - conf), conf,
				  path + strlen("conf/"));
	r = path_read(path, CELL_MANIFEST_MAX, arena, &saved, &len, &command->error);
	if (r < 0)
		return r;
	/* setup_make() has just written a node.conf, unless there was one. */
	if (path_exists(to) && (to != conf || restoring->setup.is_made)) {
		if (path_read(to, len, arena, &present, &present_len, NULL) < 0 ||
		    strcmp(saved, present) != 0)
			backup_warn(command,
				    "'%s' stays as it is; the saved one is '%s/" RESTORE_KEPT
				    "/%s'",
				    to, restoring->setup.statedir, path);
		return 0;
	}
	/* A new node must not found a mesh at the address of the old one. */
	server = setup_server_line(saved);
	if (server && to == conf && !restoring->options->same_node) {
		saved = command_text(command, "%.*s; %s", (int)(server - saved), saved,
				     server);
		len = strlen(saved);
	}
	if (to == conf && restoring->options->plan->makes_copy) {
		saved = copy_conf_unname(command, saved);
		len = strlen(saved);
	}
	r = folder_create_above(command_text(command, "%s", to), 0755);
	if (r == 0)
		r = path_put(to, saved, len, status->st_mode & 0644,
			     PUT_SYNC | PUT_SYNC_NAME);
	return r < 0 ? path_fail(&command->error, r, "write", to) : 0;
}

/* Cells that were run by path are known again, if their manifests are still there. */
static int programs_link(struct restoring *restoring)
{
	struct command *command = restoring->command;
	const char *folder = command_text(command, "%s/manifests", restoring->setup.rundir);
	json_t *program;
	size_t i;

	json_array_foreach(json_object_get(restoring->contents, "programs"), i, program) {
		const char *cell = show_text(program, "cell"),
			   *path = show_text(program, "manifest");
		const char *link = command_text(command, "%s/%s.cell", folder, cell);

		if (!cell_name_is_valid(cell) || path[0] != '/')
			continue;
		if (access(path, R_OK) < 0)
			command_note(
				command,
				"%s ran from '%s', which is not here: build or install it again",
				cell, path);
		else if (json_flag(program, "by_path") &&
			 ((mkdir(folder, 0700) < 0 && errno != EEXIST) ||
			  (symlink(path, link) < 0 && errno != EEXIST)))
			return path_fail(&command->error, -errno, "make", link);
	}
	return 0;
}

/* When the backup began. Older releases noted only the second. */
static int64_t time_ms_of(const json_t *contents)
{
	int64_t ms = json_integer_value(json_object_get(contents, "time_ms"));

	if (!ms)
		(void)text_ticks_read(&ms, show_text(contents, "time"), 3, TIME_STRICT);
	return ms;
}

static int stage_unpack(struct restoring *restoring)
{
	int r = folder_create("state", &restoring->command->error);

	if (r < 0)
		return r;
	r = backup_file_read(restoring, "unpacking", is_wanted);
	if (r < 0)
		return r;
	hooks_each(hooks) {
		if (hooks->restore_verb && path_exists(hooks->member))
			r = snapshot_unpack(restoring, hooks);
		if (r < 0)
			return r;
	}
	return 0;
}

static int settings_place(struct restoring *restoring)
{
	return path_walk("conf", conf_place, restoring) ?: programs_link(restoring);
}

static int stage_fill(struct restoring *restoring)
{
	struct cell_error *err = &restoring->command->error;
	int r = stage_unpack(restoring);

	if (r == 0 && restoring->options->plan->makes_copy)
		r = copy_hold_stage(restoring->command);
	if (r < 0)
		return r;
	if (restoring->options->same_node)
		record_sent(restoring->command, "state", LAST_OF_NODE, "");
	else
		r = target_mark_copy(restoring->command, "state");
	if (r == 0)
		r = key_file_restore(&restoring->keys, restoring->command, "state");
	if (r < 0)
		return r;
	r = cells_prepare(restoring->command);
	if (r < 0)
		return r;
	r = tied_hold(restoring->command, restoring->contents);
	if (r < 0)
		return r;
	r = restored_end_tokens("state", time_ms_of(restoring->contents), err)
		    ?: restored_notify("state", err);
	if (r < 0)
		return r;
	r = setup_make(&restoring->setup, NULL, err);
	if (r < 0)
		return r;
	return settings_place(restoring);
}

static int stage_move(struct restoring *restoring, int statedir)
{
	struct cell_error *err = &restoring->command->error;
	const char **names;
	size_t n = 0;
	int r = backup_list(restoring->command, "state", "*", &names, &n);

	if (r < 0)
		return r;
	if (rename("state", RESTORE_MOVING) < 0 || syncfs(statedir) < 0)
		return path_fail(err, -errno, "sync", restoring->setup.statedir);
	for (size_t i = 0; i < n; i++)
		if (renameat(AT_FDCWD,
			     command_text(restoring->command, RESTORE_MOVING "/%s", names[i]),
			     statedir, names[i]) < 0)
			return path_fail(err, -errno, "move the state of", names[i]);
	if (rmdir(RESTORE_MOVING) < 0 ||
	    renameat(statedir, RESTORE_STAGE, statedir, RESTORE_KEPT) < 0 ||
	    fsync(statedir) < 0)
		return path_fail(err, -errno, "finish", restoring->setup.statedir);
	return 0;
}

bool restore_lacks(const json_t *contents, const char *name)
{
	const json_t *rows = json_object_get(contents, "left_out");

	for (size_t i = 0; i < json_array_size(rows); i++)
		if (strcmp(show_text(json_array_get(rows, i), "name"), name) == 0)
			return true;
	return false;
}

static bool lacks_column_keys(const json_t *contents)
{
	hooks_each(hooks)
		if (hooks->keys_member && restore_lacks(contents, hooks->keys_member))
			return true;
	return false;
}

/* Say what the node lacks, while the owner can still mend it before the first start. */
static void gaps_warn(struct restoring *restoring)
{
	const json_t *contents = restoring->contents,
		     *rows = json_object_get(contents, "left_out");
	const bool has_keys = json_flag(contents, "keys");
	struct command *command = restoring->command;
	char path[PATH_MAX];

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const char *name = show_text(json_array_get(rows, i), "name");

		if (flags_of(contents, name) & (TREAT_OUTSIDE | TREAT_IMMUTABLE))
			backup_warn(command, "the backup lacks %s",
				    out_plain(path, sizeof path,
					      show_text(json_array_get(rows, i), "what")));
		if (starts_with(name, LEFT_OUT_REGION))
			backup_warn(command,
				    "the backup lacks the rows of the %s; see db-home(7)",
				    out_plain(path, sizeof path, name));
		if (!has_keys && flags_of(contents, name) == TREAT_KEY)
			backup_warn(command, "put '%s/%s' back before you start the node",
				    restoring->setup.statedir,
				    out_plain(path, sizeof path, name + strlen("state/")));
	}
	if (lacks_column_keys(contents) && !restoring->db_keys)
		backup_warn(
			command,
			"no encrypted column can be read; if there is one, restore again with --db-keys");
	if (json_object_get(contents, "is_part") && !restoring->is_part)
		backup_warn(
			command,
			"this is one node of a mesh's backup; only the whole file brings back replicated topics and tables, and all objects");
	if (restore_lacks(contents, "state/registry"))
		backup_warn(command, "the backup has no bundles: deploy each cell again");
	/* With another key, the engine's health tells of such tables. */
	table_engine_each(engine)
		if (restoring->options->same_node &&
		    restore_lacks(contents, table_engine_title(engine)))
			backup_warn(
				command,
				"the tables in %s stay as they are; if a deploy has changed them since the "
				"backup, older programs may misread them, so deploy the newest source",
				table_engine_title(engine));
}

/* With the original's settings, it connects to the same servers. Those of OWN are others. */
static void servers_warn(struct command *command, const json_t *contents, const json_t *own)
{
	const json_t *row;
	size_t i;

	table_engine_each(engine)
		if (restore_lacks(contents, table_engine_title(engine)) &&
		    !json_object_get(own, engine->name))
			backup_warn(
				command,
				"this copy uses the original's %s server, and its programs write there; "
				"only if the original is gone, allow forgets on the running copy: cell security take-over",
				table_engine_title(engine));
	json_array_foreach(json_object_get(contents, "left_out"), i, row)
		if ((flags_of(contents, show_text(row, "name")) & TREAT_OUTSIDE) &&
		    !own_replaces(own, own_cell_of(show_text(row, "name")),
				  show_text(row, "name")))
			backup_warn(
				command,
				"this copy uses the original's S3 bucket, but deletes nothing there; see cell-s3(7)");
}

static int report(struct restoring *restoring)
{
	struct command *command = restoring->command;
	const char *statedir = restoring->setup.statedir;
	struct cell_arena *arena = cell_arena(command_call(command));
	const char *keys =
		path_exists(ONLINE_CONSENSUS)
			? command_text(command, "%s/" RESTORE_KEPT "/" ONLINE_CONSENSUS,
				       statedir)
			: NULL;
	int r;

	(void)json_object_set_new(restoring->contents, "statedir", json_string(statedir));
	(void)json_object_set_new(restoring->contents, "consensus",
				  keys ? json_string(keys) : json_null());
	r = contents_print(command, restoring->contents);
	command_note(command, "restored %s as of %s, %s",
		     show_text(restoring->contents, "node"),
		     show_text(restoring->contents, "time"),
		     restoring->options->same_node ? "with its own key"
						   : "as a new node, in no mesh");
	gaps_warn(restoring);
	if (restored_issuer_has(restoring->setup.statedir, CELL_DEPLOYED_FILE))
		command_note(command, RESTORED_LOGINS_NOTE);
	command_note(command, "start it: cell up%s",
		     restoring->options->statedir ? command_text(command, " --statedir %s",
								 shell_word(arena, statedir))
						  : "");
	if (json_object_get(restoring->contents, "is_part") &&
	    !restoring->options->same_node) {
		command_note(command,
			     "then invite it from a server: cell gateway invite --server");
	} else if (keys) {
		command_note(
			command,
			"if its consensus cluster lives, run `cell consensus add` with this node's name on a member");
		command_note(
			command,
			"if not, make a new one: cell run consensus && cell consensus restore --replace %s",
			shell_word(arena, keys));
	}
	return r;
}

static int restore(struct restoring *restoring)
{
	struct command *command = restoring->command;
	cell_cleanup(fd_close) int statedir = statedir_take(restoring);
	const char *stage =
		command_text(command, "%s/" RESTORE_STAGE, restoring->setup.statedir);
	int r;

	if (statedir < 0)
		return statedir;
	copy_plan_announce(restoring->options->plan, command);
	if (mkdir(stage, 0700) < 0 || chdir(stage) < 0)
		return path_fail(&command->error, -errno, "make", stage);
	r = stage_fill(restoring);
	if (r < 0) {
		(void)path_remove(stage, NULL);
		return r;
	}
	r = stage_move(restoring, statedir);
	if (r < 0)
		return r;
	command_audit_set_statedir(restoring->setup.statedir);
	return report(restoring);
}

int restore_stage(struct command *command, const struct core_node_status *node, int fd,
		  json_t *own)
{
	const struct backup_options options = { .plan = &(struct copy_plan){ .own = own } };
	struct restoring restoring = { .command = command,
				       .options = &options,
				       .path = "this node's backup",
				       .setup.is_made = true,
				       .fd = fd,
				       .is_part = true };
	struct setup *setup = &restoring.setup;
	struct core_deployers settings; /* it has the path of node.conf */
	int r = core_get_deployers(command_call(command), &settings);

	if (r < 0)
		return r;
	(void)snprintf(setup->rundir, sizeof setup->rundir, "%s", node->rundir);
	(void)snprintf(setup->statedir, sizeof setup->statedir, "%s", node->statedir);
	if (!realpath(settings.conf, setup->conf))
		(void)snprintf(setup->conf, sizeof setup->conf, "%s", settings.conf);
	bar_init(&restoring.bar, command);
	r = backup_file_read(&restoring, "checking", NULL);
	if (r == 0)
		r = stage_unpack(&restoring);
	if (r == 0)
		r = settings_place(&restoring);
	if (r == 0)
		gaps_warn(&restoring);
	json_decref(restoring.contents);
	return r;
}

static bool is_immutable(void *, const char *member)
{
	return flags_of(NULL, member) & TREAT_IMMUTABLE;
}

int restore_immutable(struct command *command, int fd)
{
	json_auto_t *contents = NULL;

	return tar_read(fd, is_immutable, NULL, NULL, &contents, &command->error);
}

/* Whether the options fit the backup of one node. */
static int options_check(const struct restoring *restoring)
{
	const struct backup_options *options = restoring->options;
	struct command *command = restoring->command;

	if (options->same_mesh)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is the backup of one node, so give --same-node",
				    restoring->path);
	if (options->without.n)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "'%s' is the backup of one node, so leave out --without",
				    restoring->path);
	if (options->same_node && !json_flag(restoring->contents, "keys"))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"'%s' was made with --no-keys, so --same-node finds no key in it",
			restoring->path);
	if (options->same_node && restore_lacks(restoring->contents, "state/gateway"))
		return command_fail(
			command, CELL_FAILED_PRECONDITION,
			"'%s' was made with --without gateway, so --same-node finds no key in it",
			restoring->path);
	return 0;
}

/* Nothing in a backup says whether its keys were replaced later. */
static void keys_note(struct command *command, const json_t *contents)
{
	command_note(
		command,
		"the keys are those of the backup, also where the target had newer ones; if you have replaced keys since %s, do that again: see cell-rotation(7)",
		show_text(contents, "time"));
}

static const char *env_option(struct command *command)
{
	const char *env = command->opts.common.env;

	return env ? command_text(command, " --env %s", env) : "";
}

int backup_restore(struct command *command, const struct backup_options *given,
		   const char *path)
{
	cell_cleanup(copy_plan_deinit) struct copy_plan plan = { 0 };
	struct backup_options planned = *given, *options = &planned;
	cell_cleanup(restoring_deinit) struct restoring restoring = {
		.command = command, .options = options, .path = path, .fd = -1
	};
	char db_keys[PATH_MAX];
	const char *lacks;
	int r;

	if (options->db_keys && !(restoring.db_keys = realpath(options->db_keys, db_keys)))
		return path_fail(&command->error, -errno, "read", options->db_keys);
	r = setup_find(&restoring.setup, options->statedir, &command->error);
	if (r < 0)
		return r;
	r = file_check(&restoring);
	if (r < 0)
		return r;
	if (options->objects)
		return missing_restore(command, restoring.fd, restoring.contents);
	if (options->region)
		return region_restore(command, options, restoring.fd, restoring.contents);
	if (options->mesh_key) {
		r = mesh_key_restore(command, options, restoring.fd, restoring.contents,
				     NULL);
		if (r == 0)
			keys_note(command, restoring.contents);
		return r;
	}
	options->plan = &plan;
	r = copy_plan_make(&plan, command, options, restoring.fd, restoring.contents);
	if (r < 0)
		return r;
	lacks = contents_lacks(command, restoring.contents);
	if (lacks)
		backup_warn(command, "the backup is partial: it lacks %s", lacks);
	if (!options->replay && is_of_mesh(restoring.contents))
		replay_warn_unused(command, options->secret, path);
	if (options->replay && options->replay->newest)
		r = key_file_open(&restoring.keys, command, options, path,
				  options->replay->newest_fd, options->replay->newest);
	else
		r = key_file_open(&restoring.keys, command, options, path, restoring.fd,
				  restoring.contents);
	if (r < 0)
		return r;
	if (restoring.keys.unused)
		return command_fail(command, CELL_FAILED_PRECONDITION, "%s",
				    restoring.keys.unused);
	if (is_of_mesh(restoring.contents))
		r = mesh_restore(command, options, restoring.fd, restoring.contents,
				 &restoring.keys, &restoring.bar);
	else
		r = options_check(&restoring) ?: restore(&restoring);
	if (r < 0 && command->exit_on_error != EXIT_UNHEALTHY)
		return r;
	keys_note(command, restoring.contents);
	if (plan.makes_copy) {
		command_note(
			command,
			"the copy has no InfluxDB server and no Mixpanel project until you set them");
		command_note(command,
			     "the copy holds " HELD_PARTS "; to end that, run `" HELD_RELEASE
			     "all%s`, or name a part",
			     env_option(command));
	} else if (!options->same_node && !options->same_mesh) {
		servers_warn(command, restoring.contents, plan.own);
		mesh_key_warn(command, path, restoring.fd, restoring.contents);
	}
	return r;
}
