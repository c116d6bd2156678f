#include "peer_link.h"

#include "carry.h"
#include "dial.h"
#include "discovery/announce.h"
#include "resolve.h"
#include "subscriber.h"
#include "trunk.h"

#include <cell/internal/backoff.h>
#include <cell/internal/clock.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Lookups of DNS names at a time. Each takes a thread. */
#define LOOKUPS_MAX 8

/* ---- waiting for a link ---------------------------------------------------- */

/* Waiting clients get TRUNK, or (NULL) are told WHY there is none. */
static void clients_go(struct peer *peer, struct trunk *trunk, const struct cell_error *why)
{
	struct carried *carried;

	while ((carried = carry_pop(&peer->waiting)))
		carry_go(carried, trunk, why);
}

static void on_patience(struct ev_loop *, ev_timer *timer, int)
{
	struct peer *peer = timer->data;

	clients_go(peer, NULL, &peer->why);
}

static void parcels_drop(struct peer *peer)
{
	for (size_t i = 0; i < peer->n_parcels; i++)
		free(peer->parcels[i].bytes);
	peer->n_parcels = 0;
}

static void parcel_keep(struct peer *peer, const char *topic, const void *bytes, size_t len)
{
	struct peer_parcel *parcel;
	uint8_t *copy = malloc(len + 1);

	if (!copy)
		return;
	if (peer->n_parcels == PEER_PARCELS_MAX) {
		/* The oldest is the one that matters least. */
		free(peer->parcels[0].bytes);
		memmove(peer->parcels, peer->parcels + 1,
			(PEER_PARCELS_MAX - 1) * sizeof *peer->parcels);
		peer->n_parcels--;
	}
	memcpy(copy, bytes, len);
	parcel = &peer->parcels[peer->n_parcels++];
	*parcel = (struct peer_parcel){ .bytes = copy, .len = len };
	(void)snprintf(parcel->topic, sizeof parcel->topic, "%s", topic);
}

static void waiting_go(struct peer *peer, struct trunk *trunk, const struct cell_error *why)
{
	ev_timer_stop(peer->gateway->loop, &peer->patience);
	for (size_t i = 0; trunk && i < peer->n_parcels; i++)
		(void)mux_send_parcel(trunk->mux, peer->parcels[i].topic,
				      peer->parcels[i].bytes, peer->parcels[i].len);
	parcels_drop(peer);
	clients_go(peer, trunk, why);
}

/* ---- links ----------------------------------------------------------------- */

static void why_set(struct peer *peer, const char *why)
{
	(void)cell_fail(&peer->why, CELL_UNAVAILABLE, "no link from here to node %s: %s",
			peer->name, why);
}

/* Cells know nodes by name. A new member may have the name of a removed PEER by now. */
static void tell_down(const struct peer *peer, const char *why)
{
	const struct roster_member *member =
		roster_find_name(peer->gateway->roster, peer->name);

	if (member && memcmp(member->key, peer->key, sizeof peer->key) != 0)
		return;
	subscriber_news(peer->gateway, GATEWAY_NOTICE_KIND_DOWN, peer->name, 0, why);
}

static void on_dialled(void *userdata, struct trunk *trunk, const struct cell_error *why)
{
	struct peer *peer = userdata;
	uint64_t max_ns;

	peer->dial = NULL;
	peer->is_silent = !trunk && clock_ns(CLOCK_MONOTONIC) - peer->dialled_ns >
					    (uint64_t)(PEER_PATIENCE_S * 1e9);
	if (trunk) {
		peer->prefers_tls = link_transport(trunk->link) == LINK_TLS;
		return;
	}
	max_ns =
		why->code == CELL_PERMISSION_DENIED ? PEER_REFUSED_MAX_NS : PEER_RETRY_MAX_NS;
	peer->retry_ns = backoff_next(peer->retry_ns, PEER_RETRY_MIN_NS, max_ns);
	peer->retry_at_ns = clock_ns(CLOCK_MONOTONIC) + peer->retry_ns;
	why_set(peer, why->text);
	if (peer->best)
		return;
	cell_log(CELL_LOG_DEBUG, "peer", "not_reached", "node=%s reason=\"%s\"", peer->name,
		 why->text);
	tell_down(peer, why->text);
	waiting_go(peer, NULL, &peer->why);
}

/* Where to dial MEMBER: where the owner says, where its DNS name has led, then where it was
 * heard of. */
static struct roster_addresses addresses_of(const struct peer *peer,
					    const struct roster_member *member)
{
	struct roster_addresses addresses = { 0 }, known;

	(void)resolve_merge(&addresses, &peer->given);
	(void)resolve_merge(&addresses, &peer->resolved);
	(void)heard_addresses(peer->gateway->heard, member, &known);
	(void)resolve_merge(&addresses, &known);
	return addresses;
}

static const char *name_of(const struct peer *peer, const struct roster_member *member)
{
	return resolve_find_name(&peer->given) ?: resolve_find_name(&member->card.addresses);
}

/* The dial does not wait for this, so a dead name server costs no link. */
static void lookup_task(struct cell_call *call, void *userdata)
{
	struct peer *peer = userdata;
	const struct roster_member *member;
	struct roster_addresses found = { 0 }, dialled = { 0 };
	const char *name = NULL;

	if (cell_call_is_cancelled(call))
		return;
	member = roster_find(peer->gateway->roster, peer->key);
	if (member) {
		name = name_of(peer, member);
		dialled = addresses_of(peer, member);
	}
	cell_idle_begin(call);
	if (name && resolve_name(call, name, &found) < 0)
		cell_log(CELL_LOG_DEBUG, "peer", "not_resolved", "reason=\"%s\"",
			 cell_error(call)->text);
	cell_idle_end(call);
	/* The gateway ends, and has freed its peers. */
	if (cell_call_is_cancelled(call))
		return;
	if (resolve_merge(&dialled, &found)) {
		peer->resolved = found;
		peer_look_again(peer);
	}
	peer->is_looked_up = false;
	peer->gateway->n_lookups--;
}

static void lookup_start(struct peer *peer, const struct roster_member *member)
{
	struct gateway *gateway = peer->gateway;

	if (peer->is_looked_up || gateway->n_lookups == LOOKUPS_MAX || !name_of(peer, member))
		return;
	peer->is_looked_up = true;
	gateway->n_lookups++;
	if (cell_spawn_task(gateway->call, lookup_task, peer) < 0) {
		peer->is_looked_up = false;
		gateway->n_lookups--;
	}
}

bool peer_reach(struct peer *peer)
{
	const struct roster_member *member = roster_find(peer->gateway->roster, peer->key);
	struct roster_addresses addresses;

	if (peer->best || peer->dial || peer->is_joining)
		return true;
	if (clock_ns(CLOCK_MONOTONIC) < peer->retry_at_ns)
		return false;
	if (peer->knows_twin) {
		why_set(peer, "it refuses this node as a clone; see `cell health gateway`");
		return false;
	}
	if (member && member->is_blocked) {
		peer->retry_at_ns = clock_ns(CLOCK_MONOTONIC) + PEER_RETRY_MAX_NS;
		(void)cell_fail(
			&peer->why, CELL_UNAVAILABLE,
			"no link from here to node %s: it is blocked here; `cell gateway "
			"trust keep %s` undoes that",
			peer->name, peer->name);
		tell_down(peer, "blocked");
		return false;
	}
	if (member && !member->statement.is_removed) {
		addresses = addresses_of(peer, member);
		peer->dial = dial_start(peer->gateway, &addresses, peer->key,
					peer->prefers_tls, on_dialled, peer);
		peer->dialled_ns = clock_ns(CLOCK_MONOTONIC);
		ev_now_update(peer->gateway->loop);
		ev_timer_stop(peer->gateway->loop, &peer->patience);
		ev_timer_init(&peer->patience, on_patience, PEER_PATIENCE_S, 0.);
		peer->patience.data = peer;
		if (peer->is_silent && !peer->retry_ns)
			ev_timer_start(peer->gateway->loop, &peer->patience);
		lookup_start(peer, member);
	}
	if (!peer->dial)
		(void)cell_fail(&peer->why, CELL_UNAVAILABLE, "node %s: %s", peer->name,
				member ? "no memory for a link" : "no longer a member");
	return peer->dial;
}

void peers_reach(struct gateway *gateway)
{
	for (size_t i = 0; i < roster_count(gateway->roster); i++) {
		const struct roster_member *member = roster_at(gateway->roster, i);
		struct peer *peer = NULL;

		if (roster_trusts(gateway->roster, member->key))
			peer = peer_of(gateway, member);
		if (peer)
			(void)peer_reach(peer);
	}
}

void peer_look_again(struct peer *peer)
{
	struct dial *before = peer->dial;

	if (peer->best)
		return;
	peer->dial = NULL;
	peer->retry_ns = peer->retry_at_ns = 0;
	/* Waiting clients now wait for the new dial. */
	if (peer_reach(peer))
		dial_stop(before);
	else
		peer->dial = before;
}

bool peer_is_awaited(const struct peer *peer)
{
	return !peer->is_silent || peer->is_joining || ev_is_active(&peer->patience);
}

/*
 * Both ends may have made a link at the same time. They agree on the one that the node with
 * the lower key made, and of several such the newest.
 */
static bool is_better(const struct peer *peer, const struct trunk *trunk)
{
	bool is_lower = memcmp(peer->gateway->identity.key, peer->key, IDENTITY_KEY_SIZE) < 0;
	const struct trunk *best = peer->best;

	if (!best || link_is_outgoing(best->link) == link_is_outgoing(trunk->link))
		return !best || trunk->up_ns >= best->up_ns;
	return link_is_outgoing(trunk->link) == is_lower;
}

void peer_joining(struct peer *peer, bool is_joining, const struct cell_error *why)
{
	peer->is_joining = is_joining;
	if (!is_joining && !peer->best && !peer->dial)
		waiting_go(peer, NULL, why);
}

/* A node that makes links without end loses the first ones. */
static void spare_cut(const struct peer *peer)
{
	struct trunk *oldest = NULL;
	unsigned n = 0;

	for (struct trunk *at = peer->gateway->trunks; at; at = at->next) {
		if (at->peer != peer || at == peer->best || at->is_surplus)
			continue;
		oldest = at;
		n++;
	}
	if (n <= PEER_SPARE_MAX)
		return;
	oldest->is_surplus = true;
	link_close(oldest->link, "too many links from one node");
}

void peer_up(struct peer *peer, struct trunk *trunk)
{
	bool was_up = peer->best != NULL;

	if (is_better(peer, trunk))
		peer->best = trunk;
	peer->retry_ns = peer->retry_at_ns = 0;
	peer->is_silent = false;
	peer->given.n = 0;
	peer->why = (struct cell_error){ 0 };
	if (!was_up) {
		cell_log(CELL_LOG_INFO, "peer", "up", "node=%s address=%s transport=%s",
			 peer->name, link_address(trunk->link),
			 link_transport(trunk->link) == LINK_QUIC ? "quic" : "tls");
		subscriber_news(peer->gateway, GATEWAY_NOTICE_KIND_UP, peer->name,
				link_rtt_us(trunk->link), NULL);
	}
	clocks_ask(trunk);
	waiting_go(peer, peer->best, NULL);
	spare_cut(peer);
}

void peer_down(struct peer *peer, struct trunk *trunk, const struct cell_error *why)
{
	if (peer->best != trunk)
		return;
	peer->best = NULL;
	for (struct trunk *other = peer->gateway->trunks; other; other = other->next)
		if (other != trunk && other->peer == peer && is_better(peer, other))
			peer->best = other;
	if (peer->best)
		return;
	why_set(peer, why->text);
	cell_log(CELL_LOG_INFO, "peer", "down", "node=%s reason=\"%s\"", peer->name,
		 why->text);
	tell_down(peer, why->text);
}

void peer_send(struct peer *peer, const char *topic, const void *bytes, size_t len)
{
	if (peer->best) {
		peer->best->used_ns = clock_ns(CLOCK_MONOTONIC);
		(void)mux_send_parcel(peer->best->mux, topic, bytes, len);
	} else if (peer_reach(peer)) {
		parcel_keep(peer, topic, bytes, len);
	}
}

void peers_free(struct gateway *gateway)
{
	while (gateway->peers) {
		struct peer *peer = gateway->peers;

		gateway->peers = peer->next;
		dial_stop(peer->dial);
		ev_timer_stop(gateway->loop, &peer->patience);
		parcels_drop(peer);
		free(peer);
	}
}
