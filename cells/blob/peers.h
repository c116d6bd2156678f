/* The other nodes that keep copies: the servers, and `replicas` of node.conf. */
#pragma once

#include "state.h"

/* For a call that needs little work. */
#define PEER_TIMEOUT_MS 10000

struct peer {
	const char *node;
	bool is_up; /* it has a link; after peers_greet(), it has answered */
};

/* It lives in a call. */
struct peers {
	struct peer *at;
	size_t n;
};

/* These wait. */
int peers_list(const struct blob *blob, struct cell_call *call, struct peers *ret_peers);

/* The same, and greet each. One that does not answer only sets `absence` of BLOB. */
int peers_greet(struct blob *blob, struct cell_call *call, struct peers *ret_peers);

int peer_greet(struct blob *blob, struct cell_call *call, const char *node,
	       bool may_lack_copies);

/* CELL_FAILED_PRECONDITION if the mesh has servers, and this node has no peer. */
int partner_check(const struct blob *blob, struct cell_call *call);

/* 0 if the caller of the handler CALL is a peer. */
int peer_check(const struct blob *blob, struct cell_call *call);

/* Put those that are up first, in an order that depends only on their names and on ID. */
void peers_sort(struct peers *peers, const char *id);

/* CALL, directed to NODE. */
struct cell_call *peer_call(struct cell_call *call, const char *node, uint64_t timeout_ms);
