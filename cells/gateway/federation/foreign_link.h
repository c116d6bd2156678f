/*
 * A trunk to a node of another mesh. Both ends show their certificates first. Then the end
 * that made the link may send queries and open sessions; the other end only answers.
 *
 * Such a trunk has no `peer`, so everything that is for members passes it by.
 */
#pragma once

#include "../trunk.h"

/* From the nodes of one mesh to this node. Each link holds 300 KB. */
#define FOREIGN_LINKS_MAX 64
/* The end that made a link closes it when nobody has used it for so long. */
#define FOREIGN_IDLE_NS UINT64_C(60000000000)
/* The other end has so long to show its certificate. */
#define FOREIGN_VERIFY_NS UINT64_C(5000000000)

struct mesh_envelope;
struct partner_node;

/* TRUNK is up, and leads to NODE. */
void foreign_link_begin(struct trunk *trunk, struct partner_node *node);
/* The attempt to link has failed because of WHY, and NODE has no trunk any more. */
void foreign_link_failed(struct partner_node *node, const struct cell_error *why);
/* TRUNK has ended, or is being closed. */
void foreign_link_down(struct trunk *trunk, const struct cell_error *why);

/* Nothing that comes over it counts from now on. */
void foreign_link_close(struct trunk *trunk, const char *why);
void foreign_link_close_with(struct trunk *trunk, const struct cell_error *why);
/* Show this node's certificate, unless the other end has seen it. */
void foreign_link_show(struct trunk *trunk);
/* False: the link has no room. */
bool foreign_link_send(struct trunk *trunk, const struct mesh_envelope *envelope);

/* Show this node's certificate on every link that has seen an older one. */
void foreign_links_renew(struct federation *federation);
/* The verified links of PARTNER in one direction. */
unsigned foreign_links_count(const struct partner *partner, bool is_outgoing);
/* The verified link with SERIAL; NULL: it is gone. */
struct trunk *foreign_link_find(const struct gateway *gateway, uint64_t serial);
