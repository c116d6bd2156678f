/*
 * cellcore dies, or is replaced, under load; instances are retired under load; the resolver
 * is down or slow. What goes on must go on.
 */
#include "scene_fixture.h"

#include "libcell/call/callstate.h"

#include <cell/defaults.h>
#include <cell/internal/clock.h>
#include <cell/pool.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test.h"

#define MS 1000000ull
#define CLIENTS 3

/* ---- kill -9 of cellcore ------------------------------------------------------------------- */

struct gap {
	uint64_t failed_at_ns, served_at_ns;
	int status;
};

/* Call until it fails, then until it is served again, each time at once. */
static void across_a_gap(struct cell_call *call, int out, void *userdata)
{
	struct gap gap = { 0 };
	struct trial_blob blob;
	int r = 0;

	(void)userdata;
	if (trial_once(call, &(struct trial_blob){ 0 }, &blob) < 0)
		_exit(1);
	(void)!write(out, "", 1);
	while (r == 0)
		r = trial_once(call, &(struct trial_blob){ 0 }, &blob);
	gap.failed_at_ns = clock_ns(CLOCK_MONOTONIC);
	gap.status = r;
	while (r < 0) {
		struct cell_arena_mark mark = cell_mark(call);

		(void)cell_sleep_ms(call, 5);
		r = trial_once(cell_within_ms(call, 3000), &(struct trial_blob){ 0 }, &blob);
		cell_rewind(call, mark);
	}
	gap.served_at_ns = clock_ns(CLOCK_MONOTONIC);
	(void)!write(out, &gap, sizeof gap);
}

static pid_t core_pid(void)
{
	struct core_node_status status;
	struct common_empty empty = { 0 };
	struct cell_error err = { 0 };

	ck_assert_ok(control_call(&scene.node.client, "Status", &empty, &status, NULL, &err),
		     &err);
	return (pid_t)status.pid;
}

static void rejoin(void)
{
	uint64_t until = clock_ns(CLOCK_MONOTONIC) + SCENE_PATIENCE_MS * MS;
	struct cell_error err = { 0 };

	control_client_close(&scene.node.client);
	while (control_client_open(&scene.node.client, scene.node.rundir, &err) < 0) {
		ck_assert_msg(clock_ns(CLOCK_MONOTONIC) < until, "%s", err.text);
		(void)usleep(2000);
	}
}

static void kill_cellcore(void)
{
	struct scene_client clients[CLIENTS];
	struct gap gaps[CLIENTS];
	uint64_t killed_at_ns, gone_at_ns;
	pid_t cell;
	char byte;

	scene.node.is_watched = true;
	scene_cell(&scene, "trial", "trial", "");
	scene_start(&scene);
	for (int i = 0; i < CLIENTS; i++)
		scene_client(&clients[i], across_a_gap, NULL);
	for (int i = 0; i < CLIENTS; i++)
		scene_hear(&clients[i], &byte, 1);
	cell = (pid_t)scene_instance(&scene, "trial").pid;
	killed_at_ns = clock_ns(CLOCK_MONOTONIC);
	ck_assert_int_eq(kill(core_pid(), SIGKILL), 0);
	while (scene_is_alive(cell) && clock_ns(CLOCK_MONOTONIC) < killed_at_ns + 5000 * MS)
		(void)usleep(500);
	gone_at_ns = clock_ns(CLOCK_MONOTONIC);
	ck_assert(!scene_is_alive(cell));
	printf("the cell was gone after %.1f ms\n", (double)(gone_at_ns - killed_at_ns) / 1e6);
	ck_assert_uint_lt(gone_at_ns - killed_at_ns, 1000 * MS);
	for (int i = 0; i < CLIENTS; i++) {
		scene_hear(&clients[i], &gaps[i], sizeof gaps[i]);
		scene_client_end(&clients[i]);
		printf("client %d: failed after %.1f ms, served again after %.1f ms\n", i,
		       (double)(gaps[i].failed_at_ns - killed_at_ns) / 1e6,
		       (double)(gaps[i].served_at_ns - killed_at_ns) / 1e6);
		ck_assert_int_eq(gaps[i].status, CELL_UNAVAILABLE);
		ck_assert_uint_lt(gaps[i].served_at_ns - killed_at_ns, 2000 * MS);
	}
	rejoin();
}

TEST_DEFAULTS(.before = scene_setup, .after = scene_teardown, .timeout_s = 60);

TEST(killed_cellcore_takes_all_with_it_and_is_back)
{
	kill_cellcore();
}

TEST(killed_cellcore_with_sandboxes_too)
{
	scene.node.is_sandboxed = true;
	kill_cellcore();
}

/* ---- a steady load ---------------------------------------------------------------------------- */

struct load {
	uint64_t calls, failed, worst_ns;
	bool is_last;
	int status; /* of the last that failed */
	char text[CELL_ERROR_TEXT_MAX];
};

static volatile sig_atomic_t load_ends;

static void on_end(int number)
{
	(void)number;
	load_ends = 1;
}

static void load_one(struct cell_call *to, struct load *load)
{
	struct trial_blob blob;
	uint64_t began = clock_ns(CLOCK_MONOTONIC), took;
	int r = trial_once(to, &(struct trial_blob){ 0 }, &blob);

	took = clock_ns(CLOCK_MONOTONIC) - began;
	load->calls++;
	load->worst_ns = took > load->worst_ns ? took : load->worst_ns;
	if (r == 0)
		return;
	load->failed++;
	load->status = r;
	snprintf(load->text, sizeof load->text, "%s", cell_error(to)->text);
}

/* 1,000 calls a second until told to end; with a pool if USERDATA says so. */
static void steady(struct cell_call *call, int out, void *userdata)
{
	struct cell_pool *pool = NULL;
	struct load load = { 0 };
	uint64_t began = clock_ns(CLOCK_MONOTONIC);

	(void)signal(SIGUSR1, on_end);
	if (userdata)
		pool = cell_pool_open(call, "trial", CELL_POOL_ROUND_ROBIN);
	if (userdata && !pool)
		_exit(1);
	load_one(call, &load);
	(void)!write(out, &load, sizeof load);
	while (!load_ends) {
		struct cell_arena_mark mark = cell_mark(call);
		struct cell_call *to = pool ? cell_pool_next(pool, call) : call;

		if (to)
			load_one(to, &load);
		else
			load.failed++;
		cell_rewind(call, mark);
		if (load.calls % 100 == 0)
			(void)!write(out, &load, sizeof load);
		if (clock_ns(CLOCK_MONOTONIC) - began < load.calls * MS)
			(void)cell_sleep_ms(call, 1);
	}
	load.is_last = true;
	(void)!write(out, &load, sizeof load);
	cell_pool_close(pool);
}

/* So many calls more have been made. */
static void load_goes_on(struct scene_client *client)
{
	struct load load;

	scene_hear(client, &load, sizeof load);
}

static void load_start(struct scene_client *client, bool in_a_pool)
{
	scene_client(client, steady, in_a_pool ? client : NULL);
	load_goes_on(client);
}

/* Nothing was lost. */
static void load_end(struct scene_client *client, const char *what)
{
	struct load load;

	ck_assert_int_eq(kill(client->pid, SIGUSR1), 0);
	do
		scene_hear(client, &load, sizeof load);
	while (!load.is_last);
	scene_client_end(client);
	printf("%s: %llu calls, %llu failed, the slowest took %.1f ms\n", what,
	       (unsigned long long)load.calls, (unsigned long long)load.failed,
	       (double)load.worst_ns / 1e6);
	ck_assert_msg(load.failed == 0, "%llu of %llu calls lost, the last with %d: %s",
		      (unsigned long long)load.failed, (unsigned long long)load.calls, load.status,
		      load.text);
}

TEST(upgrade_in_place_drops_no_call)
{
	struct scene_client clients[CLIENTS], late;
	struct core_upgrade_request in = { .path = "" };
	struct core_node_status status;
	struct core_instance_info before, after;
	struct cell_error err = { 0 };
	pid_t pid;

	scene_cell(&scene, "trial", "trial", "");
	scene_start(&scene);
	for (int i = 0; i < CLIENTS; i++)
		load_start(&clients[i], i == 0);
	before = scene_instance(&scene, "trial");
	pid = core_pid();
	for (unsigned i = 1; i <= 5; i++) {
		ck_assert_ok(control_call(&scene.node.client, "Upgrade", &in, &status, NULL,
					  &err),
			     &err);
		ck_assert_uint_eq(status.generation, i);
		ck_assert_int_eq((pid_t)status.pid, pid);
		for (int k = 0; k < CLIENTS; k++)
			load_goes_on(&clients[k]);
		load_start(&late, false); /* who comes after it is served as before */
		load_end(&late, "a client after the upgrade");
	}
	for (int i = 0; i < CLIENTS; i++)
		load_end(&clients[i], "a client under five upgrades");
	after = scene_instance(&scene, "trial");
	ck_assert_uint_eq(before.instance, after.instance);
	ck_assert_uint_eq(before.pid, after.pid);
}

/* ---- retiring under load ------------------------------------------------------------------------ */

static void retire(uint64_t instance)
{
	struct core_retire_request in = { .cell = "trial", .instance = instance };
	struct core_instance_info info;
	struct cell_error err = { 0 };

	ck_assert_ok(control_call(&scene.node.client, "Retire", &in, &info, NULL, &err),
		     &err);
}

static void spawn(void)
{
	struct core_spawn_request in = { .cell = "trial" };
	struct core_instance_info info;
	struct cell_error err = { 0 };

	ck_assert_ok(control_call(&scene.node.client, "Spawn", &in, &info, NULL, &err), &err);
}

TEST(retiring_under_load_loses_no_call)
{
	struct scene_client plain[2], pooled;

	scene_cell(&scene, "trial", "trial", "instances = 2\nmax-instances = 4\n");
	scene_start(&scene);
	spawn();
	load_start(&plain[0], false);
	load_start(&plain[1], false);
	load_start(&pooled, true);
	for (int i = 0; i < 10; i++) {
		spawn();
		load_goes_on(&pooled);
		retire(scene_instance(&scene, "trial").instance);
		load_goes_on(&plain[0]);
		load_goes_on(&plain[1]);
	}
	load_end(&plain[0], "a client under ten retirements");
	load_end(&plain[1], "another");
	load_end(&pooled, "and a pool");
}

/* Streams, one after the other: they end with 0 or are lost, as they cannot be repeated. */
static void streaming(struct cell_call *call, int out, void *userdata)
{
	struct load load = { 0 };

	(void)userdata;
	(void)signal(SIGUSR1, on_end);
	do {
		struct cell_arena_mark mark = cell_mark(call);
		struct trial_many_cursor items =
			trial_many(call, &(struct trial_many_request){ .count = 20 });
		struct trial_sum_stream sum = trial_sum_open(call);
		struct trial_count count = { 0 };
		int r, r_sum;

		(void)trial_sum_send(&sum, &(struct trial_blob){ 0 });
		while (trial_many_next(&items))
			;
		r = trial_many_end(&items);
		r_sum = trial_sum_close(&sum, &count);
		load.calls += 2;
		load.failed += (r < 0) + (r_sum < 0 || count.items != 1);
		if (r < 0 || r_sum < 0) {
			load.status = r < 0 ? r : r_sum;
			snprintf(load.text, sizeof load.text, "%s", cell_error(call)->text);
		}
		cell_rewind(call, mark);
		if (load.calls % 1000 == 2)
			(void)!write(out, &load, sizeof load);
	} while (!load_ends);
	load.is_last = true;
	(void)!write(out, &load, sizeof load);
}

TEST(retiring_loses_no_stream)
{
	struct scene_client clients[CLIENTS];

	scene_cell(&scene, "trial", "trial", "instances = 1\nmax-instances = 4\n");
	test_node_conf(&scene.node, "[quota owner]\nactivations = 1000\n");
	scene_start(&scene);
	for (int i = 0; i < CLIENTS; i++) {
		scene_client(&clients[i], streaming, NULL);
		load_goes_on(&clients[i]);
	}
	for (int i = 0; i < 30; i++) {
		retire(scene_instance(&scene, "trial").instance);
		for (int k = 0; k < CLIENTS; k++)
			load_goes_on(&clients[k]);
	}
	for (int i = 0; i < CLIENTS; i++)
		load_end(&clients[i], "streams under thirty retirements");
}

/* As other calls, those that are waited for later are repeated if the server never took them. */
TEST(futures_survive_a_killed_server)
{
	enum { N = 50 };
	struct cell_call *call = cell_open("later");
	struct trial_echo_future futures[N];
	struct trial_blob blob;
	pid_t pid;

	scene_cell(&scene, "trial", "trial", "");
	scene_start(&scene);
	ck_assert_ok(trial_once(call, &(struct trial_blob){ 0 }, &blob), cell_error(call));
	pid = (pid_t)scene_instance(&scene, "trial").pid;
	ck_assert_int_eq(kill(pid, SIGSTOP), 0);
	for (uint8_t number = 0; number < (uint8_t)N; number++)
		futures[number] =
			trial_echo_start(call, &(struct trial_blob){ .n_data = 1,
								     .data = &number });
	ck_assert_int_eq(cell_sleep_ms(call, 1), 0);
	ck_assert_int_eq(kill(pid, SIGKILL), 0);
	for (int i = 0; i < N; i++) {
		ck_assert_msg(trial_echo_wait(&futures[i], &blob) == 0, "%d: %s", i,
			      cell_error(call)->text);
		ck_assert_uint_eq(blob.n_data, 1);
		ck_assert_uint_eq(blob.data[0], i);
	}
	cell_close(call);
}

/* ---- the resolver ------------------------------------------------------------------------------- */

static void local_calls_are_quick(const char *what)
{
	uint64_t worst = 0;
	struct trial_blob blob;

	for (int i = 0; i < 20; i++) {
		struct cell_call *call = cell_open("fresh");
		uint64_t began = clock_ns(CLOCK_MONOTONIC), took;

		ck_assert_ok(trial_once(call, &(struct trial_blob){ 0 }, &blob),
			     cell_error(call));
		took = clock_ns(CLOCK_MONOTONIC) - began;
		worst = took > worst ? took : worst;
		cell_close(call);
	}
	printf("with a resolver that is %s, joining, connecting and calling took at most %.1f ms\n",
	       what, (double)worst / 1e6);
	/* Who waits for the resolver waits until that is given up: it never answers. */
	ck_assert_uint_lt(worst, CELL_RESOLVE_TIMEOUT_MS * MS);
}

TEST(a_resolver_that_is_slow_delays_nobody)
{
	struct core_connect_request slow = { .cell = "slow" };
	struct cell_error err = { 0 };
	struct trial_blob blob;

	scene_cell(&scene, "trial", "trial", "");
	test_node_cell(&scene.node, "nucleus", "", "");
	test_node_conf(&scene.node, "resolver = nucleus\n");
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_eq(trial_once(scene.call, &(struct trial_blob){ 0 }, &blob), 0);
	test_node_await(&scene.node, "nucleus", CORE_INSTANCE_STATE_READY, 1);
	for (int i = 0; i < 32; i++) {
		uint64_t id;

		ck_assert_int_eq(control_send(&scene.node.client, "Connect", &slow, &id, &err), 0);
	}
	local_calls_are_quick("slow");
}

TEST(a_resolver_that_is_down_delays_nobody)
{
	struct core_connect_request unknown = { .cell = "unknown" };
	struct core_connection connection;
	struct cell_error err = { 0 };
	struct trial_blob blob;

	scene_cell(&scene, "trial", "trial", "");
	test_node_cell(&scene.node, "nucleus", "exit 1", "");
	test_node_conf(&scene.node, "resolver = nucleus\n");
	scene_start(&scene);
	scene_join(&scene);
	ck_assert_int_eq(trial_once(scene.call, &(struct trial_blob){ 0 }, &blob), 0);
	ck_assert_int_eq(control_call(&scene.node.client, "Connect", &unknown, &connection, NULL, &err),
			 CELL_UNAVAILABLE);
	ck_assert_ptr_nonnull(strstr(err.text, "nucleus"));
	local_calls_are_quick("down");
}
