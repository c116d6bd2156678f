/*
 * The way of watches from a node that is no member to the leader.
 *
 * A connection carries CELL_CALLS_MAX calls, and a watch is a call that never ends. So
 * watches name the leader's instance, which gives them a connection of their own. When that
 * is full, they get a part of the one that all other calls use.
 */
#pragma once

#include "../member/found.h"

#include <cell/internal/condition.h>

struct consensus;

/* Of one cell. A zeroed one is ready. */
struct relays {
	/* What the leader said of itself. One watch asks it for all. */
	char node[FOUND_NODE_MAX]; /* "" = ask again */
	uint64_t instance;         /* 0 = it does not tell */
	uint8_t cluster[16];
	bool is_asking;
	struct condition answered;

	size_t n_apart, n_beside; /* on their own connection, and on the common one */
};

struct relay {
	struct cell_call *to; /* its stubs go to the leader */
	char node[FOUND_NODE_MAX];
	uint8_t cluster[16];
	size_t *count;
};

/*
 * Take a place on a connection to the leader. It lives in CALL. Returns 0, an error of
 * route_find(), CELL_ABORTED (try again) or CELL_RESOURCE_EXHAUSTED.
 */
int relay_open(struct consensus *consensus, struct cell_call *call, struct relay *ret_relay);
void relay_close(struct relay *relay);

/* ERR has ended the stream of RELAY. Returns the watch's error, or CELL_ABORTED: try again.
 */
int relay_explain(struct consensus *consensus, struct cell_call *call,
		  const struct relay *relay, int err);
