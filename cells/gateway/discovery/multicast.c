#include "multicast.h"

#include <arpa/inet.h>
#include <cell/internal/address.h>
#include <errno.h>
#include <ev.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* Longer ones are none of ours; the byte more tells. */
#define DATAGRAM_SIZE 2048
/* Who sends more at a time is not listened to for a while: the kernel throws away cheaper. */
#define BURST   64
#define PAUSE_S 0.1

/* One for each interface, so the socket tells which one a datagram uses. */
struct port {
	struct multicast *multicast;
	int fd;
	unsigned interface;
	union address group;
	ev_io readable;
	ev_timer pause;
};

struct multicast {
	struct ev_loop *loop;
	multicast_fn *on_datagram;
	void *userdata;
	size_t n;
	struct port ports[MULTICAST_MAX];
};

/* ---- receiving --------------------------------------------------------------------- */

static void on_readable(struct ev_loop *loop, ev_io *watcher, int)
{
	struct port *port = watcher->data;
	uint8_t bytes[DATAGRAM_SIZE];

	for (int i = 0; i < BURST; i++) {
		ssize_t n = recv(port->fd, bytes, sizeof bytes, 0);

		if (n < 0)
			return;
		port->multicast->on_datagram(port->multicast->userdata, bytes, (size_t)n);
	}
	ev_io_stop(loop, watcher);
	ev_timer_set(&port->pause, PAUSE_S, 0.0);
	ev_timer_start(loop, &port->pause);
}

static void on_pause_end(struct ev_loop *loop, ev_timer *timer, int)
{
	struct port *port = timer->data;

	ev_io_start(loop, &port->readable);
}

/* ---- opening ----------------------------------------------------------------------- */

static union address group_of(sa_family_t family, unsigned interface)
{
	union address group = {};

	group.any.sa_family = family;
	if (family == AF_INET) {
		(void)inet_pton(AF_INET, MULTICAST_V4, &group.v4.sin_addr);
	} else {
		(void)inet_pton(AF_INET6, MULTICAST_V6, &group.v6.sin6_addr);
		group.v6.sin6_scope_id = interface;
	}
	address_set_port(&group, MULTICAST_PORT);
	return group;
}

static int option_set(int fd, int level, int option, const void *value, size_t size)
{
	return setsockopt(fd, level, option, value, (socklen_t)size);
}

/* Several gateways of a machine share the port, and each hears everything. */
static int port_prepare_v4(const struct port *port, const struct in_addr *own)
{
	const int yes = 1, no = 0;
	struct ip_mreqn where = { .imr_multiaddr = port->group.v4.sin_addr,
				  .imr_address = *own,
				  .imr_ifindex = (int)port->interface };

	return option_set(port->fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) < 0 ||
	       option_set(port->fd, IPPROTO_IP, IP_MULTICAST_ALL, &no, sizeof no) < 0 ||
	       option_set(port->fd, IPPROTO_IP, IP_MULTICAST_TTL, &yes, sizeof yes) < 0 ||
	       option_set(port->fd, IPPROTO_IP, IP_MULTICAST_IF, &where, sizeof where) < 0 ||
	       option_set(port->fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, &where, sizeof where) < 0;
}

static int port_prepare_v6(const struct port *port)
{
	const int yes = 1, interface = (int)port->interface;
	struct ipv6_mreq where = { .ipv6mr_multiaddr = port->group.v6.sin6_addr,
				   .ipv6mr_interface = port->interface };

	return option_set(port->fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) < 0 ||
	       option_set(port->fd, IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes) < 0 ||
	       option_set(port->fd, IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &yes, sizeof yes) <
		       0 ||
	       option_set(port->fd, IPPROTO_IPV6, IPV6_MULTICAST_IF, &interface,
			  sizeof interface) < 0 ||
	       option_set(port->fd, IPPROTO_IPV6, IPV6_JOIN_GROUP, &where, sizeof where) < 0;
}

/* False, with errno, if this interface cannot do it. */
static bool port_open(struct port *port, const struct sockaddr *own, unsigned interface)
{
	*port = (struct port){ .interface = interface,
			       .group = group_of(own->sa_family, interface) };
	port->fd = socket(own->sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (port->fd < 0)
		return false;
	if ((own->sa_family == AF_INET
		     ? port_prepare_v4(port, &((const struct sockaddr_in *)(const void *)own)
						      ->sin_addr)
		     : port_prepare_v6(port)) ||
	    bind(port->fd, &port->group.any, address_size(&port->group)) < 0) {
		int why = errno;

		(void)close(port->fd);
		errno = why;
		return false;
	}
	return true;
}

static void port_start(struct multicast *multicast, struct port *port)
{
	port->multicast = multicast;
	ev_io_init(&port->readable, on_readable, port->fd, EV_READ);
	ev_init(&port->pause, on_pause_end);
	port->readable.data = port->pause.data = port;
	ev_io_start(multicast->loop, &port->readable);
}

/* ---- which interfaces -------------------------------------------------------------- */

static bool address_is_same(const union address *a, const struct sockaddr *b)
{
	const union address *other = (const void *)b;

	if (a->any.sa_family != b->sa_family)
		return false;
	return a->any.sa_family == AF_INET
		       ? a->v4.sin_addr.s_addr == other->v4.sin_addr.s_addr
		       : IN6_ARE_ADDR_EQUAL(&a->v6.sin6_addr, &other->v6.sin6_addr);
}

static bool is_wanted(const struct ifaddrs *at, const union address *listen)
{
	sa_family_t family = at->ifa_addr ? at->ifa_addr->sa_family : AF_UNSPEC;

	if (!(at->ifa_flags & IFF_UP) || (family != AF_INET && family != AF_INET6))
		return false;
	if (address_is_loopback(listen))
		return at->ifa_flags & IFF_LOOPBACK && family == listen->any.sa_family;
	if (!address_is_any(listen))
		return address_is_same(listen, at->ifa_addr);
	/* [::] is IPv4, too. */
	return at->ifa_flags & IFF_MULTICAST && !(at->ifa_flags & IFF_LOOPBACK) &&
	       (family == AF_INET || listen->any.sa_family == AF_INET6);
}

static bool has_port(const struct multicast *multicast, sa_family_t family,
		     unsigned interface)
{
	for (size_t i = 0; i < multicast->n; i++)
		if (multicast->ports[i].group.any.sa_family == family &&
		    multicast->ports[i].interface == interface)
			return true;
	return false;
}

int multicast_open(struct multicast **ret_multicast, struct ev_loop *loop, const char *listen,
		   multicast_fn *on_datagram, void *userdata, struct cell_error *err)
{
	struct multicast *multicast;
	struct ifaddrs *all;
	union address address;
	int why = ENODEV, r = address_parse(&address, listen, err);

	if (r < 0)
		return r;
	if (getifaddrs(&all) < 0)
		return cell_fail(err, -errno, "the network interfaces of this machine");
	multicast = calloc(1, sizeof *multicast);
	for (const struct ifaddrs *at = all; multicast && at; at = at->ifa_next) {
		unsigned interface = if_nametoindex(at->ifa_name);

		if (multicast->n == MULTICAST_MAX || !is_wanted(at, &address) ||
		    has_port(multicast, at->ifa_addr->sa_family, interface))
			continue;
		if (port_open(&multicast->ports[multicast->n], at->ifa_addr, interface))
			multicast->n++;
		else
			why = errno;
	}
	freeifaddrs(all);
	if (!multicast || !multicast->n) {
		free(multicast);
		return cell_fail(err, multicast ? -why : -ENOMEM,
				 "setting up multicast for %s", listen);
	}
	multicast->loop = loop;
	multicast->on_datagram = on_datagram;
	multicast->userdata = userdata;
	for (size_t i = 0; i < multicast->n; i++)
		port_start(multicast, &multicast->ports[i]);
	*ret_multicast = multicast;
	return 0;
}

void multicast_close(struct multicast *multicast)
{
	for (size_t i = 0; multicast && i < multicast->n; i++) {
		ev_io_stop(multicast->loop, &multicast->ports[i].readable);
		ev_timer_stop(multicast->loop, &multicast->ports[i].pause);
		(void)close(multicast->ports[i].fd);
	}
	free(multicast);
}

void multicast_send(struct multicast *multicast, const void *bytes, size_t len)
{
	for (size_t i = 0; i < multicast->n; i++) {
		const struct port *port = &multicast->ports[i];

		(void)sendto(port->fd, bytes, len, MSG_NOSIGNAL, &port->group.any,
			     address_size(&port->group));
	}
}
