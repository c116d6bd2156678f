/* cell chaos: a bad network between two programs, on purpose. See cell-chaos(1). */
#include "cmd_chaos.h"

#include <arpa/inet.h>
#include <cell/cell.h>
#include <cell/internal/command.h>
#include <errno.h>
#include <inttypes.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define NS_PER_S     1000000000ull
#define PORT_TRIES   20
#define ORDERS_BYTES 400

struct options {
	const char *listen, *to, *tell, *control, *record;
	/* These are orders, named by their option. */
	const char *delay, *jitter, *loss, *reorder, *duplicate, *corrupt, *rate;
	uint64_t seed;
};

static const struct opts_option options[] = {
	{ 'l', "listen", OPTS_TEXT, offsetof(struct options, listen), .value = "ADDRESS",
	  .help = "listen for UDP and TCP here (127.0.0.1:0: a free port)" },
	{ 't', "to", OPTS_TEXT, offsetof(struct options, to), .value = "ADDRESS",
	  .help = "forward to this address, such as 127.0.0.1:7411" },
	{ 'd', "delay", OPTS_TEXT, offsetof(struct options, delay), .value = "TIME",
	  .help = "delay in each direction; a round trip gets it twice" },
	{ 'j', "jitter", OPTS_TEXT, offsetof(struct options, jitter), .value = "TIME",
	  .help = "vary the delay by up to this time" },
	{ 'r', "rate", OPTS_TEXT, offsetof(struct options, rate), .value = "RATE",
	  .help = "bits a second, each way, such as 10M" },
	{ 0, "loss", OPTS_TEXT, offsetof(struct options, loss), .value = "SHARE",
	  .help = "drop this share of UDP packets, such as 1%" },
	{ 0, "reorder", OPTS_TEXT, offsetof(struct options, reorder), .value = "SHARE",
	  .help = "reorder this share of UDP packets" },
	{ 0, "duplicate", OPTS_TEXT, offsetof(struct options, duplicate), .value = "SHARE",
	  .help = "duplicate this share of UDP packets" },
	{ 0, "corrupt", OPTS_TEXT, offsetof(struct options, corrupt), .value = "SHARE",
	  .help = "flip a bit in this share of UDP packets" },
	{ 's', "seed", OPTS_NUMBER, offsetof(struct options, seed), .value = "N",
	  .help = "seed of the random faults, to repeat a run (random)", .min = 1,
	  .max = UINT32_MAX },
	{ 0, "record", OPTS_TEXT, offsetof(struct options, record), .value = "FILE",
	  .help = "record all incoming traffic, for tcpdump -r", .words = OPTS_FILE },
	{ 'c', "control", OPTS_TEXT, offsetof(struct options, control), .value = "SOCKET",
	  .help = "also accept orders on this socket", .words = OPTS_FILE },
	{ 0, "tell", OPTS_TEXT, offsetof(struct options, tell), .value = "SOCKET",
	  .help = "send ORDER to the cell chaos that listens on this socket",
	  .words = OPTS_FILE },
	{ 0 },
};

static const struct opts_argument arguments[] = {
	{ "ORDER",
	  .help = "delay|jitter|rate|loss|reorder|duplicate|corrupt VALUE, cut, heal, "
		  "reset, status; with in, out, udp, tcp, a client's address",
	  .is_optional = true, .repeats = true },
	{ 0 },
};

static const struct opts_example examples[] = {
	{ "cell chaos --to 127.0.0.1:7411 --delay 20ms --loss 1%",
	  "a slow link that loses packets" },
	{ "cell chaos --to 127.0.0.1:7411 --control /tmp/c cut udp",
	  "only TCP gets through" },
	{ "cell chaos --tell /tmp/c heal", "let UDP through again" },
	{ 0 },
};

static const struct opts_command table = {
	.name = "cell chaos",
	.summary = "simulate a bad network between two programs",
	.text = "Forwards UDP and TCP, and delays, drops, reorders, duplicates, corrupts, "
		"throttles or cuts the traffic. While it runs, it reads orders from "
		"standard input, one per line.",
	.examples = examples,
	.options = options,
	.arguments = arguments,
	.has_json = true,
};

/* ---- addresses and time ---------------------------------------------------------------- */

socklen_t address_size(const union address *address)
{
	return address->any.sa_family == AF_INET6 ? sizeof address->v6 : sizeof address->v4;
}

void address_host(const union address *address, char out[FAULTS_ADDRESS_MAX])
{
	const void *bytes = &address->v4.sin_addr;

	if (address->any.sa_family == AF_INET6)
		bytes = &address->v6.sin6_addr;
	(void)inet_ntop(address->any.sa_family, bytes, out, FAULTS_ADDRESS_MAX);
}

bool address_is_same(const union address *a, const union address *b)
{
	if (a->any.sa_family != b->any.sa_family)
		return false;
	if (a->any.sa_family == AF_INET)
		return a->v4.sin_port == b->v4.sin_port &&
		       a->v4.sin_addr.s_addr == b->v4.sin_addr.s_addr;
	return a->v6.sin6_port == b->v6.sin6_port &&
	       memcmp(&a->v6.sin6_addr, &b->v6.sin6_addr, sizeof a->v6.sin6_addr) == 0;
}

/* "127.0.0.1:7411", "[::1]:7411", "localhost:7411" */
static int address_read(union address *ret, const char *text, struct cell_error *err)
{
	struct addrinfo hints = { .ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICSERV },
			*found;
	const char *colon = strrchr(text, ':');
	char host[256];
	int r = EAI_NONAME;

	/* getaddrinfo() would take the last 16 bits of any number. */
	if (colon && colon[1] && strtoul(colon + 1, NULL, 10) <= UINT16_MAX && colon > text &&
	    (size_t)(colon - text) < sizeof host) {
		bool is_bracketed = text[0] == '[' && colon[-1] == ']';

		(void)snprintf(host, sizeof host, "%.*s",
			       (int)(colon - text - 2 * is_bracketed), text + is_bracketed);
		r = getaddrinfo(host, colon + 1, &hints, &found);
	}
	if (r != 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "'%.80s' is not an address such as 127.0.0.1:7411", text);
	memcpy(ret, found->ai_addr, found->ai_addrlen);
	freeaddrinfo(found);
	return 0;
}

static void address_write(const union address *address, char *out, size_t size)
{
	char host[FAULTS_ADDRESS_MAX];
	bool is_v6 = address->any.sa_family == AF_INET6;

	address_host(address, host);
	(void)snprintf(out, size, is_v6 ? "[%s]:%u" : "%s:%u", host,
		       ntohs(is_v6 ? address->v6.sin6_port : address->v4.sin_port));
}

/* ---- orders ---------------------------------------------------------------------------- */

int chaos_order(struct chaos *chaos, const char *line, struct cell_error *err)
{
	char copy[ORDERS_BYTES], *rest = NULL;
	int r = 0;

	err->text[0] = 0;
	if ((size_t)snprintf(copy, sizeof copy, "%s", line) >= sizeof copy)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "orders of %zu bytes, limit %d",
				 strlen(line), ORDERS_BYTES - 1);
	for (char *order = strtok_r(copy, ",", &rest); order && r >= 0;
	     order = strtok_r(NULL, ",", &rest)) {
		r = faults_order(&chaos->faults, order, err);
		if (r == FAULTS_RESET && chaos->tcp)
			tcp_reset(chaos->tcp);
	}
	if (chaos->tcp)
		tcp_changed(chaos->tcp);
	return r;
}

/* The arguments are one line. */
static void orders_join(const struct command *command, char *out, size_t size)
{
	size_t n = 0;

	out[0] = 0;
	for (size_t i = 0; i < command->opts.n_args && n < size; i++)
		n += (size_t)snprintf(out + n, size - n, "%s%s", i ? " " : "",
				      command->opts.args[i]);
}

/* The options that are orders, then the arguments. */
static int faults_begin(struct chaos *chaos, const struct options *o, const char *orders,
			struct cell_error *err)
{
	const struct {
		const char *verb, *value;
	} given[] = {
		{ "delay", o->delay },     { "jitter", o->jitter },
		{ "rate", o->rate },       { "loss", o->loss },
		{ "reorder", o->reorder }, { "duplicate", o->duplicate },
		{ "corrupt", o->corrupt },
	};
	uint32_t seed = (uint32_t)o->seed;
	int r = 0;

	while (seed == 0)
		(void)!getrandom(&seed, sizeof seed, 0);
	faults_init(&chaos->faults, seed);
	for (size_t i = 0; i < sizeof given / sizeof given[0] && r >= 0; i++) {
		char order[ORDERS_BYTES];

		if (!given[i].value)
			continue;
		(void)snprintf(order, sizeof order, "%s %s", given[i].verb, given[i].value);
		r = faults_order(&chaos->faults, order, err);
	}
	return r < 0 || !*orders ? r : chaos_order(chaos, orders, err);
}

/* ---- running --------------------------------------------------------------------------- */

/* One port for both; which one is free for both takes some tries. */
static int ports_open(struct chaos *chaos, struct cell_error *err)
{
	const union address asked = chaos->listen;
	int r = -EADDRINUSE;

	for (int i = 0; i < PORT_TRIES && r == -EADDRINUSE; i++) {
		chaos->listen = asked;
		r = tcp_open(chaos, err);
		if (r < 0)
			return r;
		r = udp_open(chaos, err);
		if (r < 0) {
			tcp_close(chaos->tcp);
			chaos->tcp = NULL;
		}
		if (asked.v4.sin_port != 0)
			break;
	}
	return r;
}

static void announce(const struct command *command, const struct chaos *chaos)
{
	char listen[FAULTS_ADDRESS_MAX + 10], to[FAULTS_ADDRESS_MAX + 10];

	address_write(&chaos->listen, listen, sizeof listen);
	address_write(&chaos->to, to, sizeof to);
	printf(command->is_json ? "{\"listen\":\"%s\",\"to\":\"%s\",\"seed\":%" PRIu64 "}\n"
				: "%s leads to %s, seed %" PRIu64 "\n",
	       listen, to, chaos->faults.seed);
	(void)fflush(stdout);
}

static void on_signal(struct ev_loop *loop, ev_signal *, int)
{
	ev_break(loop, EVBREAK_ALL);
}

static int run(struct command *command, struct chaos *chaos, const char *control)
{
	struct cell_error *err = &command->error;
	struct console *console = NULL;
	ev_signal stops[2];
	int r = ports_open(chaos, err);

	if (r >= 0)
		r = console_open(&console, chaos, control, err);
	if (r >= 0) {
		for (int i = 0; i < 2; i++) {
			ev_signal_init(&stops[i], on_signal, i ? SIGTERM : SIGINT);
			ev_signal_start(chaos->loop, &stops[i]);
		}
		announce(command, chaos);
		ev_run(chaos->loop, 0);
	}
	console_close(console);
	udp_close(chaos->udp);
	tcp_close(chaos->tcp);
	record_close(chaos->record);
	return r < 0 ? r : 0;
}

int main(int argc, char **argv)
{
	struct options o = { .listen = "127.0.0.1:0" };
	struct chaos chaos = { 0 };
	struct command command;
	char orders[ORDERS_BYTES];
	int r;

	if (!command_begin(&command, &table, argc, argv, &o))
		return command.exit_code;
	orders_join(&command, orders, sizeof orders);
	if (o.tell && !*orders)
		return command_usage(&command, "--tell: which order?");
	if (o.tell)
		return command_end(&command, console_tell(o.tell, orders, &command.error));
	if (!o.to)
		return command_usage(&command, "--to is required: the address to forward to");
	chaos.loop = ev_default_loop(0);
	r = address_read(&chaos.listen, o.listen, &command.error);
	if (r >= 0)
		r = address_read(&chaos.to, o.to, &command.error);
	if (r >= 0)
		r = faults_begin(&chaos, &o, orders, &command.error);
	if (r >= 0 && o.record)
		r = record_open(&chaos.record, o.record, &command.error);
	return command_end(&command, r < 0 ? r : run(&command, &chaos, o.control));
}
