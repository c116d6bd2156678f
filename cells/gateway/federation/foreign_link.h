/*
 * A trunk to a node of another mesh. Both ends show their certificates first. Then the end
 * that made the link may send queries and open sessions; the other end only answers.
 *
 * Such a trunk has no `peer`, so everything that is for members passes it by.
 */
#pragma once

#include <cell/internal/identity.h>

/* From the nodes of one mesh to this node. Each link holds 300 KB. */
#define FOREIGN_LINKS_MAX 64
/* The end that made a link closes it when nobody has used it for so long. */
#define FOREIGN_IDLE_NS UINT64_C(60000000000)
/* The other end has so long to show its certificate. */
#define FOREIGN_VERIFY_NS UINT64_C(5000000000)

struct federation;
struct gateway;
struct mesh_envelope;
struct partner;
struct partner_node;
struct peer;
struct trunk;

/* Part of every trunk. All zeros: it is no such link, or not yet. */
struct foreign_link {
	struct partner *partner;
	struct partner_node *node; /* that this node has dialled; NULL: incoming, or closed */
	uint64_t serial;
	bool is_verified; /* the other end speaks for PARTNER, and the link is not closed */
	bool is_closed;
	uint64_t expires_ms; /* of its certificate */
	uint64_t shown_ms;   /* expires_ms of the one that this node has sent */
};

/* Whether a stranger with KEY may connect, to show a certificate. */
bool foreign_link_admits(const struct gateway *gateway, const uint8_t key[IDENTITY_KEY_SIZE]);

/* TRUNK is up, and leads to NODE. */
void foreign_link_begin(struct trunk *trunk, struct partner_node *node);
/* A mesh record has come over such a link, or from a guest. */
void foreign_link_take(struct trunk *trunk, const uint8_t *bytes, size_t len);
/* Every MUX_TICK_NS. */
void foreign_link_tick(struct trunk *trunk, uint64_t now_ns);
void foreign_link_down(struct trunk *trunk, const struct cell_error *why);

/* Nothing that comes over it counts from now on. */
void foreign_link_close(struct trunk *trunk, const char *why);
/* False: the link has no room. */
bool foreign_link_send(struct trunk *trunk, const struct mesh_envelope *envelope);

/* The peer that is charged for its work; NULL: it is no such link. */
struct peer *foreign_link_peer(const struct trunk *trunk);
/* Whether the other end may open sessions and send queries. */
bool foreign_link_may_call(const struct trunk *trunk);

/* Show this node's certificate on every link that has seen an older one. */
void foreign_links_renew(struct federation *federation);
/* The verified links of PARTNER in one direction. */
unsigned foreign_links_count(const struct partner *partner, bool is_outgoing);
/* The verified link with SERIAL; NULL: it is gone. */
struct trunk *foreign_link_find(const struct gateway *gateway, uint64_t serial);
