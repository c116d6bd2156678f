/*
 * A program that appends to a ledger under a mutex: it counts the entries and puts the next.
 * Two writers at once would put the same number, and nothing but the fence would notice.
 *
 *	worker append HOW N [STOP]	N appends; number STOP stops between count and put
 *	worker count HOW		the entries, read under the mutex
 *	worker hold NAME		prints its token, and holds NAME until stdin is readable
 *	worker leader			calls the leader of jobs
 *	worker crowd N			N transactions at once as the leader, on rows of their own
 *	worker flood N			how many of N calls pass a limit of 1,000
 *
 * HOW has the letters: d, in celldb; p, in PostgreSQL; a, db::atomic inside the mutex;
 * t, a transaction around the mutex; u, a lock without a fence.
 */
#include <cell/cell.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct [[db::table]] line {
	[[db::key]] int64_t number;
	int64_t token;
};

struct [[postgres::table]] entry {
	[[postgres::key]] int64_t number;
	int64_t token;
};

struct task {
	const char *how;
	bool stops, only_counts;
};

static bool has(const struct task *task, char letter)
{
	return strchr(task->how, letter);
}

static int work(struct cell_call *call, const struct task *task, const struct cell_lock *lock)
{
	int64_t token = (int64_t)cell_lock_fence(lock)->token;
	uint64_t n = 0;
	int err = has(task, 'd') ? line_count(call, &n) : 0;

	if (!err && has(task, 'p'))
		err = entry_count(call, &n);
	if (!err && task->only_counts)
		printf("%" PRIu64 "\n", n);
	if (err || task->only_counts)
		return err;
	if (task->stops)
		raise(SIGSTOP);
	if (has(task, 'd'))
		err = line_put(call, &(struct line){ (int64_t)n, token });
	if (!err && has(task, 'p'))
		err = entry_put(call, &(struct entry){ (int64_t)n, token });
	return err;
}

[[coord::mutex("ledger-{name}", lease = "1s")]]
static int plain(struct cell_call *call, const char *name, const struct task *task)
{
	(void)name;
	return work(call, task, cell_call_lock(call));
}

/* It also enters its mutex twice. */
[[coord::mutex("ledger-{name}", lease = "1s"), db::atomic]]
static int atomic(struct cell_call *call, const char *name, const struct task *task)
{
	return plain(call, name, task);
}

static int unfenced(struct cell_call *call, const char *name, const struct task *task)
{
	struct cell_lock *lock = NULL;
	int err = cell_lock_take(call, cell_arena_printf(cell_arena(call), "ledger-%s", name),
				 &(struct cell_lock_options){ .lease_s = 1 }, &lock);

	err = err ? err : work(call, task, lock);
	cell_lock_release(call, lock);
	return err;
}

/* $LOCK tells mutexes apart. */
static int run(struct cell_call *call, const struct task *task)
{
	const char *name = getenv("LOCK") ? getenv("LOCK") : "";
	int err;

	if (!has(task, 't'))
		return (has(task, 'u') ? unfenced : has(task, 'a') ? atomic : plain)(call, name, task);
	err = cell_txn_begin(call);
	return err ? err : cell_txn_end(call, plain(call, name, task));
}

static int append(struct cell_call *call, const char *how, int n, int stop)
{
	for (int i = 1; i <= n; i++) {
		int err = run(call, &(struct task){ .how = how, .stops = i == stop });

		printf("%s %s\n", cell_status_name(err), err ? cell_error(call)->text : "");
	}
	return 0;
}

static void on_lost(void *userdata)
{
	(void)userdata;
	puts("lost");
}

/* $LEASE is in seconds. By default it outlasts the test. */
static int hold(struct cell_call *call, const char *name)
{
	const struct cell_lock_options options = {
		.lease_s = getenv("LEASE") ? (uint32_t)atoi(getenv("LEASE")) : 600,
		.on_lost = on_lost,
	};
	struct cell_lock *lock;
	int err = cell_lock_take(call, name, &options, &lock);

	if (err)
		return err;
	printf("%" PRIu64 "\n", cell_lock_fence(lock)->token);
	err = cell_wait_readable(call, 0);
	cell_lock_release(call, lock);
	return err;
}

static int ask_leader(struct cell_call *call)
{
	static struct cell_ref jobs = CELL_REF("jobs");
	struct cell_call *leader;
	const uint8_t *reply;
	size_t len;
	int err = cell_to_leader(call, "jobs", &leader);

	return err ? err
		   : cell_invoke_bytes(leader, &jobs, CELL_CHANNEL_APP, "cell.jobs.v1.Jobs/Lead",
				       NULL, 0, &reply, &len);
}

[[coord::leader_only, db::atomic]]
static int touch_both(struct cell_call *call, int64_t number)
{
	int err = line_put(call, &(struct line){ .number = number });

	err = err ? err : entry_put(call, &(struct entry){ .number = number });
	err = err ? err : line_delete(call, number);
	return err ? err : entry_delete(call, number);
}

struct crowd {
	int begun, ended;
	struct cell_event changed;
};

static void crowd_task(struct cell_call *call, void *userdata)
{
	struct crowd *crowd = userdata;

	puts(touch_both(call, -++crowd->begun) ? cell_error(call)->text : "OK");
	crowd->ended++;
	cell_event_set(&crowd->changed);
}

static int crowd(struct cell_call *call, int n)
{
	static struct crowd crowd;
	int err = 0;

	for (int i = 0; !err && i < n; i++)
		err = cell_spawn_task(call, crowd_task, &crowd);
	while (!err && crowd.ended < n)
		err = cell_event_wait(call, &crowd.changed);
	return err;
}

[[coord::rate_limit(1000, per = "1h")]]
static int limited(struct cell_call *call, int *admitted)
{
	(void)call;
	++*admitted;
	return 0;
}

static int flood(struct cell_call *call, int n)
{
	int admitted = 0;

	while (n--) {
		int err = limited(call, &admitted);

		if (err && err != CELL_RESOURCE_EXHAUSTED)
			return err;
	}
	printf("%d\n", admitted);
	return 0;
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("worker");

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (strcmp(argv[1], "append") == 0)
		return cell_exit(call, append(call, argv[2], atoi(argv[3]), argc > 4 ? atoi(argv[4]) : 0));
	if (strcmp(argv[1], "count") == 0)
		return cell_exit(call, run(call, &(struct task){ .how = argv[2], .only_counts = true }));
	if (strcmp(argv[1], "hold") == 0)
		return cell_exit(call, hold(call, argv[2]));
	if (strcmp(argv[1], "flood") == 0)
		return cell_exit(call, flood(call, atoi(argv[2])));
	if (strcmp(argv[1], "crowd") == 0)
		return cell_exit(call, crowd(call, atoi(argv[2])));
	return cell_exit(call, ask_leader(call));
}
