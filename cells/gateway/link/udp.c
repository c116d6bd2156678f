#include "udp.h"

#include <errno.h>
#include <linux/errqueue.h>
#include <netinet/udp.h>
#include <string.h>
#include <sys/socket.h>

/* In the kernel: so much may arrive while we do something else. */
#define BUFFER_SIZE (4 * 1024 * 1024)

union control {
	struct cmsghdr header;
	uint8_t bytes[512];
};

static void option_set(int fd, int level, int option, int value)
{
	/* What an old kernel does not know, it does not do. */
	(void)setsockopt(fd, level, option, &value, sizeof value);
}

static bool is_dual_stack(int fd, int family)
{
	int is_v6_only = 1;
	socklen_t size = sizeof is_v6_only;

	if (family == AF_INET6)
		(void)getsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &is_v6_only, &size);
	return !is_v6_only;
}

void udp_init(struct udp *udp, int fd, int family)
{
	socklen_t size = sizeof udp->bound;

	*udp = (struct udp){ .fd = fd, .family = family };
	udp->is_dual_stack = is_dual_stack(fd, family);
	(void)getsockname(fd, &udp->bound.any, &size);
	option_set(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_SIZE);
	option_set(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_SIZE);
	option_set(fd, SOL_UDP, UDP_GRO, 1);
	/* Never fragment, nor believe what others say of the path: QUIC finds out itself. */
	if (family == AF_INET6) {
		option_set(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_PROBE);
		option_set(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
		option_set(fd, IPPROTO_IPV6, IPV6_RECVERR, 1);
	} else {
		option_set(fd, IPPROTO_IP, IP_PKTINFO, 1);
	}
	option_set(fd, IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
	option_set(fd, IPPROTO_IP, IP_RECVERR, 1);
}

bool udp_can_send(const struct udp *udp, const union address *to)
{
	union address plain = *to;
	int family = address_convert(&plain, AF_INET) ? AF_INET : AF_INET6;

	if (address_is_any(&udp->bound))
		return family == udp->family || udp->is_dual_stack;
	return family == udp->family &&
	       address_is_loopback(&udp->bound) == address_is_loopback(to);
}

/* ---- receiving --------------------------------------------------------------------- */

static void control_read(struct msghdr *message, struct udp_burst *burst)
{
	struct cmsghdr *c;

	for (c = CMSG_FIRSTHDR(message); c; c = CMSG_NXTHDR(message, c)) {
		if (c->cmsg_level == SOL_UDP && c->cmsg_type == UDP_GRO) {
			int segment;

			memcpy(&segment, CMSG_DATA(c), sizeof segment);
			burst->segment = segment > 0 ? (size_t)segment : burst->len;
		} else if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
			struct in_pktinfo info;

			memcpy(&info, CMSG_DATA(c), sizeof info);
			burst->from.v4.sin_addr = info.ipi_addr;
		} else if (c->cmsg_level == IPPROTO_IPV6 && c->cmsg_type == IPV6_PKTINFO) {
			struct in6_pktinfo info;

			memcpy(&info, CMSG_DATA(c), sizeof info);
			burst->from.v6.sin6_addr = info.ipi6_addr;
		}
	}
}

size_t udp_receive(struct udp *udp, uint8_t *bytes, size_t size, struct udp_burst *ret_burst)
{
	struct iovec piece = { bytes, size };
	union control control;
	struct msghdr message = {
		.msg_name = &ret_burst->to,
		.msg_namelen = sizeof ret_burst->to,
		.msg_iov = &piece,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof control,
	};
	ssize_t n = recvmsg(udp->fd, &message, 0);

	ret_burst->len = 0;
	if (n <= 0)
		return 0;
	memset(&ret_burst->from, 0, sizeof ret_burst->from);
	ret_burst->from.any.sa_family = (sa_family_t)udp->family;
	ret_burst->len = ret_burst->segment = (size_t)n;
	control_read(&message, ret_burst);
	return ret_burst->len;
}

/* ---- sending ----------------------------------------------------------------------- */

static void control_add(struct msghdr *message, int level, int type, const void *data,
			size_t size)
{
	struct cmsghdr *c = (struct cmsghdr *)(void *)((uint8_t *)message->msg_control +
						       message->msg_controllen);

	c->cmsg_level = level;
	c->cmsg_type = type;
	c->cmsg_len = CMSG_LEN(size);
	memcpy(CMSG_DATA(c), data, size);
	message->msg_controllen += CMSG_SPACE(size);
}

/* A host with several addresses answers from the one it was asked at. */
static void control_add_from(struct msghdr *message, const union address *from)
{
	if (from->any.sa_family == AF_INET && from->v4.sin_addr.s_addr != INADDR_ANY) {
		struct in_pktinfo info = { .ipi_spec_dst = from->v4.sin_addr };

		control_add(message, IPPROTO_IP, IP_PKTINFO, &info, sizeof info);
	} else if (from->any.sa_family == AF_INET6 &&
		   !IN6_IS_ADDR_UNSPECIFIED(&from->v6.sin6_addr)) {
		struct in6_pktinfo info = { .ipi6_addr = from->v6.sin6_addr };

		control_add(message, IPPROTO_IPV6, IPV6_PKTINFO, &info, sizeof info);
	}
}

/* SEGMENT 0: one datagram. */
static int send_once(struct udp *udp, const uint8_t *bytes, size_t len, uint16_t segment,
		     const struct udp_burst *burst)
{
	struct iovec piece = { (uint8_t *)bytes, len };
	union control control = {};
	struct msghdr message = {
		.msg_name = (void *)&burst->to,
		.msg_namelen = address_size(&burst->to),
		.msg_iov = &piece,
		.msg_iovlen = 1,
		.msg_control = &control,
	};
	ssize_t n;

	control_add_from(&message, &burst->from);
	if (segment)
		control_add(&message, SOL_UDP, UDP_SEGMENT, &segment, sizeof segment);
	if (message.msg_controllen == 0)
		message.msg_control = NULL;
	do
		n = sendmsg(udp->fd, &message, MSG_NOSIGNAL);
	while (n < 0 && errno == EINTR);
	/* An ICMP error for any earlier datagram fails the next call, which sends nothing. */
	if (n < 0 && errno != EAGAIN)
		n = sendmsg(udp->fd, &message, MSG_NOSIGNAL);
	return n < 0 ? -errno : 0;
}

static int send_singly(struct udp *udp, const uint8_t *bytes, const struct udp_burst *burst)
{
	int r = 0;

	for (size_t at = 0; at < burst->len && r != -EAGAIN; at += burst->segment) {
		size_t left = burst->len - at;

		r = send_once(udp, bytes + at, left < burst->segment ? left : burst->segment,
			      0, burst);
	}
	return r;
}

int udp_send(struct udp *udp, const uint8_t *bytes, const struct udp_burst *burst)
{
	int r;

	if (burst->len <= burst->segment)
		return send_once(udp, bytes, burst->len, 0, burst);
	if (!udp->sends_singly) {
		r = send_once(udp, bytes, burst->len, (uint16_t)burst->segment, burst);
		if (r != -EIO && r != -EINVAL && r != -ENOPROTOOPT)
			return r;
		udp->sends_singly = true;
	}
	return send_singly(udp, bytes, burst);
}

/* ---- refusals ---------------------------------------------------------------------- */

bool udp_refused(struct udp *udp, union address *ret_to)
{
	/* Without a buffer, qemu-user returns 0 for ever, and never asks the kernel. */
	uint8_t unused;
	struct iovec piece = { &unused, sizeof unused };
	union control control;
	struct msghdr message = {
		.msg_name = ret_to,
		.msg_namelen = sizeof *ret_to,
		.msg_iov = &piece,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof control,
	};

	while (recvmsg(udp->fd, &message, MSG_ERRQUEUE) >= 0) {
		struct cmsghdr *c = CMSG_FIRSTHDR(&message);

		for (; c; c = CMSG_NXTHDR(&message, c)) {
			struct sock_extended_err error;

			if ((c->cmsg_level != IPPROTO_IP || c->cmsg_type != IP_RECVERR) &&
			    (c->cmsg_level != IPPROTO_IPV6 || c->cmsg_type != IPV6_RECVERR))
				continue;
			memcpy(&error, CMSG_DATA(c), sizeof error);
			if (error.ee_errno == ECONNREFUSED)
				return true;
		}
		message.msg_namelen = sizeof *ret_to;
		message.msg_controllen = sizeof control;
	}
	return false;
}
