#include "machine/cgroup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "scratch.h"
#include "test.h"

static struct cell_cgroup_root found;
static struct cell_cgroup cgroup;
static struct cell_error err;

static const struct cell_cgroup_limits limits = { .memory_bytes = 64u << 20,
						  .cpu_percent = 150,
						  .tasks = 20 };

/* ---- an ordinary folder that looks like cgroups ---- */

static void folder(const char *name)
{
	ck_assert_int_eq(mkdir(scratch_path(name), 0755), 0);
}

static void put(const char *name, const char *text)
{
	file_put(scratch_path(name), text);
}

static void holds(const char *name, const char *text)
{
	const char *now = file_get(scratch_path(name), NULL);

	ck_assert_str_eq(now, text);
}

static bool exists(const char *name)
{
	return access(scratch_path(name), F_OK) == 0;
}

static void looks_like_v1(void)
{
	folder("memory");
	folder("cpu");
	folder("cpuacct");
	folder("pids");
	folder("freezer");
}

static void looks_like_v2(const char *controllers)
{
	put("cgroup.controllers", controllers);
	put("cgroup.subtree_control", "");
}

static void find_and_init(void)
{
	ck_assert_ok(cell_cgroup_find(&found, scratch, &err), &err);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "node1", "greeter", 3, &err), 0);
	ck_assert_str_eq(cgroup.path, "cell/node1/greeter-3");
}

/* ---- finding ---- */

TEST_DEFAULTS(.before = scratch_setup, .after = scratch_teardown);

TEST(knows_version_1_by_its_folders)
{
	looks_like_v1();
	find_and_init();
	ck_assert_int_eq(found.version, CELL_CGROUP_V1);
	ck_assert_uint_eq(found.controllers,
			  CELL_CGROUP_MEMORY | CELL_CGROUP_CPU | CELL_CGROUP_TASKS);
}

TEST(takes_the_controllers_there_are)
{
	folder("pids");
	find_and_init();
	ck_assert_uint_eq(found.controllers, CELL_CGROUP_TASKS);
}

TEST(knows_version_2_by_its_file)
{
	looks_like_v2("cpuset cpu io memory pids\n");
	find_and_init();
	ck_assert_int_eq(found.version, CELL_CGROUP_V2);
	ck_assert_uint_eq(found.controllers,
			  CELL_CGROUP_MEMORY | CELL_CGROUP_CPU | CELL_CGROUP_TASKS);
}

TEST(words_that_contain_a_controller_are_none)
{
	looks_like_v2("cpuset hugetlb pids\n");
	find_and_init();
	ck_assert_uint_eq(found.controllers, CELL_CGROUP_TASKS);
}

TEST(a_folder_with_neither_is_no_root)
{
	ck_assert_int_eq(cell_cgroup_find(&found, scratch, &err), -ENOENT);
	ck_assert_int_eq(found.version, CELL_CGROUP_NONE);
	ck_assert_ptr_nonnull(strstr(err.text, scratch));
	looks_like_v2("cpuset\n");
	ck_assert_int_eq(cell_cgroup_find(&found, scratch, &err), -ENOENT);
}

TEST(a_version_2_group_with_others_in_it_cannot_be_used)
{
	looks_like_v2("memory\n");
	put("cgroup.type", "domain\n");
	put("cgroup.procs", "1\n");
	ck_assert_int_eq(cell_cgroup_find(&found, scratch, &err), -EBUSY);
	ck_assert_uint_eq(found.controllers, 0);
}

TEST(alone_in_a_version_2_group_it_steps_aside)
{
	char pid[16];

	looks_like_v2("memory\n");
	put("cgroup.type", "domain\n");
	snprintf(pid, sizeof pid, "%d", (int)getpid());
	put("cgroup.procs", pid);
	ck_assert_int_eq(cell_cgroup_find(&found, scratch, &err), 0);
	holds("core/cgroup.procs", pid);
}

TEST(cgroups_are_made_below_our_own_and_never_above)
{
	static const char *const homes[][2] = {
		{ "0::/\n", "/m" },
		{ "0::/a.slice/session-3.scope\n", "/m/a.slice/session-3.scope" },
		{ "1:cpu:/x\n0::/a.slice/cellcore.service/core\n",
		  "/m/a.slice/cellcore.service" },
		{ "0::/a.slice/hardcore\n", "/m/a.slice/hardcore" },
	};
	char home[CELL_CGROUP_ROOT_MAX];

	for (size_t i = 0; i < sizeof homes / sizeof homes[0]; i++) {
		ck_assert_int_eq(cell_cgroup_home(home, "/m", homes[i][0]), 0);
		ck_assert_str_eq(home, homes[i][1]);
	}
	ck_assert_int_eq(cell_cgroup_home(home, "/m", "0::/../other\n"), -EACCES);
	ck_assert_int_eq(cell_cgroup_home(home, "/m", "1:cpu:/\n"), -ENOENT);
}

TEST(refuses_names_that_are_paths)
{
	looks_like_v1();
	ck_assert_int_eq(cell_cgroup_find(&found, scratch, &err), 0);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "..", "x", 0, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "a/b", "x", 0, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "", "x", 0, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "a", "../x", 0, &err),
			 CELL_INVALID_ARGUMENT);
	ck_assert_int_eq(cell_cgroup_clear(&found, "../.."), CELL_INVALID_ARGUMENT);
}

/* ---- making ---- */

TEST(version_1_has_a_folder_in_every_tree)
{
	looks_like_v1();
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	holds("memory/cell/node1/greeter-3/memory.limit_in_bytes", "67108864");
	holds("memory/cell/node1/greeter-3/memory.memsw.limit_in_bytes", "67108864");
	holds("cpu/cell@node1@greeter-3/cpu.cfs_period_us", "100000");
	holds("cpu/cell@node1@greeter-3/cpu.cfs_quota_us", "150000");
	holds("pids/cell/node1/greeter-3/pids.max", "20");
	ck_assert(!exists("freezer/cell"));
	/* One thread that moves itself is cheap; a process is not. */
	ck_assert_int_eq(cell_cgroup_join(&cgroup, 0, &err), 0);
	holds("memory/cell/node1/greeter-3/tasks", "0");
	holds("cpu/cell@node1@greeter-3/tasks", "0");
	holds("cpuacct/cell@node1@greeter-3/tasks", "0");
	holds("pids/cell/node1/greeter-3/tasks", "0");
	ck_assert_int_eq(cell_cgroup_join(&cgroup, 4711, &err), 0);
	holds("memory/cell/node1/greeter-3/cgroup.procs", "4711");
	holds("pids/cell/node1/greeter-3/cgroup.procs", "4711");
}

TEST(without_a_tasks_file_the_process_is_moved)
{
	char pid[16];

	folder("memory");
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	folder("memory/cell/node1/greeter-3/tasks");
	ck_assert_int_eq(cell_cgroup_join(&cgroup, 0, &err), 0);
	snprintf(pid, sizeof pid, "%d", (int)getpid());
	holds("memory/cell/node1/greeter-3/cgroup.procs", pid);
}

TEST(version_2_hands_controllers_down_the_tree)
{
	looks_like_v2("cpu memory pids\n");
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	/* Written one by one: an ordinary file keeps the last. */
	holds("cgroup.subtree_control", "+pids");
	holds("cell/cgroup.subtree_control", "+pids");
	holds("cell/node1/cgroup.subtree_control", "+pids");
	ck_assert(!exists("cell/node1/greeter-3/cgroup.subtree_control"));
	holds("cell/node1/greeter-3/memory.max", "67108864");
	holds("cell/node1/greeter-3/memory.swap.max", "0");
	holds("cell/node1/greeter-3/memory.oom.group", "1");
	holds("cell/node1/greeter-3/cpu.max", "150000 100000");
	holds("cell/node1/greeter-3/pids.max", "20");
	ck_assert_int_eq(cell_cgroup_join(&cgroup, 4711, &err), 0);
	holds("cell/node1/greeter-3/cgroup.procs", "4711");
}

TEST(no_limit_writes_none)
{
	const struct cell_cgroup_limits none = { .tasks = 0 };

	looks_like_v2("cpu memory pids\n");
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &none, &err), 0);
	ck_assert(!exists("cell/node1/greeter-3/memory.max"));
	ck_assert(!exists("cell/node1/greeter-3/cpu.max"));
	ck_assert(!exists("cell/node1/greeter-3/pids.max"));
}

TEST(a_controller_that_refuses_its_limit_is_struck_off)
{
	looks_like_v1();
	find_and_init();
	/* A folder in the place of the file: nothing can be written there. */
	folder("pids/cell");
	folder("pids/cell/node1");
	folder("pids/cell/node1/greeter-3");
	folder("pids/cell/node1/greeter-3/pids.max");
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	ck_assert_uint_eq(cgroup.root.controllers, CELL_CGROUP_MEMORY | CELL_CGROUP_CPU);
}

TEST(without_cgroups_every_step_says_so)
{
	struct cell_cgroup_usage usage;

	(void)cell_cgroup_find(&found, scratch, &err);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, "n", "x", 0, &err), 0);
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), -ENOENT);
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), -ENOENT);
	ck_assert_int_eq(cell_cgroup_kill(&cgroup), 0);
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), 0);
}

/* ---- reading ---- */

TEST(reads_usage_of_version_1)
{
	struct cell_cgroup_usage usage;

	looks_like_v1();
	find_and_init();
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), -ENOENT);
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	put("memory/cell/node1/greeter-3/memory.usage_in_bytes", "385024\n");
	put("memory/cell/node1/greeter-3/memory.max_usage_in_bytes", "500000\n");
	put("memory/cell/node1/greeter-3/memory.oom_control",
	    "oom_kill_disable 0\nunder_oom 0\noom_kill 2\n");
	put("cpuacct/cell@node1@greeter-3/cpuacct.usage", "123456789012\n");
	put("pids/cell/node1/greeter-3/pids.current", "4\n");
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), 0);
	ck_assert_uint_eq(usage.memory_bytes, 385024);
	ck_assert_uint_eq(usage.memory_peak_bytes, 500000);
	ck_assert_uint_eq(usage.oom_kills, 2);
	ck_assert_uint_eq(usage.cpu_ns, 123456789012);
	ck_assert_uint_eq(usage.tasks, 4);
	ck_assert_uint_eq(usage.controllers,
			  CELL_CGROUP_MEMORY | CELL_CGROUP_CPU | CELL_CGROUP_TASKS);
}

TEST(reads_usage_of_version_2)
{
	struct cell_cgroup_usage usage;

	looks_like_v2("cpu memory pids\n");
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	put("cell/node1/greeter-3/memory.current", "385024\n");
	put("cell/node1/greeter-3/memory.events",
	    "low 0\nhigh 0\nmax 7\noom 1\noom_kill 1\noom_group_kill 0\n");
	put("cell/node1/greeter-3/cpu.stat", "usage_usec 1500\nuser_usec 1000\n");
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), 0);
	ck_assert_uint_eq(usage.memory_bytes, 385024);
	ck_assert_uint_eq(usage.memory_peak_bytes, 0);
	ck_assert_uint_eq(usage.oom_kills, 1);
	ck_assert_uint_eq(usage.cpu_ns, 1500000);
	ck_assert_uint_eq(usage.controllers, CELL_CGROUP_MEMORY | CELL_CGROUP_CPU);
}

/* ---- ending ---- */

TEST(removes_the_group_and_the_nodes_last_folder)
{
	struct cell_cgroup other;

	looks_like_v1();
	find_and_init();
	ck_assert_int_eq(cell_cgroup_init(&other, &found, "node1", "log", 0, &err), 0);
	folder("memory/cell");
	folder("memory/cell/node1");
	folder("memory/cell/node1/greeter-3");
	folder("memory/cell/node1/log-0");
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), 0);
	ck_assert(!exists("memory/cell/node1/greeter-3"));
	ck_assert(exists("memory/cell/node1/log-0"));
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), 0);
	ck_assert_int_eq(cell_cgroup_remove(&other), 0);
	ck_assert(!exists("memory/cell"));
	ck_assert(exists("memory"));
}

TEST(clears_what_an_earlier_node_left)
{
	looks_like_v1();
	find_and_init();
	ck_assert_int_eq(cell_cgroup_clear(&found, "node1"), 0);
	folder("memory/cell");
	folder("memory/cell/node1");
	folder("memory/cell/node1/greeter-3");
	folder("memory/cell/node1/log-0");
	folder("memory/cell/node2");
	folder("memory/cell/node2/log-0");
	put("memory/cell/node1/log-0/cgroup.procs", "");
	ck_assert_int_eq(cell_cgroup_clear(&found, "node1"), 1);
	ck_assert(!exists("memory/cell/node1/greeter-3"));
	ck_assert(exists("memory/cell/node2/log-0"));
	(void)unlink(scratch_path("memory/cell/node1/log-0/cgroup.procs"));
	ck_assert_int_eq(cell_cgroup_clear(&found, "node1"), 0);
	ck_assert(!exists("memory/cell/node1"));
	ck_assert(exists("memory/cell"));
	ck_assert_int_eq(cell_cgroup_clear(&found, "node2"), 0);
	ck_assert(!exists("memory/cell"));
}

TEST(removes_and_clears_only_its_own_in_the_flat_tree)
{
	char group[CELL_CGROUP_GROUP_MAX], path[128];

	looks_like_v1();
	find_and_init();
	cell_cgroup_group(group, "node2", "/run/two");
	snprintf(path, sizeof path, "cpu/cell@%s@log-0", group);
	folder(path);
	folder("cpu/cell@node1@log-0");
	folder("cpu/cell@node10@log-0");
	folder("cpuacct/cell@node1@greeter-3");
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), 0);
	ck_assert(!exists("cpuacct/cell@node1@greeter-3"));
	ck_assert(exists("cpuacct"));
	/* An earlier release made these. */
	folder("cpu/cell");
	folder("cpu/cell/node1");
	folder("cpu/cell/node1/log-1");
	ck_assert_int_eq(cell_cgroup_clear(&found, "node1"), 0);
	ck_assert(!exists("cpu/cell@node1@log-0"));
	ck_assert(!exists("cpu/cell"));
	ck_assert(exists(path));
	ck_assert_int_eq(cell_cgroup_clear_rundir(&found, "/run/two"), 0);
	ck_assert(!exists(path));
	ck_assert(exists("cpu/cell@node10@log-0"));
}

TEST(clears_what_the_node_of_a_run_directory_left)
{
	char group[CELL_CGROUP_GROUP_MAX], other[CELL_CGROUP_GROUP_MAX], path[128];
	char node[] = "a-name-of-63-characters-which-is-as-long-as-a-name-can-ever-be-";

	looks_like_v1();
	find_and_init();
	cell_cgroup_group(group, node, "/run/one");
	cell_cgroup_group(other, node, "/run/two");
	ck_assert_str_ne(group, other);
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, group, "greeter", 1, &err), 0);
	folder("memory/cell");
	for (int i = 0; i < 2; i++) {
		snprintf(path, sizeof path, "memory/cell/%s", i ? other : group);
		folder(path);
	}
	ck_assert_int_eq(cell_cgroup_clear_rundir(&found, "/run/three"), 0);
	ck_assert_int_eq(cell_cgroup_clear_rundir(&found, "/run/one"), 0);
	ck_assert(exists(path));
	snprintf(path, sizeof path, "memory/cell/%s", group);
	ck_assert(!exists(path));
	ck_assert_int_eq(cell_cgroup_clear_rundir(&found, "/run/two"), 0);
	ck_assert(!exists("memory/cell"));
}

TEST(kills_the_processes_of_the_group)
{
	pid_t pid = fork();
	char text[32];

	if (pid == 0) {
		(void)alarm(30);
		for (;;)
			(void)pause();
	}
	looks_like_v2("memory\n");
	find_and_init();
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), 0);
	/* 0: a process of another pid namespace. It must not mean our own group. */
	snprintf(text, sizeof text, "0\n%d\n", (int)pid);
	put("cell/node1/greeter-3/cgroup.procs", text);
	ck_assert_int_eq(cell_cgroup_kill(&cgroup), 0);
	ck_assert_killed(child_wait(pid), SIGKILL);
}

/* ---- this machine ---- */

TEST(the_cgroups_of_this_machine_work)
{
	struct cell_cgroup_usage usage;
	char node[32];
	int ends[2];
	pid_t pid;

	if (cell_cgroup_find(&found, NULL, &err) < 0)
		return;
	snprintf(node, sizeof node, "test%d", (int)getpid());
	ck_assert_int_eq(cell_cgroup_init(&cgroup, &found, node, "greeter", 0, &err), 0);
	ck_assert_ok(cell_cgroup_create(&cgroup, &limits, &err), &err);
	ck_assert_int_eq(pipe(ends), 0);
	pid = fork();
	if (pid == 0) {
		char byte;

		(void)close(ends[1]);
		(void)!read(ends[0], &byte, 1);
		_exit(0);
	}
	ck_assert_ok(cell_cgroup_join(&cgroup, pid, &err), &err);
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), 0);
	if (usage.controllers & CELL_CGROUP_TASKS)
		ck_assert_uint_eq(usage.tasks, 1);
	ck_assert_int_eq(cell_cgroup_create(&cgroup, &limits, &err), -EBUSY);
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), -EBUSY);
	ck_assert_int_eq(cell_cgroup_kill(&cgroup), 0);
	ck_assert_int_eq(waitpid(pid, NULL, 0), pid);
	(void)close(ends[0]);
	(void)close(ends[1]);
	ck_assert_int_eq(cell_cgroup_remove(&cgroup), 0);
	ck_assert_int_eq(cell_cgroup_usage(&cgroup, &usage), -ENOENT);
}
