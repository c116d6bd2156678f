#include "quic_inside.h"

#include "datagram.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define REFUSALS_MAX 64
#define BURST_LARGE  16000

/*
 * The ports of this process that listen, or once did. Links keep a port open after its
 * listener has moved, perhaps from 10.0.0.5:7411 to 0.0.0.0:7411. The kernel then gives the
 * packets for both sockets to one of them.
 */
static struct list bound_ports = { &bound_ports, &bound_ports };

/* ---- sending ----------------------------------------------------------------------- */

uint8_t *quic_port_room(struct quic_port *port, size_t size)
{
	return port->n_bursts < BURSTS_MAX &&
			       size + DATAGRAM_HEADER_SIZE <= sizeof port->out - port->out_len
		       ? port->out + port->out_len
		       : NULL;
}

/* May a packet of LEN bytes follow those of BURST, as if all were one? */
static bool burst_takes(const struct udp_burst *burst, const struct quic_path *path,
			size_t len)
{
	return len <= burst->segment && burst->len % burst->segment == 0 &&
	       burst->len / burst->segment < UDP_BURST_SEGMENTS &&
	       memcmp(&burst->to, &path->remote, address_size(&burst->to)) == 0 &&
	       address_is_same_ip(&burst->from, &path->local);
}

void quic_port_add(struct quic_port *port, const struct quic_path *path, size_t len)
{
	struct udp_burst *last =
		port->n_bursts > 0 ? &port->bursts[port->n_bursts - 1] : NULL;
	uint8_t *packet = port->out + port->out_len;

	if (path->circuit) {
		memmove(packet + DATAGRAM_HEADER_SIZE, packet, len);
		datagram_wrap(packet, path->circuit);
		len += DATAGRAM_HEADER_SIZE;
	}
	if (!last || !burst_takes(last, path, len)) {
		last = &port->bursts[port->n_bursts++];
		*last = (struct udp_burst){ path->local, path->remote, .segment = len };
	}
	last->len += len;
	port->out_len += len;
}

bool quic_port_flush(struct quic_port *port)
{
	for (; port->next_burst < port->n_bursts; port->next_burst++) {
		const struct udp_burst *burst = &port->bursts[port->next_burst];

		/* All other errors are as good as a loss on the way. */
		if (udp_send(&port->udp, port->out + port->out_at, burst) == -EAGAIN) {
			ev_io_start(port->loop, &port->writable);
			return false;
		}
		port->out_at += burst->len;
	}
	port->n_bursts = port->next_burst = port->out_at = port->out_len = 0;
	return true;
}

static void on_writable(struct ev_loop *loop, ev_io *io, int)
{
	struct quic_port *port = cell_container_of(io, struct quic_port, writable);

	if (!quic_port_flush(port))
		return;
	ev_io_stop(loop, io);
	for (struct quic *quic = port->first; quic; quic = quic->next)
		link_wake(&quic->link);
}

bool quic_port_can_send(const struct quic_port *port, const union address *to)
{
	return udp_can_send(&port->udp, to);
}

/* PATH in the family of PORT. False if it has no such form. */
static bool path_convert(struct quic_path *path, const struct quic_port *port)
{
	if (!address_convert(&path->local, port->udp.family))
		path->local =
			(union address){ .v6.sin6_family = (sa_family_t)port->udp.family };
	return address_convert(&path->remote, port->udp.family);
}

void quic_port_send(struct quic_port *port, const struct quic_path *path,
		    const uint8_t *bytes, size_t len)
{
	struct quic_path own = *path;

	if (!address_is_any(&port->udp.bound))
		own.local = (union address){};
	if (path_convert(&own, port))
		(void)udp_send(&port->udp, bytes,
			       &(struct udp_burst){ own.local, own.remote, len, len });
}

/* ---- receiving --------------------------------------------------------------------- */

/* Whether the kernel could have given OTHER what came to PORT by PATH. */
static bool is_twin(const struct quic_port *other, const struct quic_port *port,
		    const struct quic_path *path)
{
	const union address *bound = &other->udp.bound;

	return other != port && address_port(bound) == address_port(&port->udp.bound) &&
	       (address_is_any(bound) ? udp_can_send(&other->udp, &path->remote)
				      : address_is_same_ip(bound, &path->local));
}

/* The twin of PORT that has the link with ID, if that is given; else the one that listens. */
static struct quic_port *twin_find(struct quic_port *port, const struct quic_path *path,
				   const ngtcp2_version_cid *id)
{
	struct quic_port *other;

	if (list_is_empty(&port->bound))
		return NULL;
	list_walk(other, &bound_ports, struct quic_port, bound) {
		if (is_twin(other, port, path) &&
		    (id ? route_find(&other->routes, id->dcid, id->dcidlen) != NULL
			: other->listener != NULL))
			return other;
	}
	return NULL;
}

static struct quic *link_find(struct quic_port *port, const struct quic_path *path,
			      const ngtcp2_version_cid *ids)
{
	struct quic *quic = route_find(&port->routes, ids->dcid, ids->dcidlen);
	struct quic_port *twin = quic ? NULL : twin_find(port, path, ids);

	return twin ? route_find(&twin->routes, ids->dcid, ids->dcidlen) : quic;
}

static void link_deliver(struct quic *quic, struct quic_path path, const uint8_t *bytes,
			 size_t len, uint64_t now)
{
	if (quic->circuit == path.circuit && path_convert(&path, quic->port))
		quic_receive(quic, &path, bytes, len, now);
}

static bool takes_strangers(const struct quic_port *port, const struct quic_path *path)
{
	return port->listener &&
	       (!path->circuit ||
		(port->events && port->events->is_relay(port->userdata, &path->remote)));
}

static void packet_take(struct quic_port *port, const struct quic_path *path,
			const uint8_t *bytes, size_t len, uint64_t now)
{
	ngtcp2_version_cid ids;
	int r = ngtcp2_pkt_decode_version_cid(&ids, bytes, len, ROUTE_ID_SIZE);
	bool is_short = r == 0 && ids.version == 0;
	struct quic *quic;

	if (r != 0 && r != NGTCP2_ERR_VERSION_NEGOTIATION)
		return;
	quic = link_find(port, path, &ids);
	if (quic)
		link_deliver(quic, *path, bytes, len, now);
	else if ((is_short && quic_reset_take(port, path, bytes, len, now)) ||
		 !takes_strangers(port, path))
		return;
	else if (is_short)
		quic_reset_send(port, path, &ids, len);
	else
		quic_stranger_take(port, path, &ids, r == 0, bytes, len, now);
}

static void datagram_take(struct quic_port *port, const struct quic_path *path,
			  const uint8_t *bytes, size_t len, uint64_t now)
{
	struct quic_path relayed = *path;
	struct datagram datagram;

	if (!datagram_decode(&datagram, bytes, len))
		return;
	if (port->events && port->events->on_datagram(port->userdata, path, &datagram))
		return;
	relayed.circuit = datagram.id;
	if (datagram.type == DATAGRAM_RELAYED)
		packet_take(port, &relayed, bytes + DATAGRAM_HEADER_SIZE,
			    len - DATAGRAM_HEADER_SIZE, now);
}

static void burst_take(struct quic_port *port, const struct udp_burst *burst, uint64_t now)
{
	struct quic_path path = { .local = burst->from, .remote = burst->to };
	struct quic_port *twin = port->listener ? NULL : twin_find(port, &path, NULL);
	struct quic_port *taker = quic_port_ref(twin ? twin : port);

	(void)path_convert(&path, taker);
	for (size_t at = 0; at < burst->len; at += burst->segment) {
		size_t left = burst->len - at;
		size_t len = left < burst->segment ? left : burst->segment;

		if (datagram_is_ours(port->in + at, len))
			datagram_take(taker, &path, port->in + at, len, now);
		else
			packet_take(taker, &path, port->in + at, len, now);
	}
	if (twin)
		(void)quic_port_flush(twin);
	quic_port_unref(taker);
}

static void refusals_take(struct quic_port *port)
{
	union address to;

	for (int i = 0; i < REFUSALS_MAX && udp_refused(&port->udp, &to); i++)
		for (struct quic *quic = port->first; quic; quic = quic->next)
			if (quic_is_sending_to(quic, &to))
				quic_refused(quic);
}

/*
 * After a small burst there is rarely another; if there is, the loop comes back. An event
 * without a datagram is a refusal.
 */
static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct quic_port *port = cell_container_of(io, struct quic_port, readable);
	struct udp_burst burst = { .len = SIZE_MAX };
	uint64_t began = clock_ns(CLOCK_MONOTONIC), now = began;

	port->n_refs++; /* a user may close the listener meanwhile */
	for (int i = 0; now - began < LINK_SHARE_NS && burst.len >= BURST_LARGE; i++) {
		if (udp_receive(&port->udp, port->in, sizeof port->in, &burst) > 0)
			burst_take(port, &burst, now);
		else if (i == 0)
			refusals_take(port);
		else
			break;
		now = clock_ns(CLOCK_MONOTONIC);
	}
	(void)quic_port_flush(port);
	quic_port_unref(port);
}

/* ---- the port ---------------------------------------------------------------------- */

int quic_port_new(struct quic_port **ret_port, struct ev_loop *loop, int fd, int family,
		  struct credential *credential, struct cell_error *err)
{
	struct quic_port *port = calloc(1, sizeof *port);

	if (!port) {
		(void)close(fd);
		return no_memory(err, "a UDP port");
	}
	port->loop = loop;
	port->n_refs = 1;
	port->credential = credential_ref(credential);
	udp_init(&port->udp, fd, family);
	ev_io_init(&port->readable, on_readable, fd, EV_READ);
	ev_io_init(&port->writable, on_writable, fd, EV_WRITE);
	ev_io_start(loop, &port->readable);
	*ret_port = port;
	return 0;
}

int quic_port_open(struct quic_port **ret_port, struct ev_loop *loop, int family,
		   const struct identity *identity, struct cell_error *err)
{
	struct credential *credential;
	int fd, r = credential_new(&credential, identity, err);

	if (r < 0)
		return r;
	/* The first datagram binds it. */
	fd = socket(family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	r = fd < 0 ? cell_fail(err, -errno, "a UDP socket: %s", strerror(errno))
		   : quic_port_new(ret_port, loop, fd, family, credential, err);
	credential_unref(credential);
	return r;
}

void quic_port_watch(struct quic_port *port, const struct quic_port_events *events,
		     void *userdata)
{
	port->events = events;
	port->userdata = userdata;
}

struct quic_port *quic_port_ref(struct quic_port *port)
{
	port->n_refs++;
	return port;
}

void quic_port_unref(struct quic_port *port)
{
	if (!port || --port->n_refs > 0)
		return;
	ev_io_stop(port->loop, &port->readable);
	ev_io_stop(port->loop, &port->writable);
	list_unlink(&port->bound);
	(void)close(port->udp.fd);
	credential_unref(port->credential);
	free(port);
}

void quic_port_join(struct quic_port *port, struct quic *quic)
{
	quic->port = quic_port_ref(port);
	quic->next = port->first;
	if (port->first)
		port->first->previous = quic;
	port->first = quic;
}

void quic_port_leave(struct quic_port *port, struct quic *quic)
{
	route_remove_all(&port->routes, &quic->routes);
	*(quic->previous ? &quic->previous->next : &port->first) = quic->next;
	if (quic->next)
		quic->next->previous = quic->previous;
	quic_port_unref(port);
}

int quic_listen(struct quic_port **ret_port, struct link_listener *listener,
		struct ev_loop *loop, int fd, int family, struct credential *credential,
		struct cell_error *err)
{
	int r = quic_port_new(ret_port, loop, fd, family, credential, err);

	if (r < 0)
		return r;
	(*ret_port)->listener = listener;
	list_append(&bound_ports, &(*ret_port)->bound);
	return 0;
}

void quic_unlisten(struct quic_port *port)
{
	if (!port)
		return;
	port->listener = NULL;
	port->events = NULL;
	quic_port_unref(port);
}
