/*
 * Cell between two nodes, over its whole path: generated stubs, libcell, the gateway here, an
 * encrypted link, the gateway there, and the cell in its sandbox. Both nodes are on this
 * machine. `-many` has 1,024 calls outstanding, over connections to four instances; `-wire`
 * and
 * `-lossy` have cell chaos between the gateways, which passes all packets, or loses one in a
 * hundred. A call that is lost ends the run.
 */
#include "bench.h"

#include <bench.cell.h>
#include <cell/cell.h>
#include <core.cell.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define INSTANCES_MANY 4
#define WINDOW_MANY    1024

/* A variant's, by its mode. */
static const struct setup {
	const char *transport;
	unsigned n_instances;
	const char *fault; /* an order to cell chaos; NULL: nothing is between the gateways */
} setups[] = {
	{ "tls", 1, NULL },
	{ "quic", 1, NULL },
	{ "tls", INSTANCES_MANY, NULL },
	{ "quic", INSTANCES_MANY, NULL },
	{ "quic", 1, "loss 0" },
	{ "quic", 1, "loss 1%" },
};

static struct cell_call *client;
static struct cell_call *calls[INSTANCES_MANY]; /* the client's, to each instance */
static unsigned n_calls;
static char nodes[2][64];
static char rundirs[2][128];

static void must(int err, const char *what)
{
	if (err)
		bench_die("%s: %s", what, cell_error(client)->text);
}

/* ---- two nodes --------------------------------------------------------------------- */

/* Whom the gateway of node I listens to is cell chaos, which others take for it. */
static void chaos_start(struct bench_pair *pair, int i, const char *fault)
{
	/* Of the loopback network, for this process alone. */
	int a = 1 + getpid() / 250 % 250, b = 1 + getpid() % 250;
	char listen[32], to[32], control[128];
	const char *argv[] = { "cell-chaos", "--listen", listen, "--to", to,
			       "--control",  control,    fault,  NULL };

	(void)snprintf(listen, sizeof listen, "127.%d.%d.%d:7511", a, b, i + 1);
	(void)snprintf(to, sizeof to, "127.%d.%d.%d:7411", a, b, i + 1);
	(void)snprintf(control, sizeof control, "%s/chaos%d", pair->dir, i);
	(void)setenv("CELL_GATEWAY_LISTEN", to, 1);
	(void)setenv("CELL_GATEWAY_REACHED", listen, 1);
	bench_broker(pair, "cell", argv, -1);
	bench_await_socket(control);
}

static void node_start(struct bench_pair *pair, int i)
{
	const char *build = bench_build_dir();
	const char *argv[] = { "cellcore", "--rundir", rundirs[i], "--statedir", NULL, NULL };
	char path[512], state[160];

	(void)snprintf(nodes[i], sizeof nodes[i], "bench-%d-%d", (int)getpid(), i);
	(void)snprintf(rundirs[i], sizeof rundirs[i], "%s/%d", pair->dir, i);
	(void)snprintf(state, sizeof state, "%s/state%d", pair->dir, i);
	argv[4] = state;
	if (mkdir(rundirs[i], 0700) < 0)
		bench_die("%s: %s", rundirs[i], strerror(errno));
	bench_write_file(rundirs[i], "node.conf",
			 "[node]\nname = %s\ngateway = gateway\ncells = %s/cells:%s\n",
			 nodes[i], build, rundirs[i]);
	bench_write_file(
		rundirs[i], "bench.cell",
		"[cell]\nname = bench\nsummary = answers the benchmark\n"
		"exec = %s/tests/bench/bench_cell\nmax-instances = 4\n[serves]\nremote = */*\n",
		build);
	bench_broker(pair, "cell", argv, -1);
	(void)snprintf(path, sizeof path, "%s/core.sock", rundirs[i]);
	bench_await_listener(path, SOCK_SEQPACKET);
}

static void nodes_join(void)
{
	void (*on_exit)(int) = signal(SIGCHLD, SIG_DFL); /* no child of ours may end, else */
	char command[512];

	(void)snprintf(command, sizeof command,
		       "cell --rundir %s -q gateway invite | CELL_RUNDIR=%s sh 2>/dev/null",
		       rundirs[0], rundirs[1]);
	if (system(command) != 0)
		bench_die("the second node does not join the first one");
	(void)signal(SIGCHLD, on_exit);
}

/* A program of node I. It joins at once, before the environment names another one. */
static struct cell_call *program_open(int i, const char *name)
{
	struct core_node_status status;
	struct cell_call *program;

	(void)setenv("CELL_RUNDIR", rundirs[i], 1);
	program = cell_open(name);
	if (core_status(program, &status))
		bench_die("joining node %d: %s", i, cell_error(program)->text);
	return program;
}

/* Its CPU counts with the pair. */
static void gateway_account(struct bench_pair *pair, int i)
{
	struct core_list_request all = { .cell = "gateway", .after_name = "" };
	struct cell_call *node = program_open(i, "bench-looks");
	struct core_instance_page page;

	if (core_list_instances(node, &all, &page) || page.n_instances != 1)
		bench_die("not one gateway: %s", cell_error(node)->text);
	bench_account(pair, (pid_t)page.instances[0].pid);
	cell_close(node);
}

static void mesh_prepare(struct bench_pair *pair)
{
	const char *build = bench_build_dir();
	const struct setup *setup = &setups[pair->variant->mode];
	char path[4096];

	(void)snprintf(path, sizeof path, "%s/bin:%s", build, getenv("PATH"));
	(void)setenv("PATH", path, 1);
	(void)setenv("CELL_LOG", "err", 1);
	(void)setenv("CELL_GATEWAY_TRANSPORT", setup->transport, 1);
	for (int i = 0; i < 2; i++) {
		if (setup->fault)
			chaos_start(pair, i, setup->fault);
		node_start(pair, i);
	}
	nodes_join();
}

/* ---- the client -------------------------------------------------------------------- */

/* Instances of the cell, and a call to each: every one has a connection of its own. */
static void instances_start(struct bench_pair *pair)
{
	unsigned n = setups[pair->variant->mode].n_instances;
	struct cell_call *there = program_open(1, "bench-starts");
	struct core_instance_info info;
	char name[128];

	(void)snprintf(name, sizeof name, "bench@%s", nodes[1]);
	for (n_calls = 0; n_calls < n; n_calls++) {
		if (core_spawn(there, &(struct core_spawn_request){ .cell = "bench" }, &info))
			bench_die("starting the cell: %s", cell_error(there)->text);
		bench_account(pair, (pid_t)info.pid);
		calls[n_calls] = cell_to(client, name, info.instance);
	}
	cell_close(there);
}

static void mesh_connect(struct bench_pair *pair)
{
	client = program_open(0, "bench-client");
	instances_start(pair);
	for (int i = 0; i < 2; i++)
		gateway_account(pair, i);
	for (unsigned i = 0; i < n_calls; i++) {
		struct bench_reply reply;

		must(bench_echo(calls[i], &(struct bench_request){ .text = BENCH_TEXT },
				&reply),
		     "first call");
	}
}

static void mesh_call(struct bench_pair *pair, uint64_t number)
{
	struct cell_arena_mark mark = cell_mark(client);
	struct bench_request request = { .text = BENCH_TEXT, .number = number };
	struct bench_reply reply;

	(void)pair;
	must(bench_echo(calls[0], &request, &reply), "call");
	bench_check(reply.text, strlen(reply.text), number);
	cell_rewind(client, mark);
}

static struct bench_echo_future call_start(uint64_t number)
{
	return bench_echo_start(calls[number % n_calls],
				&(struct bench_request){ .text = BENCH_TEXT,
							 .number = number });
}

/* As soon as one is answered the next one leaves: nobody on the way waits for the last. */
static void mesh_pipeline(struct bench_pair *pair, uint64_t first, size_t n)
{
	static struct bench_echo_future futures[WINDOW_MANY];
	struct cell_arena_mark mark = cell_mark(client);
	size_t window = n_calls > 1 ? WINDOW_MANY : BENCH_WINDOW, begun = 0;
	struct bench_reply reply;

	(void)pair;
	while (begun < window && begun < n) {
		futures[begun] = call_start(first + begun);
		begun++;
	}
	for (size_t done = 0; done < n; done++) {
		struct bench_echo_future *future = &futures[done % window];

		must(bench_echo_wait(future, &reply), "call");
		bench_check(reply.text, strlen(reply.text), first + done);
		if (begun < n)
			*future = call_start(first + begun++);
	}
	cell_rewind(client, mark);
}

static void mesh_store(struct bench_pair *pair, const uint8_t *data, size_t size)
{
	struct cell_arena_mark mark = cell_mark(client);
	struct bench_stored stored;

	(void)pair;
	must(bench_store(calls[0], &(struct bench_blob){ .n_data = size, .data = data },
			 &stored),
	     "store");
	if (stored.size_bytes != size)
		bench_die("%llu bytes arrived", (unsigned long long)stored.size_bytes);
	cell_rewind(client, mark);
}

#define VARIANT(text, number)                                                                \
	{                                                                                    \
		.name = (text), .mode = (number), .prepare = mesh_prepare,                   \
		.connect = mesh_connect, .call = mesh_call, .pipeline = mesh_pipeline,       \
		.store = mesh_store                                                          \
	}
#define VARIANT_MANY(text, number)                                                           \
	{                                                                                    \
		.name = (text), .mode = (number), .prepare = mesh_prepare,                   \
		.connect = mesh_connect, .pipeline = mesh_pipeline                           \
	}

static const struct bench_variant variants[] = {
	VARIANT("cell-tls", 0),           VARIANT("cell-quic", 1),
	VARIANT_MANY("cell-tls-many", 2), VARIANT_MANY("cell-quic-many", 3),
	VARIANT("cell-quic-wire", 4),     VARIANT("cell-quic-lossy", 5),
};

BENCH_MAIN(variants)
