#include "sandbox/limits.h"

#include <cell/internal/manifest.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "machine/cgroup.h"
#include "child.h"
#include "scratch.h"
#include "test.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define DATA_LIMIT -1 /* it would keep sanitized programs from starting */
#else
#define DATA_LIMIT (64 << 20)
#endif

#define EVERYTHING (CELL_CGROUP_MEMORY | CELL_CGROUP_CPU | CELL_CGROUP_TASKS)

static struct cell_manifest *manifest;
static struct limit limits[LIMITS_MAX];
static struct cell_error err;
static size_t n_limits;

static void manifest_is(const char *text)
{
	cell_manifest_free(manifest);
	manifest = NULL;
	ck_assert_ok(cell_manifest_parse(&manifest, text, strlen(text), "greeter.cell", &err),
		     &err);
}

static void setup(void)
{
	scratch_setup();
	manifest_is("[limits]\nmemory = 64M\ntasks = 20\nfiles = 100\ncpu = 50\n");
}

static void teardown(void)
{
	scratch_teardown();
	cell_manifest_free(manifest);
	manifest = NULL;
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

static void plan(unsigned controllers)
{
	n_limits = limits_plan(limits, manifest, controllers);
	ck_assert_uint_le(n_limits, LIMITS_MAX);
}

/* The planned value, or -1. */
static long long planned(int resource)
{
	for (size_t i = 0; i < n_limits; i++)
		if (limits[i].resource == resource)
			return (long long)limits[i].value;
	return -1;
}

TEST_DEFAULTS(.before = setup, .after = teardown);

TEST(cgroups_leave_little_to_rlimits)
{
	plan(EVERYTHING);
	ck_assert_int_eq(planned(RLIMIT_CORE), 0);
	ck_assert_int_eq(planned(RLIMIT_NOFILE), 100);
	ck_assert_int_eq(planned(RLIMIT_DATA), -1);
	ck_assert_int_eq(planned(RLIMIT_NPROC), -1);
	ck_assert_int_eq(planned(RLIMIT_AS), -1);
}

TEST(rlimits_stand_in_for_what_no_cgroup_holds)
{
	plan(CELL_CGROUP_CPU);
	ck_assert_int_eq(planned(RLIMIT_DATA), DATA_LIMIT);
	/* Of the user, not of the cell, so far above what one cell may have. */
	ck_assert_int_eq(planned(RLIMIT_NPROC), 4096);
	plan(CELL_CGROUP_MEMORY);
	ck_assert_int_eq(planned(RLIMIT_DATA), -1);
	ck_assert_int_eq(planned(RLIMIT_NPROC), 4096);
	manifest_is("[limits]\ntasks = 5000\n");
	plan(0);
	ck_assert_int_eq(planned(RLIMIT_NPROC), 5000);
	manifest_is("[limits]\ntasks = none\nmemory = none\n");
	plan(0);
	ck_assert_int_eq(planned(RLIMIT_DATA), -1);
	ck_assert_int_eq(planned(RLIMIT_NPROC), -1);
}

TEST(limits_are_set_for_good)
{
	pid_t pid = fork();

	if (pid == 0) {
		const struct limit lower[] = { { RLIMIT_NOFILE, 64 }, { RLIMIT_CORE, 0 } };
		struct rlimit now;

		if (limits_apply(lower, 2, &err) < 0 || getrlimit(RLIMIT_NOFILE, &now) < 0)
			_exit(1);
		_exit(now.rlim_cur == 64 && now.rlim_max == 64 ? 0 : 2);
	}
	ck_assert_exited(child_wait(pid), 0);
}

TEST(who_may_not_raise_a_limit_keeps_it)
{
	pid_t pid = fork();

	if (pid == 0) {
		const struct limit low = { RLIMIT_NOFILE, 64 }, high = { RLIMIT_NOFILE, 128 };
		struct rlimit now;

		if (limits_apply(&low, 1, &err) < 0)
			_exit(1);
		if (geteuid() == 0 && setresuid(65534, 65534, 65534) < 0)
			_exit(2);
		if (limits_apply(&high, 1, &err) < 0 || getrlimit(RLIMIT_NOFILE, &now) < 0)
			_exit(3);
		_exit(now.rlim_cur == 64 ? 0 : 4);
	}
	ck_assert_exited(child_wait(pid), 0);
}

/* ---- cgroups, in an ordinary folder ---- */

TEST(joins_a_cgroup_of_version_2)
{
	unsigned controllers;
	char pid[16];

	put("cgroup.controllers", "cpu memory pids\n");
	put("cgroup.subtree_control", "");
	ck_assert_int_eq(limits_join(&controllers, manifest, scratch, "node1", 1, &err), 0);
	ck_assert_uint_eq(controllers, EVERYTHING);
	holds("cell/node1/greeter-1/memory.max", "67108864");
	holds("cell/node1/greeter-1/cpu.max", "50000 100000");
	/* One more for bwrap, which waits beside the cell. */
	holds("cell/node1/greeter-1/pids.max", "21");
	snprintf(pid, sizeof pid, "%d", (int)getpid());
	holds("cell/node1/greeter-1/cgroup.procs", pid);
}

TEST(joins_every_tree_of_version_1)
{
	unsigned controllers;

	ck_assert_int_eq(mkdir(scratch_path("memory"), 0755), 0);
	ck_assert_int_eq(mkdir(scratch_path("pids"), 0755), 0);
	manifest_is("[cell]\ninit = yes\n[limits]\nmemory = 64M\ntasks = 20\n");
	ck_assert_int_eq(limits_join(&controllers, manifest, scratch, "node1", 0, &err), 0);
	ck_assert_uint_eq(controllers, CELL_CGROUP_MEMORY | CELL_CGROUP_TASKS);
	holds("memory/cell/node1/greeter-0/memory.limit_in_bytes", "67108864");
	holds("pids/cell/node1/greeter-0/pids.max", "22");
	holds("memory/cell/node1/greeter-0/tasks", "0");
	holds("pids/cell/node1/greeter-0/tasks", "0");
}

/* A cgroup would evict them, however much memory the machine has. */
TEST(pages_of_files_may_be_free)
{
	unsigned controllers;

	put("cgroup.controllers", "cpu memory pids\n");
	put("cgroup.subtree_control", "");
	manifest_is("[limits]\nmemory = 64M\ncount-page-cache = no\n");
	ck_assert_int_eq(limits_join(&controllers, manifest, scratch, "node1", 1, &err), 0);
	ck_assert_int_ne(access(scratch_path("cell/node1/greeter-1/cgroup.procs"), F_OK), -1);
	ck_assert_int_eq(access(scratch_path("cell/node1/greeter-1/memory.max"), F_OK), -1);
	plan(controllers);
	ck_assert_int_eq(planned(RLIMIT_DATA), DATA_LIMIT);
}

TEST(no_limit_is_no_limit_plus_one)
{
	unsigned controllers;

	put("cgroup.controllers", "pids\n");
	put("cgroup.subtree_control", "");
	manifest_is("[limits]\ntasks = none\n");
	ck_assert_int_eq(limits_join(&controllers, manifest, scratch, "node1", 1, &err), 0);
	ck_assert(access(scratch_path("cell/node1/greeter-1/pids.max"), F_OK) < 0);
}

/* The same, with what it logged. */
static int join_logging(unsigned *controllers, const char *node, char *text, size_t size)
{
	int ends[2], saved = dup(STDERR_FILENO), r;
	ssize_t n;

	ck_assert_int_eq(pipe(ends), 0);
	(void)dup2(ends[1], STDERR_FILENO);
	r = limits_join(controllers, manifest, scratch, node, 0, &err);
	/* An empty log must not make us wait. */
	(void)!write(ends[1], "\n", 1);
	(void)dup2(saved, STDERR_FILENO);
	(void)close(ends[1]);
	(void)close(saved);
	n = read(ends[0], text, size - 1);
	text[n > 0 ? n - 1 : 0] = '\0';
	(void)close(ends[0]);
	return r;
}

TEST(without_cgroups_one_line_says_so)
{
	unsigned controllers = EVERYTHING;
	char text[1024];

	ck_assert_int_eq(join_logging(&controllers, "node1", text, sizeof text), 0);
	ck_assert_uint_eq(controllers, 0);
	ck_assert_ptr_nonnull(strstr(text, "level=warn"));
	ck_assert_has(text, "event=no_cgroup limits=rlimits reason=\"no cgroup");
	ck_assert_ptr_eq(strchr(text, '\n') + 1, text + strlen(text));
}

TEST(a_node_that_is_a_path_is_refused)
{
	unsigned controllers;

	ck_assert_int_eq(limits_join(&controllers, manifest, scratch, "../x", 0, &err),
			 CELL_INVALID_ARGUMENT);
}

TEST(removes_what_it_made)
{
	ck_assert_int_eq(limits_remove(manifest, scratch, "node1", 0, &err), 0);
	ck_assert_int_eq(mkdir(scratch_path("memory"), 0755), 0);
	ck_assert_int_eq(limits_remove(manifest, scratch, "node1", 0, &err), 0);
	ck_assert_int_eq(mkdir(scratch_path("memory/cell"), 0755), 0);
	ck_assert_int_eq(mkdir(scratch_path("memory/cell/node1"), 0755), 0);
	ck_assert_int_eq(mkdir(scratch_path("memory/cell/node1/greeter-0"), 0755), 0);
	ck_assert_int_eq(limits_remove(manifest, scratch, "node1", 0, &err), 0);
	ck_assert(access(scratch_path("memory/cell"), F_OK) < 0);
}
