/*
 * The key's holder keeps the mesh's listing in the DHT. A node without a key never calls the
 * cell dht.
 */
#pragma once

#include "listing.h"

#include <cell/cell.h>

struct federation;

struct publisher {
	bool is_running; /* its task */
	struct cell_event event;
	struct identity secret; /* that signed the listing; all zeros: there is none */
	struct listing listing; /* as it was stored last */
	uint64_t stored_ms;     /* monotonic */
	unsigned scope;         /* of the DHT then */
	bool had_peers;
	uint32_t copies;
	struct cell_error problem; /* why other meshes may not find this one */
};

/* The policy or the roster has changed. */
void publisher_wake(struct federation *federation);
