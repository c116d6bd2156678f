/*
 * Datagrams. Each client gets a socket of its own towards the target, so that answers find
 * back. What need not wait is passed on at once, from the buffer it was read into.
 */
#include "cmd_chaos.h"
#include "held.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

#define FLOWS_MAX     256
#define ROUND         64 /* datagrams, before others get their turn */
#define BUFFER_BYTES  (4 << 20)
#define DATAGRAM_SIZE 65536

#define container(pointer, type, member) ((type *)((char *)(pointer)-offsetof(type, member)))

struct flow {
	struct udp *udp;
	struct flow *next;
	union address client;
	char host[FAULTS_ADDRESS_MAX];
	ev_io io; /* the socket towards the target */
};

struct udp {
	struct chaos *chaos;
	struct flow *flows; /* the one heard last first */
	size_t n_flows;
	struct held held;
	ev_io io;
	ev_timer timer;
	uint8_t buffer[DATAGRAM_SIZE];
};

/* Bursts shall not be lost here, unless that was asked for. */
static int socket_make(const union address *address)
{
	int fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int size = BUFFER_BYTES;

	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof size) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size, sizeof size);
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
	return fd;
}

/* ---- passing on ------------------------------------------------------------------------ */

/* What cannot be sent is lost, as datagrams are. */
static void pass(struct flow *flow, bool is_in, const uint8_t *bytes, size_t len)
{
	if (is_in)
		(void)!send(flow->io.fd, bytes, len, MSG_NOSIGNAL);
	else
		(void)!sendto(flow->udp->io.fd, bytes, len, MSG_NOSIGNAL, &flow->client.any,
			      address_size(&flow->client));
}

static void on_time(struct ev_loop *loop, ev_timer *timer, int)
{
	struct udp *udp = container(timer, struct udp, timer);
	struct held_packet *packet;

	for (int i = 0;
	     i < ROUND && (packet = held_take(&udp->held, clock_ns(CLOCK_MONOTONIC))); i++) {
		if (packet->flow)
			pass(packet->flow, packet->is_in, packet->bytes, packet->len);
		free(packet);
	}
	timer_start_at(loop, timer, held_next_ns(&udp->held));
}

static void datagram(struct flow *flow, bool is_in, size_t len)
{
	struct udp *udp = flow->udp;
	struct chaos *chaos = udp->chaos;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC), next_ns = held_next_ns(&udp->held);
	struct path *path = faults_path(&chaos->faults, flow->host, FAULTS_UDP, is_in);
	struct path_fate fate = path_packet(path, len, now_ns);

	if (chaos->record)
		record_write(chaos->record, is_in ? &flow->client : &chaos->to,
			     is_in ? &chaos->to : &flow->client, NULL, udp->buffer, len);
	if (fate.flipped >= 0)
		udp->buffer[fate.flipped / 8] ^= (uint8_t)(1 << fate.flipped % 8);
	for (unsigned i = 0; i < fate.copies; i++) {
		if (fate.leaves_ns <= now_ns)
			pass(flow, is_in, udp->buffer, len);
		else if (!held_add(&udp->held, flow, is_in, udp->buffer, len, fate.leaves_ns))
			path->counts.lost++;
	}
	if (held_next_ns(&udp->held) < next_ns)
		timer_start_at(chaos->loop, &udp->timer, held_next_ns(&udp->held));
}

/* ---- clients --------------------------------------------------------------------------- */

static void flow_free(struct flow *flow)
{
	struct udp *udp = flow->udp;

	held_forget(&udp->held, flow);
	ev_io_stop(udp->chaos->loop, &flow->io);
	(void)close(flow->io.fd);
	udp->n_flows--;
	free(flow);
}

/* An answer of the target. */
static void on_answer(struct ev_loop *, ev_io *io, int)
{
	struct flow *flow = container(io, struct flow, io);

	for (int i = 0; i < ROUND; i++) {
		ssize_t n = recv(io->fd, flow->udp->buffer, DATAGRAM_SIZE, 0);

		/* Nobody listens there: the client hears as little as from a dead host. */
		if (n < 0)
			return;
		datagram(flow, false, (size_t)n);
	}
}

static struct flow *flow_new(struct udp *udp, const union address *client)
{
	struct chaos *chaos = udp->chaos;
	struct flow *flow = calloc(1, sizeof *flow);
	int fd = flow ? socket_make(&chaos->to) : -1;

	if (fd < 0 || connect(fd, &chaos->to.any, address_size(&chaos->to)) < 0) {
		if (fd >= 0)
			(void)close(fd);
		free(flow);
		return NULL;
	}
	*flow = (struct flow){ .udp = udp, .client = *client };
	address_host(client, flow->host);
	ev_io_init(&flow->io, on_answer, fd, EV_READ);
	ev_io_start(chaos->loop, &flow->io);
	udp->n_flows++;
	return flow;
}

/* CLIENT's, made if it is new: then the one unheard for longest may have to go. */
static struct flow *flow_of(struct udp *udp, const union address *client)
{
	struct flow **at = &udp->flows, *flow;

	while (*at && !address_is_same(&(*at)->client, client) &&
	       ((*at)->next || udp->n_flows < FLOWS_MAX))
		at = &(*at)->next;
	flow = *at;
	if (flow == udp->flows && flow)
		return flow;
	if (flow)
		*at = flow->next;
	if (flow && !address_is_same(&flow->client, client)) {
		flow_free(flow);
		flow = NULL;
	}
	if (!flow)
		flow = flow_new(udp, client);
	if (flow) {
		flow->next = udp->flows;
		udp->flows = flow;
	}
	return flow;
}

static void on_client(struct ev_loop *, ev_io *io, int)
{
	struct udp *udp = container(io, struct udp, io);

	for (int i = 0; i < ROUND; i++) {
		union address client = {};
		socklen_t size = sizeof client;
		ssize_t n =
			recvfrom(io->fd, udp->buffer, DATAGRAM_SIZE, 0, &client.any, &size);
		struct flow *flow = n < 0 ? NULL : flow_of(udp, &client);

		if (n < 0)
			return;
		if (flow)
			datagram(flow, true, (size_t)n);
	}
}

/* ---- open and close -------------------------------------------------------------------- */

int udp_open(struct chaos *chaos, struct cell_error *err)
{
	struct udp *udp = calloc(1, sizeof *udp);
	int fd = socket_make(&chaos->listen);

	if (!udp || fd < 0 ||
	    bind(fd, &chaos->listen.any, address_size(&chaos->listen)) < 0) {
		int r = !udp ? -ENOMEM : fd < 0 ? fd : -errno;

		if (fd >= 0)
			(void)close(fd);
		free(udp);
		return cell_fail(err, r, "listening for datagrams: %s", cell_status_name(r));
	}
	udp->chaos = chaos;
	ev_init(&udp->timer, on_time);
	ev_io_init(&udp->io, on_client, fd, EV_READ);
	ev_io_start(chaos->loop, &udp->io);
	chaos->udp = udp;
	return 0;
}

void udp_close(struct udp *udp)
{
	if (!udp)
		return;
	while (udp->flows) {
		struct flow *flow = udp->flows;

		udp->flows = flow->next;
		flow_free(flow);
	}
	ev_timer_stop(udp->chaos->loop, &udp->timer);
	ev_io_stop(udp->chaos->loop, &udp->io);
	(void)close(udp->io.fd);
	held_deinit(&udp->held);
	free(udp);
}
