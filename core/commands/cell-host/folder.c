#include "folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TEMPLATE "cell-host.XXXXXX"

/* Where /tmp is closed, use $TMPDIR. A descriptor, which stays open, keeps its name short. */
static bool folder_make(char path[static FOLDER_PATH_MAX])
{
	const char *other = getenv("TMPDIR");
	int fd;

	if (mkdtemp(strcpy(path, "/tmp/" TEMPLATE)))
		return true;
	fd = other ? open(other, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
	if (fd < 0)
		return false;
	(void)snprintf(path, FOLDER_PATH_MAX, "/proc/%d/fd/%d/" TEMPLATE, (int)getpid(), fd);
	return mkdtemp(path) != NULL;
}

int socket_folder_open(struct socket_folder *folder, struct cell_error *err)
{
	char path[FOLDER_PATH_MAX] = "";

	if (!folder_make(path))
		return cell_fail(err, -errno, "creating %s: %s", path, strerror(errno));
	memcpy(folder->path, path, sizeof path);
	(void)snprintf(folder->host_socket, sizeof folder->host_socket, "%s/host.sock", path);
	(void)snprintf(folder->connect_socket, sizeof folder->connect_socket,
		       "%s/connect.sock", path);
	(void)snprintf(folder->loan_socket, sizeof folder->loan_socket, "%s/loans.sock",
		       path);
	(void)stpcpy(stpcpy(folder->core_socket, path), "/core.sock");
	(void)stpcpy(stpcpy(folder->assist, path), "/assist");
	(void)stpcpy(stpcpy(folder->assist_cells, path), "/assist/cells");
	(void)stpcpy(stpcpy(folder->assist_socket, path), "/assist/cells/host.sock");
	if (mkdir(folder->assist, 0700) < 0 || mkdir(folder->assist_cells, 0700) < 0)
		return cell_fail(err, -errno, "creating %s: %s", folder->assist_cells,
				 strerror(errno));
	return 0;
}

void socket_folder_close(struct socket_folder *folder)
{
	if (!folder->path[0])
		return;
	(void)unlink(folder->host_socket);
	(void)unlink(folder->connect_socket);
	(void)unlink(folder->core_socket);
	(void)unlink(folder->loan_socket);
	(void)unlink(folder->assist_socket);
	(void)rmdir(folder->assist_cells);
	(void)rmdir(folder->assist);
	(void)rmdir(folder->path);
	folder->path[0] = '\0';
}
