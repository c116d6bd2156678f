/*
 * A carrier carries frames: over a pair of rings, a Unix stream, or packets with descriptors
 * (the control socket). One small interface, so that nothing above knows which it is.
 *
 * Nothing here blocks or allocates after opening. What a carrier reads is checked as a frame;
 * whether it makes sense is its owner's business.
 */
#pragma once

#include "ring.h"
#include "sock.h"

#include <cell/error.h>
#include <cell/internal/frame.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum carrier_kind { CARRIER_RING, CARRIER_STREAM, CARRIER_PACKET };
enum carrier_outcome { CARRIER_EMPTY = 1, CARRIER_END = 2 };

/* Bytes of each buffer of a stream: two of the largest frames and some small ones. */
#define CARRIER_BUFFER_SIZE (64u * 1024)
/* Bytes of a packet's body: what core.proto promises. */
#define CARRIER_PACKET_BODY_MAX 4096u

struct carrier {
	enum carrier_kind kind;
	int fd;        /* the stream or packet socket; a ring's lifeline */
	int bell;      /* ring: we sleep on it */
	int peer_bell; /* ring: we wake the peer with it */
	int memfd;     /* ring: -1, unless its owner keeps it here to pass it on */
	bool has_rung; /* ring: we rang that bell; cleared by whoever asks */
	bool wakes_by_read; /* ring: a read of our bell wakes us too */
	struct ring ring;

	/* Streams and packets: bytes read and not consumed, bytes committed and not written. */
	uint8_t *rx;
	size_t rx_at, rx_end;
	uint8_t *tx;
	size_t tx_at, tx_end;
	bool rx_is_drained; /* a read found less than it asked for: carrier_has_news() is next */
	bool rx_ended;   /* the peer closed its side */
	bool tx_blocked; /* the kernel took no more: wait until it is writable */

	struct sock_packet packet; /* packets: descriptors of the frame last peeked */
};

/* Take over a mapped ring's descriptors. On failure nothing is taken. */
int carrier_open_ring(struct carrier *carrier, int memfd, unsigned side, int bell, int peer_bell,
		   int lifeline, struct cell_error *err);
/* Take over a connected non-blocking socket, CARRIER_STREAM or CARRIER_PACKET. */
int carrier_open_socket(struct carrier *carrier, enum carrier_kind kind, int fd, struct cell_error *err);
void carrier_close(struct carrier *carrier);

/* Those of a socket; the functions below are for either kind. */
uint8_t *carrier_socket_reserve(struct carrier *carrier, size_t length);
int carrier_socket_peek(struct carrier *carrier, struct frame *ret_header, const uint8_t **ret_body,
		     struct cell_error *err);
int carrier_socket_flush(struct carrier *carrier);
/* Let a ring's peer wake us by a read; see bell.h. Call it once, before the first wait. */
void carrier_prepare_bell(struct carrier *carrier);
/* Ring the peer's bell. If the peer makes that block, the lifeline ends. */
void carrier_ring_bell(struct carrier *carrier);

/*
 * Room for a frame with up to LENGTH bytes of body (at most FRAME_BODY_MAX), or NULL if
 * there is none now; *ret_broken tells a peer whose indices make no sense.
 */
static inline uint8_t *carrier_reserve(struct carrier *carrier, size_t length, bool *ret_broken)
{
	if (__builtin_expect(carrier->kind == CARRIER_RING, 1))
		return ring_reserve(&carrier->ring, length, ret_broken);
	*ret_broken = false;
	return carrier_socket_reserve(carrier, length);
}

/* The frame at the reserved place, HEADER included, is complete. */
void carrier_commit(struct carrier *carrier, const struct frame *header);

/*
 * The whole message of LENGTH bytes at the place AT that was reserved is complete; length
 * and total of HEADER, which are 0 till now, are set.
 */
static inline void carrier_commit_whole(struct carrier *carrier, struct frame *header, uint32_t length,
				     uint8_t *at)
{
	frame_encode_whole(header, length, at);
	header->length = header->total = length;
	if (__builtin_expect(carrier->kind == CARRIER_RING, 1))
		ring_commit(&carrier->ring, length);
	else
		carrier->tx_end += FRAME_HEADER_SIZE + length;
}

/* Bytes that could be reserved now. */
size_t carrier_room(struct carrier *carrier, bool *ret_broken);

/* Make what was committed visible to the peer, waking it if it sleeps. 0 or -errno. */
static inline int carrier_flush(struct carrier *carrier)
{
	if (__builtin_expect(carrier->kind != CARRIER_RING, 0))
		return carrier_socket_flush(carrier);
	if (ring_publish(&carrier->ring))
		carrier_ring_bell(carrier);
	return 0;
}

/*
 * The oldest frame: its header copied, its body in place until carrier_consume(). Returns 0,
 * CARRIER_EMPTY, CARRIER_END (a socket's peer closed), or an error: drop the peer.
 */
static inline int carrier_peek(struct carrier *carrier, struct frame *ret_header, const uint8_t **ret_body,
			    struct cell_error *err)
{
	if (__builtin_expect(carrier->kind == CARRIER_RING, 1))
		return ring_peek(&carrier->ring, ret_header, ret_body, err);
	return carrier_socket_peek(carrier, ret_header, ret_body, err);
}

static inline void carrier_consume(struct carrier *carrier, const struct frame *header)
{
	if (__builtin_expect(carrier->kind == CARRIER_RING, 1))
		ring_consume(&carrier->ring, header);
	else if (carrier->kind == CARRIER_STREAM)
		carrier->rx_at += FRAME_HEADER_SIZE + header->length;
}

/*
 * How many requests with an id above AFTER_ID lie unread, outside the ops channel. Nothing is
 * consumed. If there are any, *ret_last_id is the newest. A socket takes one system call.
 */
unsigned carrier_count_requests(struct carrier *carrier, uint64_t after_id,
				uint64_t *ret_last_id);

/* After a batch: give the room back to the peer. */
static inline void carrier_release(struct carrier *carrier)
{
	if (carrier->kind == CARRIER_RING && ring_release(&carrier->ring))
		carrier_ring_bell(carrier);
}

/* Its socket is readable, says the kernel: until then nothing more is read. */
static inline void carrier_has_news(struct carrier *carrier)
{
	carrier->rx_is_drained = false;
}

static inline bool carrier_is_ready(const struct carrier *carrier)
{
	return carrier->kind == CARRIER_RING && ring_is_ready(&carrier->ring);
}
