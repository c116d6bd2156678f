#include "carrier.h"

#include "bell.h"

#include <cell/internal/fd.h>
#include <cell/log.h>
#include <cell/message.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/*
 * Sockets use two flat buffers. Frames are parsed where they were read, and encoded where
 * they will be written from; both buffers are moved down when the end comes near, so that
 * a frame is always contiguous, as in a ring.
 *
 * In the packet flavour every packet in `tx` is preceded by nothing: its header says how
 * long it is.
 */

static void carrier_init(struct carrier *carrier, enum carrier_kind kind)
{
	*carrier = (struct carrier){
		.kind = kind, .fd = -1, .bell = -1, .peer_bell = -1, .memfd = -1
	};
}

int carrier_open_ring(struct carrier *carrier, int memfd, unsigned side, int bell, int peer_bell,
		   int lifeline, struct cell_error *err)
{
	int r;

	carrier_init(carrier, CARRIER_RING);
	r = ring_map(&carrier->ring, memfd, side, err);
	if (r < 0)
		return r;
	carrier->fd = lifeline;
	carrier->bell = bell;
	carrier->peer_bell = peer_bell;
	return 0;
}

int carrier_open_socket(struct carrier *carrier, enum carrier_kind kind, int fd, struct cell_error *err)
{
	carrier_init(carrier, kind);
	carrier->rx = malloc(CARRIER_BUFFER_SIZE);
	carrier->tx = malloc(CARRIER_BUFFER_SIZE);
	if (!carrier->rx || !carrier->tx) {
		free(carrier->rx);
		free(carrier->tx);
		return cell_fail(err, -ENOMEM, "buffers of a socket");
	}
	carrier->fd = fd;
	return 0;
}

void carrier_close(struct carrier *carrier)
{
	if (carrier->kind == CARRIER_RING)
		ring_unmap(&carrier->ring);
	free(carrier->rx);
	free(carrier->tx);
	sock_packet_close(&carrier->packet);
	if (carrier->fd >= 0)
		(void)close(carrier->fd);
	if (carrier->bell >= 0)
		(void)close(carrier->bell);
	if (carrier->peer_bell >= 0)
		(void)close(carrier->peer_bell);
	if (carrier->memfd >= 0)
		(void)close(carrier->memfd);
	carrier_init(carrier, carrier->kind);
}

static void socket_make_room(struct carrier *carrier)
{
	if (carrier->tx_at == 0)
		return;
	memmove(carrier->tx, carrier->tx + carrier->tx_at, carrier->tx_end - carrier->tx_at);
	carrier->tx_end -= carrier->tx_at;
	carrier->tx_at = 0;
}

size_t carrier_room(struct carrier *carrier, bool *ret_broken)
{
	size_t room;

	*ret_broken = false;
	if (carrier->kind == CARRIER_RING)
		return ring_room(&carrier->ring, ret_broken);
	room = CARRIER_BUFFER_SIZE - (carrier->tx_end - carrier->tx_at);
	return room < FRAME_HEADER_SIZE ? 0 : room;
}

uint8_t *carrier_socket_reserve(struct carrier *carrier, size_t length)
{
	size_t size = FRAME_HEADER_SIZE + length;

	if (carrier->kind == CARRIER_PACKET && length > CARRIER_PACKET_BODY_MAX)
		return NULL;
	if (size > CARRIER_BUFFER_SIZE - carrier->tx_end)
		socket_make_room(carrier);
	if (size > CARRIER_BUFFER_SIZE - carrier->tx_end)
		return NULL;
	return carrier->tx + carrier->tx_end;
}

void carrier_commit(struct carrier *carrier, const struct frame *header)
{
	if (carrier->kind == CARRIER_RING) {
		frame_encode(header, carrier->ring.tx + (carrier->ring.tx_tail & (RING_SIZE - 1)));
		ring_commit(&carrier->ring, header->length);
		return;
	}
	frame_encode(header, carrier->tx + carrier->tx_end);
	carrier->tx_end += FRAME_HEADER_SIZE + header->length;
}

static int stream_write(struct carrier *carrier)
{
	while (carrier->tx_at < carrier->tx_end) {
		ssize_t n = send(carrier->fd, carrier->tx + carrier->tx_at, carrier->tx_end - carrier->tx_at,
				 MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
			carrier->tx_blocked = true;
			return 0;
		}
		if (n < 0)
			return -errno;
		carrier->tx_at += (size_t)n;
	}
	carrier->tx_at = carrier->tx_end = 0;
	carrier->tx_blocked = false;
	return 0;
}

static int packet_write(struct carrier *carrier)
{
	while (carrier->tx_at < carrier->tx_end) {
		const uint8_t *packet = carrier->tx + carrier->tx_at;
		struct frame header;
		struct iovec part;
		int r;

		frame_decode(&header, packet);
		part = (struct iovec){ .iov_base = (void *)(uintptr_t)packet,
				       .iov_len = FRAME_HEADER_SIZE + header.length };
		r = sock_send(carrier->fd, &part, 1, NULL, 0, NULL);
		if (r == SOCK_WAIT) {
			carrier->tx_blocked = true;
			return 0;
		}
		if (r < 0)
			return r;
		carrier->tx_at += part.iov_len;
	}
	carrier->tx_at = carrier->tx_end = 0;
	carrier->tx_blocked = false;
	return 0;
}

int carrier_socket_flush(struct carrier *carrier)
{
	return carrier->kind == CARRIER_STREAM ? stream_write(carrier) : packet_write(carrier);
}

void carrier_prepare_bell(struct carrier *carrier)
{
	/* A ring that is passed on may go to a program that waits in another way. */
	if (carrier->kind != CARRIER_RING || carrier->memfd >= 0)
		return;
	carrier->wakes_by_read = bell_prepare_for_reads(carrier->bell);
	atomic_store(&carrier->ring.own->wakes_by_read, carrier->wakes_by_read);
}

void carrier_ring_bell(struct carrier *carrier)
{
	carrier->has_rung = true;
	if (atomic_load(&carrier->ring.peer->wakes_by_read) &&
	    bell_ring_by_read(carrier->peer_bell))
		return;
	if (!bell_ring_by_write(carrier->peer_bell)) {
		cell_log(CELL_LOG_WARN, "ring", "doorbell_blocked", "action=disconnect");
		fd_close(&carrier->peer_bell);
		(void)shutdown(carrier->fd, SHUT_RDWR);
	}
}

static int stream_read(struct carrier *carrier)
{
	size_t room;
	ssize_t n;

	if (carrier->rx_is_drained)
		return CARRIER_EMPTY;
	if (carrier->rx_at > 0) {
		memmove(carrier->rx, carrier->rx + carrier->rx_at, carrier->rx_end - carrier->rx_at);
		carrier->rx_end -= carrier->rx_at;
		carrier->rx_at = 0;
	}
	room = CARRIER_BUFFER_SIZE - carrier->rx_end;
	do
		n = recv(carrier->fd, carrier->rx + carrier->rx_end, room, MSG_DONTWAIT);
	while (n < 0 && errno == EINTR);
	carrier->rx_is_drained = n < 0 || (size_t)n < room;
	if (n < 0 && errno != ECONNRESET)
		return errno == EAGAIN || errno == EWOULDBLOCK ? CARRIER_EMPTY : -errno;
	if (n <= 0) { /* reset: it closed before it had read all that we sent */
		carrier->rx_ended = true;
		return CARRIER_END;
	}
	carrier->rx_end += (size_t)n;
	return 0;
}

static int stream_peek(struct carrier *carrier, struct frame *ret_header, const uint8_t **ret_body,
		       struct cell_error *err)
{
	for (;;) {
		size_t have = carrier->rx_end - carrier->rx_at;
		int r;

		if (have >= FRAME_HEADER_SIZE) {
			frame_decode(ret_header, carrier->rx + carrier->rx_at);
			r = frame_check(ret_header, err);
			if (r < 0)
				return r;
			if (have - FRAME_HEADER_SIZE >= ret_header->length) {
				*ret_body = carrier->rx + carrier->rx_at + FRAME_HEADER_SIZE;
				return 0;
			}
		}
		r = stream_read(carrier);
		if (r == CARRIER_END && have > 0)
			return cell_fail(err, -EPROTO, "the peer closed within a frame (%zu bytes)",
					 have);
		if (r < 0)
			return cell_fail(err, r, "reading: %s", strerror(-r));
		if (r)
			return r;
	}
}

static int packet_peek(struct carrier *carrier, struct frame *ret_header, const uint8_t **ret_body,
		       struct cell_error *err)
{
	int r;

	sock_packet_close(&carrier->packet);
	carrier->packet = (struct sock_packet){ 0 };
	r = sock_recv(carrier->fd, carrier->rx, FRAME_HEADER_SIZE + CARRIER_PACKET_BODY_MAX, &carrier->packet,
		      err);
	if (r == SOCK_WAIT)
		return CARRIER_EMPTY;
	if (r == SOCK_END)
		return CARRIER_END;
	if (r < 0)
		return r;
	if (carrier->packet.len < FRAME_HEADER_SIZE)
		return cell_fail(err, -EPROTO, "a packet of %zu bytes is not a frame",
				 carrier->packet.len);
	frame_decode(ret_header, carrier->rx);
	r = frame_check(ret_header, err);
	if (r < 0)
		return r;
	if (ret_header->length != carrier->packet.len - FRAME_HEADER_SIZE)
		return cell_fail(err, -EPROTO, "a packet of %zu bytes holds a frame of %u",
				 carrier->packet.len, ret_header->length);
	*ret_body = carrier->rx + FRAME_HEADER_SIZE;
	return 0;
}

int carrier_socket_peek(struct carrier *carrier, struct frame *ret_header, const uint8_t **ret_body,
		     struct cell_error *err)
{
	return carrier->kind == CARRIER_STREAM ? stream_peek(carrier, ret_header, ret_body, err)
					 : packet_peek(carrier, ret_header, ret_body, err);
}

/* A request's further fragments have its id. */
static bool is_next_request(const struct frame *frame, uint64_t *last_id)
{
	if ((frame->kind != FRAME_REQUEST && frame->kind != FRAME_ONE_WAY) ||
	    frame->channel == CELL_CHANNEL_OPS || frame->call_id <= *last_id)
		return false;
	*last_id = frame->call_id;
	return true;
}

/* RING is a copy, so the peer sees nothing of this. */
static unsigned ring_count_requests(struct ring ring, uint64_t *last_id)
{
	const uint64_t end = ring.rx_head + RING_SIZE;
	const uint8_t *body;
	struct frame frame;
	unsigned n = 0;

	while (ring.rx_head < end && ring_peek(&ring, &frame, &body, NULL) == 0) {
		n += is_next_request(&frame, last_id);
		ring_consume(&ring, &frame);
	}
	return n;
}

/* The socket's bytes are copied behind those of the buffer, and stay in the socket. */
static unsigned stream_count_requests(struct carrier *carrier, uint64_t *last_id)
{
	ssize_t more = recv(carrier->fd, carrier->rx + carrier->rx_end,
			    CARRIER_BUFFER_SIZE - carrier->rx_end, MSG_PEEK | MSG_DONTWAIT);
	size_t at = carrier->rx_at, end = carrier->rx_end + (more > 0 ? (size_t)more : 0);
	struct frame frame;
	unsigned n = 0;

	while (at + FRAME_HEADER_SIZE <= end) {
		frame_decode(&frame, carrier->rx + at);
		if (frame_check(&frame, NULL) < 0)
			break;
		n += is_next_request(&frame, last_id);
		at += FRAME_HEADER_SIZE + frame.length;
	}
	return n;
}

unsigned carrier_count_requests(struct carrier *carrier, uint64_t after_id,
				uint64_t *ret_last_id)
{
	unsigned n = carrier->kind == CARRIER_RING
			     ? ring_count_requests(carrier->ring, &after_id)
			     : stream_count_requests(carrier, &after_id);

	if (n > 0)
		*ret_last_id = after_id;
	return n;
}
