/* A snapshot on its way to another member. */
#pragma once

#include "peers.h"

/*
 * Send FIRST, which is copied, and all of SOURCE to the consensus cell WHERE,
 * "consensus@NODE". CONFIG, which must outlive it, is told how it ended.
 */
void shipment_start(const struct peers_config *config, const char *where,
		    const struct consensus_chunk *first, const struct peers_source *source);
