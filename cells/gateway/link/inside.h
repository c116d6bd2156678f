/*
 * What all links have in common, for those who carry them: tls.c, quic.c.
 *
 * The life of a link: joining (handshake), up, ended. link_end() may be called anywhere and
 * any number of times; the first cause counts. What follows from it is done at the end of the
 * turn of the loop: the user is told, the transport says good-bye in its own time and calls
 * link_free(). So nobody on the stack sees a link vanish.
 */
#pragma once

#include "../roster/succession.h"
#include "lane.h"
#include "link.h"
#include "quic_port.h"

#include <cell/internal/address.h>

/* After its end a link has this long to tell the other one. */
#define LINK_PARTING_MS 1000
/* More than this waits only if the other end does not read: the link is ended. */
#define LINK_QUEUE_LIMIT (2 * (size_t)LINK_QUEUE_MAX)

struct credential;

/* What a transport does. */
struct link_carrier {
	enum link_transport transport;
	/* It is joining, or up: send what there is to send, as far as it goes now. */
	void (*flush)(struct link *link);
	/*
	 * The link has ended, and its user knows. Tell the other end, then link_free().
	 * Called again whenever the link is woken.
	 */
	void (*part)(struct link *link);
	/* Its time for that is over, or there is nobody to tell: free what is the
	 * transport's. */
	void (*deinit)(struct link *link);
	uint32_t (*rtt_us)(const struct link *link);
	/* LEN bytes of LANE were taken: as many more may come. NULL: it does without. */
	void (*taken)(struct link *link, unsigned lane, size_t len);
	/* Others had their turn: go on with what has arrived. */
	void (*go_on)(struct link *link);
};

enum link_state { LINK_JOINING, LINK_UP, LINK_ENDED, LINK_PARTING };

struct link {
	const struct link_carrier *carrier;
	struct ev_loop *loop;
	const struct link_events *events;
	void *userdata;
	struct credential *credential;

	enum link_state state;
	enum link_path path;
	bool is_outgoing;
	bool is_full; /* link_room() was 0; on_room is due */
	bool by_us;   /* link_close(): CLOSE_TEXT goes to the other end */
	bool is_cut;  /* no good-bye: its place is needed */
	bool is_guest;
	bool has_succession;
	struct succession succession;
	struct cell_error why;
	char close_text[CELL_ERROR_TEXT_MAX];
	char address[ADDRESS_TEXT_SIZE];

	struct lane lanes[LINK_LANES];
	struct lane_spare spare;
	unsigned last_lane; /* that had its turn */
	size_t n_held;      /* of all lanes */
	uint64_t bytes_in, bytes_out;

	struct lane inbox[LINK_LANES]; /* what has come while it had to wait */
	size_t n_inbox;                /* bytes, of all lanes */
	unsigned last_taken;           /* the lane that had its turn */
	uint64_t spent_ns;             /* of its share */
	ev_timer next_turn;            /* runs while it has to wait */

	ev_prepare turn;   /* never started, only fed: runs when the turn is over */
	ev_timer patience; /* for the handshake, then for parting */

	struct link_listener *listener; /* of a stranger, until it is known or freed */
	struct link *next_stranger, *previous_stranger;
};

/*
 * LINK is zeroed and has its carrier; CREDENTIAL is referenced. The transport's own struct
 * begins with it and is freed by link_free().
 */
void link_init(struct link *link, struct ev_loop *loop, struct credential *credential,
	       const union address *address);
void link_free(struct link *link);

/* At the end of this turn its lanes are flushed, and its end is dealt with. */
void link_wake(struct link *link);
/* Give it at most so long for what it does now. */
void link_hurry(struct link *link, unsigned timeout_ms);
/* Both ends agree: from now on there are bytes. */
void link_is_up(struct link *link);
/* The lane whose bytes go next, if it is not in the set SKIP; LINK_LANES: none has any. */
unsigned link_lane_next(struct link *link, unsigned skip);
/* The oldest N bytes of a lane are the other end's. */
void link_lane_done(struct link *link, unsigned lane, size_t n);

/* It has ended: "ADDRESS: " and the text. */
void link_end(struct link *link, int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* The other end has closed it, and says why. */
void link_end_by_peer(struct link *link, const uint8_t *text, size_t len);

/*
 * Another node has begun a handshake: asks the listener's user for its callbacks. False if
 * it is not wanted; then free it. If there are too many strangers, the first one is ended.
 */
bool link_stranger_join(struct link_listener *listener, struct link *link);
void link_stranger_leave(struct link *link);

/* ---- what has come (receive.c) --------------------------------------------- */

/* Bytes of LANE have arrived. */
void link_take(struct link *link, unsigned lane, const uint8_t *bytes, size_t len);
/* The callback of next_turn. */
void link_on_next_turn(struct ev_loop *loop, ev_timer *timer, int events);

/* It has had its share of this turn: better not to read from it. */
static inline bool link_must_wait(const struct link *link)
{
	return ev_is_active(&link->next_turn) || ev_is_pending(&link->next_turn);
}

/* What came before the other end closed it counts, though it had to wait. */
static inline bool link_is_heard(const struct link *link)
{
	return link->state == LINK_UP ||
	       (link->state == LINK_ENDED && !link->by_us && !link->is_cut);
}

/* ---- TLS over TCP (tls.c) -------------------------------------------------- */

/* FROM may be all zeros: any address. */
int tls_connect(struct link **ret_link, struct ev_loop *loop, const union address *address,
		const union address *from, struct credential *credential, struct cell_error *err);
/* A client has connected to LISTENER; FD is the function's own. */
void tls_accept(struct link_listener *listener, struct ev_loop *loop, int fd,
		const union address *address, struct credential *credential);

/* ---- QUIC (quic*.c) -------------------------------------------------------- */

/* From the socket SHARED, unless that is NULL or cannot go that way; else from a new one. */
int quic_connect(struct link **ret_link, struct ev_loop *loop, const struct quic_path *wanted,
		 struct quic_port *shared, struct credential *credential,
		 struct cell_error *err);
/* Take connections for LISTENER on the bound socket FD, which is the port's, on failure too.
 */
int quic_listen(struct quic_port **ret_port, struct link_listener *listener,
		struct ev_loop *loop, int fd, int family, struct credential *credential,
		struct cell_error *err);
/* No new ones; those that are there live on. Accepts NULL. */
void quic_unlisten(struct quic_port *port);

static inline bool link_has_ended(const struct link *link)
{
	return link->state >= LINK_ENDED;
}
