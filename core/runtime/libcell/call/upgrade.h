/*
 * Moves a client from its Unix stream to rings, if both hellos offer that.
 *
 * So a runtime gets rings without the control protocol. The stream stays as the lifeline, and
 * the rings take the place of its buffers. See "From a stream to rings" in cell-protocol(7).
 */
#pragma once

#include "connection.h"

/* A bit of a hello's offers, beside those of frame.h. */
#define UPGRADE_OFFER 4

/* Whether our hello on CONN has UPGRADE_OFFER. */
bool upgrade_is_offered(const struct connection *conn);

/*
 * Answer the client's offer, after its hello was consumed. If rings cannot be made, CONN
 * stays a stream. Returns 0, or an error: drop the peer.
 */
int upgrade_answer(struct connection *conn, struct cell_error *err);
