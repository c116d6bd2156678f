#include "inside.h"

#include "credential.h"

#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* Connections taken in one turn. */
#define ACCEPTS_MAX 16
/* Without descriptors for them, new connections wait so long for the next try. */
#define ACCEPT_PAUSE_S 0.1
#define PORT_TRIES     64

struct link_listener {
	struct ev_loop *loop;
	struct credential *credential;
	link_accept_fn *accept;
	void *userdata;
	char address[ADDRESS_TEXT_SIZE];
	int fd;
	ev_io connecting;
	ev_timer pause;
	struct quic_port *port;
	struct link *first_stranger, *last_stranger;
	size_t n_strangers;
};

/* ---- strangers --------------------------------------------------------------------- */

/*
 * The first one, as it has had the most time. To hold an honest node up, somebody has to
 * begin LINK_STRANGERS_MAX handshakes in the milliseconds that its own takes.
 */
static void stranger_evict(struct link_listener *listener)
{
	struct link *link = listener->first_stranger;

	if (link->state == LINK_PARTING) {
		link_free(link);
		return;
	}
	link_stranger_leave(link);
	link->is_cut = true;
	link_end(link, CELL_RESOURCE_EXHAUSTED,
		 "not authenticated yet, and %d newer connections are waiting",
		 LINK_STRANGERS_MAX);
}

bool link_stranger_join(struct link_listener *listener, struct link *link)
{
	if (!listener->accept(listener->userdata, link, &link->events, &link->userdata))
		return false;
	if (listener->n_strangers >= LINK_STRANGERS_MAX)
		stranger_evict(listener);
	link->listener = listener;
	link->previous_stranger = listener->last_stranger;
	if (listener->last_stranger)
		listener->last_stranger->next_stranger = link;
	else
		listener->first_stranger = link;
	listener->last_stranger = link;
	listener->n_strangers++;
	return true;
}

void link_stranger_leave(struct link *link)
{
	struct link_listener *listener = link->listener;

	if (!listener)
		return;
	*(link->previous_stranger ? &link->previous_stranger->next_stranger
				  : &listener->first_stranger) = link->next_stranger;
	*(link->next_stranger ? &link->next_stranger->previous_stranger
			      : &listener->last_stranger) = link->previous_stranger;
	link->next_stranger = link->previous_stranger = NULL;
	link->listener = NULL;
	listener->n_strangers--;
}

void link_set_guest(struct link *link, bool is_guest)
{
	link->is_guest = is_guest;
	if (!is_guest && link->state != LINK_JOINING)
		link_stranger_leave(link);
}

/* ---- TCP --------------------------------------------------------------------------- */

static void on_connecting(struct ev_loop *loop, ev_io *io, int)
{
	struct link_listener *listener =
		cell_container_of(io, struct link_listener, connecting);

	for (int i = 0; i < ACCEPTS_MAX; i++) {
		union address from;
		socklen_t size = sizeof from;
		int fd =
			accept4(listener->fd, &from.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd >= 0) {
			tls_accept(listener, loop, fd, &from, listener->credential);
			continue;
		}
		if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED) {
			ev_io_stop(loop, io);
			ev_timer_set(&listener->pause, ACCEPT_PAUSE_S, 0);
			ev_timer_start(loop, &listener->pause);
		}
		return;
	}
}

static void on_pause_over(struct ev_loop *loop, ev_timer *timer, int)
{
	struct link_listener *listener =
		cell_container_of(timer, struct link_listener, pause);

	ev_io_start(loop, &listener->connecting);
}

/* Bind a socket of TYPE to *ADDRESS, which then has the port it got. */
static int bind_one(int *ret_fd, int type, union address *address)
{
	int fd = socket(address->any.sa_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int one = 1, r = 0;
	socklen_t size = sizeof *address;

	if (fd < 0)
		return -errno;
	/*
	 * A port whose last connections have just ended is free for a TCP listener. UDP
	 * sockets of links live on when this node listens elsewhere, perhaps at the same
	 * port; that nobody else has it the TCP listener sees to.
	 */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one);
	if (bind(fd, &address->any, address_size(address)) < 0 ||
	    (type == SOCK_STREAM && listen(fd, LINK_STRANGERS_MAX) < 0) ||
	    getsockname(fd, &address->any, &size) < 0)
		r = -errno;
	if (r < 0)
		(void)close(fd);
	else
		*ret_fd = fd;
	return r;
}

/* One port for both. If any will do, others are tried until one is free for both. */
static int bind_both(int *ret_tcp, int *ret_udp, union address *address, bool any_port)
{
	int r = -EADDRINUSE;

	for (int i = 0; i < (any_port ? PORT_TRIES : 1) && r == -EADDRINUSE; i++) {
		union address at = *address;

		r = bind_one(ret_tcp, SOCK_STREAM, &at);
		if (r < 0)
			continue;
		r = bind_one(ret_udp, SOCK_DGRAM, &at);
		if (r < 0)
			(void)close(*ret_tcp);
		else
			*address = at;
	}
	return r;
}

/* ---- the listener ------------------------------------------------------------------ */

static const char *why_not(int r)
{
	switch (r) {
	case -EADDRNOTAVAIL: return "this machine does not have that address";
	case -EADDRINUSE: return "another program listens there";
	default: return strerror(-r);
	}
}

static int listener_open(struct link_listener *listener, const char *text,
			 struct cell_error *err)
{
	union address address;
	int r = address_parse(&address, text, err), udp = -1;

	if (r < 0)
		return r;
	r = bind_both(&listener->fd, &udp, &address,
		      address.v4.sin_port == 0); /* v6 has it at the same place */
	if (r < 0)
		return cell_fail(err, r, "%s: %s", text, why_not(r));
	address_print(listener->address, &address);
	ev_io_init(&listener->connecting, on_connecting, listener->fd, EV_READ);
	ev_io_start(listener->loop, &listener->connecting);
	return quic_listen(&listener->port, listener, listener->loop, udp,
			   address.any.sa_family, listener->credential, err);
}

int link_listen(struct link_listener **ret_listener, struct ev_loop *loop,
		const char *address, const struct identity *identity, link_accept_fn *accept,
		void *userdata, struct cell_error *err)
{
	struct link_listener *listener = calloc(1, sizeof *listener);
	int r;

	if (!listener)
		return cell_fail(err, -ENOMEM, "no memory to listen at %s", address);
	*listener = (struct link_listener){
		.loop = loop, .accept = accept, .userdata = userdata, .fd = -1
	};
	ev_timer_init(&listener->pause, on_pause_over, 0, 0);
	r = credential_new(&listener->credential, identity, err);
	r = r < 0 ? r : listener_open(listener, address, err);
	if (r < 0) {
		link_listener_close(listener);
		return r;
	}
	*ret_listener = listener;
	return 0;
}

const char *link_listener_address(const struct link_listener *listener)
{
	return listener->address;
}

struct quic_port *link_listener_port(const struct link_listener *listener)
{
	return listener ? listener->port : NULL;
}

void link_listener_close(struct link_listener *listener)
{
	if (!listener)
		return;
	while (listener->first_stranger)
		link_stranger_leave(listener->first_stranger);
	if (listener->fd >= 0) {
		ev_io_stop(listener->loop, &listener->connecting);
		(void)close(listener->fd);
	}
	ev_timer_stop(listener->loop, &listener->pause);
	quic_unlisten(listener->port);
	credential_unref(listener->credential);
	free(listener);
}
