/* The state directory that a restore fills. */
#include "restoring.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/file.h>
#include <cell/internal/node.h>
#include <cell/internal/own_folder.h>
#include <cell/internal/path.h>
#include <cell/internal/restored.h>
#include <fcntl.h>
#include <sys/file.h>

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

int statedir_take(struct restoring *restoring)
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

int statedir_fill(struct restoring *restoring, int statedir)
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
