/*
 * One change of an application at a time. A file keeps the commands of one node apart, and in
 * a mesh a mutex of coord keeps the nodes apart. So a lone node needs no consensus for it.
 */
#include "cmd_app.h"

#include "core.cell.h"

#include <cell/coord.h>
#include <cell/internal/entries.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <cell/internal/place.h>
#include <fcntl.h>
#include <sys/file.h>

/* The checks of a program block the command for a while. */
#define LEASE_S 60
/* The last holder may have ended just now. */
#define PATIENCE_MS 3000

static int busy(struct command *command, const char *name, const char *who)
{
	return command_fail(
		command, CELL_ABORTED,
		"another command is changing %s, so nothing was changed; `cell app "
		"show %s` shows how far it is (%s)",
		name, name, who);
}

static int file_take(struct command *command, const char *name, struct app_lock *lock)
{
	struct core_node_status own;
	const char *path;
	int err = core_status(command_call(command), &own);

	if (err)
		return err;
	path = command_text(command, "%s/app-%s.lock", own.rundir, name);
	lock->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (lock->fd < 0)
		return path_fail(&command->error, -errno, "open", path);
	if (flock(lock->fd, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno != EWOULDBLOCK)
		return path_fail(&command->error, -errno, "lock", path);
	return busy(command, name, command_text(command, "it runs on %s", own.node));
}

static int mutex_take(struct command *command, const char *name, struct app_lock *lock)
{
	struct cell_call *call = command_call(command);
	const char *mutex = command_text(command, "app/%s", name);
	struct cell_lock_options options = { .lease_s = LEASE_S };
	int err = cell_lock_take(cell_within_ms(call, PATIENCE_MS), mutex, &options,
				 &lock->mutex);

	/* Only a refusal tells who has it. */
	options.no_wait = true;
	if (err == CELL_DEADLINE_EXCEEDED)
		err = cell_lock_take(call, mutex, &options, &lock->mutex);
	if (err == CELL_ALREADY_EXISTS)
		return busy(command, name, cell_error(call)->text);
	if (err)
		command_note(command, "warning: another node may change %s meanwhile: %s",
			     name, cell_error(call)->text);
	return 0;
}

int app_lock_take(struct command *command, const char *name, struct app_lock *lock)
{
	struct nucleus_node_list mesh;
	int err = explain(command, nucleus_nodes(command_call(command), &mesh));

	if (err)
		return err;
	lock->call = command_call(command);
	err = file_take(command, name, lock);
	if (err || mesh.n_nodes == 1)
		return err;
	return mutex_take(command, name, lock);
}

void app_lock_release(struct app_lock *lock)
{
	if (lock->mutex)
		cell_lock_release(lock->call, lock->mutex);
	fd_close(&lock->fd);
}
