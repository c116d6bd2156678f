/*
 * Keeps libcell away from a ring while the program uses it.
 */
#pragma once

#include "../../runtime/libcell/call/connection.h"

struct parked_ring {
	struct ring real;
	bool is_parked;
	uint64_t last_id; /* of the requests that the program took; set by ring_unpark() */
	struct ring_side_shared sides[2];
};

/* Hold CONN, and give it a ring that is empty and has no room. So what we send must wait. */
void ring_park(struct parked_ring *parked, struct connection *conn);

/* Go on where the program has stopped. CONN stays held. Bad indices break it. */
void ring_unpark(struct parked_ring *parked, struct connection *conn);

/* Serve REQUEST, an empty frame, as if it had just been read. Returns when its call has
 * ended. */
void ring_replay(struct connection *conn, const struct frame *request);
