/*
 * The system calls of commits, and the thread of celldb that makes them. The state is in
 * memory, so that a commit is quick whatever the disk does.
 */
#include "database.h"
#include "scratch.h"
#include "test.h"

#include <cell/internal/clock.h>
#include <cell/internal/node.h>
#include <cell/server.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define COMMITS 200
#define BLOCK   4096 /* bytes of a small commit in the journal */
#define BELL    8

#define OK(call, r) ck_assert_msg((r) == 0, "%s", cell_error(call)->text)

static struct scene scene;
static char state[] = "/dev/shm/celldb_lone.XXXXXX";
static pid_t celldb;
static int64_t balance; /* of the last commit */

static void start(void)
{
	ck_assert_ptr_nonnull(mkdtemp(state));
	(void)setenv("CELL_STATEDIR", state, 1);
	scene_init(&scene);
	database_cell(&scene, "");
	scene_start(&scene);
	scene_join(&scene);
	database_provision_accounts(scene.call);
	celldb = (pid_t)scene_instance(&scene, "celldb").pid;
}

static void stop(void)
{
	scene_deinit(&scene);
	scratch_remove(state);
}

/* Blocks that the thread of celldb's event loop has written. Its other writes are bells. */
static unsigned loop_blocks(void)
{
	unsigned long long bytes = 0, writes = 0;
	char path[64], line[64];
	FILE *file;

	(void)snprintf(path, sizeof path, "/proc/%d/task/%d/io", celldb, celldb);
	file = fopen(path, "re");
	ck_assert_msg(file != NULL, "%s is missing", path);
	while (fgets(line, sizeof line, file)) {
		if (strncmp(line, "wchar:", 6) == 0)
			bytes = strtoull(line + 6, NULL, 10);
		if (strncmp(line, "syscw:", 6) == 0)
			writes = strtoull(line + 6, NULL, 10);
	}
	(void)fclose(file);
	return (unsigned)((bytes + BLOCK / 2 - writes * BELL) / (BLOCK - BELL));
}

static void commit_one(struct cell_call *call)
{
	const struct account row = { .id = 1, .owner = "Ada", .balance = ++balance };

	OK(call, account_put(call, &row));
}

static void commit_all(struct cell_call *call)
{
	for (int i = 0; i < COMMITS; i++)
		commit_one(call);
}

/* Commit until the loop has written a whole round. A busy machine makes pauses in others. */
static void commit_until_the_loop_writes(void)
{
	uint64_t until_ns = clock_ns(CLOCK_MONOTONIC) + SCENE_PATIENCE_MS * UINT64_C(1000000);
	unsigned blocks;

	do {
		blocks = loop_blocks();
		commit_all(scene.call);
		blocks = loop_blocks() - blocks;
	} while (blocks < COMMITS / 2 && clock_ns(CLOCK_MONOTONIC) < until_ns);
	ck_assert_uint_ge(blocks, COMMITS / 2);
	/* One more is the mark at the end of a journal file. */
	ck_assert_uint_le(blocks, COMMITS + 1);
}

TEST(the_loop_writes_each_commit_of_a_lone_writer_once, .before = start, .after = stop,
     .timeout_s = 60)
{
	struct account row;

	commit_until_the_loop_writes();
	database_kill(&scene, "celldb");
	OK(scene.call, account_get(scene.call, 1, &row));
	ck_assert_int_eq(row.balance, balance);
}

static void assert_last_commit_is_there(void)
{
	struct account row;

	OK(scene.call, account_get(scene.call, 1, &row));
	ck_assert_int_eq(row.balance, balance);
}

/* Root in a container may set the limits only of processes that have its real ids. */
static void file_size_limit(const struct stat *owner, rlim_t bytes)
{
	uid_t uid = getuid();
	gid_t gid = getgid();
	struct rlimit limit;

	ck_assert_int_eq(setresgid(owner->st_gid, (gid_t)-1, (gid_t)-1), 0);
	ck_assert_int_eq(setresuid(owner->st_uid, (uid_t)-1, (uid_t)-1), 0);
	ck_assert_int_eq(prlimit(celldb, RLIMIT_FSIZE, NULL, &limit), 0);
	limit.rlim_cur = bytes < limit.rlim_max ? bytes : limit.rlim_max;
	ck_assert_int_eq(prlimit(celldb, RLIMIT_FSIZE, &limit, NULL), 0);
	ck_assert_int_eq(setresuid(uid, (uid_t)-1, (uid_t)-1), 0);
	ck_assert_int_eq(setresgid(gid, (gid_t)-1, (gid_t)-1), 0);
}

/* Beyond RLIMIT_FSIZE a write fails as on a full disk, and its thread gets SIGXFSZ. */
TEST(a_write_that_fails_on_the_loop_is_refused_and_loses_nothing, .before = start,
     .after = stop, .timeout_s = 60)
{
	const struct account refused = { .id = 1, .owner = "Ada", .balance = 0 };
	struct stat owner;
	char path[64];

	(void)snprintf(path, sizeof path, "/proc/%d", celldb);
	ck_assert_int_eq(stat(path, &owner), 0);
	commit_until_the_loop_writes();
	/* Measuring was a pause. */
	commit_all(scene.call);
	file_size_limit(&owner, 0);
	ck_assert_int_eq(account_put(scene.call, &refused), CELL_RESOURCE_EXHAUSTED);
	assert_last_commit_is_there();
	file_size_limit(&owner, RLIM_INFINITY);
	commit_all(scene.call);
	ck_assert_int_eq((pid_t)scene_instance(&scene, "celldb").pid, celldb);
	database_kill(&scene, "celldb");
	assert_last_commit_is_there();
}

static unsigned n_draws;

ssize_t getrandom(void *bytes, size_t len, unsigned flags)
{
	n_draws++;
	return syscall(SYS_getrandom, bytes, len, flags);
}

TEST(a_client_draws_the_ids_of_many_commits_at_once, .before = start, .after = stop,
     .timeout_s = 60)
{
	n_draws = 0;
	commit_all(scene.call);
	ck_assert_uint_gt(n_draws, 0);
	ck_assert_uint_le(n_draws, COMMITS / 16 + 1);
}

static void write_one(struct cell_call *call, void *userdata)
{
	commit_one(call);
	cell_event_set(userdata);
}

static void read_one(struct cell_call *call, void *userdata)
{
	struct account row;

	OK(call, account_get(call, 1, &row));
	cell_event_set(userdata);
}

static bool on_batch(void *userdata)
{
	(void)userdata;
	return false;
}

/*
 * The read comes before the commit in the ring, and then behind it. A client that works in
 * batches publishes both at once, so the order in which the processes run does not matter.
 */
TEST(the_loop_stops_writing_when_somebody_reads, .times = 2, .before = start, .after = stop,
     .timeout_s = 60)
{
	unsigned blocks;

	commit_until_the_loop_writes();
	cell_on_batch(scene.call, on_batch, NULL);
	blocks = loop_blocks();
	for (int round = 0; round < COMMITS; round++) {
		struct cell_event has_ended[2] = { 0 };

		for (int i = 0; i < 2; i++)
			OK(scene.call,
			   cell_spawn_task(scene.call, i == _i ? read_one : write_one,
					   &has_ended[i]));
		for (int i = 0; i < 2; i++)
			OK(scene.call, cell_event_wait(scene.call, &has_ended[i]));
	}
	/* After each 16 commits on the thread, the loop may try one. */
	ck_assert_uint_lt(loop_blocks() - blocks, COMMITS / 4);
}
