/*
 * A trunk: a link to another node with its mux. It carries sessions only once the other end
 * is a member of the mesh; before that it is a guest's, who may say how it wants to join.
 * A guest may also prove that it speaks for an accepted mesh: federation/foreign_link.h.
 */
#pragma once

#include "federation/foreign_link.h"
#include "gateway.h"
#include "mux/mux.h"
#include "twin.h"

/* One that is not the best to its node ends when nobody has used it for so long. */
#define TRUNK_SPARE_NS UINT64_C(5000000000)

struct dial;
struct join;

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
	bool is_guest;                  /* incoming, and no member */
	bool may_join;                  /* a guest that came while an invitation was open */
	bool is_surplus;                /* its node made more: it is being closed */
	bool is_admitted; /* its token was good: it is welcome when that is stored */
	uint64_t up_ns, used_ns;
	struct twin twin;
	struct foreign_link foreign; /* to or from another mesh */
};

/* Begin to connect. DIAL hears of the outcome. */
int trunk_connect(struct trunk **ret_trunk, struct gateway *gateway,
		  const struct link_route *route, const uint8_t key[IDENTITY_KEY_SIZE],
		  struct dial *dial, struct cell_error *err);
/* For link_listen(). */
link_accept_fn trunk_accept;

/* Its other end is a member now: it may carry. */
void trunk_belongs(struct trunk *trunk);

/* Send what sessions have to say, as far as there is room. NOW_NS: as for mux_next(). */
void trunk_pump(struct trunk *trunk, uint64_t now_ns);

/* Send pings, and end links that are silent or spare. */
void trunks_tick(struct gateway *gateway);
/* Prepare the timer that does so every MUX_TICK_NS. */
void trunks_start(struct gateway *gateway);
/* Close all links, and run the loop until their last bytes are sent. */
void trunks_stop(struct gateway *gateway);
/* Tell every member on a link what we know. */
void trunks_tell_roster(struct gateway *gateway);
/* Tell them this record of a roster. */
void trunks_tell(struct gateway *gateway, const uint8_t *bytes, size_t len);
/* End those whose other end is no member any more, or is blocked. */
void trunks_cut(struct gateway *gateway);
