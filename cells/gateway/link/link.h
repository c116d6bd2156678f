/*
 * A link: one encrypted connection between two nodes, whatever carries it: QUIC (quic.c), or
 * TLS 1.3 over TCP (tls.c). Each end proves that it has the private half of its Ed25519 key,
 * and sees the other's before anything else is said.
 *
 * A link has lanes: ordered, reliable streams of bytes that do not wait for each other where
 * the transport can do that (QUIC). Nothing here blocks. Callbacks run in the loop; within
 * them every function of this file may be called, link_close() too.
 */
#pragma once

#include <cell/error.h>
#include <cell/internal/identity.h>
#include <ev.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Lane 0 is for what must not wait (pings, credit), the others for the bytes of sessions. */
#define LINK_LANES 6
/*
 * What comes over a link may keep us busy for so long; then all others have their turn. The
 * rest is kept, or not even read: who sends more than we can take has to wait.
 */
#define LINK_SHARE_NS 200000
/* Bytes that may wait to be sent, all in all; a sender that finds less room waits for
 * on_room. */
#define LINK_QUEUE_MAX (4u * 1024 * 1024)
/* A handshake that takes longer has failed. */
#define LINK_HANDSHAKE_TIMEOUT_MS 5000
/* Strangers at a time: their handshakes are under way, or they are guests. For one more, the
 * first of them is ended. */
#define LINK_STRANGERS_MAX 64

enum link_transport { LINK_QUIC = 1, LINK_TLS = 2 }; /* the numbers of gateway.proto */

/* How a link reaches the other end (cell-nat(7)). The numbers are those of gateway.proto. */
enum link_path { LINK_DIRECT, LINK_PUNCHED, LINK_RELAYED };

struct link;
struct quic_port;

struct link_events {
	/* The other end has proved that it has KEY. False ends the handshake. */
	bool (*on_key)(void *userdata, struct link *link,
		       const uint8_t key[IDENTITY_KEY_SIZE]);
	/* Both ends have agreed: bytes may be sent. */
	void (*on_up)(void *userdata, struct link *link);
	/*
	 * LEN bytes more of a lane, good during the call. Returns how many were taken, at
	 * least one; the others come again: at once, or when other links have had their turn.
	 */
	size_t (*on_bytes)(void *userdata, struct link *link, unsigned lane,
			   const uint8_t *bytes, size_t len);
	/* What waited has shrunk below half of LINK_QUEUE_MAX after link_room() was 0. */
	void (*on_room)(void *userdata, struct link *link);
	/*
	 * It has ended, or never came up: WHY names the address and what happened. The last
	 * callback; LINK is freed after it.
	 *
	 * CELL_UNAUTHENTICATED: on_key did not want it. CELL_PERMISSION_DENIED: the other end
	 * did not want us. CELL_FAILED_PRECONDITION: it speaks something else.
	 * CELL_CANCELLED: link_close(). CELL_RESOURCE_EXHAUSTED: it does not read.
	 * CELL_UNAVAILABLE: all else; a retry may help.
	 */
	void (*on_down)(void *userdata, struct link *link, const struct cell_error *why);
};

/* ---- making one -------------------------------------------------------------------- */

/*
 * Connect to ADDRESS ("10.0.0.5:7411", "[::1]:7411"; names are not looked up). Returns at
 * once: on_up or on_down follows, never before this returns. 0, CELL_INVALID_ARGUMENT (no
 * address), -errno.
 */
int link_connect(struct link **ret_link, struct ev_loop *loop, enum link_transport transport,
		 const char *address, const struct identity *identity,
		 const struct link_events *events, void *userdata, struct cell_error *err);

struct link_route {
	enum link_transport transport;
	const char *address;
	const char *from; /* a local address, whose port is ignored; NULL: any */
	/* QUIC leaves from this socket if it can reach ADDRESS. NULL: from a new one. */
	struct quic_port *port;
	enum link_path path;
	uint64_t circuit; /* LINK_RELAYED: at the relay, which ADDRESS is then */
};

/* The same by ROUTE, which is read during the call only. */
int link_connect_by(struct link **ret_link, struct ev_loop *loop,
		    const struct link_route *route, const struct identity *identity,
		    const struct link_events *events, void *userdata, struct cell_error *err);

struct link_listener;
/* Another node has begun a handshake: say whose callbacks it gets. False: it is dropped. */
typedef bool link_accept_fn(void *userdata, struct link *link,
			    const struct link_events **ret_events, void **ret_userdata);

/*
 * Take both transports at ADDRESS, one port for UDP and TCP (port 0: one that is free for
 * both). Floods cost bounded memory: a client proves its address (Retry) before QUIC state is
 * kept for it.
 */
int link_listen(struct link_listener **ret_listener, struct ev_loop *loop,
		const char *address, const struct identity *identity, link_accept_fn *accept,
		void *userdata, struct cell_error *err);
/* The address it listens at, with the port it got. */
const char *link_listener_address(const struct link_listener *listener);
/* Its UDP socket; NULL for NULL. */
struct quic_port *link_listener_port(const struct link_listener *listener);
/* Links on its sockets live on. Accepts NULL. */
void link_listener_close(struct link_listener *listener);

/* ---- using one --------------------------------------------------------------------- */

/* How many bytes more it takes now. */
size_t link_room(const struct link *link);

/*
 * Append N_PARTS parts to a lane; copied. What is sent in one turn of the loop leaves
 * together at its end. Never fails: more than link_room() is taken all the same (keep it to
 * small records), and after the end of the link nothing happens.
 */
struct iovec;
void link_send(struct link *link, unsigned lane, const struct iovec *parts, size_t n_parts);

/*
 * Hand over nothing of what has come before PAUSE_NS are over. The other end may send a few
 * megabytes more, and then has to wait.
 */
void link_pause(struct link *link, uint64_t pause_ns);

/*
 * Whether the other end of an accepted link is a guest, who has still to show that it is
 * welcome: meanwhile it counts as a stranger. To be said in on_key, taken back later.
 */
void link_set_guest(struct link *link, bool is_guest);

/* Show a copy of SUCCESSION in all certificates that this process makes from now on. */
struct succession;
void link_show_succession(const struct succession *succession);
/* What the other end has shown, not verified; or NULL. Known from on_key on. */
const struct succession *link_succession(const struct link *link);

/*
 * Tell the other end why, and end it; on_down follows from the loop with the same text. What
 * was sent before still arrives, if the loop runs on for a moment (at most 1 s).
 */
void link_close(struct link *link, const char *why);

/*
 * Links of this process, also those that have ended and are still delivering what was sent before:
 * a program that ends runs its loop until there are none, which is soon.
 */
unsigned link_count(void);

enum link_transport link_transport(const struct link *link);
enum link_path link_path(const struct link *link);
const char *link_address(const struct link *link); /* of the other end, or of its relay */
bool link_is_outgoing(const struct link *link);
/* The transport's own smoothed round trip, us; 0 = not known yet. */
uint32_t link_rtt_us(const struct link *link);
/* Bytes on the wire, headers included. */
void link_traffic(const struct link *link, uint64_t *ret_in, uint64_t *ret_out);
