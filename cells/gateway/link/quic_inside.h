/*
 * QUIC in five files, which alone see libngtcp2: quic.c, a link; quic_new.c, how one is
 * made; quic_port.c, the UDP socket it shares with others; quic_accept.c, packets of no
 * link; and quic_reset.c, how links end whose other end has restarted.
 */
#pragma once

#include "credential.h"
#include "inside.h"
#include "ngtcp2_compat.h"
#include "route.h"
#include "udp.h"

#include <cell/internal/list.h>
#include <ngtcp2/ngtcp2_crypto.h>

#define BURSTS_MAX 16

#define QUIC_MS ((uint64_t)1000000) /* in ns */
/* Who says nothing for so long, not even that it is there, is gone. */
#define QUIC_SILENCE_NS (15000 * QUIC_MS)
/*
 * A packet that only acknowledges wakes both gateways. So a few small packets are acknowledged
 * by whatever is sent next, within so long: a reply, or Raft's next heartbeat.
 */
#define QUIC_ANSWER_NS (60 * QUIC_MS)
/* The other end is promised this, and waits so long beyond a round trip before it resends. */
#define QUIC_ANSWER_MAX_NS (70 * QUIC_MS)

struct quic;

struct quic_port {
	struct ev_loop *loop;
	unsigned n_refs; /* the listener, each link, and who is using it */
	struct udp udp;
	ev_io readable, writable;
	struct credential *credential;
	struct link_listener *listener; /* NULL: takes no strangers */
	struct list bound;              /* among the ports that listen, or once did */
	const struct quic_port_events *events; /* NULL: nobody watches */
	void *userdata;
	struct routes routes;
	struct quic *first; /* its links */
	unsigned n_bad_tokens;       /* not logged yet */
	uint64_t bad_tokens_logged_at; /* the last line about them */

	/* What is to be sent, in the order of OUT. */
	struct udp_burst bursts[BURSTS_MAX];
	size_t n_bursts, next_burst, out_at, out_len;
	uint8_t out[UDP_BURST_SIZE];
	uint8_t in[65536];
};

struct quic {
	struct link link;
	struct quic_port *port;
	struct quic *next, *previous; /* of the port */
	struct route *routes;
	uint64_t circuit; /* that all its packets take; 0: it is not relayed */

	ngtcp2_conn *conn;
	gnutls_session_t session;
	ngtcp2_crypto_conn_ref ref; /* what GnuTLS knows of it */
	int64_t streams[LINK_LANES];
	bool is_agreed; /* the streams are open */
	bool is_lost;   /* nobody hears us */
	unsigned n_refusals;

	ev_timer expiry;
	uint64_t expires_at;
	uint64_t received_at;
	bool has_new_bytes; /* for a lane, in the packet that came then */
	/* Since we last sent a packet: the bytes that came, and until when they may wait for an
	 * answer; 0 = none came. */
	size_t unanswered_bytes;
	uint64_t answer_at;
	uint64_t waiting_since; /* for the next acknowledgement of a lane's bytes; or 0 */
	uint64_t lossy_until;   /* until then, it answers and probes quickly */
	unsigned n_timeouts;    /* without progress; each doubles the pause of probes */
	uint64_t active_at; /* when bytes of a lane were last sent or received */

	size_t closing_len; /* the packet that says good-bye, for those that come late */
	unsigned n_late;
	uint8_t closing[NGTCP2_MAX_UDP_PAYLOAD_SIZE];
};

/* ---- quic_port.c ----------------------------------------------------------- */

/* FD is the port's own, on failure too. One reference is the caller's. */
int quic_port_new(struct quic_port **ret_port, struct ev_loop *loop, int fd, int family,
		  struct credential *credential, struct cell_error *err);
void quic_port_join(struct quic_port *port, struct quic *quic);
void quic_port_leave(struct quic_port *port, struct quic *quic);

/* Room for the next packet; NULL if there is none before quic_port_flush(). */
uint8_t *quic_port_room(struct quic_port *port, size_t size);
/* There is a packet of LEN bytes now. PATH has the socket's family. */
void quic_port_add(struct quic_port *port, const struct quic_path *path, size_t len);
/* False if the socket takes no more; its links are woken when it does. */
bool quic_port_flush(struct quic_port *port);

/* PATH for ngtcp2; it points into PATH. */
static inline ngtcp2_path quic_path_view(const struct quic_path *path)
{
	return (ngtcp2_path){
		.local = { (struct sockaddr *)&path->local.any, address_size(&path->local) },
		.remote = { (struct sockaddr *)&path->remote.any,
			    address_size(&path->remote) },
	};
}

/* ---- quic_accept.c --------------------------------------------------------- */

/* A packet with a long header, and for no link. IS_V1: else its version is unknown. */
void quic_stranger_take(struct quic_port *port, const struct quic_path *path,
			const ngtcp2_version_cid *ids, bool is_v1, const uint8_t *bytes,
			size_t len, uint64_t now);

/* ---- quic_reset.c ---------------------------------------------------------- */

/* A new id for QUIC, and the token that resets it. 0 or -ENOMEM. */
int quic_id_new(struct quic *quic, ngtcp2_cid *ret_id,
		uint8_t ret_token[NGTCP2_STATELESS_RESET_TOKENLEN]);
/* The first id of a client. 0 or -ENOMEM. */
int quic_id_first(struct quic *quic, ngtcp2_cid *ret_id);
/* A packet with a short header, and for no link: it may be a reset. True if it ended a link.
 */
bool quic_reset_take(struct quic_port *port, const struct quic_path *path,
		     const uint8_t *bytes, size_t len, uint64_t now);
/* Answer such a packet of LEN bytes with a reset. */
void quic_reset_send(struct quic_port *port, const struct quic_path *path,
		     const ngtcp2_version_cid *ids, size_t len);

/* ---- quic_new.c ------------------------------------------------------------ */

/* A stranger has proved to be at PATH. */
void quic_accept(struct quic_port *port, const ngtcp2_pkt_hd *header,
		 const ngtcp2_cid *original_id, const struct quic_path *path,
		 const uint8_t *bytes, size_t len, uint64_t now);

/* ---- quic.c ---------------------------------------------------------------- */

extern const struct link_carrier quic_carrier;
void quic_on_expiry(struct ev_loop *loop, ev_timer *timer, int events);

/* Whether its packets go to REMOTE, which may be its relay. */
bool quic_is_sending_to(const struct quic *quic, const union address *remote);
void quic_receive(struct quic *quic, const struct quic_path *path, const uint8_t *bytes,
		  size_t len, uint64_t now);
/* Nobody listens at the address of the other end. */
void quic_refused(struct quic *quic);
/* The other end has restarted, and has forgotten the link. */
void quic_was_reset(struct quic *quic);
