#include "reach.h"

#include <cell/internal/address.h>
#include <errno.h>
#include <ifaddrs.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* A new address of IPv6 is not used before the network was asked whether it is free. */
#define SETTLE_S 1.5

/* Addresses of one link alone mean nothing elsewhere. */
static bool is_reached(const struct ifaddrs *at, sa_family_t family)
{
	if (!at->ifa_addr || !(at->ifa_flags & IFF_UP) || at->ifa_flags & IFF_LOOPBACK)
		return false;
	if (at->ifa_addr->sa_family == AF_INET)
		return true;
	return at->ifa_addr->sa_family == AF_INET6 && family == AF_INET6 &&
	       !IN6_IS_ADDR_LINKLOCAL(
		       &((const struct sockaddr_in6 *)(void *)at->ifa_addr)->sin6_addr);
}

void reach_addresses(struct roster_addresses *ret_addresses, const char *listen)
{
	union address address, own;
	struct ifaddrs *all = NULL;
	struct cell_error err;
	char text[ADDRESS_TEXT_SIZE];

	*ret_addresses = (struct roster_addresses){ .n = 1 };
	(void)snprintf(ret_addresses->at[0], sizeof ret_addresses->at[0], "%s", listen);
	if (address_parse(&address, listen, &err) < 0 || !address_is_any(&address) ||
	    getifaddrs(&all) < 0)
		return;
	ret_addresses->n = 0;
	for (const struct ifaddrs *at = all; at && ret_addresses->n < ROSTER_ADDRESSES_MAX;
	     at = at->ifa_next) {
		if (!is_reached(at, address.any.sa_family))
			continue;
		memcpy(&own, at->ifa_addr,
		       at->ifa_addr->sa_family == AF_INET ? sizeof own.v4 : sizeof own.v6);
		address_set_port(&own, ntohs(address.any.sa_family == AF_INET
						     ? address.v4.sin_port
						     : address.v6.sin6_port));
		address_print(text, &own);
		if (strlen(text) < ROSTER_ADDRESS_SIZE)
			memcpy(ret_addresses->at[ret_addresses->n++], text, strlen(text) + 1);
	}
	freeifaddrs(all);
}

/* ---- changes ----------------------------------------------------------------------- */

static void on_news(struct ev_loop *loop, ev_io *io, int)
{
	struct reach_watch *watch = io->data;
	char bytes[8192];

	/* What it says is looked up when all is quiet; lost news (ENOBUFS) are news, too. */
	while (recv(io->fd, bytes, sizeof bytes, 0) >= 0 || errno == ENOBUFS)
		;
	ev_timer_again(loop, &watch->settled);
}

static void on_settled(struct ev_loop *loop, ev_timer *timer, int)
{
	struct reach_watch *watch = timer->data;

	ev_timer_stop(loop, timer);
	watch->on_change(watch->userdata);
}

int reach_watch_start(struct reach_watch *watch, struct ev_loop *loop,
		      void (*on_change)(void *userdata), void *userdata)
{
	const struct sockaddr_nl groups = {
		.nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
	};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);

	if (fd < 0)
		return -errno;
	if (bind(fd, (const struct sockaddr *)&groups, sizeof groups) < 0) {
		int r = -errno;

		(void)close(fd);
		return r;
	}
	*watch = (struct reach_watch){ loop, .on_change = on_change, .userdata = userdata };
	ev_io_init(&watch->news, on_news, fd, EV_READ);
	ev_init(&watch->settled, on_settled);
	watch->settled.repeat = SETTLE_S;
	watch->news.data = watch->settled.data = watch;
	ev_io_start(loop, &watch->news);
	return 0;
}

void reach_watch_stop(struct reach_watch *watch)
{
	if (!watch->loop)
		return;
	ev_io_stop(watch->loop, &watch->news);
	ev_timer_stop(watch->loop, &watch->settled);
	(void)close(watch->news.fd);
	watch->loop = NULL;
}
