/* One question to several nodes, at the same time. */
#pragma once

#include "found.h"
#include "nodes.h"

#include <cell/cell.h>

struct round {
	enum found_order order; /* PROMISE, RELEASE, or ASK */
	uint8_t cluster[16];
	const char *without; /* NULL = nobody */
	bool seeks;
	/* NODE answered. May be NULL. */
	void (*hear)(void *userdata, const char *node,
		     const struct consensus_standing *standing);
	void *userdata;
};

/*
 * Ask NODES. Returns when all have answered or a second is over, or
 * CALL has ended; nothing is heard after that. ROOT is the root call.
 */
void round_ask(const struct round *round, struct nodes nodes, struct cell_call *call,
	       struct cell_call *root);

/* Ask all nodes of the mesh but OWN. The answers live in CALL, with room for one more. */
int round_survey(struct cell_call *call, struct cell_call *root, const char *own,
		 struct consensus_standing **ret_standings, size_t *ret_n);
