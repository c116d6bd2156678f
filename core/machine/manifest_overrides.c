/* Finds the files with which a node's owner changes a manifest. */
#include "manifest_parser.h"

#include <cell/internal/hash.h>
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Editors leave hidden files and "x.conf~" behind. */
static int is_override(const struct dirent *entry)
{
	return fnmatch("*.conf", entry->d_name, FNM_PERIOD) == 0;
}

/* Not alphasort(): the order must not depend on the locale. */
static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

int manifest_overrides_each(const char *overrides, const char *name,
			    int (*apply)(void *userdata, const char *path), void *userdata,
			    struct cell_error *err)
{
	char folder[PATH_MAX], path[PATH_MAX + NAME_MAX + 1];
	struct dirent **entries;
	int n, r = 0;

	if (!overrides || !*overrides)
		return 0;
	(void)snprintf(folder, sizeof folder, "%s/%s.cell.d", overrides, name);
	n = scandir(folder, &entries, is_override, by_name);
	if (n < 0)
		return errno == ENOENT ? 0
				       : cell_fail(err, -errno, "reading '%s': %s", folder,
						   strerror(errno));
	for (int i = 0; i < n; i++) {
		(void)snprintf(path, sizeof path, "%s/%s", folder, entries[i]->d_name);
		if (r == 0)
			r = apply(userdata, path);
		free(entries[i]);
	}
	free(entries);
	return r;
}

static int stamp_add(void *userdata, const char *path)
{
	uint64_t *stamp = userdata;
	struct stat st = { 0 };

	(void)stat(path, &st);
	*stamp = hash_bytes(*stamp, path, strlen(path));
	*stamp = hash_bytes(*stamp, &st.st_size, sizeof st.st_size);
	*stamp = hash_bytes(*stamp, &st.st_ctim, sizeof st.st_ctim);
	return 0;
}

uint64_t cell_manifest_overrides_stamp(const char *overrides, const char *name)
{
	uint64_t stamp = 0;
	int r = manifest_overrides_each(overrides, name, stamp_add, &stamp, NULL);

	return r < 0 ? (uint64_t)-r : stamp;
}
