#include "peers.h"

#include "core.cell.h"
#include "gateway.cell.h"
#include "kv.cell.h"
#include "logs.cell.h"

#include <cell/cell.h>
#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/region.h>
#include <cell/internal/text.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Tables are served while cellcore is busy or is upgraded: then the last list holds. */
#define ASK_MS 250

struct peers {
	char self[64];
	char conf[PATH_MAX];
	struct cell_arena arena; /* of NODES */
	const char **nodes;
	size_t n_nodes;
	uint64_t nodes_until_ms; /* NODES are fresh */
	uint64_t alone_until_ms; /* PEERS_ALONE is fresh; 0 = it was not the last answer */
	char region[64];
	uint64_t region_until_ms; /* REGION is fresh; 0 = it is not known */
	bool has_gateway;
	bool has_cluster; /* once seen, it stays: the rows are there */
};

/* ---- trust ---- */

static int nodes_ask(struct peers *peers, struct cell_call *call)
{
	struct core_replicas reply;
	struct cell_arena arena;
	const char **nodes;
	bool is_whole;
	int err = core_get_replicas(call, &reply);

	/* An older cellcore knows no `replicas`. */
	if (err)
		return err == CELL_UNIMPLEMENTED ? 0 : err;
	cell_arena_init(&arena, 0);
	nodes = cell_arena_calloc(&arena, reply.n_nodes + 1, sizeof *nodes);
	is_whole = nodes;
	for (size_t i = 0; is_whole && i < reply.n_nodes; i++)
		is_whole = (nodes[i] = cell_arena_strdup(&arena, reply.nodes[i]));
	if (!is_whole) {
		cell_arena_deinit(&arena);
		return no_memory(cell_error_slot(call), "%zu nodes", reply.n_nodes);
	}
	cell_arena_deinit(&peers->arena);
	peers->arena = arena;
	peers->nodes = nodes;
	peers->n_nodes = reply.n_nodes;
	(void)snprintf(peers->conf, sizeof peers->conf, "%s", reply.conf);
	return 0;
}

void peers_refresh(struct peers *peers, struct cell_call *call)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct cell_arena_mark mark;
	struct cell_error before;

	if (now_ms < peers->nodes_until_ms)
		return;
	/* Other calls go on with the old list meanwhile. */
	peers->nodes_until_ms = now_ms + ASK_MS;
	before = *cell_error(call);
	mark = cell_mark(call);
	(void)nodes_ask(peers, cell_within_ms(call, ASK_MS));
	cell_rewind(call, mark);
	*cell_error_slot(call) = before;
	peers->nodes_until_ms = clock_ms(CLOCK_MONOTONIC) + PEERS_FRESH_MS;
}

static bool is_trusted(const struct peers *peers, const char *node)
{
	for (size_t i = 0; i < peers->n_nodes; i++)
		if (strcmp(peers->nodes[i], node) == 0 || strcmp(peers->nodes[i], "*") == 0)
			return true;
	return strcmp(node, peers->self) == 0;
}

static int check_node(struct peers *peers, struct cell_call *call, const char *node)
{
	/* Whoever has just added the line must not be refused. */
	if (!is_trusted(peers, node))
		peers->nodes_until_ms = 0;
	peers_refresh(peers, call);
	if (is_trusted(peers, node))
		return 0;
	return cell_refuse(
		call, CELL_PERMISSION_DENIED,
		"%s shares no tables with %s; add %s to \"replicas =\" under [node] in %s",
		peers->self, node, node, peers->conf);
}

int peers_check(struct peers *peers, struct cell_call *call)
{
	const struct cell_peer *peer = cell_call_peer(call);

	/* That of another mesh is called "mesh:NAME/celldb". */
	if (strcmp(peer->cell, "celldb") != 0)
		return cell_refuse(call, CELL_PERMISSION_DENIED,
				   "only the celldbs of this mesh may call this method");
	return check_node(peers, call, peer->node);
}

int peers_to(struct peers *peers, struct cell_call *call, const char *node,
	     struct cell_call **ret_to)
{
	/* NODE may change while this call waits. */
	const char *where = cell_arena_printf(cell_arena(call), "celldb@%s", node);
	int err;

	if (!where)
		return no_memory(cell_error_slot(call), "a node's name");
	err = check_node(peers, call, strchr(where, '@') + 1);
	if (!err)
		*ret_to = cell_to(call, where, 0);
	return err;
}

/* ---- the mesh ---- */

/* All other members. */
static int mesh_list(const struct peers *peers, struct cell_call *call,
		     const char ***ret_nodes, size_t *ret_n)
{
	struct gateway_member_list list = { 0 };
	int err = peers->has_gateway ? gateway_list_members(call, &list) : 0;
	const char **nodes;
	size_t n = 0;

	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "listing the mesh's nodes");
	nodes = cell_arena_calloc(cell_arena(call), list.n_members + 1, sizeof *nodes);
	if (!nodes)
		return no_memory(cell_error_slot(call), "%zu nodes", list.n_members);
	for (size_t i = 0; i < list.n_members; i++)
		if (!list.members[i].removed &&
		    strcmp(list.members[i].node, peers->self) != 0)
			nodes[n++] = list.members[i].node;
	*ret_nodes = nodes;
	*ret_n = n;
	return 0;
}

int peers_list(struct peers *peers, struct cell_call *call, const char *const **ret_nodes,
	       size_t *ret_n)
{
	size_t n_members = 0, n = 0;
	const char **nodes = NULL;
	int err;

	peers_refresh(peers, call);
	err = peers->n_nodes ? mesh_list(peers, call, &nodes, &n_members) : 0;
	if (err)
		return err;
	for (size_t i = 0; i < n_members; i++)
		if (is_trusted(peers, nodes[i]))
			nodes[n++] = nodes[i];
	*ret_nodes = nodes;
	*ret_n = n;
	return 0;
}

int peers_find(struct peers *peers, struct cell_call *call, const char *node)
{
	const char **nodes = NULL;
	size_t n = 0;
	int err = mesh_list(peers, call, &nodes, &n);

	if (err || strings_have(nodes, n, node))
		return err;
	return cell_refuse(call, CELL_NOT_FOUND,
			   "the mesh has no node '%.63s' (cell topology lists them)", node);
}

int peers_count_members(struct peers *peers, struct cell_call *call, size_t *ret_n)
{
	const char **nodes;

	return mesh_list(peers, call, &nodes, ret_n);
}

/* ---- the cluster ---- */

/* As peers_cluster(), but PEERS_ALONE only says that there is no cluster. */
static int consensus_ask(struct cell_call *call)
{
	static const struct kv_range_request any = { .n_key = 1,
						     .key = (const uint8_t *)"a" };
	struct logs_log_list logs;
	struct kv_range_reply keys;
	int err = logs_list(call, &(struct logs_list_request){ 0 }, &logs);

	if (err == CELL_UNIMPLEMENTED)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"raft and sharded tables need logs, and consensus on etcd has none; "
			"use \"backend = raft\" (cell-consensus(5)), gossip, or postgres::");
	/* This node is no member. A read looks for the others. */
	if (err == CELL_FAILED_PRECONDITION)
		err = kv_key_value_range(call, &any, &keys);
	if (err == CELL_FAILED_PRECONDITION || err == CELL_NOT_FOUND)
		return PEERS_ALONE;
	if (!err || err == CELL_ABORTED)
		return 0;
	/* The caller has given up, as after a scan that it has not read. That is no fault. */
	if (err == CELL_CANCELLED && cell_call_is_cancelled(call))
		return err;
	return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
			 "asking whether there is a consensus cluster");
}

static int cluster_ask(const struct peers *peers, struct cell_call *call)
{
	const char **nodes;
	size_t n = 0;
	int r = consensus_ask(call);

	if (r != PEERS_ALONE)
		return r;
	r = mesh_list(peers, call, &nodes, &n);
	if (r < 0 || n == 0)
		return r < 0 ? r : PEERS_ALONE;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "raft and sharded tables need a consensus cluster "
			   "(run: cell deploy consensus --instances %d)%s; "
			   "if restored, see cell-restore(1)",
			   n < 2 ? 1 : 3,
			   peers_are_named(peers) ? ""
						  : ", and \"replicas =\" in each node.conf");
}

int peers_cluster(struct peers *peers, struct cell_call *call)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct cell_arena_mark mark;
	int r;

	peers_refresh(peers, call);
	if (peers->has_cluster)
		return 0;
	if (now_ms < peers->alone_until_ms)
		return PEERS_ALONE;
	/* Other calls of a lone node do not wait with this one. */
	if (peers->alone_until_ms)
		peers->alone_until_ms = now_ms + PEERS_FRESH_MS;
	mark = cell_mark(call);
	r = cluster_ask(peers, call);
	cell_rewind(call, mark);
	peers->has_cluster |= r == 0;
	peers->alone_until_ms =
		r == PEERS_ALONE ? clock_ms(CLOCK_MONOTONIC) + PEERS_FRESH_MS : 0;
	return peers->has_cluster ? 0 : r;
}

/* ---- the region ---- */

static int region_refresh(struct peers *peers, struct cell_call *call)
{
	uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	const bool is_known = peers->region_until_ms != 0;
	struct core_node_status status;
	const char *region;
	int err;

	if (now_ms < peers->region_until_ms)
		return 0;
	if (is_known) {
		peers->region_until_ms = now_ms + PEERS_FRESH_MS;
		call = cell_within_ms(call, ASK_MS);
	}
	err = core_status(call, &status);
	if (err)
		return is_known ? 0 : err;
	region = region_among(status.labels, cell_arena(call));
	if (!region)
		return no_memory(cell_error_slot(call), "a region");
	(void)snprintf(peers->region, sizeof peers->region, "%s", region);
	peers->region_until_ms = now_ms + PEERS_FRESH_MS;
	return 0;
}

int peers_check_home(struct peers *peers, struct cell_call *call, const char *region)
{
	int err = region_refresh(peers, call);

	if (err || strcmp(peers->region, region) == 0)
		return err;
	if (!*peers->region && peers_cluster(peers, call) == PEERS_ALONE)
		return 0;
	return cell_refuse(call, CELL_FAILED_PRECONDITION,
			   "the row's home is '%s', and %s is not there: the cluster needs a "
			   "member with region=%s in `labels` of its node.conf",
			   region, peers->self, region);
}

/* ---- opening ---- */

int peers_open(struct peers **ret, struct cell_call *root)
{
	struct peers *peers = calloc(1, sizeof *peers);
	struct cell_arena_mark mark = cell_mark(root);
	struct core_node_status status;
	int err;

	if (!peers)
		return no_memory(cell_error_slot(root), "the list of other nodes");
	cell_arena_init(&peers->arena, 0);
	(void)snprintf(peers->conf, sizeof peers->conf, "node.conf");
	err = core_status(root, &status);
	if (!err) {
		(void)snprintf(peers->self, sizeof peers->self, "%s", status.node);
		peers->has_gateway = *status.gateway;
		err = nodes_ask(peers, root);
	}
	cell_rewind(root, mark);
	if (err) {
		peers_close(peers);
		return err;
	}
	*ret = peers;
	return 0;
}

void peers_close(struct peers *peers)
{
	if (!peers)
		return;
	cell_arena_deinit(&peers->arena);
	free(peers);
}

const char *peers_self(const struct peers *peers)
{
	return peers->self;
}

bool peers_are_named(const struct peers *peers)
{
	return peers->n_nodes > 0;
}
