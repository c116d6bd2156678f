/*
 * A restore builds everything in the folder RESTORE_STAGE of an empty state directory, and
 * then moves the cells' folders up. What is left in it, the owner may still need: it becomes
 * RESTORE_KEPT.
 */
#include "restoring.h"

#include "copy.h"
#include "replay.h"
#include "shelf_walk.h"

#include <cell/cell.h>
#include <cell/internal/command_audit.h>
#include <cell/internal/fd.h>
#include <cell/internal/held.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>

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
	r = statedir_fill(restoring, statedir);
	if (r < 0)
		return r;
	command_audit_set_statedir(restoring->setup.statedir);
	return restore_report(restoring);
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

static const char *env_option(struct command *command)
{
	const char *env = command->opts.common.env;

	return env ? command_text(command, " --env %s", env) : "";
}

static int objects_restore(struct restoring *restoring)
{
	struct command *command = restoring->command;
	struct shelf shelf;
	bool is_folder;
	const int r = shelf_walk_open(&shelf, command, restoring->options->secret,
				      restoring->path, &is_folder);

	if (r < 0)
		return r;
	if (is_folder)
		return missing_restore_shelf(&shelf);
	return restoring_open(restoring)
		       ?: missing_restore(command, restoring->fd, restoring->contents);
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
	if (options->objects)
		return objects_restore(&restoring);
	r = restoring_open(&restoring);
	if (r < 0)
		return r;
	if (options->region)
		return region_restore(command, options, restoring.fd, restoring.contents);
	if (options->mesh_key) {
		r = mesh_key_restore(command, options, restoring.fd, restoring.contents,
				     NULL);
		if (r == 0)
			restore_note_keys(command, restoring.contents);
		return r;
	}
	options->plan = &plan;
	r = copy_plan_make(&plan, command, options, restoring.fd, restoring.contents);
	if (r < 0)
		return r;
	lacks = contents_lacks(command, restoring.contents);
	if (lacks)
		backup_warn(command, "the backup is partial: it lacks %s", lacks);
	if (!options->replay && contents_are_of_mesh(restoring.contents))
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
	if (contents_are_of_mesh(restoring.contents))
		r = mesh_restore(command, options, restoring.fd, restoring.contents,
				 &restoring.keys, &restoring.bar);
	else
		r = options_check(&restoring) ?: restore(&restoring);
	if (r < 0 && command->exit_on_error != EXIT_UNHEALTHY)
		return r;
	restore_note_keys(command, restoring.contents);
	if (plan.makes_copy) {
		command_note(
			command,
			"the copy has no InfluxDB server and no Mixpanel project until you set them");
		command_note(command,
			     "the copy holds " HELD_PARTS "; to end that, run `" HELD_RELEASE
			     "all%s`, or name a part",
			     env_option(command));
	} else if (!options->same_node && !options->same_mesh) {
		restore_warn_servers(command, restoring.contents, plan.own);
		mesh_key_warn(command, path, restoring.fd, restoring.contents);
	}
	return r;
}
