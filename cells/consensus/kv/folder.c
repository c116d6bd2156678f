#include "folder.h"

#include <cell/internal/path.h>
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cell/cell.h>

static int fail(struct cell_error *err, const char *doing, const char *path)
{
	return cell_fail(err, -errno, "%s '%s': %s", doing, path, strerror(errno));
}

static const char *path_of(char path[PATH_MAX], const char *dir, uint64_t number)
{
	(void)snprintf(path, PATH_MAX, "%s/%" PRIu64, dir, number);
	return path;
}

static int names_sync(const char *path, struct cell_error *err)
{
	return folder_flush(path) < 0 ? fail(err, "syncing", path) : 0;
}

/* 0 = it is no number. */
static uint64_t number_of(const char *name)
{
	return name[strspn(name, "0123456789")] ? 0 : strtoull(name, NULL, 10);
}

int kv_folder_find(const char *dir, uint64_t *ret_number, struct cell_error *err)
{
	char parent[PATH_MAX];
	uint64_t lowest = 0;
	DIR *folder;

	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return fail(err, "making", dir);
	folder = opendir(dir);
	if (!folder)
		return fail(err, "opening", dir);
	for (struct dirent *entry; (entry = readdir(folder));) {
		uint64_t number = number_of(entry->d_name);

		if (number && (!lowest || number < lowest))
			lowest = number;
	}
	(void)closedir(folder);
	*ret_number = lowest ? lowest : 1;
	/* A new DIR must be durable, and so must a rename by a process that was killed. */
	(void)snprintf(parent, sizeof parent, "%s/..", dir);
	return names_sync(lowest ? dir : parent, err);
}

int kv_folder_open(struct kv_map **ret_map, const char *dir, uint64_t number,
		   struct cell_error *err)
{
	char path[PATH_MAX];

	return kv_map_open(ret_map, path_of(path, dir, number), err);
}

int kv_folder_retire(const char *dir, uint64_t number, struct cell_error *err)
{
	char from[PATH_MAX], to[PATH_MAX];

	if (rename(path_of(from, dir, number), path_of(to, dir, 0)) < 0)
		return fail(err, "renaming", from);
	return names_sync(dir, err);
}

int kv_folder_remove(const char *dir, uint64_t number, struct cell_error *err)
{
	char path[PATH_MAX];
	int r = path_remove(path_of(path, dir, number), NULL);

	return r < 0 ? cell_fail(err, r, "removing '%s': %s", path, strerror(-r)) : 0;
}
