#include "disk.h"

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/fd.h>
#include <cell/internal/path.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static char scratch[PATH_MAX];

int disk_fail(const char *path, struct cell_error *err)
{
	int code = errno;

	return cell_fail(err, -code, "%s: %s", path, strerror(code));
}

int disk_read(const char *path, struct blob *ret_content, struct cell_error *err)
{
	size_t size = 0;
	cell_cleanup(fd_close) int fd = path_open(path, DISK_FILE_MAX_BYTES, &size, NULL);
	struct stat status;
	uint8_t *bytes;
	ssize_t len;

	if (fd == -EINVAL && stat(path, &status) == 0)
		return cell_fail(err, fd, "%s is %s", path,
				 S_ISDIR(status.st_mode) ? "a folder, not a file"
							 : "not a regular file");
	if (fd == -EFBIG)
		return cell_fail(err, fd, "%s is larger than %u MiB", path,
				 DISK_FILE_MAX_BYTES >> 20);
	bytes = gen_take(size + 1);
	len = fd < 0 ? fd : fd_read_all(fd, bytes, size);
	if (len < 0)
		return cell_fail(err, (int)len, "%s: %s", path, strerror((int)-len));
	*ret_content = (struct blob){ bytes, (size_t)len };
	return 0;
}

int disk_read_text(const char *path, char **ret_text, struct cell_error *err)
{
	struct blob content = { 0 };
	char *text;
	size_t len;
	int r = disk_read(path, &content, err);

	if (r < 0)
		return r;
	text = gen_take(DECODER_WHOLE_ROOM(content.len));
	len = decoder_whole(content.bytes, content.len, text);
	if (strlen(text) < len)
		return cell_fail(err, -EINVAL, "%s is not a text file: it has a zero byte",
				 path);
	*ret_text = text;
	return 0;
}

int disk_create(const char *path, struct blob content, struct cell_error *err)
{
	char *folder = gen_printf("%s", path);
	int fd, r = folder_create_above(folder, 0777);

	if (r < 0)
		return cell_fail(err, r, "%s: %s", folder, strerror(-r));
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	if (fd < 0)
		return disk_fail(path, err);
	r = fd_write_all(fd, content.bytes, content.len);
	if (close(fd) < 0 && r == 0)
		r = -errno;
	if (r == 0)
		return 0;
	(void)unlink(path);
	return cell_fail(err, r, "%s: %s", path, strerror(-r));
}

const char *disk_folder(const char *path)
{
	return dirname(gen_printf("%s", path));
}

const char *disk_temporary(void)
{
	const char *folder = getenv("TMPDIR");

	return folder && *folder ? folder : "/tmp";
}

void disk_hold_signals(bool is_held)
{
	sigset_t signals;

	(void)sigemptyset(&signals);
	(void)sigaddset(&signals, SIGHUP);
	(void)sigaddset(&signals, SIGINT);
	(void)sigaddset(&signals, SIGTERM);
	(void)sigprocmask(is_held ? SIG_BLOCK : SIG_UNBLOCK, &signals, NULL);
}

int scratch_open(const char **ret_folder, struct cell_error *err)
{
	char *folder = gen_printf("%s/cell-generate.XXXXXX", disk_temporary());

	disk_hold_signals(true);
	if (!mkdtemp(folder))
		return disk_fail(folder, err);
	(void)snprintf(scratch, sizeof scratch, "%s", folder);
	*ret_folder = folder;
	return 0;
}

void scratch_close(void)
{
	if (*scratch)
		(void)path_remove(scratch, NULL);
	*scratch = '\0';
	disk_hold_signals(false);
}
