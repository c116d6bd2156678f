#include <cell/internal/backup_file.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

int backup_file_open(struct backup_file *file, struct command *command, const char *path,
		     bool force)
{
	const char *temporary = cell_arena_printf(cell_arena(command_call(command)), "%s.%d",
						  path, (int)getpid());

	if (strcmp(path, "-") == 0) {
		*file = (struct backup_file){ .path = "stdout", .fd = STDOUT_FILENO };
		if (isatty(STDOUT_FILENO))
			return command_fail(
				command, CELL_INVALID_ARGUMENT,
				"cannot write a backup to a terminal: name a file");
		return 0;
	}
	if (!force && access(path, F_OK) == 0)
		return command_fail(command, CELL_ALREADY_EXISTS,
				    "'%s' exists already: give another name, or --force",
				    path);
	if (!temporary)
		return command_fail(command, -ENOMEM, "no memory for a name");
	file->fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (file->fd < 0)
		return command_fail(command, -errno, "making '%s': %s", temporary,
				    strerror(errno));
	file->path = path;
	file->temporary = temporary;
	return 0;
}

int backup_file_write(struct backup_file *file, struct command *command, const void *bytes,
		      size_t len)
{
	int r = 0;

	if (file->path)
		r = fd_write_all(file->fd, bytes, len);
	file->bytes += len;
	if (r < 0)
		return command_fail(command, r, "writing '%s': %s",
				    file->temporary ?: file->path, strerror(-r));
	return 0;
}

int backup_file_close(struct backup_file *file, struct command *command, int r)
{
	const char *temporary = file->temporary;

	if (!temporary)
		return r;
	if (r == 0 && fsync(file->fd) < 0)
		r = command_fail(command, -errno, "writing '%s': %s", temporary,
				 strerror(errno));
	if (close(file->fd) < 0 && r == 0)
		r = command_fail(command, -errno, "writing '%s': %s", temporary,
				 strerror(errno));
	if (r == 0 && rename(temporary, file->path) < 0)
		r = command_fail(command, -errno, "renaming '%s': %s", temporary,
				 strerror(errno));
	if (r < 0)
		(void)unlink(temporary);
	else if ((r = folder_flush_above(file->path)) < 0)
		r = command_fail(command, r, "syncing the folder of '%s': %s", file->path,
				 strerror(-r));
	return r;
}
