#include "dht_load.h"

#include "bench.h"
#include "hist.h"

#include <arpa/inet.h>
#include <cell/internal/clock.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define BUSY_PAUSE_NS UINT64_C(10000000)
#define RESEND_NS     UINT64_C(1000000000)
#define GIVE_UP_NS    (60 * RESEND_NS)

static struct {
	uint64_t began_ns, began_cpu_ns, repeats;
	struct hist latencies;
} figures;

/* ---- Arguments ---- */

static uint32_t number_parse(const char *text, uint32_t min, uint32_t max)
{
	char *end;
	unsigned long number = strtoul(text, &end, 10);

	if (end == text || *end || number < min || number > max)
		bench_die("'%s' is no number from %u to %u", text, min, max);
	return (uint32_t)number;
}

static unsigned choice_parse(const char *text, const char *const *choices)
{
	for (unsigned i = 0; choices[i]; i++)
		if (strcmp(text, choices[i]) == 0)
			return i;
	bench_die("unknown word '%s'", text);
}

uint16_t dht_port_parse(const char *text)
{
	if (!text)
		bench_die("a port is missing");
	return (uint16_t)number_parse(text, 1, UINT16_MAX);
}

struct dht_load dht_load_parse(const char *peer, int argc, char **argv)
{
	static const char *const ways[] = { "api", "wire", NULL };
	static const char *const ops[] = { "put", "get", "get-all", NULL };
	static const char *const kinds[] = { "plain", "signed", NULL };

	if (argc < 7) {
		fprintf(stderr,
			"usage: dht_%s api|wire put|get|get-all plain|signed FIRST COUNT IN_FLIGHT [PORT...]\n",
			peer);
		exit(2);
	}
	return (struct dht_load){
		.peer = peer,
		.is_wire = choice_parse(argv[1], ways),
		.op = choice_parse(argv[2], ops),
		.is_signed = choice_parse(argv[3], kinds),
		.first = number_parse(argv[4], 0, INT32_MAX),
		.count = number_parse(argv[5], 1, INT32_MAX),
		.in_flight = number_parse(argv[6], 1, DHT_IN_FLIGHT_MAX),
		.ports = argv + 7,
	};
}

/* ---- Values ---- */

void dht_value_make(uint8_t *ret_value, uint32_t number)
{
	for (size_t i = 0; i < DHT_VALUE_BYTES; i++)
		ret_value[i] = (uint8_t)((number >> i % 4 * 8) + i);
}

void dht_value_check(const uint8_t *value, size_t len, uint32_t number)
{
	uint8_t wanted[DHT_VALUE_BYTES];

	dht_value_make(wanted, number);
	if (len != sizeof wanted || memcmp(value, wanted, len) != 0)
		bench_die("value %u is wrong", number);
}

/* ---- Figures ---- */

void dht_load_begin(void)
{
	puts("ready");
	(void)fflush(stdout);
	(void)getchar();
	hist_reset(&figures.latencies);
	figures.repeats = 0;
	figures.began_cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	figures.began_ns = bench_now_ns();
}

void dht_load_count(uint64_t began_ns)
{
	hist_add(&figures.latencies, bench_now_ns() - began_ns);
}

void dht_load_end(const struct dht_load *load)
{
	double seconds = (double)(bench_now_ns() - figures.began_ns) / 1e9;
	uint64_t cpu_ns = clock_ns(CLOCK_PROCESS_CPUTIME_ID) - figures.began_cpu_ns;

	bench_result(load->peer, "per_s", load->count / seconds);
	bench_result(load->peer, "p50_us", hist_percentile(&figures.latencies, 0.5) / 1e3);
	bench_result(load->peer, "p99_us", hist_percentile(&figures.latencies, 0.99) / 1e3);
	bench_result(load->peer, "client_cpu_us", (double)cpu_ns / 1e3 / load->count);
	bench_result(load->peer, "repeats", (double)figures.repeats);
	(void)fflush(stdout);
}

/* ---- Requests over UDP ---- */

struct request {
	uint32_t i;
	uint64_t began_ns, due_ns; /* it is sent at due_ns, unless it is done by then */
};

struct window {
	const struct dht_wire *wire;
	int fd;
	struct request requests[DHT_IN_FLIGHT_MAX];
	unsigned n;
	struct mmsghdr headers[DHT_IN_FLIGHT_MAX];
	struct iovec parts[DHT_IN_FLIGHT_MAX];
	uint8_t bytes[DHT_IN_FLIGHT_MAX][DHT_DATAGRAM_MAX];
};

static void header_set(struct window *window, unsigned i, size_t len)
{
	window->parts[i] = (struct iovec){ window->bytes[i], len };
	window->headers[i].msg_hdr =
		(struct msghdr){ .msg_iov = &window->parts[i], .msg_iovlen = 1 };
}

static void window_send(struct window *window, uint64_t now_ns)
{
	unsigned n = 0;

	for (unsigned i = 0; i < window->n; i++) {
		struct request *request = &window->requests[i];

		if (request->due_ns > now_ns)
			continue;
		if (now_ns - request->began_ns > GIVE_UP_NS)
			bench_die("the node does not take request %u", request->i);
		figures.repeats += request->due_ns != 0;
		request->due_ns = now_ns + RESEND_NS;
		header_set(window, n, window->wire->encode(window->bytes[n], request->i));
		n++;
	}
	if (n && sendmmsg(window->fd, window->headers, n, 0) < 0)
		bench_die("sending: %s", strerror(errno));
}

static void window_take(struct window *window, const uint8_t *bytes, size_t len)
{
	struct request *request = window->requests, *end = request + window->n;
	uint32_t i;
	enum dht_answer answer = window->wire->decode(bytes, len, &i);

	if (answer == DHT_OTHER)
		return;
	while (request < end && request->i != i)
		request++;
	if (request == end) /* It was sent twice. */
		return;
	if (answer == DHT_BUSY) {
		request->due_ns = bench_now_ns() + BUSY_PAUSE_NS;
		return;
	}
	dht_load_count(request->began_ns);
	*request = window->requests[--window->n];
}

static void window_receive(struct window *window)
{
	int n;

	if (poll(&(struct pollfd){ .fd = window->fd, .events = POLLIN }, 1, 1) <= 0)
		return;
	for (unsigned i = 0; i < DHT_IN_FLIGHT_MAX; i++)
		header_set(window, i, DHT_DATAGRAM_MAX);
	n = recvmmsg(window->fd, window->headers, DHT_IN_FLIGHT_MAX, MSG_DONTWAIT, NULL);
	if (n < 0 && errno != EAGAIN)
		bench_die("receiving: %s", strerror(errno));
	for (int i = 0; i < n; i++)
		window_take(window, window->bytes[i], window->headers[i].msg_len);
}

static int socket_connect(uint16_t port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
				       .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof address) < 0)
		bench_die("opening a socket: %s", strerror(errno));
	address.sin_port = htons(port);
	if (connect(fd, (struct sockaddr *)&address, sizeof address) < 0)
		bench_die("connecting to port %u: %s", port, strerror(errno));
	return fd;
}

void dht_wire_run(const struct dht_load *load, const struct dht_wire *wire, uint32_t count)
{
	/* All runs share one socket: OpenDHT's token is good for one port. */
	static struct window window = { .fd = -1 };

	if (window.fd < 0)
		window.fd = socket_connect(dht_port_parse(load->ports[0]));
	window.wire = wire;
	for (uint32_t next = 0; next < count || window.n;) {
		uint64_t now_ns = bench_now_ns();

		while (next < count && window.n < load->in_flight)
			window.requests[window.n++] =
				(struct request){ .i = next++, .began_ns = now_ns };
		window_send(&window, now_ns);
		window_receive(&window);
	}
}
