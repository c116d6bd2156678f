/* cell restore --region: a running mesh gets the rows of one more region. See db-home(7). */
#include "mesh.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <limits.h>

static bool is_wanted(void *userdata, const char *member)
{
	const struct backup_hooks *hooks = userdata;

	return strcmp(member, hooks->member) == 0 ||
	       (hooks->keys_member && strcmp(member, hooks->keys_member) == 0);
}

static int cell_restore(struct command *command, const struct backup_options *options,
			const struct backup_hooks *hooks, int fd, const char *region)
{
	const char *argv[10] = { "cell", hooks->restore_verb, "restore", "--region",
				 region, hooks->member };
	json_auto_t *contents = NULL;
	size_t n = 6;
	const int r =
		tar_read(fd, is_wanted, (void *)hooks, NULL, &contents, &command->error);
	const char *keys = options->db_keys;

	if (r < 0)
		return r;
	if (hooks->keys_member && path_exists(hooks->keys_member))
		keys = hooks->keys_member;
	if (keys) {
		argv[n++] = "--keys";
		argv[n++] = keys;
	}
	if (command->is_json || command->opts.common.quiet)
		argv[n++] = command->is_json ? "--json" : "-q";
	return backup_run(command, argv, -1);
}

/* Of the backup of a mesh, the main part has the replicated tables. */
static int main_part_open(struct command *command, int fd, const json_t *nodes)
{
	for (size_t i = 0; i < json_array_size(nodes); i++)
		if (json_flag(json_array_get(nodes, i), "is_main"))
			return part_spool(command, fd, json_array_get(nodes, i));
	return command_fail(command, CELL_DATA_LOSS,
			    "the backup has no node with the replicated tables");
}

int region_restore(struct command *command, const struct backup_options *options, int fd,
		   const json_t *contents)
{
	const char *region = json_string_value(json_object_get(contents, "home"));
	const json_t *nodes = json_object_get(contents, "nodes");
	struct backup_options absolute = *options;
	char path[PATH_MAX], keys[PATH_MAX];
	cell_cleanup(path_removep) const char *folder = NULL;
	cell_cleanup(fd_close) int part = -1;
	struct core_node_status node;
	int r;

	if (!region)
		return command_fail(command, CELL_INVALID_ARGUMENT,
				    "the backup has the rows of no region");
	if (options->db_keys && !(absolute.db_keys = realpath(options->db_keys, keys)))
		return path_fail(&command->error, -errno, "read", options->db_keys);
	r = core_status(command_call(command), &node);
	if (r < 0)
		return r;
	/* The run directory may be a relative path, and the cell's command starts elsewhere.
	 */
	if (setenv("CELL_RUNDIR", node.rundir, 1) < 0)
		return command_fail(command, -errno, "no room for a variable");
	r = scratch_enter(command, path, &folder);
	if (r < 0)
		return r;
	if (nodes) {
		part = main_part_open(command, fd, nodes);
		if (part < 0)
			return part;
		fd = part;
	}
	hooks_each(hooks) {
		if (r == 0 && hooks->homes_list && hooks->restore_verb)
			r = cell_restore(command, &absolute, hooks, fd, region);
	}
	return r;
}
