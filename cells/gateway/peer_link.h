/*
 * The link to a peer: dialling it, choosing the best of several, and the clients and parcels
 * that wait for one.
 */
#pragma once

#include "peer.h"

/* Dial, unless a link is up or being made. False: not now, and peer->why says why. */
bool peer_reach(struct peer *peer);
/* The same for all members. */
void peers_reach(struct gateway *gateway);
/* Whether a client may wait for the link that is being made. */
bool peer_is_awaited(const struct peer *peer);
/* The node may have moved. Unless there is a link, dial at once, whatever failed before. */
void peer_look_again(struct peer *peer);
/* Send BYTES to the cell TOPIC on that node. They may get lost. */
void peer_send(struct peer *peer, const char *topic, const void *bytes, size_t len);
/*
 * The node was admitted, and is told once that is stored. Until then clients wait for the
 * link that it has made. Or (not IS_JOINING) that link was lost before, because of WHY.
 */
void peer_joining(struct peer *peer, bool is_joining, const struct cell_error *why);
/* TRUNK, one of its own, is up, or has ended because of WHY. */
void peer_up(struct peer *peer, struct trunk *trunk);
void peer_down(struct peer *peer, struct trunk *trunk, const struct cell_error *why);
/* Stop all dials, and free the peers. */
void peers_free(struct gateway *gateway);
