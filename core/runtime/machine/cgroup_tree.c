#include "cgroup_tree.h"

#include <cell/internal/file.h>
#include <cell/internal/manifest.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium/crypto_generichash.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

const struct cgroup_tree cgroup_trees[N_TREES] = {
	{ .name = "memory", .controller = CELL_CGROUP_MEMORY },
	{ .name = "cpu", .controller = CELL_CGROUP_CPU, .is_flat = true },
	{ .name = "cpuacct", .is_flat = true },
	{ .name = "pids", .controller = CELL_CGROUP_TASKS },
};

int cgroup_file_write(const char *path, const char *format, ...)
{
	char text[64];
	va_list args;
	ssize_t n;
	int fd, len;

	va_start(args, format);
	len = vsnprintf(text, sizeof text, format, args);
	va_end(args);
	fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
	if (fd < 0)
		return -errno;
	n = write(fd, text, (size_t)len);
	if (n < 0)
		n = -errno;
	(void)close(fd);
	return n < 0 ? (int)n : 0;
}

bool cgroup_is_folder(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int cgroup_folders_make(const char *base, const char *path)
{
	char whole[FILE_MAX];
	size_t at = strlen(base) + 1;
	int n = snprintf(whole, sizeof whole, "%s/%s", base, path);

	if (n < 0 || (size_t)n >= sizeof whole)
		return -ENAMETOOLONG;
	for (;;) {
		char *slash = strchr(whole + at, '/');

		if (slash)
			*slash = '\0';
		if (mkdir(whole, 0755) < 0 && errno != EEXIST)
			return -errno;
		if (!slash)
			return 0;
		*slash = '/';
		at = (size_t)(slash - whole) + 1;
	}
}

bool cgroup_tree_folder(const struct cell_cgroup_root *root, size_t i, const char *path,
			char folder[FILE_MAX])
{
	if (root->version == CELL_CGROUP_V2) {
		(void)snprintf(folder, FILE_MAX, "%s/%s", root->path, path);
		return i == 0;
	}
	if (root->version != CELL_CGROUP_V1 || i >= N_TREES)
		return false;
	if (cgroup_trees[i].controller && !(root->controllers & cgroup_trees[i].controller))
		return false;
	if (!cgroup_trees[i].controller && !(root->controllers & CELL_CGROUP_CPU))
		return false;
	(void)snprintf(folder, FILE_MAX, "%s/%s/%s", root->path, cgroup_trees[i].name, path);
	return true;
}

bool cgroup_tree_is_flat(const struct cell_cgroup_root *root, size_t i)
{
	return root->version == CELL_CGROUP_V1 && cgroup_trees[i].is_flat;
}

bool cgroup_instance_folder(const struct cell_cgroup *cgroup, size_t i, char folder[FILE_MAX])
{
	char path[CELL_CGROUP_PATH_MAX], *slash;

	strcpy(path, cgroup->path);
	while (cgroup_tree_is_flat(&cgroup->root, i) && (slash = strchr(path, '/')))
		*slash = FLAT[0];
	return cgroup_tree_folder(&cgroup->root, i, path, folder);
}

int cgroup_others_in(const char *folder, bool *ret_us)
{
	char path[FILE_MAX], text[4096];
	char *save, *at;
	int r, n = 0;

	*ret_us = false;
	(void)snprintf(path, sizeof path, "%s/cgroup.procs", folder);
	r = file_read(path, text, sizeof text);
	if (r < 0)
		return r;
	for (at = strtok_r(text, "\n", &save); at; at = strtok_r(NULL, "\n", &save)) {
		if (strtol(at, NULL, 10) == getpid())
			*ret_us = true;
		else
			n++;
	}
	return n;
}

bool cgroup_node_is_valid(const char *node)
{
	size_t len = node ? strlen(node) : 0;

	return len > 0 && len <= CELL_NAME_MAX && node[0] != '.' &&
	       strspn(node,
		      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
		       len;
}

void cgroup_rundir_mark(char ret[static MARK_MAX], const char *rundir)
{
	uint8_t hash[crypto_generichash_BYTES_MIN];

	(void)crypto_generichash(hash, sizeof hash, (const uint8_t *)rundir, strlen(rundir),
				 NULL, 0);
	(void)snprintf(ret, MARK_MAX, "-%02x%02x%02x%02x", hash[0], hash[1], hash[2],
		       hash[3]);
}
