/* This finds the cgroups that a node may use. */
#include "cgroup_tree.h"

#include <cell/internal/file.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/xattr.h>
#include <unistd.h>

#define MOUNT "/sys/fs/cgroup"
/* Where cellcore itself goes on version 2. */
#define CORE "core"

/* Whether WORD is one of the words in a file. */
static bool file_has_word(const char *path, const char *word)
{
	char text[512];
	char *save, *at;

	if (file_read(path, text, sizeof text) < 0)
		return false;
	for (at = strtok_r(text, " \n", &save); at; at = strtok_r(NULL, " \n", &save))
		if (strcmp(at, word) == 0)
			return true;
	return false;
}

static int find_v1(struct cell_cgroup_root *root)
{
	char path[FILE_MAX];
	unsigned seen = 0;

	for (size_t i = 0; i < N_TREES; i++) {
		(void)snprintf(path, sizeof path, "%s/%s", root->path, cgroup_trees[i].name);
		if (!cgroup_trees[i].controller || !cgroup_is_folder(path))
			continue;
		seen |= cgroup_trees[i].controller;
		if (access(path, W_OK) == 0)
			root->controllers |= cgroup_trees[i].controller;
	}
	if (!seen)
		return -ENOENT;
	root->version = CELL_CGROUP_V1;
	return root->controllers ? 0 : -EACCES;
}

/* systemd marks the cgroup of a unit that has Delegate=yes. */
static bool is_delegated(const char *folder)
{
	static const char *const marks[] = { "trusted.delegate", "user.delegate" };
	char value;

	for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++)
		if (getxattr(folder, marks[i], &value, 1) == 1)
			return value == '1';
	return false;
}

/* Only the root of all cgroups may hold processes beside children with limits. */
static bool is_top(const char *folder)
{
	char path[FILE_MAX];

	(void)snprintf(path, sizeof path, "%s/cgroup.type", folder);
	return access(path, F_OK) < 0;
}

int cell_cgroup_check(const char *folder)
{
	char path[FILE_MAX];
	bool has_us;
	int n;

	(void)snprintf(path, sizeof path, "%s/cgroup.subtree_control", folder);
	if (access(folder, W_OK) < 0 || access(path, W_OK) < 0)
		return -EACCES;
	if (is_top(folder) || is_delegated(folder))
		return 0;
	n = cgroup_others_in(folder, &has_us);
	return n > 0 ? -EBUSY : n;
}

/* Move the processes of FOLDER, such as `cell up` or our watcher and us, into its child CORE.
 */
static int folder_vacate(const char *folder)
{
	char path[FILE_MAX], text[4096];
	char *save, *at;
	int r;

	(void)snprintf(path, sizeof path, "%s/cgroup.procs", folder);
	r = file_read(path, text, sizeof text);
	if (r <= 0)
		return r;
	r = cgroup_folders_make(folder, CORE);
	(void)snprintf(path, sizeof path, "%s/" CORE "/cgroup.procs", folder);
	for (at = strtok_r(text, "\n", &save); at && (r == 0 || r == -ESRCH);
	     at = strtok_r(NULL, "\n", &save))
		r = cgroup_file_write(path, "%s", at);
	return r == -ESRCH ? 0 : r;
}

static int use_v2(struct cell_cgroup_root *root)
{
	static const struct {
		const char *name;
		unsigned controller;
	} words[] = { { "memory", CELL_CGROUP_MEMORY },
		      { "cpu", CELL_CGROUP_CPU },
		      { "pids", CELL_CGROUP_TASKS } };
	char path[FILE_MAX];
	int r = cell_cgroup_check(root->path);

	if (r < 0)
		return r;
	(void)snprintf(path, sizeof path, "%s/cgroup.controllers", root->path);
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (file_has_word(path, words[i].name))
			root->controllers |= words[i].controller;
	if (!root->controllers)
		return -ENOENT;
	root->version = CELL_CGROUP_V2;
	return is_top(root->path) ? 0 : folder_vacate(root->path);
}

int cell_cgroup_home(char ret[static CELL_CGROUP_ROOT_MAX], const char *mount,
		     const char *listing)
{
	const char *at =
		strncmp(listing, "0::/", 4) == 0 ? listing : strstr(listing, "\n0::/");
	const size_t core_len = strlen("/" CORE);
	size_t len;

	if (!at)
		return -ENOENT;
	at = strchr(at, '/');
	len = strcspn(at, "\n");
	/* A process outside our cgroup namespace's root has a path that leaves the mount. */
	if (strncmp(at, "/..", 3) == 0)
		return -EACCES;
	if (len >= core_len && memcmp(at + len - core_len, "/" CORE, core_len) == 0)
		len -= core_len;
	else if (len == 1)
		len = 0;
	if (snprintf(ret, CELL_CGROUP_ROOT_MAX, "%s%.*s", mount, (int)len, at) >=
	    CELL_CGROUP_ROOT_MAX)
		return -ENAMETOOLONG;
	return 0;
}

/* Never a cgroup above ours: the limits of our unit would not hold for the cells there. */
static int find_v2(struct cell_cgroup_root *root)
{
	char listing[2048];
	int r = file_read("/proc/self/cgroup", listing, sizeof listing);

	if (r >= 0)
		r = cell_cgroup_home(root->path, MOUNT, listing);
	return r < 0 ? r : use_v2(root);
}

int cell_cgroup_find(struct cell_cgroup_root *ret, const char *dir, struct cell_error *err)
{
	char path[FILE_MAX];
	bool is_v2;
	int r;

	*ret = (struct cell_cgroup_root){ .version = CELL_CGROUP_NONE };
	if (strlen(dir ? dir : MOUNT) >= sizeof ret->path)
		return cell_fail(err, -ENAMETOOLONG,
				 "the path of the cgroup root is too long");
	strcpy(ret->path, dir ? dir : MOUNT);
	(void)snprintf(path, sizeof path, "%s/cgroup.controllers", ret->path);
	is_v2 = access(path, F_OK) == 0;
	r = !is_v2 ? find_v1(ret) : dir ? use_v2(ret) : find_v2(ret);
	if (r == 0)
		return 0;
	ret->version = CELL_CGROUP_NONE;
	ret->controllers = 0;
	if (r == -ENOENT)
		return cell_fail(err, r, "no cgroup with memory, cpu or pids below '%s'",
				 ret->path);
	if (r == -EBUSY)
		return cell_fail(err, r,
				 "cgroup '%s' holds other processes and is not delegated; "
				 "see `man 8 cellcore`",
				 ret->path);
	return cell_fail(err, -EACCES, "no cgroup below '%s' is ours to use: %s", ret->path,
			 strerror(-r));
}
