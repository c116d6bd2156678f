/*
 * The other nodes, as celldb sees them: which ones it trusts, and whether there is a cluster.
 *
 * It trusts the nodes under `replicas` in node.conf. Answers of cellcore, the gateway and
 * consensus are kept for PEERS_FRESH_MS. So the functions that take a call are cheap, but
 * each may wait. Nothing is asked while nobody calls them. Only for the loop's thread.
 */
#pragma once

#include <cell/call.h>

#define PEERS_FRESH_MS 100

/* From peers_cluster(): this node has no mesh and no cluster. */
#define PEERS_ALONE 1

struct peers;

/* ROOT is the process's own call. Asks only cellcore. */
int peers_open(struct peers **ret, struct cell_call *root);
void peers_close(struct peers *peers);

/* This node's name. */
const char *peers_self(const struct peers *peers);

/* Notice a change of node.conf. The functions below that take a call do this themselves. */
void peers_refresh(struct peers *peers, struct cell_call *call);

/* Whether node.conf had `replicas` at the last refresh. */
bool peers_are_named(const struct peers *peers);

/*
 * 0 if CALL's caller is the celldb of this node or of a trusted one. Else
 * CELL_PERMISSION_DENIED, with the way out. A stream that lasts checks again for each item.
 */
int peers_check(struct peers *peers, struct cell_call *call);

/*
 * Stubs on *ret_to, which lives in CALL, go to the celldb of NODE.
 * CELL_PERMISSION_DENIED, with the way out: NODE is not trusted.
 */
int peers_to(struct peers *peers, struct cell_call *call, const char *node,
	     struct cell_call **ret_to);

/* The other trusted members of the mesh by name, also those that are down. They live in CALL.
 */
int peers_list(struct peers *peers, struct cell_call *call, const char *const **ret_nodes,
	       size_t *ret_n);

/* 0 if NODE is another member of the mesh, trusted or not. CELL_NOT_FOUND. */
int peers_find(struct peers *peers, struct cell_call *call, const char *node);

/* How many other members the mesh has, trusted or not. */
int peers_count_members(struct peers *peers, struct cell_call *call, size_t *ret_n);

/*
 * 0: there is a consensus cluster. This node need not be a member, nor reach a majority now.
 * PEERS_ALONE. CELL_FAILED_PRECONDITION, with the way out: a mesh without a cluster, or etcd.
 * CELL_UNAVAILABLE: consensus or the gateway does not say. CELL_CANCELLED: CALL has ended.
 */
int peers_cluster(struct peers *peers, struct cell_call *call);

/*
 * 0 if this node may keep rows whose home is REGION: it is there, or it is alone and in no
 * region. Else CELL_FAILED_PRECONDITION, or why cellcore does not say.
 */
int peers_check_home(struct peers *peers, struct cell_call *call, const char *region);
