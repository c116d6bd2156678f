/*
 * Asking whether somebody is there: first directly, then by way of others, as perhaps only
 * the way between us is broken.
 *
 * An answer that fails to come may be our own fault (Lifeguard). The helpers say so when they
 * have no answer yet, and if we do not hear even that, we take more time from then on.
 */
#include "inside.h"

#include <cell/internal/random.h>
#include <string.h>

void gossip_probe_soon(struct gossip *gossip, struct gossip_peer *peer)
{
	if (peer == &gossip->self || peer->is_urgent || peer->is_probed)
		return;
	peer->is_urgent = true;
	gossip->n_urgent++;
}

static void not_urgent(struct gossip *gossip, struct gossip_peer *peer)
{
	gossip->n_urgent -= peer->is_urgent;
	peer->is_urgent = false;
}

/* ---- our own questions -------------------------------------------------------------- */

static struct gossip_probe *probe_find(struct gossip *gossip, const struct gossip_peer *peer,
				       uint32_t number)
{
	for (size_t i = 0; i < PROBES_MAX; i++) {
		struct gossip_probe *probe = &gossip->probes[i];

		if (probe->peer && (!peer || probe->peer == peer) && probe->number == number)
			return probe;
	}
	return NULL;
}

static void probe_begin(struct gossip *gossip, struct gossip_peer *peer)
{
	uint64_t scale = gossip->awareness + 1;
	struct gossip_probe *probe = gossip->probes;

	while (probe->peer)
		probe++;
	*probe = (struct gossip_probe){
		.peer = peer,
		.number = 1 + (uint32_t)random_below(&gossip->random, UINT32_MAX),
		.incarnation = peer->member.incarnation,
		.sent_at = gossip->now,
		.help_at = gossip->now + (peer->is_unlinked ? 0 : PROBE_ALONE * scale),
		.ends_at = gossip->now + PROBE_TIMEOUT * scale,
	};
	gossip->n_probes++;
	not_urgent(gossip, peer);
	peer->is_probed = true;
	gossip_send(gossip, peer, PARCEL_PING, probe->number, NULL);
}

static void probe_end(struct gossip *gossip, struct gossip_probe *probe)
{
	probe->peer->is_probed = false;
	probe->peer = NULL;
	gossip->n_probes--;
}

static void probe_answered(struct gossip *gossip, struct gossip_probe *probe)
{
	probe->peer->heard_at = gossip->now; /* perhaps by somebody else */
	probe->peer->is_accused = false;
	gossip->awareness -= gossip->awareness > 0;
	probe_end(gossip, probe);
}

static void probe_failed(struct gossip *gossip, struct gossip_probe *probe)
{
	struct gossip_peer *peer = probe->peer;

	probe_end(gossip, probe);
	/* It is there after all: it said something else, or something new to others. */
	if (peer->heard_at > probe->sent_at || peer->member.incarnation > probe->incarnation)
		return;
	/* With those whom others suspect too it is not our fault. */
	if (peer->member.state == GOSSIP_ALIVE &&
	    (!probe->n_helpers || probe->n_nacks < probe->n_helpers))
		gossip_grow_aware(gossip);
	gossip_hear_nothing(gossip, peer);
}

static void ask_for_help(struct gossip *gossip, struct gossip_probe *probe)
{
	struct gossip_peer *helpers[PROBE_HELPERS];

	probe->help_at = UINT64_MAX;
	probe->n_helpers = (unsigned)gossip_peers_pick(gossip, GOSSIP_IN(GOSSIP_ALIVE),
						       probe->peer, helpers, PROBE_HELPERS);
	for (unsigned i = 0; i < probe->n_helpers; i++)
		gossip_send(gossip, helpers[i], PARCEL_ASK, probe->number, probe->peer);
}

void gossip_probe_unlinked(struct gossip *gossip, struct gossip_peer *peer)
{
	for (size_t i = 0; i < PROBES_MAX && peer->is_probed; i++)
		if (gossip->probes[i].peer == peer && gossip->probes[i].help_at != UINT64_MAX)
			gossip->probes[i].help_at = gossip->now;
	gossip_probe_soon(gossip, peer);
}

/* ---- those of others ---------------------------------------------------------------- */

static void relay_begin(struct gossip *gossip, struct gossip_peer *prober,
			const struct gossip_parcel *parcel)
{
	struct gossip_peer *peer =
		gossip_peer_find(gossip, parcel->about, parcel->about_size);
	struct gossip_relay *relay = gossip->relays;

	if (!peer || peer == &gossip->self || gossip->n_relays == RELAYS_MAX)
		return;
	while (relay->peer)
		relay++;
	*relay = (struct gossip_relay){
		.peer = peer,
		.prober = prober,
		.number = 1 + (uint32_t)random_below(&gossip->random, UINT32_MAX),
		.prober_number = parcel->number,
		.nack_at = gossip->now + RELAY_TIMEOUT,
		.ends_at = gossip->now + RELAY_LIFE,
	};
	gossip->n_relays++;
	gossip_send(gossip, peer, PARCEL_PING, relay->number, NULL);
}

static void relay_end(struct gossip *gossip, struct gossip_relay *relay)
{
	relay->peer = NULL;
	gossip->n_relays--;
}

static void relay_answered(struct gossip *gossip, const struct gossip_peer *peer,
			   uint32_t number)
{
	for (size_t i = 0; i < RELAYS_MAX; i++) {
		struct gossip_relay *relay = &gossip->relays[i];

		if (relay->peer != peer || relay->number != number)
			continue;
		relay_end(gossip, relay);
		gossip_send(gossip, relay->prober, PARCEL_VOUCH, relay->prober_number, NULL);
		return;
	}
}

/* ---- answers ------------------------------------------------------------------------ */

void gossip_probe_hear(struct gossip *gossip, struct gossip_peer *sender,
		       const struct gossip_parcel *parcel)
{
	struct gossip_probe *probe;

	switch (parcel->kind) {
	case PARCEL_ACK:
		probe = probe_find(gossip, sender, parcel->number);
		gossip_hear_itself(gossip, sender, parcel->incarnation,
				   probe ? probe->incarnation : 0);
		if (probe)
			probe_answered(gossip, probe);
		else
			relay_answered(gossip, sender, parcel->number);
		break;
	case PARCEL_ASK: relay_begin(gossip, sender, parcel); break;
	case PARCEL_VOUCH:
		probe = probe_find(gossip, NULL, parcel->number);
		if (probe && probe->peer != sender)
			probe_answered(gossip, probe);
		break;
	case PARCEL_NACK:
		probe = probe_find(gossip, NULL, parcel->number);
		if (probe)
			probe->n_nacks++;
		break;
	}
}

void gossip_probe_forget(struct gossip *gossip, struct gossip_peer *peer)
{
	not_urgent(gossip, peer);
	for (size_t i = 0; i < PROBES_MAX; i++)
		if (gossip->probes[i].peer == peer)
			probe_end(gossip, &gossip->probes[i]);
	for (size_t i = 0; i < RELAYS_MAX; i++)
		if (gossip->relays[i].peer &&
		    (gossip->relays[i].peer == peer || gossip->relays[i].prober == peer))
			relay_end(gossip, &gossip->relays[i]);
}

/* ---- what is due -------------------------------------------------------------------- */

/* Who is next in the round; each is asked once before anybody is asked again. */
static void probe_next(struct gossip *gossip)
{
	for (size_t i = 0; i < gossip->n_peers; i++) {
		struct gossip_peer *peer;

		if (gossip->cursor == gossip->n_peers)
			gossip_peers_shuffle(gossip);
		peer = gossip->peers[gossip->cursor++];
		if (peer->member.state > GOSSIP_SUSPECTED || peer->is_probed)
			continue;
		probe_begin(gossip, peer);
		return;
	}
}

/* One that is thought to be gone: it may be back, or the network is. */
static void ping_lost(struct gossip *gossip)
{
	struct gossip_peer *peer;

	if (gossip_peers_pick(gossip, GOSSIP_IN(GOSSIP_SUSPECTED) | GOSSIP_IN(GOSSIP_DEAD),
			      NULL, &peer, 1))
		gossip_send(gossip, peer, PARCEL_PING, 0, NULL);
}

static void probes_due(struct gossip *gossip)
{
	for (size_t i = 0; i < PROBES_MAX; i++) {
		struct gossip_probe *probe = &gossip->probes[i];

		if (probe->peer && probe->help_at <= gossip->now)
			ask_for_help(gossip, probe);
		if (probe->peer && probe->ends_at <= gossip->now)
			probe_failed(gossip, probe);
	}
}

static void relays_due(struct gossip *gossip)
{
	for (size_t i = 0; i < RELAYS_MAX; i++) {
		struct gossip_relay *relay = &gossip->relays[i];

		if (relay->peer && relay->nack_at <= gossip->now) {
			relay->nack_at = UINT64_MAX;
			gossip_send(gossip, relay->prober, PARCEL_NACK, relay->prober_number,
				    NULL);
		}
		if (relay->peer && relay->ends_at <= gossip->now)
			relay_end(gossip, relay);
	}
}

/* One place stays free for who is next in the round. */
static void urgent_due(struct gossip *gossip)
{
	for (size_t i = 0; i < gossip->n_peers && gossip->n_urgent; i++) {
		if (gossip->n_probes >= PROBES_MAX - 1)
			return;
		if (gossip->peers[i]->is_urgent)
			probe_begin(gossip, gossip->peers[i]);
	}
}

void gossip_probe_due(struct gossip *gossip)
{
	urgent_due(gossip);
	if (gossip->probe_at <= gossip->now) {
		gossip->probe_at = gossip->now + PROBE_PERIOD * (gossip->awareness + 1);
		if (gossip->n_probes < PROBES_MAX)
			probe_next(gossip);
	}
	if (gossip->lost_at <= gossip->now) {
		gossip->lost_at = gossip->now + PROBE_PERIOD;
		ping_lost(gossip);
	}
	if (gossip->n_probes)
		probes_due(gossip);
	if (gossip->n_relays)
		relays_due(gossip);
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

uint64_t gossip_probe_next(const struct gossip *gossip)
{
	uint64_t next = gossip->probe_at;

	if (gossip->n_urgent && gossip->n_probes < PROBES_MAX - 1)
		return gossip->now;
	if (gossip->n_in_state[GOSSIP_SUSPECTED] + gossip->n_in_state[GOSSIP_DEAD])
		next = sooner(next, gossip->lost_at);
	for (size_t i = 0; i < PROBES_MAX && gossip->n_probes; i++)
		if (gossip->probes[i].peer)
			next = sooner(next, sooner(gossip->probes[i].help_at,
						   gossip->probes[i].ends_at));
	for (size_t i = 0; i < RELAYS_MAX && gossip->n_relays; i++)
		if (gossip->relays[i].peer)
			next = sooner(next, sooner(gossip->relays[i].nack_at,
						   gossip->relays[i].ends_at));
	return next;
}
