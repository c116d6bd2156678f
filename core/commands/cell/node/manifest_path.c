#include <cell/internal/manifest_path.h>

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SUFFIX ".cell"

static bool has_suffix(const char *name)
{
	size_t len = strlen(name);

	return len > strlen(SUFFIX) && strcmp(name + len - strlen(SUFFIX), SUFFIX) == 0;
}

/* The only manifest in FOLDER, in PATH. */
static int manifest_in(struct command *command, const char *folder,
		       char path[static PATH_MAX])
{
	DIR *dir = opendir(folder);
	struct dirent *entry;
	size_t n = 0;
	int len;

	if (!dir)
		return command_fail(command, -errno, "%s: %s", folder, strerror(errno));
	while ((entry = readdir(dir))) {
		if (entry->d_name[0] == '.' || !has_suffix(entry->d_name))
			continue;
		n++;
		len = snprintf(path, PATH_MAX, "%s/%s", folder, entry->d_name);
		if (len < 0 || len >= PATH_MAX)
			n = 0;
	}
	(void)closedir(dir);
	if (n == 1)
		return 0;
	return n ? command_fail(command, CELL_INVALID_ARGUMENT,
				"%s holds %zu manifests; which one?", folder, n)
		 : command_fail(command, CELL_NOT_FOUND, "%s holds no manifest (*" SUFFIX ")",
				folder);
}

bool manifest_path_is_meant(const char *what)
{
	struct stat st;

	return strchr(what, '/') || *what == '.' ||
	       (has_suffix(what) && stat(what, &st) == 0);
}

int manifest_path_find(struct command *command, const char *what, char path[static PATH_MAX])
{
	char found[PATH_MAX];
	struct stat st;
	int err;

	if (stat(what, &st) < 0)
		return command_fail(command, -errno, "%s: %s", what, strerror(errno));
	(void)snprintf(found, sizeof found, "%s", what);
	err = S_ISDIR(st.st_mode) ? manifest_in(command, what, found) : 0;
	if (err)
		return err;
	if (!realpath(found, path))
		return command_fail(command, -errno, "%s: %s", found, strerror(errno));
	return 0;
}
