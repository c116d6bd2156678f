/* This reads the counters of an instance's cgroup. */
#include "cgroup_tree.h"

#include <cell/internal/file.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The number behind KEY at the start of a line ("" = the whole file); false if there is none.
 */
static bool file_number(const char *folder, const char *name, const char *key, uint64_t *ret)
{
	char path[FILE_MAX + 32], text[4096];
	const char *at = text;
	size_t len = strlen(key);
	char *end;

	(void)snprintf(path, sizeof path, "%s/%s", folder, name);
	if (file_read(path, text, sizeof text) < 0)
		return false;
	while (len && strncmp(at, key, len) != 0) {
		at = strchr(at, '\n');
		if (!at)
			return false;
		at++;
	}
	at += len;
	*ret = strtoull(at, &end, 10);
	return end != at;
}

static void usage_v1(size_t i, const char *folder, struct cell_cgroup_usage *usage)
{
	uint64_t tasks;

	if (cgroup_trees[i].controller == CELL_CGROUP_MEMORY) {
		/* Kernel memory is part of this counter on version 1, too. */
		if (file_number(folder, "memory.usage_in_bytes", "", &usage->memory_bytes))
			usage->controllers |= CELL_CGROUP_MEMORY;
		(void)file_number(folder, "memory.max_usage_in_bytes", "",
				  &usage->memory_peak_bytes);
		(void)file_number(folder, "memory.oom_control", "oom_kill ",
				  &usage->oom_kills);
	} else if (cgroup_trees[i].controller == CELL_CGROUP_TASKS) {
		if (file_number(folder, "pids.current", "", &tasks)) {
			usage->tasks = (uint32_t)tasks;
			usage->controllers |= CELL_CGROUP_TASKS;
		}
	} else if (!cgroup_trees[i].controller) {
		if (file_number(folder, "cpuacct.usage", "", &usage->cpu_ns))
			usage->controllers |= CELL_CGROUP_CPU;
	}
}

static void usage_v2(const char *folder, struct cell_cgroup_usage *usage)
{
	uint64_t cpu_us, tasks;

	if (file_number(folder, "memory.current", "", &usage->memory_bytes))
		usage->controllers |= CELL_CGROUP_MEMORY;
	(void)file_number(folder, "memory.peak", "", &usage->memory_peak_bytes);
	(void)file_number(folder, "memory.events", "oom_kill ", &usage->oom_kills);
	if (file_number(folder, "cpu.stat", "usage_usec ", &cpu_us)) {
		usage->cpu_ns = cpu_us * 1000;
		usage->controllers |= CELL_CGROUP_CPU;
	}
	if (file_number(folder, "pids.current", "", &tasks)) {
		usage->tasks = (uint32_t)tasks;
		usage->controllers |= CELL_CGROUP_TASKS;
	}
}

int cell_cgroup_usage(const struct cell_cgroup *cgroup, struct cell_cgroup_usage *ret)
{
	struct cell_cgroup_usage usage = { .controllers = 0 };
	char folder[FILE_MAX];
	bool exists = false;

	for (size_t i = 0; i < N_TREES; i++) {
		if (!cgroup_instance_folder(cgroup, i, folder) || !cgroup_is_folder(folder))
			continue;
		exists = true;
		if (cgroup->root.version == CELL_CGROUP_V2)
			usage_v2(folder, &usage);
		else
			usage_v1(i, folder, &usage);
	}
	if (!exists)
		return -ENOENT;
	*ret = usage;
	return 0;
}
