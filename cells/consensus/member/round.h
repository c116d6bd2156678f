/* One question to all other nodes of the mesh, at the same time. */
#pragma once

#include "found.h"

#include <cell/cell.h>

struct round {
	enum found_order order; /* PROMISE, RELEASE, or ASK */
	uint8_t cluster[16];
	const char *without; /* "" = nobody */
	bool seeks;
	/* NODE answered. */
	void (*hear)(void *userdata, const char *node,
		     const struct consensus_standing *standing);
	void *userdata;
};

/*
 * Ask all nodes of FOUND but its own. Returns when all have answered or a second is over, or
 * CALL has ended; nothing is heard after that. ROOT is the root call.
 */
void round_ask(const struct round *round, const struct found *found, struct cell_call *call,
	       struct cell_call *root);
