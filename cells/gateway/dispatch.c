#include "dispatch.h"

#include "carry.h"
#include "dial.h"
#include "federation/federation.h"
#include "health.h"
#include "join.h"
#include "keys.h"
#include "peer_link.h"
#include "subscriber.h"
#include "trunk.h"

#include <cell/internal/clock.h>
#include <cell/internal/foreign.h>
#include <string.h>

/* A guest has so long to say how it wants to join. */
#define GUEST_NS UINT64_C(5000000000)
/* Only members learn this node's name from its hello. */
#define NO_NAME "-"

/* ---- the mux's events ------------------------------------------------------ */

static void mux_sends(void *userdata, unsigned lane, const struct iovec *parts,
		      size_t n_parts)
{
	link_send(((struct trunk *)userdata)->link, lane, parts, n_parts);
}

static size_t mux_room(void *userdata)
{
	return link_room(((struct trunk *)userdata)->link);
}

/* The peer that is charged for TRUNK's work: a member or another mesh. NULL for a guest. */
static struct peer *payer(const struct trunk *trunk)
{
	return trunk->peer ? trunk->peer : trunk->foreign.payer;
}

static void on_hello(void *userdata, const char *node, uint64_t)
{
	struct trunk *trunk = userdata;

	if (trunk->peer && strcmp(trunk->peer->name, node) != 0 && strcmp(node, NO_NAME) != 0)
		cell_log(CELL_LOG_WARN, "trunk", "other_name", "node=%s says=%s",
			 trunk->peer->name, node);
}

static void on_open(void *userdata, struct mux_session *session,
		    const struct mux_request *request)
{
	struct trunk *trunk = userdata;

	if (trunk_may_call(trunk)) {
		(void)peer_worked(payer(trunk), PEER_CLIENT_NS, clock_ns(CLOCK_MONOTONIC));
		carry_open(trunk, payer(trunk), session, request);
	} else {
		mux_close(trunk->mux, session, CELL_PERMISSION_DENIED,
			  "not a member of this mesh");
	}
}

static void on_accepted(void *, struct mux_session *session)
{
	carry_accepted(session->owner);
}

static void on_data(void *, struct mux_session *session, const uint8_t *bytes, size_t len)
{
	carry_data(session->owner, bytes, len);
}

static void on_end(void *, struct mux_session *session, bool was_accepted,
		   const struct cell_error *why)
{
	carry_end(session->owner, was_accepted, why);
}

static void mark_parcel_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct gateway *gateway = trunk->gateway;
	const uint64_t lost_mark = gateway->history.lost_mark;

	marks_take(trunk, bytes, len);
	if (gateway->history.lost_mark != lost_mark)
		gateway_tell_health(gateway);
}

static void on_parcel(void *userdata, const char *topic, const uint8_t *bytes, size_t len)
{
	struct trunk *trunk = userdata;

	if (!trunk->peer)
		return;
	trunk->used_ns = clock_ns(CLOCK_MONOTONIC);
	if (strcmp(topic, ENVELOPE_TOPIC) == 0)
		federation_take_parcel(trunk, bytes, len);
	else if (strcmp(topic, TWIN_TOPIC) == 0)
		twin_take(trunk, bytes, len);
	else if (strcmp(topic, CLOCKS_TOPIC) == 0)
		clocks_take(trunk, bytes, len);
	else if (strcmp(topic, MARKS_TOPIC) == 0)
		mark_parcel_take(trunk, bytes, len);
	else if (peer_is_heard(trunk->peer, len, trunk->used_ns))
		subscriber_parcel(trunk->gateway, topic, trunk->peer->name, bytes, len);
}

static void take_roster(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct gateway *gateway = trunk->gateway;
	struct cell_error err = { 0 };

	trunk->takes_successions |= roster_digest_takes_successions(bytes, len);
	if (roster_take(gateway->roster, bytes, len, clock_ms(CLOCK_REALTIME), trunk_tell,
			trunk, &err) < 0)
		link_close(trunk->link, err.text);
	if (trunk->join)
		join_heard(trunk->join);
	gateway_roster_changed(gateway);
}

static bool is_foreign(const struct trunk *trunk)
{
	return trunk->foreign.partner || trunk->foreign.is_closed;
}

/* A guest that has begun to join cannot turn into another mesh's node, nor the reverse. */
static bool shows_certificate(const struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	return len && bytes[0] == ENVELOPE_RECORD && trunk->is_guest && !trunk->is_admitted &&
	       trunk->gateway->federation;
}

static void on_mesh(void *userdata, const uint8_t *bytes, size_t len)
{
	struct trunk *trunk = userdata;

	if (is_foreign(trunk) || shows_certificate(trunk, bytes, len))
		federation_take_record(trunk, bytes, len);
	else if (len && bytes[0] == TOKEN_JOIN && !link_is_outgoing(trunk->link))
		join_guest(trunk, bytes, len);
	else if (len && bytes[0] == TOKEN_ANSWER && trunk->join)
		join_answer(trunk, bytes, len);
	else if (trunk->peer)
		take_roster(trunk, bytes, len);
	else if (!trunk->join) /* else the answer is still to come */
		link_close(trunk->link, "not a member of this mesh");
}

static void on_round_trip(void *userdata, uint64_t rtt_ns)
{
	struct trunk *trunk = userdata;

	if (trunk->peer)
		subscriber_news(trunk->gateway, GATEWAY_NOTICE_KIND_ROUND_TRIP,
				trunk->peer->name, (uint32_t)(rtt_ns / 1000), NULL);
}

static const struct mux_events mux_events = {
	.send = mux_sends,
	.room = mux_room,
	.on_hello = on_hello,
	.on_open = on_open,
	.on_accepted = on_accepted,
	.on_data = on_data,
	.on_end = on_end,
	.on_parcel = on_parcel,
	.on_mesh = on_mesh,
	.on_round_trip = on_round_trip,
};

/* ---- the link's events ----------------------------------------------------- */

static bool on_key(void *userdata, struct link *link, const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct trunk *trunk = userdata;
	struct gateway *gateway = trunk->gateway;
	const struct peer *peer = peer_find(gateway, key);
	char text[IDENTITY_TEXT_SIZE];

	if (peer && peer->knows_twin)
		return false;
	keys_follow(gateway, link, key);
	if (link_is_outgoing(link))
		return memcmp(trunk->key, key, IDENTITY_KEY_SIZE) == 0;
	memcpy(trunk->key, key, IDENTITY_KEY_SIZE);
	if (roster_trusts(gateway->roster, key))
		return true;
	/* A stranger must get in to show its token or certificate, or to hear that it is
	 * lost. */
	trunk->may_join = tokens_count(&gateway->tokens, clock_ms(CLOCK_MONOTONIC)) > 0;
	trunk->is_guest = trunk->may_join || federation_admits(gateway, key) ||
			  roster_is_given_up(roster_find(gateway->roster, key));
	if (trunk->is_guest) {
		link_set_guest(link, true);
		return true;
	}
	gateway->refused++;
	identity_print(text, key);
	cell_log(CELL_LOG_WARN, "trunk", "stranger_refused", "address=%s key=%s",
		 link_address(link), text);
	return false;
}

static void on_up(void *userdata, struct link *link)
{
	struct trunk *trunk = userdata;
	struct gateway *gateway = trunk->gateway;
	struct dial *dial = trunk->dial;

	trunk->up_ns = trunk->used_ns = clock_ns(CLOCK_MONOTONIC);
	trunk->mux =
		mux_new(roster_trusts(gateway->roster, trunk->key) ? gateway->node : NO_NAME,
			0, link_is_outgoing(link), &mux_events, trunk, trunk->up_ns);
	if (!trunk->mux) {
		link_close(link, "no memory for one more link");
		return;
	}
	if (!ev_is_active(&gateway->tick))
		ev_timer_again(gateway->loop, &gateway->tick);
	trunk->dial = NULL;
	/* A joining node sends its request first: the other end may have forgotten it. */
	if (dial)
		dial_won(dial, trunk);
	if (!trunk->is_guest && !trunk->join && !is_foreign(trunk))
		join_link_member(trunk);
	if (trunk->is_guest)
		keys_tell_lost(trunk);
}

/* Charge the time since BEGAN_NS: it went into records that carried no session's bytes. */
static void charge(struct trunk *trunk, uint64_t began_ns)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	uint64_t pause_ns =
		peer_worked(payer(trunk), now_ns - began_ns + PEER_RECORD_NS, now_ns);

	if (pause_ns)
		link_pause(trunk->link, pause_ns);
}

static size_t on_bytes(void *userdata, struct link *link, unsigned lane, const uint8_t *bytes,
		       size_t len)
{
	struct trunk *trunk = userdata;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	struct cell_error err = { 0 };
	size_t used;
	int r;

	if (!trunk->mux)
		return len;
	r = mux_take(trunk->mux, lane, bytes, len, &used, now_ns, &err);
	if (r < 0) {
		link_close(link, err.text);
		return len;
	}
	if (r == MUX_WORK && payer(trunk))
		charge(trunk, now_ns);
	carry_pump(trunk, now_ns);
	return used;
}

static void on_room(void *userdata, struct link *)
{
	carry_pump(userdata, clock_ns(CLOCK_MONOTONIC));
}

static void on_down(void *userdata, struct link *link, const struct cell_error *why)
{
	struct trunk *trunk = userdata;
	struct cell_error lost = *why;

	if (why->code == CELL_PERMISSION_DENIED && !link_is_outgoing(link))
		health_note_refusal(trunk->gateway, why);
	if (trunk->peer)
		(void)cell_fail(&lost, CELL_UNAVAILABLE, "the link to node %s is lost: %s",
				trunk->peer->name, why->text);
	if (trunk->foreign.partner) {
		(void)cell_fail(&lost, CELL_UNAVAILABLE, "the link to %s is lost: %s",
				payer(trunk)->name, why->text);
		federation_link_down(trunk, why);
	}
	if (trunk->mux)
		mux_break(trunk->mux, &lost);
	if (trunk->dial)
		dial_lost(trunk->dial, trunk, why);
	if (trunk->join)
		join_lost(trunk->join, why);
	if (trunk->is_admitted)
		join_guest_lost(trunk, why);
	if (trunk->peer) {
		peer_down(trunk->peer, trunk, why);
		clocks_review(trunk->gateway);
	}
	trunk_free(trunk);
}

static const struct link_events link_events = {
	.on_key = on_key,
	.on_up = on_up,
	.on_bytes = on_bytes,
	.on_room = on_room,
	.on_down = on_down,
};

/* ---- the timer ------------------------------------------------------------- */

/* Both ends may have dialled at once. The worse link ends when it is idle. */
static bool trunk_is_spare(const struct trunk *trunk, uint64_t now_ns)
{
	return trunk->peer && trunk->peer->best != trunk &&
	       mux_stats(trunk->mux)->sessions == 0 &&
	       now_ns - trunk->used_ns > TRUNK_SPARE_NS;
}

static void trunk_tick(struct trunk *trunk, uint64_t now_ns)
{
	struct cell_error err = { 0 };

	if (!trunk->mux)
		return;
	if (trunk->foreign.partner)
		federation_link_tick(trunk, now_ns);
	if (mux_tick(trunk->mux, now_ns, &err) < 0) {
		if (trunk->peer && trunk->peer->best == trunk)
			trunk->peer->is_silent = true;
		link_close(trunk->link, err.text);
	} else if (trunk->is_guest && now_ns - trunk->up_ns > GUEST_NS) {
		link_close(trunk->link, "the guest sent no join request in time");
	} else if (trunk_is_spare(trunk, now_ns)) {
		link_close(trunk->link, "there is another link");
	} else {
		twin_ask(trunk);
		carry_pump(trunk, now_ns);
	}
}

void dispatch_tick(struct gateway *gateway)
{
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);

	for (struct trunk *trunk = gateway->trunks; trunk; trunk = trunk->next)
		trunk_tick(trunk, now_ns);
	clocks_tick(gateway);
	marks_tick(gateway);
}

static void on_tick(struct ev_loop *, ev_timer *timer, int)
{
	dispatch_tick(timer->data);
}

void dispatch_start(struct gateway *gateway)
{
	gateway->link_events = &link_events;
	ev_init(&gateway->tick, on_tick);
	gateway->tick.repeat = (double)MUX_TICK_NS / 1e9;
	gateway->tick.data = gateway;
}

/* ---- a client of this node ------------------------------------------------- */

void dispatch_client(void *userdata, const struct cell_carried *requested, int fd)
{
	struct gateway *gateway = userdata;
	struct carried *carried = carry_new_client(gateway, requested, fd);
	struct cell_error err = { 0 };
	struct peer *peer;

	if (!carried)
		return;
	if (gateway->federation && foreign_has_prefix(carried->node)) {
		federation_carry(carried);
		return;
	}
	peer = peer_named(gateway, carried->node, &err);
	if (!peer || peer->best || !peer_reach(peer) || !peer_is_awaited(peer)) {
		carry_go(carried, peer ? peer->best : NULL, peer ? &peer->why : &err);
		return;
	}
	carry_push(&peer->waiting, carried);
}
