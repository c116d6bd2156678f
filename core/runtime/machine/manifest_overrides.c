/* Finds the files with which a node's owner changes a manifest. */
#include "manifest_parser.h"

#include <cell/cell.h>
#include <cell/internal/hash.h>
#include <cell/internal/path.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

int manifest_overrides_each(const char *overrides, const char *name,
			    int (*apply)(void *userdata, const char *path), void *userdata,
			    struct cell_error *err)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	char folder[PATH_MAX], path[PATH_MAX + NAME_MAX + 1];
	const char **names;
	size_t n;
	int r;

	if (!overrides || !*overrides)
		return 0;
	(void)snprintf(folder, sizeof folder, "%s/%s.cell.d", overrides, name);
	r = folder_list(folder, "[!.]*.conf", &arena, &names, &n, NULL);
	if (r < 0)
		return cell_fail(err, r, "reading '%s': %s", folder, strerror(-r));
	for (size_t i = 0; r == 0 && i < n; i++) {
		(void)snprintf(path, sizeof path, "%s/%s", folder, names[i]);
		r = apply(userdata, path);
	}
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
