/* Unpacks a backup in the stage, which is the current folder. */
#include "restoring.h"

#include "copy.h"
#include "maker.h"
#include "own.h"
#include "record.h"
#include "../last.h"

#include <cell/cell.h>
#include <cell/internal/manifest.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>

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

unsigned member_flags(const json_t *contents, const char *member)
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
	const unsigned flags = member_flags(restoring->contents, member);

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
	r = restoring_read(restoring, "unpacking", is_wanted);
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

int stage_fill(struct restoring *restoring)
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
	r = restoring_read(&restoring, "checking", NULL);
	if (r == 0)
		r = stage_unpack(&restoring);
	if (r == 0)
		r = settings_place(&restoring);
	if (r == 0)
		restore_warn_gaps(&restoring);
	json_decref(restoring.contents);
	return r;
}

static bool is_immutable(void *, const char *member)
{
	return member_flags(NULL, member) & TREAT_IMMUTABLE;
}

int restore_immutable(struct command *command, int fd)
{
	json_auto_t *contents = NULL;

	return tar_read(fd, is_immutable, NULL, NULL, &contents, &command->error);
}
