/*
 * A trunk: a link to another node with its mux. It carries sessions only once the other end
 * is a member of the mesh; before that it belongs to a guest, which may ask to join.
 * A guest may also prove that it speaks for an accepted mesh: federation/federation.h.
 */
#pragma once

#include "gateway.h"
#include "mux/mux.h"
#include "twin.h"

/* A trunk that is not its node's best ends when it has been idle for so long. */
#define TRUNK_SPARE_NS UINT64_C(5000000000)

struct dial;
struct join;

/* Federation's part of a trunk. All zeros: it does not lead to another mesh, or not yet. */
struct foreign_link {
	struct partner *partner;
	struct peer *payer;        /* PARTNER's: it is charged for the link's work */
	struct partner_node *node; /* that this node has dialled; NULL: incoming, or closed */
	uint64_t serial;
	bool is_verified; /* the other end speaks for PARTNER, and the link is not closed */
	bool is_closed;
	uint64_t expires_ms; /* of its certificate */
	uint64_t shown_ms;   /* expires_ms of the one that this node has sent */
};

struct trunk {
	struct gateway *gateway;
	struct trunk *next, **at; /* in gateway->trunks */
	struct link *link;
	struct mux *mux;                /* NULL: not up */
	struct peer *peer;              /* whose it is; NULL: not up, or no member's */
	struct dial *dial;              /* that made it; NULL: it is up, or incoming */
	struct join *join;              /* it is how we join; NULL: we do not */
	uint8_t key[IDENTITY_KEY_SIZE]; /* of the other end; before that is known, who it must
					   be */
	bool takes_successions;         /* its digest has said so */
	bool is_guest;                  /* incoming, and no member */
	bool may_join;                  /* a guest that came while an invitation was open */
	bool is_surplus;                /* its node made more: it is being closed */
	bool is_admitted; /* its token was good: it is welcome when that is stored */
	uint64_t up_ns, used_ns;
	struct twin twin;
	struct marks_link marks;
	struct foreign_link foreign; /* to or from another mesh */
};

/* Begin to connect. DIAL hears of the outcome. */
int trunk_connect(struct trunk **ret_trunk, struct gateway *gateway,
		  const struct link_route *route, const uint8_t key[IDENTITY_KEY_SIZE],
		  struct dial *dial, struct cell_error *err);
/* For link_listen(). */
link_accept_fn trunk_accept;

/* Its link is down. */
void trunk_free(struct trunk *trunk);

/* Whether the other end may open sessions: a member, or another mesh that has dialled. */
static inline bool trunk_may_call(const struct trunk *trunk)
{
	return trunk->peer || (trunk->foreign.is_verified && !link_is_outgoing(trunk->link));
}

/* Send a record of the roster over the trunk USERDATA. */
void trunk_tell(void *userdata, const uint8_t *bytes, size_t len);

/* Close all links, and run the loop until their last bytes are sent. */
void trunks_stop(struct gateway *gateway);
/* Tell every member on a link what we know. */
void trunks_tell_roster(struct gateway *gateway);
/* Tell them this record of a roster. */
void trunks_tell(struct gateway *gateway, const uint8_t *bytes, size_t len);
/* End those whose other end is no member any more, or is blocked. */
void trunks_cut(struct gateway *gateway);
