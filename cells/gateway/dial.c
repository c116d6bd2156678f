#include "dial.h"

#include "nat/traversal.h"
#include "trunk.h"

#include <cell/internal/address.h>
#include <cell/internal/timer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct dial {
	struct gateway *gateway;
	struct roster_addresses addresses; /* the plain ones */
	size_t at; /* the address that is tried */
	uint8_t key[IDENTITY_KEY_SIZE];
	enum link_transport order[2];
	unsigned n_order;        /* 1 if the owner has set which */
	unsigned n_begun;        /* of them, at this address */
	struct trunk *trunks[2]; /* under way */
	ev_timer timer;
	dial_done_fn *done;
	void *userdata;
	struct cell_error why; /* the last failure */
	bool is_done;

	/* By a rendezvous: first a route is searched, then a trunk takes it. */
	struct traversal *traversal;
	struct trunk *traversing;
	struct cell_error nat_why;
};

static void give_up(struct trunk **trunk)
{
	if (!*trunk)
		return;
	(*trunk)->dial = NULL;
	link_close((*trunk)->link, "another link was quicker");
	*trunk = NULL;
}

static void give_up_trunks(struct dial *dial)
{
	give_up(&dial->trunks[0]);
	give_up(&dial->trunks[1]);
}

static void give_up_all(struct dial *dial)
{
	ev_timer_stop(dial->gateway->loop, &dial->timer);
	give_up_trunks(dial);
	give_up(&dial->traversing);
	traversal_stop(cell_steal(&dial->traversal));
}

static void arm(struct dial *dial, double after_s)
{
	timer_start_after(dial->gateway->loop, &dial->timer, after_s);
}

/*
 * No plain address is left. The end is told from the loop, so that nobody is called back
 * before dial_start() has returned.
 */
static void finish(struct dial *dial)
{
	ev_timer_stop(dial->gateway->loop, &dial->timer);
	if (dial->traversal)
		traversal_allow_relay(dial->traversal);
	if (dial->traversal || dial->traversing)
		return;
	/* A private address seldom answers; but a refusal comes from the node itself. */
	if (dial->nat_why.code && dial->why.code != CELL_PERMISSION_DENIED)
		dial->why = dial->nat_why;
	dial->is_done = true;
	arm(dial, 0.0);
}

static int connect_plain(struct dial *dial, unsigned i)
{
	const struct link_route route = {
		.transport = dial->order[i],
		.address = dial->addresses.at[dial->at],
		.from = dial->gateway->from,
		.port = link_listener_port(dial->gateway->listener),
	};

	return trunk_connect(&dial->trunks[i], dial->gateway, &route, dial->key, dial,
			     &dial->why);
}

/* The next transport, or both at the next address; at the end of the last one nothing is
 * left. */
static void dial_go_on(struct dial *dial)
{
	while (dial->at < dial->addresses.n) {
		unsigned i = dial->n_begun;

		if (i < dial->n_order) {
			dial->n_begun++;
			if (connect_plain(dial, i) < 0)
				continue;
			arm(dial, i + 1 < dial->n_order ? DIAL_HEAD_START_S : DIAL_ADDRESS_S);
			return;
		}
		give_up_trunks(dial);
		dial->at++;
		dial->n_begun = 0;
	}
	finish(dial);
}

static void on_timer(struct ev_loop *, ev_timer *timer, int)
{
	struct dial *dial = timer->data;

	if (!dial->is_done) {
		if (dial->n_begun == dial->n_order && !dial->why.code)
			(void)cell_fail(&dial->why, CELL_UNAVAILABLE, "%s does not answer",
					dial->addresses.at[dial->at]);
		dial_go_on(dial);
		return;
	}
	dial->done(dial->userdata, NULL, &dial->why);
	free(dial);
}

/* The way by a rendezvous has failed. */
static void traversal_failed(struct dial *dial)
{
	if (dial->at == dial->addresses.n)
		finish(dial);
}

static void on_traversed(void *userdata, const struct link_route *route,
			 const struct cell_error *why)
{
	struct dial *dial = userdata;

	dial->traversal = NULL;
	if (!route)
		dial->nat_why = *why;
	if (!route || trunk_connect(&dial->traversing, dial->gateway, route, dial->key, dial,
				    &dial->nat_why) < 0)
		traversal_failed(dial);
}

/* Keeps the plain ones of ADDRESSES, and begins a traversal by the others. */
static void addresses_take(struct dial *dial, const struct roster_addresses *addresses)
{
	struct roster_addresses rendezvous = { 0 };

	for (size_t i = 0; i < addresses->n; i++) {
		const char *via = address_via(addresses->at[i]);
		struct roster_addresses *list = via ? &rendezvous : &dial->addresses;

		(void)snprintf(list->at[list->n++], ROSTER_ADDRESS_SIZE, "%s",
			       via ? via : addresses->at[i]);
	}
	if (rendezvous.n == 0)
		return;
	if (dial->gateway->transport == LINK_TLS) {
		(void)cell_fail(
			&dial->nat_why, CELL_UNAVAILABLE,
			"a rendezvous needs QUIC, and this node has `transport = tls`");
		return;
	}
	dial->traversal = traversal_start(dial->gateway, &rendezvous, dial->key,
					  DIAL_HEAD_START_S, on_traversed, dial);
	if (!dial->traversal)
		(void)cell_fail(&dial->nat_why, -ENOMEM, "no memory to ask a rendezvous");
}

struct dial *dial_start(struct gateway *gateway, const struct roster_addresses *addresses,
			const uint8_t key[IDENTITY_KEY_SIZE], bool is_tls_first,
			dial_done_fn *done, void *userdata)
{
	struct dial *dial = calloc(1, sizeof *dial);

	if (!dial)
		return NULL;
	dial->gateway = gateway;
	memcpy(dial->key, key, sizeof dial->key);
	if (gateway->transport) {
		dial->order[dial->n_order++] = gateway->transport;
	} else {
		dial->order[dial->n_order++] = is_tls_first ? LINK_TLS : LINK_QUIC;
		dial->order[dial->n_order++] = is_tls_first ? LINK_QUIC : LINK_TLS;
	}
	dial->done = done;
	dial->userdata = userdata;
	ev_init(&dial->timer, on_timer);
	dial->timer.data = dial;
	if (!addresses->n)
		(void)cell_fail(&dial->why, CELL_UNAVAILABLE, "its address is not known");
	addresses_take(dial, addresses);
	dial_go_on(dial);
	return dial;
}

void dial_stop(struct dial *dial)
{
	if (!dial)
		return;
	give_up_all(dial);
	free(dial);
}

void dial_won(struct dial *dial, struct trunk *trunk)
{
	for (unsigned i = 0; i < 2; i++)
		if (dial->trunks[i] == trunk)
			dial->trunks[i] = NULL;
	if (dial->traversing == trunk)
		dial->traversing = NULL;
	give_up_all(dial);
	dial->done(dial->userdata, trunk, NULL);
	free(dial);
}

void dial_lost(struct dial *dial, struct trunk *trunk, const struct cell_error *why)
{
	unsigned left = 0;

	if (dial->traversing == trunk) {
		dial->traversing = NULL;
		dial->nat_why = *why;
		traversal_failed(dial);
		return;
	}
	dial->why = *why;
	for (unsigned i = 0; i < 2; i++) {
		if (dial->trunks[i] == trunk)
			dial->trunks[i] = NULL;
		left += dial->trunks[i] != NULL;
	}
	/* The other transport, or address, at once, unless one is still trying. */
	if (!dial->is_done && (left == 0 || dial->n_begun < dial->n_order))
		dial_go_on(dial);
}
