/*
 * Without bwrap, a cell's state folder may be a descriptor in /proc, whose real path is
 * closed to the cell's user. SQLite would follow that link, and then fail.
 */
#pragma once

#include <sqlite3.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

static inline int sqlite_on_full_path(sqlite3_vfs *, const char *path, int size, char *ret)
{
	return snprintf(ret, (size_t)size, "%s", path) < size ? SQLITE_OK : SQLITE_CANTOPEN;
}

/* If STATE_FOLDER is such a descriptor, let SQLite use paths as they are, and return true. */
static inline bool sqlite_keep_paths(const char *state_folder)
{
	static sqlite3_vfs vfs;

	if (strncmp(state_folder, "/proc/", strlen("/proc/")) != 0)
		return false;
	if (!vfs.zName) {
		vfs = *sqlite3_vfs_find(NULL);
		vfs.zName = "cell";
		vfs.xFullPathname = sqlite_on_full_path;
		(void)sqlite3_vfs_register(&vfs, true);
	}
	return true;
}
