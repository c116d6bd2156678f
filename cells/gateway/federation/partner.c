#include "partner.h"

#include "../dial.h"
#include "foreign_link.h"
#include "state.h"

#include "dht.cell.h"

#include <cell/internal/clock.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define LOOKUP_MS 8000

/* ---- nodes ----------------------------------------------------------------- */

struct trunk *partner_node_trunk(const struct partner_node *node)
{
	return node->trunk && node->trunk->foreign.is_verified ? node->trunk : NULL;
}

static void on_dialled(void *userdata, struct trunk *trunk, const struct cell_error *why)
{
	struct partner_node *node = userdata;

	node->dial = NULL;
	if (!trunk) {
		foreign_link_failed(node, why);
		return;
	}
	node->prefers_tls = link_transport(trunk->link) == LINK_TLS;
	foreign_link_begin(trunk, node);
}

void partner_dial(struct partner_node *node)
{
	const struct cell_error no_memory = { CELL_UNAVAILABLE, "no memory for a link" };

	node->dialled_ns = clock_ns(CLOCK_MONOTONIC);
	node->dial = dial_start(node->partner->federation->gateway, &node->listed.addresses,
				node->listed.key, node->prefers_tls, on_dialled, node);
	if (!node->dial)
		foreign_link_failed(node, &no_memory);
}

static void node_drop(struct partner_node *node, const char *why)
{
	dial_stop(node->dial);
	if (node->trunk)
		foreign_link_close(node->trunk, why);
	*node = (struct partner_node){ 0 };
}

/* A listing has no more nodes than a partner has slots. */
static void node_add(struct partner *partner, const struct listing_node *listed)
{
	struct partner_node *node = partner->nodes;
	char id[FOREIGN_ID_LEN + 1];

	while (node->partner)
		node++;
	*node = (struct partner_node){ .partner = partner, .listed = *listed };
	sodium_bin2hex(id, sizeof id, listed->key, FOREIGN_ID_LEN / 2);
	(void)snprintf(node->place, sizeof node->place, FOREIGN_PREFIX "%s:%s",
		       partner->mesh.name, id);
}

/* ---- the listing ----------------------------------------------------------- */

/* A node that has moved starts afresh, unless its link still works. */
static bool node_keep(struct partner_node *node, const struct listing *listing)
{
	const struct listing_node *listed = listing_find(listing, node->listed.key);

	if (!listed ||
	    (!node->trunk &&
	     !listing_addresses_are_equal(&listed->addresses, &node->listed.addresses)))
		return false;
	node->listed = *listed;
	return true;
}

static bool has_node(const struct partner *partner, const uint8_t key[IDENTITY_KEY_SIZE])
{
	for (size_t i = 0; i < LISTING_NODES_MAX; i++)
		if (partner->nodes[i].partner &&
		    memcmp(partner->nodes[i].listed.key, key, IDENTITY_KEY_SIZE) == 0)
			return true;
	return false;
}

static void take_nodes(struct partner *partner, const struct listing *listing)
{
	const struct gateway *gateway = partner->federation->gateway;

	for (size_t i = 0; i < LISTING_NODES_MAX; i++)
		if (partner->nodes[i].partner && !node_keep(&partner->nodes[i], listing))
			node_drop(&partner->nodes[i], "its mesh no longer lists it");
	for (size_t i = 0; i < listing->n_nodes; i++) {
		const uint8_t *key = listing->nodes[i].key;

		/* No node of this mesh speaks for another one. */
		if (!has_node(partner, key) && !roster_trusts(gateway->roster, key) &&
		    memcmp(key, gateway->identity.key, IDENTITY_KEY_SIZE) != 0)
			node_add(partner, &listing->nodes[i]);
	}
	partner->sequence = listing->sequence;
	partner->expires_ms = listing->expires_ms;
}

static void take_listing(struct partner *partner, const struct dht_value *value)
{
	struct cell_error err = { 0 };
	struct listing listing;
	int r = listing_decode(&listing, value->value, value->n_value, partner->mesh.key,
			       &err);

	if (r == 0)
		r = certificate_check_time(listing.expires_ms, clock_ms(CLOCK_REALTIME),
					   &err);
	if (r < 0)
		(void)cell_fail(&partner->why, CELL_UNAVAILABLE,
				"the listing of mesh %s is invalid: %s", partner->mesh.name,
				err.text);
	else if (listing.sequence > partner->sequence)
		take_nodes(partner, &listing);
}

/* Why the lookup of the mesh NAME ended with the error in CALL. */
static struct cell_error explain(struct cell_call *call, const char *name)
{
	struct cell_error failure = *cell_error(call), why = { 0 };
	struct dht_dht_stats stats;

	if (failure.code != CELL_NOT_FOUND || dht_stats(call, &stats) < 0)
		(void)cell_fail(&why, CELL_UNAVAILABLE, "looking for mesh %s in the DHT: %s",
				name, failure.text);
	else if (!stats.peers)
		(void)cell_fail(&why, CELL_UNAVAILABLE,
				"mesh %s cannot be found, as this node has no peer in a DHT; "
				"`cell dht bootstrap ADDRESS` joins one",
				name);
	else
		(void)cell_fail(
			&why, CELL_UNAVAILABLE,
			"mesh %s is not listed in the DHT; `cell mesh` there shows its "
			"key and its listing",
			name);
	return why;
}

static void look_up_task(struct cell_call *call, void *userdata)
{
	struct partner *partner = userdata;
	const struct policy_mesh mesh = partner->mesh;
	const struct dht_key key = { .name = LISTING_NAME,
				     .n_owner = sizeof mesh.key,
				     .owner = mesh.key };
	struct cell_error why = { 0 };
	struct dht_value value;

	cell_idle_begin(call);
	if (dht_get(cell_within_ms(call, LOOKUP_MS),
		    &(struct dht_get_request){ .key = &key, .fresh = true }, &value) < 0)
		why = explain(call, mesh.name);
	cell_idle_end(call);
	partner->is_looking = false;
	/* Meanwhile the slot may have gone to another mesh. */
	if (partner->is_used && memcmp(&partner->mesh, &mesh, sizeof mesh) == 0) {
		partner->looked_ns = clock_ns(CLOCK_MONOTONIC);
		partner->why = why;
		if (!why.code)
			take_listing(partner, &value);
	}
	federation_wake(partner->federation);
}

void partner_look_up(struct partner *partner)
{
	if (partner->is_looking)
		return;
	partner->is_looking = cell_spawn_task(partner->federation->gateway->call,
					      look_up_task, partner) == 0;
	if (partner->is_looking)
		return;
	partner->looked_ns = clock_ns(CLOCK_MONOTONIC);
	(void)cell_fail(&partner->why, CELL_UNAVAILABLE,
			"the gateway has no room for a lookup");
}

/* ---- the accepted meshes --------------------------------------------------- */

struct partner *partner_named(const struct federation *federation, const char *name)
{
	for (struct partner *const *at = federation->partners;
	     at < federation->partners + POLICY_ACCEPTED_MAX && *at; at++)
		if ((*at)->is_used && strcmp((*at)->mesh.name, name) == 0)
			return *at;
	return NULL;
}

struct partner *partner_of_key(const struct federation *federation,
			       const uint8_t key[IDENTITY_KEY_SIZE])
{
	const struct policy_mesh *mesh = policy_find_key(&federation->policy, key);

	return mesh ? partner_named(federation, mesh->name) : NULL;
}

static void partner_close(struct partner *partner, const char *why)
{
	for (size_t i = 0; i < LISTING_NODES_MAX; i++)
		node_drop(&partner->nodes[i], why);
	for (struct trunk *trunk = partner->federation->gateway->trunks; trunk;
	     trunk = trunk->next)
		if (trunk->foreign.partner == partner)
			foreign_link_close(trunk, why);
	partner->is_used = false;
	partner->sequence = partner->expires_ms = partner->looked_ns = 0;
	partner->why = (struct cell_error){ 0 };
}

/* Tasks may still point to a partner that was closed, so it is used again and not freed. */
static struct partner *unused_partner(struct federation *federation)
{
	struct gateway *gateway = federation->gateway;
	struct partner **at = federation->partners;

	while (*at && (*at)->is_used)
		at++;
	if (*at)
		return *at;
	*at = calloc(1, sizeof **at);
	if (!*at)
		return NULL;
	(*at)->federation = federation;
	(*at)->peer = (struct peer){ .gateway = gateway, .next = gateway->foreign_peers };
	gateway->foreign_peers = &(*at)->peer;
	exports_init(&(*at)->exports);
	return *at;
}

static void partner_open(struct federation *federation, const struct policy_mesh *mesh)
{
	struct partner *partner = unused_partner(federation);
	char key[IDENTITY_TEXT_SIZE];

	if (!partner) {
		cell_log(CELL_LOG_ERR, "federation", "no_memory", "mesh=%s", mesh->name);
		return;
	}
	partner->is_used = true;
	partner->mesh = *mesh;
	(void)snprintf(partner->peer.name, sizeof partner->peer.name, FOREIGN_PREFIX "%s",
		       mesh->name);
	identity_print(key, mesh->key);
	cell_log(CELL_LOG_INFO, "federation", "accepted", "mesh=%s key=%s", mesh->name, key);
}

void partners_follow(struct federation *federation)
{
	const struct policy *policy = &federation->policy;

	for (size_t i = 0; i < POLICY_ACCEPTED_MAX && federation->partners[i]; i++) {
		struct partner *partner = federation->partners[i];

		if (!partner->is_used ||
		    partner_of_key(federation, partner->mesh.key) == partner)
			continue;
		cell_log(CELL_LOG_INFO, "federation", "revoked", "mesh=%s",
			 partner->mesh.name);
		partner_close(partner, "the owner has revoked or renamed the other mesh");
	}
	for (size_t i = 0; i < policy->n_accepted; i++)
		if (!partner_named(federation, policy->accepted[i].name))
			partner_open(federation, &policy->accepted[i]);
}

void partners_stop(struct federation *federation)
{
	for (size_t i = 0; i < POLICY_ACCEPTED_MAX && federation->partners[i]; i++)
		partner_close(federation->partners[i], "the gateway ends");
}

void partners_free(struct federation *federation)
{
	for (size_t i = 0; i < POLICY_ACCEPTED_MAX && federation->partners[i]; i++) {
		exports_deinit(&federation->partners[i]->exports);
		free(federation->partners[i]);
	}
}
