#include "disk.h"

#include <cell/cell.h>
#include <cell/internal/decoder.h>
#include <cell/internal/fd.h>
#include <fcntl.h>
#include <ftw.h>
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
	cell_cleanup(fd_close) int fd =
		open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	struct stat status;
	uint8_t *bytes;
	size_t len = 0;
	ssize_t n;

	if (fd < 0 || fstat(fd, &status) < 0)
		return disk_fail(path, err);
	if (!S_ISREG(status.st_mode))
		return cell_fail(err, -EINVAL, "%s is %s", path,
				 S_ISDIR(status.st_mode) ? "a folder, not a file"
							 : "not a regular file");
	if (status.st_size > DISK_FILE_MAX_BYTES)
		return cell_fail(err, -EFBIG, "%s is larger than %u MiB", path,
				 DISK_FILE_MAX_BYTES >> 20);
	bytes = gen_take((size_t)status.st_size + 1);
	while ((n = read(fd, bytes + len, (size_t)status.st_size - len)) > 0)
		len += (size_t)n;
	if (n < 0)
		return disk_fail(path, err);
	*ret_content = (struct blob){ bytes, len };
	return 0;
}

int disk_read_text(const char *path, char **ret_text, struct cell_error *err)
{
	struct decoder decoder = { 0 };
	struct blob content = { 0 };
	char *text;
	size_t len;
	int r = disk_read(path, &content, err);

	if (r < 0)
		return r;
	text = gen_take(DECODER_ROOM(content.len) + DECODER_ROOM(0) + 1);
	len = decoder_take(&decoder, content.bytes, content.len, text);
	len += decoder_end(&decoder, text + len);
	text[len] = '\0';
	if (strlen(text) < len)
		return cell_fail(err, -EINVAL, "%s is not a text file: it has a zero byte",
				 path);
	*ret_text = text;
	return 0;
}

static int folders_make(char *path, struct cell_error *err)
{
	for (char *slash = path; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (mkdir(path, 0777) < 0 && errno != EEXIST)
			return disk_fail(path, err);
	}
	return 0;
}

int disk_create(const char *path, struct blob content, struct cell_error *err)
{
	int fd, r = folders_make(gen_printf("%s", path), err);

	if (r < 0)
		return r;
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

static int on_entry(const char *path, const struct stat *status, int type, struct FTW *walk)
{
	(void)status;
	(void)type;
	(void)walk;
	(void)remove(path);
	return 0;
}

void disk_remove(const char *path)
{
	(void)nftw(path, on_entry, 8, FTW_DEPTH | FTW_PHYS);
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
		disk_remove(scratch);
	*scratch = '\0';
	disk_hold_signals(false);
}
