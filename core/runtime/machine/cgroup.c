/* This names and makes an instance's cgroup, and moves a process into it. */
#include "cgroup_tree.h"

#include <cell/internal/manifest.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define CPU_PERIOD_US 100000

void cell_cgroup_group(char ret[static CELL_CGROUP_GROUP_MAX], const char *node,
		       const char *rundir)
{
	char mark[MARK_MAX];

	cgroup_rundir_mark(mark, rundir);
	(void)snprintf(ret, CELL_CGROUP_GROUP_MAX, "%.*s%s", CELL_CGROUP_GROUP_MAX - MARK_MAX,
		       node, mark);
}

int cell_cgroup_init(struct cell_cgroup *cgroup, const struct cell_cgroup_root *root,
		     const char *node, const char *name, uint32_t instance,
		     struct cell_error *err)
{
	if (!cgroup_node_is_valid(node) || !cell_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "cannot make a cgroup for '%.64s/%.64s': not a valid node "
				 "and cell name",
				 node ? node : "", name ? name : "");
	cgroup->root = *root;
	(void)snprintf(cgroup->path, sizeof cgroup->path, TOP "/%s/%s-%" PRIu32, node, name,
		       instance);
	return 0;
}

/* ---- making ---- */

/* On version 2 each folder says which controllers its children have. */
static void controllers_enable(const struct cell_cgroup *cgroup)
{
	static const char *const words[] = { "+memory", "+cpu", "+pids" };
	char folder[FILE_MAX], path[FILE_MAX + 32];
	size_t at = strlen(cgroup->root.path);

	(void)snprintf(folder, sizeof folder, "%s/%s", cgroup->root.path, cgroup->path);
	while (folder[at]) {
		char *slash = strchr(folder + at + 1, '/');

		folder[at] = '\0';
		(void)snprintf(path, sizeof path, "%s/cgroup.subtree_control", folder);
		/* One by one: a controller that is missing must not keep out the others. */
		for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
			(void)cgroup_file_write(path, "%s", words[i]);
		folder[at] = '/';
		if (!slash)
			return;
		at = (size_t)(slash - folder);
	}
}

static int memory_limit(const struct cell_cgroup *cgroup, const char *folder, uint64_t bytes)
{
	char path[FILE_MAX + 32];
	int r;

	if (!bytes)
		return 0;
	if (cgroup->root.version == CELL_CGROUP_V1) {
		(void)snprintf(path, sizeof path, "%s/memory.limit_in_bytes", folder);
		r = cgroup_file_write(path, "%" PRIu64, bytes);
		/* Memory and swap together; not every kernel counts swap. */
		(void)snprintf(path, sizeof path, "%s/memory.memsw.limit_in_bytes", folder);
		(void)cgroup_file_write(path, "%" PRIu64, bytes);
		return r;
	}
	(void)snprintf(path, sizeof path, "%s/memory.max", folder);
	r = cgroup_file_write(path, "%" PRIu64, bytes);
	(void)snprintf(path, sizeof path, "%s/memory.swap.max", folder);
	(void)cgroup_file_write(path, "0");
	/* Half a cell is no use: when one process must go, all go, and it is restarted. */
	(void)snprintf(path, sizeof path, "%s/memory.oom.group", folder);
	(void)cgroup_file_write(path, "1");
	return r;
}

static int cpu_limit(const struct cell_cgroup *cgroup, const char *folder, uint32_t percent)
{
	uint64_t quota_us = (uint64_t)percent * CPU_PERIOD_US / 100;
	char path[FILE_MAX + 32];
	int r;

	if (!percent)
		return 0;
	if (cgroup->root.version == CELL_CGROUP_V2) {
		(void)snprintf(path, sizeof path, "%s/cpu.max", folder);
		return cgroup_file_write(path, "%" PRIu64 " %d", quota_us, CPU_PERIOD_US);
	}
	(void)snprintf(path, sizeof path, "%s/cpu.cfs_period_us", folder);
	r = cgroup_file_write(path, "%d", CPU_PERIOD_US);
	(void)snprintf(path, sizeof path, "%s/cpu.cfs_quota_us", folder);
	return r < 0 ? r : cgroup_file_write(path, "%" PRIu64, quota_us);
}

static int tasks_limit(const char *folder, uint32_t tasks)
{
	char path[FILE_MAX + 32];

	if (!tasks)
		return 0;
	(void)snprintf(path, sizeof path, "%s/pids.max", folder);
	return cgroup_file_write(path, "%" PRIu32, tasks);
}

/* Set LIMITS that tree I is for; controllers that refuse are struck off. */
static void limits_set(struct cell_cgroup *cgroup, size_t i, const char *folder,
		       const struct cell_cgroup_limits *limits)
{
	unsigned all = cgroup->root.controllers;
	unsigned here = cgroup->root.version == CELL_CGROUP_V2
				? all
				: cgroup_trees[i].controller & all;

	if ((here & CELL_CGROUP_MEMORY) &&
	    memory_limit(cgroup, folder, limits->memory_bytes) < 0)
		cgroup->root.controllers &= ~(unsigned)CELL_CGROUP_MEMORY;
	if ((here & CELL_CGROUP_CPU) && cpu_limit(cgroup, folder, limits->cpu_percent) < 0)
		cgroup->root.controllers &= ~(unsigned)CELL_CGROUP_CPU;
	if ((here & CELL_CGROUP_TASKS) && tasks_limit(folder, limits->tasks) < 0)
		cgroup->root.controllers &= ~(unsigned)CELL_CGROUP_TASKS;
}

int cell_cgroup_create(struct cell_cgroup *cgroup, const struct cell_cgroup_limits *limits,
		       struct cell_error *err)
{
	char folder[FILE_MAX], base[FILE_MAX];
	/* A copy: limits_set() strikes off controllers, which would hide trees. */
	const struct cell_cgroup whole = *cgroup;
	const struct cell_cgroup_root root = cgroup->root;
	bool has_us;

	if (root.version == CELL_CGROUP_NONE)
		return cell_fail(err, -ENOENT, "there are no cgroups to use");
	/*
	 * The cgroup of a dead instance would count into our usage. Remove all before making
	 * any: two trees may be one mount, and a removed cgroup loses its limit.
	 */
	for (size_t i = 0; i < N_TREES; i++) {
		if (!cgroup_instance_folder(&whole, i, folder))
			continue;
		if (rmdir(folder) < 0 && errno == EBUSY &&
		    cgroup_others_in(folder, &has_us) > 0)
			return cell_fail(err, -EBUSY, "processes live in cgroup '%s'",
					 folder);
	}
	for (size_t i = 0; i < N_TREES; i++) {
		int r = 0;

		if (!cgroup_instance_folder(&whole, i, folder))
			continue;
		if (root.version == CELL_CGROUP_V2)
			strcpy(base, root.path);
		else
			(void)snprintf(base, sizeof base, "%s/%s", root.path,
				       cgroup_trees[i].name);
		/* Another instance that ends may remove the node's folder between our steps.
		 */
		for (int tries = 0; tries < 16; tries++) {
			r = cgroup_folders_make(base, folder + strlen(base) + 1);
			if (r != -ENOENT)
				break;
		}
		if (r < 0)
			return cell_fail(err, r, "making cgroup '%s': %s", folder,
					 strerror(-r));
		if (root.version == CELL_CGROUP_V2)
			controllers_enable(cgroup);
		limits_set(cgroup, i, folder, limits);
	}
	return 0;
}

/*
 * Moving a whole process makes the kernel wait for all others (10 ms on an idle machine), as
 * none of its threads may fork meanwhile. A single thread that moves itself needs no such
 * care, but only version 1 can move single threads.
 */
static int join_folder(const struct cell_cgroup *cgroup, const char *folder, pid_t pid)
{
	char path[FILE_MAX + 32];

	(void)snprintf(path, sizeof path, "%s/tasks", folder);
	if (!pid && cgroup->root.version == CELL_CGROUP_V1 &&
	    cgroup_file_write(path, "0") == 0)
		return 0;
	(void)snprintf(path, sizeof path, "%s/cgroup.procs", folder);
	return cgroup_file_write(path, "%d", (int)(pid ? pid : getpid()));
}

int cell_cgroup_join(const struct cell_cgroup *cgroup, pid_t pid, struct cell_error *err)
{
	char folder[FILE_MAX];

	for (size_t i = 0; i < N_TREES; i++) {
		int r;

		if (!cgroup_instance_folder(cgroup, i, folder))
			continue;
		r = join_folder(cgroup, folder, pid);
		if (r < 0)
			return cell_fail(err, r, "joining cgroup '%s': %s", folder,
					 strerror(-r));
	}
	return 0;
}
