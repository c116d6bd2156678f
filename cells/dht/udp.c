#include "udp.h"

#include "kad/packet.h"

#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/fd.h>
#include <stdlib.h>
#include <sys/socket.h>

#define BATCH 32
/* Batches in one turn of the loop, and in a drain. */
#define TURN_BATCHES  4
#define DRAIN_BATCHES 64
#define BUFFER_BYTES  (4 << 20)

struct datagram {
	union address peer;
	struct iovec part;
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(struct in6_pktinfo))];
	uint8_t bytes[KAD_PACKET_MAX + 1]; /* so that one too long stays too long */
};

struct batch {
	struct mmsghdr headers[BATCH];
	struct datagram datagrams[BATCH];
};

struct udp {
	int fd;
	bool is_v6;
	struct endpoint at;
	struct ev_loop *loop;
	ev_io readable;
	udp_receive_fn *on_receive;
	void *userdata;
	/* The datagram that is being handled, and its source. */
	const struct msghdr *current;
	struct endpoint source;
	unsigned n_out;
	struct batch in, out;
};

static struct msghdr *header_init(struct batch *batch, unsigned i, size_t len)
{
	struct datagram *datagram = &batch->datagrams[i];

	datagram->part = (struct iovec){ datagram->bytes, len };
	batch->headers[i].msg_hdr =
		(struct msghdr){ .msg_name = &datagram->peer,
				 .msg_namelen = sizeof datagram->peer,
				 .msg_iov = &datagram->part,
				 .msg_iovlen = 1,
				 .msg_control = datagram->control,
				 .msg_controllen = sizeof datagram->control };
	return &batch->headers[i].msg_hdr;
}

/* ---- sending ---- */

void udp_flush(struct udp *udp)
{
	for (unsigned i = 0; i < udp->n_out;) {
		int n = sendmmsg(udp->fd, udp->out.headers + i, udp->n_out - i, 0);

		/* An error is about the first one, such as that it has no route. */
		i += n > 0 ? (unsigned)n : 1;
	}
	udp->n_out = 0;
}

/* Answer from the address that was asked: a firewall lets nothing else back in. */
static void source_copy(struct msghdr *to, const struct msghdr *from)
{
	struct cmsghdr *info;

	memcpy(to->msg_control, from->msg_control, from->msg_controllen);
	to->msg_controllen = from->msg_controllen;
	info = CMSG_FIRSTHDR(to);
	/* The routes choose the interface. */
	if (info && info->cmsg_level == IPPROTO_IP)
		((struct in_pktinfo *)(void *)CMSG_DATA(info))->ipi_ifindex = 0;
	else if (info)
		((struct in6_pktinfo *)(void *)CMSG_DATA(info))->ipi6_ifindex = 0;
}

void udp_send(struct udp *udp, const struct endpoint *to, const uint8_t *bytes, size_t len)
{
	struct datagram *datagram = &udp->out.datagrams[udp->n_out];
	struct msghdr *header = header_init(&udp->out, udp->n_out, len);

	memcpy(datagram->bytes, bytes, len);
	datagram->peer = endpoint_address(to, udp->is_v6);
	header->msg_namelen = address_size(&datagram->peer);
	header->msg_controllen = 0;
	if (udp->current && endpoint_is_equal(to, &udp->source))
		source_copy(header, udp->current);
	if (++udp->n_out == BATCH)
		udp_flush(udp);
}

/* ---- receiving ---- */

static void receive(struct udp *udp, unsigned batches)
{
	for (int n = BATCH; n == BATCH && batches > 0; batches--) {
		n = recvmmsg(udp->fd, udp->in.headers, BATCH, 0, NULL);
		for (int i = 0; i < n; i++) {
			const struct datagram *datagram = &udp->in.datagrams[i];

			udp->current = &udp->in.headers[i].msg_hdr;
			udp->source = endpoint_of_address(&datagram->peer);
			udp->on_receive(udp->userdata, &udp->source, datagram->bytes,
					udp->in.headers[i].msg_len);
			(void)header_init(&udp->in, (unsigned)i, sizeof datagram->bytes);
		}
		udp->current = NULL;
	}
}

static void on_readable(struct ev_loop *, ev_io *readable, int)
{
	receive(cell_container_of(readable, struct udp, readable), TURN_BATCHES);
}

void udp_drain(struct udp *udp)
{
	receive(udp, DRAIN_BATCHES);
}

/* ---- the socket ---- */

static void option_set(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof value);
}

/* Returns the descriptor, or -errno. */
static int socket_bind(union address *address)
{
	bool is_v6 = address->any.sa_family == AF_INET6;
	int fd = socket(address->any.sa_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0),
	    r;
	socklen_t size = address_size(address);

	if (fd < 0)
		return -errno;
	option_set(fd, SOL_SOCKET, SO_RCVBUF, BUFFER_BYTES);
	option_set(fd, SOL_SOCKET, SO_SNDBUF, BUFFER_BYTES);
	if (is_v6)
		option_set(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
	if (address_is_any(address))
		option_set(fd, is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
			   is_v6 ? IPV6_RECVPKTINFO : IP_PKTINFO, 1);
	if (bind(fd, &address->any, size) == 0 && getsockname(fd, &address->any, &size) == 0)
		return fd;
	r = -errno;
	fd_close(&fd);
	return r;
}

int udp_open(struct udp **ret_udp, struct ev_loop *loop, const struct endpoint *at,
	     udp_receive_fn *on_receive, void *userdata)
{
	union address address = endpoint_address(at, false);
	int fd = socket_bind(&address);
	struct udp *udp;

	if (fd < 0)
		return fd;
	udp = calloc(1, sizeof *udp);
	if (!udp) {
		fd_close(&fd);
		return -ENOMEM;
	}
	udp->fd = fd;
	udp->is_v6 = address.any.sa_family == AF_INET6;
	udp->at = endpoint_of_address(&address);
	udp->loop = loop;
	udp->on_receive = on_receive;
	udp->userdata = userdata;
	for (unsigned i = 0; i < BATCH; i++)
		(void)header_init(&udp->in, i, sizeof udp->in.datagrams[i].bytes);
	ev_io_init(&udp->readable, on_readable, fd, EV_READ);
	ev_io_start(loop, &udp->readable);
	*ret_udp = udp;
	return 0;
}

void udp_close(struct udp *udp)
{
	if (!udp)
		return;
	udp_flush(udp);
	ev_io_stop(udp->loop, &udp->readable);
	fd_close(&udp->fd);
	free(udp);
}

const struct endpoint *udp_address(const struct udp *udp)
{
	return &udp->at;
}

unsigned udp_families(const struct udp *udp)
{
	union address address = endpoint_address(&udp->at, false);

	return udp->is_v6 && address_is_any(&address) ? KAD_FAMILIES
						      : endpoint_family(&udp->at);
}
