/*
 * Another node of the mesh, and its share of this gateway's time. peer_link.h links to it.
 */
#pragma once

#include "gateway.h"

#include <cell/defaults.h>

/* Links besides the best one. A restart leaves some for a moment; each holds 300 KB. */
#define PEER_SPARE_MAX 8
/* Parcels kept for a node that is being dialled. */
#define PEER_PARCELS_MAX 16
/*
 * Clients of it that are being connected to cells here; more wait for their turn. A cell that
 * starts may keep CELL_QUOTA_PENDING of them waiting, each on a stack of its own.
 */
#define PEER_CONNECTING_MAX (CELL_QUOTA_PENDING + 16)
/* Of all nodes: the other stacks are for the cells of this one. */
#define PEERS_CONNECTING_MAX (CELL_WAITING_HANDLERS_MAX - 64)
/*
 * Parcels a second from one node, of up to 16 KiB; a larger one counts for more. Cells that
 * work normally send far fewer. More are dropped, so that other nodes are still heard.
 */
#define PEER_PARCELS_PER_S 1000
/*
 * All that one node makes us do besides passing on the bytes of sessions takes at most a
 * tenth of our time, after a second's worth at once; then nothing is heard of it for some
 * milliseconds. What a record costs before and after it is looked at counts, too, and what a
 * client that connects costs cellcore.
 */
#define PEER_WORK_SHARE 10
#define PEER_PAUSE_NS   UINT64_C(10000000)
#define PEER_RECORD_NS  UINT64_C(1000)
#define PEER_CLIENT_NS  UINT64_C(100000)
/* What seems to take longer was interrupted. */
#define PEER_WORK_MAX_NS UINT64_C(20000000)
/* After a failed attempt, before the next one: it doubles. Only a client starts one. */
#define PEER_RETRY_MIN_NS UINT64_C(100000000)
#define PEER_RETRY_MAX_NS UINT64_C(1000000000)
/* Clients wait so long for the first attempt after a node fell silent: if it is back, it
 * answers by then. For the next ones they do not wait. */
#define PEER_PATIENCE_S 0.3
/* After a refusal: that node has left the mesh, and will not be back soon. */
#define PEER_REFUSED_MAX_NS UINT64_C(16000000000)

struct carried;
struct dial;

struct peer_parcel {
	char topic[ROSTER_NAME_SIZE];
	uint8_t *bytes;
	size_t len;
};

struct peer {
	struct gateway *gateway;
	struct peer *next;
	uint8_t key[IDENTITY_KEY_SIZE];
	char name[ROSTER_NAME_SIZE];
	struct trunk *best; /* where new sessions go; NULL: none is up */
	struct dial *dial;
	struct roster_addresses resolved; /* what its DNS name stood for last */
	struct roster_addresses given;    /* by the owner; dialled first until a link is up */
	bool is_looked_up;       /* a task asks for that again */
	bool is_joining;         /* by a link that it has made, and that is up for it soon */
	bool knows_twin;         /* it has refused this node as a clone: twin.h */
	bool prefers_tls;        /* QUIC did not get through last time */
	uint64_t retry_ns;       /* the last wait */
	uint64_t retry_at_ns;    /* until then clients are told WHY */
	uint64_t dialled_ns;     /* when it was dialled last */
	uint64_t warn_at_ms;     /* until then the log has told why there is no link */
	bool is_silent;          /* the last link or attempt ended for want of an answer */
	ev_timer patience;       /* until it ends, clients wait for a silent node */
	struct cell_error why;   /* there is no link; code 0: there is, or nobody has tried */
	struct carried *waiting; /* clients here, for a link */
	struct carried *asked;   /* clients there, for their turn to be connected */
	unsigned n_connecting;
	uint64_t heard_ns; /* when it may say a second's worth at once again */
	uint64_t work_ns;  /* when it may make so much work */
	struct peer_parcel parcels[PEER_PARCELS_MAX];
	size_t n_parcels;
	struct clock_reading clock;
};

/* The peer with KEY, member or not; NULL: nobody has wanted it yet. */
struct peer *peer_find(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE]);
/* The peer of a member other than this node, made if need be; NULL without memory. */
struct peer *peer_of(struct gateway *gateway, const struct roster_member *member);
/* The same by name; NULL: no such member, or no memory: ERR says. */
struct peer *peer_named(struct gateway *gateway, const char *name, struct cell_error *err);

/* It has made us work for WORK_NS: for how long it is not to be heard, ns; mostly 0. */
uint64_t peer_worked(struct peer *peer, uint64_t work_ns, uint64_t now_ns);

/* Whether a parcel of LEN bytes that it has sent is taken. */
bool peer_is_heard(struct peer *peer, size_t len, uint64_t now_ns);

/*
 * Whether one more client of it may be connected. A node takes no more places than it leaves
 * free: however many nodes take all they get, a node that has none gets one.
 */
bool peer_may_connect(const struct peer *peer);
