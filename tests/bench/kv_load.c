/*
 * Load for the cell consensus of the node at $CELL_RUNDIR, for its celldb, or for a peer of
 * theirs. Clients are tasks; each has one call on its way. Prints result lines.
 */
#include "kv_load.h"
#include "bench.h"
#include "hist.h"

#include <arpa/inet.h>
#include <cell/internal/clock.h>
#include <cell/internal/opts.h>
#include <endian.h>
#include <inttypes.h>
#include <kv.cell.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>

/* After a failed call, so that clients do not spin. */
#define PAUSE_MS 2

struct options {
	const char *op, *etcd, *table, *engine, *dqlite, *postgres, *prefix, *until;
	uint64_t clients, keys, value_bytes, count, time_ns, timeout_ns, pause_ns;
};

#define AT(member) offsetof(struct options, member)

static const struct opts_option option_table[] = {
	{ 0, "op", OPTS_TEXT, AT(op), "OP", .help = "put, get or stale (put)",
	  .choices = "put|get|stale" },
	{ 'c', "clients", OPTS_NUMBER, AT(clients), "N", .help = "calls on their way (1)",
	  .min = 1, .max = LOAD_CLIENTS_MAX },
	{ 't', "time", OPTS_DURATION, AT(time_ns), "TIME",
	  .help = "run at most so long (2s)" },
	{ 'n', "count", OPTS_NUMBER, AT(count), "N", .help = "end after so many good calls" },
	{ 0, "keys", OPTS_NUMBER, AT(keys), "N", .help = "use so many keys in turn (1000)",
	  .min = 1 },
	{ 0, "prefix", OPTS_TEXT, AT(prefix), "TEXT", .help = "of the keys (bench/)" },
	{ 0, "value", OPTS_SIZE, AT(value_bytes), "SIZE", .help = "of a value (256)",
	  .min = 1, .max = LOAD_VALUE_MAX },
	{ 0, "timeout", OPTS_DURATION, AT(timeout_ns), "TIME", .help = "of a call (5s)" },
	{ 0, "pause", OPTS_DURATION, AT(pause_ns), "TIME", .help = "after each good call" },
	{ 0, "until", OPTS_TEXT, AT(until), "WHAT",
	  .help = "end when a call after SIGUSR1 is done or refused",
	  .choices = "done|refused" },
	{ 0, "etcd", OPTS_TEXT, AT(etcd), "IP:PORT",
	  .help = "call this member of etcd instead" },
	{ 0, "table", OPTS_TEXT, AT(table), "MODE", .help = "put into a table instead",
	  .choices = "local|raft" },
	{ 0, "engine", OPTS_TEXT, AT(engine), "CELL", .help = "that has the table (celldb)" },
	{ 0, "dqlite", OPTS_TEXT, AT(dqlite), "IP:PORT",
	  .help = "put into this leader of dqlite instead" },
	{ 0, "postgres", OPTS_TEXT, AT(postgres), "CONNINFO",
	  .help = "put into PostgreSQL instead" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "kv_load",
	.summary = "put load on a key-value store",
	.text = "Reads check the value, so put the keys first. A failed call is counted and made again. With --until it prints 'ready' after the first good call.",
	.options = option_table,
};

struct load {
	struct options options;
	struct load_request request; /* all but the key */
	load_fn *call;
	const char *peer;
	int awaited; /* the status that --until names */
	uint64_t began_ns, last_done_ns, awaited_ns;
	uint64_t gap_ns; /* the longest time between two good calls */
	uint64_t started, failed, running;
	struct cell_error last_error;
	struct cell_event ended;
	struct hist latencies; /* of good calls */
};

static _Atomic uint64_t signalled_ns;

static void on_signal(int signal)
{
	(void)signal;
	signalled_ns = clock_ns(CLOCK_MONOTONIC);
}

struct sockaddr_in load_address(const char *text)
{
	struct sockaddr_in address = { .sin_family = AF_INET };
	unsigned short port;
	char host[16];

	if (sscanf(text, "%15[0-9.]:%hu", host, &port) != 2 ||
	    inet_pton(AF_INET, host, &address.sin_addr) != 1)
		bench_die("'%s' is not IP:PORT", text);
	address.sin_port = htons(port);
	return address;
}

/* ---- Calls of consensus ---- */

/* As a UUID of version 7: the time, then bits in no order. It costs no system call. */
static void request_id_make(uint64_t id[static 2])
{
	static uint64_t state;

	if (!state)
		randombytes_buf(&state, sizeof state);
	state += UINT64_C(0x9e3779b97f4a7c15);
	id[0] = htobe64(clock_ms(CLOCK_REALTIME) << 16 | 0x7000 | state >> 52);
	id[1] = htobe64(UINT64_C(1) << 63 | (state & UINT64_MAX >> 2));
}

static int consensus_put(struct cell_call *call, const struct load_request *request)
{
	uint64_t id[2];
	const struct kv_operation put = {
		.action = KV_ACTION_PUT,
		.key = (const uint8_t *)request->key,
		.n_key = strlen(request->key),
		.value = request->value,
		.n_value = request->value_bytes,
	};
	const struct kv_transaction transaction = {
		.request = (const uint8_t *)id,
		.n_request = sizeof id,
		.then = &put,
		.n_then = 1,
	};
	struct kv_outcome outcome;

	request_id_make(id);
	return kv_key_value_commit(call, &transaction, &outcome);
}

static int consensus_get(struct cell_call *call, const struct load_request *request)
{
	const struct kv_range_request range = {
		.key = (const uint8_t *)request->key,
		.n_key = strlen(request->key),
		.stale = request->op == LOAD_STALE,
	};
	struct kv_range_reply reply;
	int err = kv_key_value_range(call, &range, &reply);

	if (!err && (reply.n_pairs != 1 || reply.pairs->n_value != request->value_bytes ||
		     memcmp(reply.pairs->value, request->value, request->value_bytes) != 0))
		return cell_refuse(call, CELL_DATA_LOSS, "'%s' does not have the value",
				   request->key);
	return err;
}

/* ---- Clients ---- */

static bool load_is_over(const struct load *load)
{
	return load->awaited_ns || bench_now_ns() - load->began_ns >= load->options.time_ns;
}

static void call_count(struct load *load, uint64_t began_ns, int err)
{
	uint64_t now_ns = bench_now_ns();

	/* A call from before the signal may have been done before it. */
	if (signalled_ns && !load->awaited_ns && err == load->awaited &&
	    (err || began_ns > signalled_ns))
		load->awaited_ns = now_ns;
	if (err) {
		load->failed++;
		return;
	}
	if (!load->last_done_ns && load->options.until) {
		puts("ready");
		(void)fflush(stdout);
	}
	if (load->last_done_ns && now_ns - load->last_done_ns > load->gap_ns)
		load->gap_ns = now_ns - load->last_done_ns;
	load->last_done_ns = now_ns;
	hist_add(&load->latencies, now_ns - began_ns);
}

static void client_run(struct cell_call *call, void *userdata)
{
	struct load *load = userdata;
	const struct options *options = &load->options;
	struct cell_arena_mark mark = cell_mark(call);
	struct load_request request = load->request;
	char key[128];
	int err = 0;

	request.key = key;
	while (!load_is_over(load) && (err || load->started < options->count)) {
		uint64_t began_ns;

		if (!err)
			(void)snprintf(key, sizeof key, "%.100s%08" PRIu64, options->prefix,
				       load->started++ % options->keys);
		began_ns = request.serial = bench_now_ns();
		err = load->call(cell_within_ms(call, options->timeout_ns / 1000000),
				 &request);
		call_count(load, began_ns, err);
		if (err) {
			load->last_error = *cell_error(call);
			(void)cell_sleep_ms(call, PAUSE_MS);
		} else if (options->pause_ns) {
			(void)cell_sleep_ms(call, options->pause_ns / 1000000);
		}
		cell_rewind(call, mark);
	}
	if (--load->running == 0)
		cell_event_set(&load->ended);
}

static void load_report(const struct load *load)
{
	const char *peer = load->peer;
	const struct hist *latencies = &load->latencies;
	double seconds = (double)(bench_now_ns() - load->began_ns) / 1e9;

	if (!latencies->count || (load->options.until && !load->awaited_ns))
		bench_die("%s: the time ran out; last error: %s", peer,
			  load->last_error.text);
	if (load->failed)
		printf("last error: %s: %s\n", cell_status_name(load->last_error.code),
		       load->last_error.text);
	bench_result(peer, "calls", (double)latencies->count);
	bench_result(peer, "failed", (double)load->failed);
	bench_result(peer, "per_s", (double)latencies->count / seconds);
	bench_result(peer, "p50_us", hist_percentile(latencies, 0.5) / 1e3);
	bench_result(peer, "p99_us", hist_percentile(latencies, 0.99) / 1e3);
	bench_result(peer, "max_ms", hist_percentile(latencies, 1) / 1e6);
	bench_result(peer, "gap_ms", (double)load->gap_ns / 1e6);
	if (load->awaited_ns)
		bench_result(peer, "until_ms",
			     (double)(load->awaited_ns - signalled_ns) / 1e6);
}

static struct options options_read(int argc, char **argv)
{
	struct options options = {
		.op = "put",
		.engine = "celldb",
		.prefix = "bench/",
		.clients = 1,
		.keys = 1000,
		.value_bytes = 256,
		.count = UINT64_MAX,
		.time_ns = 2000000000,
		.timeout_ns = 5000000000,
	};
	struct cell_error err;
	struct opts opts;

	if (opts_parse(&opts, &table, argc, argv, &options, &err) < 0)
		bench_die("%s", err.text);
	if (opts.common.help || opts.common.version) {
		opts_help(stdout, NULL, &table);
		exit(0);
	}
	if (opts.common.rundir)
		(void)setenv("CELL_RUNDIR", opts.common.rundir, 1);
	return options;
}

static void load_prepare(struct load *load)
{
	static const uint8_t seed[randombytes_SEEDBYTES];
	static uint8_t value[LOAD_VALUE_MAX];
	const struct options *options = &load->options;
	enum load_op op = !strcmp(options->op, "put")   ? LOAD_PUT
			  : !strcmp(options->op, "get") ? LOAD_GET
							: LOAD_STALE;

	randombytes_buf_deterministic(value, options->value_bytes, seed);
	load->request = (struct load_request){ op, .value = value,
					       .value_bytes = options->value_bytes };
	load->awaited =
		options->until && !strcmp(options->until, "refused") ? CELL_ABORTED : 0;
	(void)signal(SIGUSR1, on_signal);
}

/* Keep the time to connect out of the figures. The answer does not matter. */
static void load_warm(const struct load *load, struct cell_call *root, load_fn *get)
{
	struct load_request request = load->request;

	request.op = LOAD_STALE;
	request.key = "connect";
	(void)get(cell_within_ms(root, 1000), &request);
}

static void load_connect(struct load *load, struct cell_call *root)
{
	const struct options *options = &load->options;
	bool is_put = load->request.op == LOAD_PUT;

	if (!is_put && (options->table || options->dqlite || options->postgres))
		bench_die("tables take only --op put");
	if (options->table) {
		load->peer = options->table;
		load->call = celldb_call;
		celldb_use(root, options->engine, options->table);
	} else if (options->dqlite) {
		load->peer = "dqlite";
		load->call = dqlite_call;
		dqlite_use(root, options->dqlite);
	} else if (options->postgres) {
		load->peer = "postgres";
		load->call = postgres_call;
		postgres_use(options->postgres, options->clients);
	} else if (options->etcd) {
		load->peer = "etcd";
		load->call = etcd_call;
		etcd_use(root, options->etcd, load->awaited == CELL_ABORTED);
		load_warm(load, root, etcd_call);
	} else {
		load->peer = "cell";
		load->call = is_put ? consensus_put : consensus_get;
		load_warm(load, root, consensus_get);
	}
}

int main(int argc, char **argv)
{
	static struct load load;
	struct cell_call *root;
	int err = 0;

	load.options = options_read(argc, argv);
	root = cell_open("kv-load");
	load_prepare(&load);
	load_connect(&load, root);
	load.running = load.options.clients;
	load.began_ns = bench_now_ns();
	for (uint64_t i = 0; !err && i < load.options.clients; i++)
		err = cell_spawn_task(root, client_run, &load);
	if (err || cell_event_wait(root, &load.ended))
		bench_die("running the clients: %s", cell_error(root)->text);
	load_report(&load);
	return cell_exit(root, 0);
}
