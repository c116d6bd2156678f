/*
 * Many client processes of one server: the cell echo, celldb, or a plain Unix socket. Each
 * client has one call in flight.
 */
#include "../account.h"
#include "../proc.h"
#include "crowd.h"
#include "node.h"
#include "report.h"
#include "socket.h"
#include "timing.h"

#include <bench.cell.h>
#include <cell/cell.h>

#define FILL_CALLS  2048 /* their frames go once around each ring */
#define BUSY_ROUNDS 5    /* of round_ms: it takes a while until all clients run */

/* An operation that all clients run at once, and the labels of its figures. */
struct load {
	crowd_job *job;
	const char *rate, *server_cpu, *client_cpu;
};

static const char *server_name;
static void (*ask)(const struct scale_side *side); /* one call that changes nothing */
static struct cell_table table;
static struct cell_call *call; /* each process opens its own */
static uint64_t own_id;        /* of this client's row */
static pid_t core, server;
static uint64_t core_bytes, server_bytes; /* without clients */

/* ---- In a client ------------------------------------------------------------------- */

static void echo(const struct scale_side *)
{
	static uint64_t number;
	const struct bench_request request = { .text = BENCH_TEXT, .number = ++number };
	struct cell_arena_mark mark = cell_mark(call);
	struct bench_reply reply;

	account_must(call, bench_echo(cell_to(call, "echo", 0), &request, &reply), "calling");
	bench_check(reply.text, strlen(reply.text), number);
	cell_rewind(call, mark);
}

static void row_read(const struct scale_side *)
{
	struct cell_arena_mark mark = cell_mark(call);
	struct account row = { .id = own_id };

	account_must(call, cell_table_get(call, &table, 0, &row, &row), "reading");
	table_check(own_id, row.owner, row.city);
	cell_rewind(call, mark);
}

static void row_write(uint64_t id)
{
	static int64_t balance;
	struct cell_arena_mark mark = cell_mark(call);
	char owner[TABLE_OWNER_BYTES + 1];
	const struct account row = { id, owner, table_city(id), ++balance };

	table_owner(owner, id);
	account_must(call, cell_table_put(call, &table, &row), "writing");
	cell_rewind(call, mark);
}

static double job_connect(const struct scale_side *side, size_t member)
{
	uint64_t began = bench_now_ns();

	own_id = member;
	call = cell_open(ACCOUNT_STORE);
	ask(side);
	return timing_us_since(began);
}

static double job_ask_alone(const struct scale_side *side, size_t)
{
	return timing_p50_us(side, ask);
}

static double job_ask(const struct scale_side *side, size_t)
{
	unsigned n = 0;

	do {
		ask(side);
		n++;
	} while (crowd_goes_on());
	return n;
}

static double job_write(const struct scale_side *, size_t)
{
	unsigned n = 0;

	do {
		row_write(own_id);
		n++;
	} while (crowd_goes_on());
	return n;
}

static double job_fill(const struct scale_side *side, size_t)
{
	for (unsigned i = 0; i < FILL_CALLS; i++)
		ask(side);
	return 0;
}

static double job_ask_once(const struct scale_side *side, size_t)
{
	ask(side);
	return 1;
}

/* ---- Steps ------------------------------------------------------------------------- */

static void server_start(void)
{
	call = cell_open(ACCOUNT_STORE);
	server = node_pid(call, server_name);
}

static void begin_cell(const struct scale_side *side)
{
	server_name = "echo";
	ask = echo;
	core = node_start(side);
	crowd_start(side);
	server_start();
}

/* The clients inherit the table with its version, but no connection. */
static void begin_celldb(const struct scale_side *side)
{
	server_name = "celldb";
	ask = row_read;
	core = node_start(side);
	server_start();
	table = account_table_make("account");
	account_provision(call, &table, 1, ACCOUNT_PLAIN);
	for (uint64_t id = 0; id < side->size; id++)
		row_write(id);
	cell_close(call);
	crowd_start(side);
	server_start();
	timing_await_rest(server);
}

static void begin_socket(const struct scale_side *side)
{
	ask = socket_ask;
	server = socket_serve(side);
	crowd_start(side);
	(void)crowd_run(0, side->size, job_ask_once);
}

static uint64_t held_bytes(pid_t pid)
{
	return proc_anonymous_bytes(pid) + proc_shared_bytes(pid);
}

static void connects(const struct scale_side *side)
{
	size_t n = side->size / SCALE_SLICES;
	double us = 0;

	if (side->round == 0) {
		core_bytes = held_bytes(core);
		server_bytes = held_bytes(server);
	}
	for (size_t i = 0; i < n; i++)
		us += crowd_run(side->round * n + i, 1, job_connect);
	report_add(side, "join the node, connect and call, us", us / (double)n);
}

static void alone(const struct scale_side *side)
{
	report_add(side, "one calls and the others are idle, p50 us",
		   crowd_run(0, 1, job_ask_alone));
}

static void load_run(const struct scale_side *side, const struct load *load)
{
	uint64_t clients_ns = crowd_cpu_ns(), server_ns = bench_cpu_ns(server);
	uint64_t began = bench_now_ns();
	double n = crowd_run_for(BUSY_ROUNDS * side->round_ms, load->job);

	report_add(side, load->rate, n * 1e6 / timing_us_since(began));
	report_add(side, load->server_cpu,
		   (double)(bench_cpu_ns(server) - server_ns) / 1e3 / n);
	report_add(side, load->client_cpu, (double)(crowd_cpu_ns() - clients_ns) / 1e3 / n);
}

static void all_ask(const struct scale_side *side)
{
	load_run(side, &(struct load){ job_ask, "all call: calls a second (more is better)",
				       "... the server's CPU, us a call",
				       "... the client's CPU, us a call" });
}

static void all_write(const struct scale_side *side)
{
	load_run(side,
		 &(struct load){ job_write, "all write: commits a second (more is better)",
				 "... the server's CPU, us a commit",
				 "... the client's CPU, us a commit" });
}

static double grown_kib(pid_t pid, uint64_t before_bytes, uint64_t clients)
{
	return ((double)held_bytes(pid) - (double)before_bytes) / 1024 / (double)clients;
}

static void footprint_idle(const struct scale_side *side)
{
	report_add(side, "memory in cellcore, KiB a client",
		   grown_kib(core, core_bytes, side->size));
	report_add(side, "memory in the server after one call, KiB a client",
		   grown_kib(server, server_bytes, side->size));
}

static void footprint_used(const struct scale_side *side)
{
	for (size_t i = 0; i < side->size; i++)
		(void)crowd_run(i, 1, job_fill);
	report_add(side, "memory in the server after 2,048 calls, KiB a client",
		   grown_kib(server, server_bytes, side->size));
}

static void restart(const struct scale_side *side)
{
	uint64_t began = bench_now_ns();

	node_kill(call, server_name);
	(void)crowd_run(0, side->size, job_ask_once);
	report_add(side, "from kill -9 until all have called again, us a client",
		   timing_us_since(began) / (double)side->size);
}

const struct scale_part scale_cell_clients = {
	"Client processes of a cell",
	(const struct scale_step[]){ { begin_cell, 1 },
				     { connects, SCALE_SLICES },
				     { footprint_idle, 1 },
				     { footprint_used, 1 },
				     { alone, SCALE_ROUNDS },
				     { all_ask, 5 },
				     { restart, 1 },
				     { 0 } },
};

const struct scale_part scale_celldb_clients = {
	"Client processes of celldb; a call reads a row",
	(const struct scale_step[]){ { begin_celldb, 1 },
				     { connects, SCALE_SLICES },
				     { footprint_idle, 1 },
				     { footprint_used, 1 },
				     { alone, SCALE_ROUNDS },
				     { all_ask, 5 },
				     { all_write, 5 },
				     { restart, 1 },
				     { 0 } },
};

const struct scale_part scale_socket_clients = {
	"Client processes of a Unix socket, without Cell",
	(const struct scale_step[]){ { begin_socket, 1 }, { all_ask, 5 }, { 0 } },
};
