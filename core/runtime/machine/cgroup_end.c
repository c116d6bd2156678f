/* This kills the processes of cgroups, and removes those. */
#include "cgroup_tree.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int folder_kill(const struct cell_cgroup_root *root, const char *folder)
{
	char path[FILE_MAX + 32];
	char *line = NULL;
	size_t room = 0;
	FILE *file;

	(void)snprintf(path, sizeof path, "%s/cgroup.kill", folder);
	if (root->version == CELL_CGROUP_V2 && access(path, W_OK) == 0)
		return cgroup_file_write(path, "1");
	(void)snprintf(path, sizeof path, "%s/cgroup.procs", folder);
	file = fopen(path, "re");
	if (!file)
		return errno == ENOENT ? 0 : -errno;
	while (getline(&line, &room, file) > 0) {
		pid_t pid = (pid_t)strtol(line, NULL, 10);

		/* 0 stands for a process that this pid namespace does not see. */
		if (pid > 1 && pid != getpid())
			(void)kill(pid, SIGKILL);
	}
	free(line);
	(void)fclose(file);
	return 0;
}

int cell_cgroup_kill(const struct cell_cgroup *cgroup)
{
	char folder[FILE_MAX];
	int result = 0;

	for (size_t i = 0; i < N_TREES; i++) {
		int r = cgroup_instance_folder(cgroup, i, folder)
				? folder_kill(&cgroup->root, folder)
				: 0;

		if (r < 0)
			result = r;
	}
	return result;
}

int cell_cgroup_remove(const struct cell_cgroup *cgroup)
{
	char folder[FILE_MAX];
	int result = 0;

	for (size_t i = 0; i < N_TREES; i++) {
		char *slash;

		if (!cgroup_instance_folder(cgroup, i, folder))
			continue;
		if (rmdir(folder) < 0 && errno != ENOENT) {
			result = -errno;
			continue;
		}
		if (cgroup_tree_is_flat(&cgroup->root, i))
			continue;
		/* The node's folder, then that of all nodes, if nobody needs them. */
		for (int up = 0; up < 2 && (slash = strrchr(folder, '/')); up++) {
			*slash = '\0';
			if (rmdir(folder) < 0)
				break;
		}
	}
	return result;
}

/* Kill and remove the cgroups in FOLDER whose names match PATTERN. Returns how many stay. */
static int children_clear(const struct cell_cgroup_root *root, const char *folder,
			  const char *pattern)
{
	char child[FILE_MAX + 256];
	DIR *dir = opendir(folder);
	struct dirent *entry;
	int left = 0;

	if (!dir)
		return 0;
	while ((entry = readdir(dir))) {
		if (entry->d_type != DT_DIR ||
		    fnmatch(pattern, entry->d_name, FNM_PERIOD) != 0)
			continue;
		(void)snprintf(child, sizeof child, "%s/%s", folder, entry->d_name);
		if (rmdir(child) == 0)
			continue;
		(void)folder_kill(root, child);
		left += rmdir(child) < 0;
	}
	(void)closedir(dir);
	return left;
}

/* The same in the flat trees, for the nodes whose names match the pattern NODES. */
static int flat_clear(const struct cell_cgroup_root *root, const char *nodes)
{
	char pattern[CELL_CGROUP_PATH_MAX], folder[FILE_MAX];
	int left = 0;

	(void)snprintf(pattern, sizeof pattern, TOP FLAT "%s" FLAT "*", nodes);
	for (size_t i = 0; i < N_TREES; i++) {
		int here = 0;

		if (cgroup_tree_is_flat(root, i) && cgroup_tree_folder(root, i, "", folder))
			here = children_clear(root, folder, pattern);
		left = here > left ? here : left;
	}
	return left;
}

int cell_cgroup_clear(const struct cell_cgroup_root *root, const char *node)
{
	char path[CELL_CGROUP_PATH_MAX], folder[FILE_MAX];
	int left;

	if (!cgroup_node_is_valid(node))
		return CELL_INVALID_ARGUMENT;
	left = flat_clear(root, node);
	(void)snprintf(path, sizeof path, TOP "/%s", node);
	/* In the flat trees too, where an earlier release made folders. */
	for (size_t i = 0; i < N_TREES; i++) {
		int here;

		if (!cgroup_tree_folder(root, i, path, folder))
			continue;
		here = children_clear(root, folder, "*");
		/* And that of all nodes, if this was the last. */
		if (rmdir(folder) == 0) {
			*strrchr(folder, '/') = '\0';
			(void)rmdir(folder);
		}
		/* The same instances are in every tree. */
		left = here > left ? here : left;
	}
	return left;
}

int cell_cgroup_clear_rundir(const struct cell_cgroup_root *root, const char *rundir)
{
	char mark[MARK_MAX], nodes[MARK_MAX + 1], folder[FILE_MAX];
	int left;

	cgroup_rundir_mark(mark, rundir);
	(void)snprintf(nodes, sizeof nodes, "*%s", mark);
	left = flat_clear(root, nodes);
	for (size_t i = 0; i < N_TREES; i++) {
		struct dirent *entry;
		DIR *dir;

		if (!cgroup_tree_folder(root, i, TOP, folder) || !(dir = opendir(folder)))
			continue;
		while ((entry = readdir(dir))) {
			size_t len = strlen(entry->d_name);
			int here = 0;

			if (len >= MARK_MAX &&
			    strcmp(entry->d_name + len - (MARK_MAX - 1), mark) == 0)
				here = cell_cgroup_clear(root, entry->d_name);
			left = here > left ? here : left;
		}
		(void)closedir(dir);
	}
	return left;
}
