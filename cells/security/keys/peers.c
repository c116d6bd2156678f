/*
 * The nodes that share tables also share keys: the servers, and the `replicas` of node.conf.
 * Each has a whole copy. The servers vote; without a server among them, they all do.
 */
#include "state.h"

#include "core.cell.h"
#include "gateway.cell.h"

#include <cell/extend.h>
#include <cell/internal/backoff.h>
#include <cell/internal/facts.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <stdio.h>

#define FRESH_MS     500
#define CALL_MS      8000
#define RETRY_MIN_MS 200
#define RETRY_MAX_MS 30000

static struct peer *peer_find(struct keys *keys, const char *name)
{
	struct peer *peer;

	list_walk(peer, &keys->peers, struct peer, node)
		if (strcmp(peer->name, name) == 0)
			return peer;
	return NULL;
}

struct peer *peers_get(struct keys *keys, const char *name)
{
	struct peer *peer = peer_find(keys, name);

	if (peer)
		return peer;
	peer = calloc(1, sizeof *peer);
	if (!peer)
		return NULL;
	peer->keys = keys;
	(void)snprintf(peer->name, sizeof peer->name, "%s", name);
	list_append(&keys->peers, &peer->node);
	return peer;
}

/* ---- the list ---- */

struct mesh {
	struct core_replicas trusted;
	struct gateway_member_list list;
};

/* The member NAME, if it is this node or a trusted one. */
static const struct gateway_member *member_find(const struct keys *keys,
						const struct mesh *mesh, const char *name)
{
	if (strcmp(name, keys->node) != 0 &&
	    !strings_have(mesh->trusted.nodes, mesh->trusted.n_nodes, name) &&
	    !strings_have(mesh->trusted.nodes, mesh->trusted.n_nodes, "*"))
		return NULL;
	for (size_t i = 0; i < mesh->list.n_members; i++)
		if (!mesh->list.members[i].removed &&
		    strcmp(mesh->list.members[i].node, name) == 0)
			return &mesh->list.members[i];
	return NULL;
}

/* Returns whether the list has changed. */
static bool peers_mark(struct keys *keys, const struct mesh *mesh, bool has_server)
{
	bool has_changed = false;
	struct peer *peer;

	keys->n_voters = keys->votes;
	list_walk(peer, &keys->peers, struct peer, node) {
		const struct gateway_member *member = member_find(keys, mesh, peer->name);
		const bool votes = member && (member->server || !has_server);

		if (peer->is_listed != (member != NULL) || peer->votes != votes) {
			has_changed = true;
			peer->is_caught_up = false;
			peer->has_accepted = false;
			peer->n_told = 0;
		}
		peer->is_listed = member;
		peer->votes = votes;
		keys->n_voters += votes;
	}
	return has_changed;
}

static int mesh_take(struct cell_call *call, struct keys *keys, const struct mesh *mesh)
{
	const struct gateway_member *own = member_find(keys, mesh, keys->node);
	bool has_server = false;
	size_t n_servers = 0;

	for (size_t i = 0; i < mesh->list.n_members; i++) {
		const struct gateway_member *member = &mesh->list.members[i];

		n_servers += member->server && !member->removed;
		if (member != member_find(keys, mesh, member->node))
			continue;
		has_server |= member->server;
		if (member != own && !peers_get(keys, member->node))
			return no_memory(cell_error_slot(call), "a node");
	}
	keys->votes = !has_server || (own && own->server);
	if (peers_mark(keys, mesh, has_server)) {
		keys->lease_began_ms = 0; /* other voters gave it */
		copies_update(keys);
	}
	/* A member that trusts only some servers still needs a majority of all. */
	if (!keys->votes)
		keys->n_voters = n_servers;
	if (!keys->votes || keys->n_voters > 1 || !keys->has_joined)
		return 0;
	/* It is alone, and its next mesh has other keys. */
	keys->has_joined = false;
	return cursors_save(call, keys);
}

static int mesh_ask(struct cell_call *call, struct keys *keys)
{
	struct mesh mesh = { 0 };
	int err = core_get_replicas(call, &mesh.trusted);
	bool trusts_others = false;

	for (size_t i = 0; i < mesh.trusted.n_nodes; i++)
		trusts_others |= strcmp(mesh.trusted.nodes[i], keys->node) != 0;
	if (!err && keys->has_gateway && trusts_others)
		err = gateway_list_members(call, &mesh.list);
	if (err)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE,
				 "listing the servers");
	return mesh_take(call, keys, &mesh);
}

/* Afterwards the list is from SINCE_MS or later. */
static int list_update(struct cell_call *call, struct keys *keys, uint64_t since_ms)
{
	uint64_t now_ms;
	int err = task_lock_take(&keys->listing, call);

	if (err)
		return err;
	now_ms = clock_ms(LEASE_CLOCK);
	if (!keys->n_voters || keys->listed_ms <= since_ms) {
		err = mesh_ask(cell_within_ms(call, CALL_MS), keys);
		if (!err)
			keys->listed_ms = now_ms;
	}
	task_lock_release(&keys->listing);
	return err;
}

int peers_refresh(struct cell_call *call, struct keys *keys)
{
	return list_update(call, keys, clock_ms(LEASE_CLOCK) - FRESH_MS);
}

int keys_list_peers(struct cell_call *call, struct keys *keys, const char ***ret_nodes,
		    size_t *ret_n)
{
	int err = peers_refresh(call, keys);
	struct peer *peer;

	*ret_nodes = NULL;
	*ret_n = 0;
	list_walk(peer, &keys->peers, struct peer, node)
		if (!err && peer->is_listed)
			err = cell_append(call, *ret_n, *ret_nodes, peer->name);
	return err;
}

/* ---- changes of the mesh ---- */

static int notice_take(struct cell_call *call, struct keys *keys,
		       const struct gateway_notice *notice)
{
	struct peer *peer = peer_find(keys, notice->node);

	if (notice->kind == GATEWAY_NOTICE_KIND_ROUND_TRIP ||
	    notice->kind == GATEWAY_NOTICE_KIND_DOWN)
		return 0;
	if (peer && notice->kind == GATEWAY_NOTICE_KIND_UP) {
		copies_update(keys);
		condition_wake(&peer->woken);
	}
	return list_update(call, keys, UINT64_MAX);
}

static void mesh_follow(struct cell_call *call, void *userdata)
{
	const struct cell_arena_mark start = cell_mark(call);
	uint64_t pause_ms = 0;

	cell_idle_begin(call);
	do {
		struct gateway_attend_cursor notices = gateway_attend(call);
		const struct gateway_notice *notice;

		while ((notice = gateway_attend_next(&notices))) {
			const struct cell_arena_mark mark = cell_mark(call);

			if (notice_take(call, userdata, notice) < 0)
				break;
			cell_rewind(call, mark);
			pause_ms = 0;
		}
		(void)gateway_attend_end(&notices);
		cell_rewind(call, start);
		pause_ms = backoff_next(pause_ms, RETRY_MIN_MS, RETRY_MAX_MS);
	} while (cell_sleep_ms(call, pause_ms) == 0);
	cell_idle_end(call);
}

int peers_start(struct cell_call *call, struct keys *keys)
{
	struct core_node_status status;
	int err = core_status(call, &status);

	if (err)
		return err;
	(void)snprintf(keys->node, sizeof keys->node, "%s", status.node);
	keys->has_gateway = *status.gateway;
	cursors_load(call, keys);
	return keys->has_gateway ? cell_spawn_task(call, mesh_follow, keys) : 0;
}

/* ---- calls ---- */

struct peer *peers_admit(struct cell_call *call, struct keys *keys)
{
	const char *node = cell_call_peer(call)->node;
	struct peer *peer;

	if (!facts_caller_is(call, "security")) {
		(void)cell_refuse(
			call, CELL_PERMISSION_DENIED,
			"only the cell security of another node may call this method");
		return NULL;
	}
	if (peers_refresh(call, keys) < 0)
		return NULL;
	peer = peer_find(keys, node);
	/* It may have joined just now. */
	if ((!peer || !peer->is_listed) && list_update(call, keys, UINT64_MAX) < 0)
		return NULL;
	peer = peer_find(keys, node);
	if (peer && peer->is_listed)
		return peer;
	(void)cell_refuse(call, CELL_PERMISSION_DENIED,
			  "add %s to \"replicas =\" under [node] in the node.conf of %s",
			  node, keys->node);
	return NULL;
}

struct cell_call *peer_call(struct cell_call *call, const struct peer *peer)
{
	char name[sizeof "security@" + sizeof peer->name];

	(void)snprintf(name, sizeof name, "security@%s", peer->name);
	return cell_within_ms(cell_to(call, name, 0), CALL_MS);
}

int peer_take(struct cell_call *call, struct peer *peer, int err,
	      const struct keys_page *page)
{
	if (err) {
		peer->error = *cell_error(call);
		return err;
	}
	peer->error.code = 0;
	peer->has_joined = page->has_joined;
	return keys_merge(call, peer->keys,
			  (struct cell_bytes){ .at = page->records, .len = page->n_records });
}
