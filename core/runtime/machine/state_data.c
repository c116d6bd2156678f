#include <cell/internal/state_data.h>

#include <cell/internal/node.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The cell makes these entries, and cellcore must not wait for its walk. */
#define ENTRIES_MAX 64

static bool is_data(int at, const char *name, bool is_top, unsigned *n_seen);

static bool folder_has_data(int at, const char *name, bool is_top, unsigned *n_seen)
{
	const int fd = openat(at, name,
			      O_RDONLY | O_DIRECTORY | O_CLOEXEC | (is_top ? 0 : O_NOFOLLOW));
	const struct dirent *entry;
	bool has_data = false;
	DIR *folder;

	if (fd < 0)
		return errno != ENOENT;
	folder = fdopendir(fd);
	if (!folder) {
		(void)close(fd);
		return true;
	}
	while (!has_data && (entry = readdir(folder)))
		has_data = is_data(fd, entry->d_name, is_top, n_seen);
	(void)closedir(folder);
	return has_data;
}

static bool is_data(int at, const char *name, bool is_top, unsigned *n_seen)
{
	struct stat status;

	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
		return false;
	/* The folder is the cell's HOME, so libraries put their caches there. */
	if (is_top && (strcmp(name, ".cache") == 0 || strcmp(name, ".npm") == 0 ||
		       strcmp(name, CELL_DEPLOYED_FILE) == 0))
		return false;
	if (++*n_seen > ENTRIES_MAX)
		return true;
	if (fstatat(at, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
		return errno != ENOENT;
	if (S_ISDIR(status.st_mode))
		return folder_has_data(at, name, false, n_seen);
	return !S_ISSOCK(status.st_mode) && !S_ISFIFO(status.st_mode);
}

bool state_has_data(const char *path)
{
	return folder_has_data(AT_FDCWD, path, true, &(unsigned){ 0 });
}
