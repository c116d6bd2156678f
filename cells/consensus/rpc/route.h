/*
 * Brings a client's call to the leader: it runs here, or is forwarded to the leader's node.
 * When the leader changes, the call goes to the next one. A forwarded call is never
 * forwarded again: the node that the client called decides.
 */
#pragma once

#include "../consensus.h"

struct route {
	const struct cell_service *service;
	const char *method;
	/* On the leader. CELL_ABORTED: it leads no more, and has done nothing. */
	int (*run)(struct consensus *consensus, struct cell_call *call, const void *in,
		   void *out);
	struct group *group; /* whose leader; NULL = the store's */
	/* It changes something. A second try must do no harm: it has a request id, say. */
	bool is_change;
	/* After a try with an unknown outcome, this status means that it was done; 0 = none.
	 */
	int done_status;
	/* A new leader is its result, and no reason to give up on the old one's answer. */
	bool changes_leader;
	/* It is this member's own call: it is forwarded also while it serves another member.
	 */
	bool is_own;
};

/* Returns the statuses that the head of proto/kv.proto describes. */
int route_call(struct consensus *consensus, struct cell_call *call, const struct route *route,
	       const void *in, void *out);

/*
 * For streams, which cannot be repeated. *ret_to is NULL if this member leads; else it is
 * CALL, with stubs that go to the leader's node.
 */
int route_find(struct consensus *consensus, struct cell_call *call,
	       struct cell_call **ret_to);

/* Wait until GROUP has a leader in reach; NULL = the store's. CELL_ABORTED: it has none. */
int route_await_leader(struct consensus *consensus, struct group *group,
		       struct cell_call *call);

/* What NODE says of itself. Waits a second at most. */
int route_ask(struct cell_call *call, const char *node,
	      struct consensus_standing *ret_standing);

/*
 * A call to NODE has failed with ERR. Returns ERR if its consensus cell said so.
 * CELL_ABORTED: it may come from the way there, as NOT_FOUND does for a node that has left
 * the mesh.
 */
int route_check_refusal(struct cell_call *call, const char *node, int err);

/* 0 if this member leads GROUP (NULL = the store's), else CELL_ABORTED. */
int route_check_leader(const struct consensus *consensus, const struct group *group,
		       struct cell_call *call);
