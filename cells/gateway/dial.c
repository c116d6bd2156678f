#include "dial.h"

#include "trunk.h"

#include <stdlib.h>
#include <string.h>

struct dial {
	struct gateway *gateway;
	struct roster_addresses addresses;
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
};

static void give_up_trunks(struct dial *dial)
{
	for (unsigned i = 0; i < 2; i++) {
		if (!dial->trunks[i])
			continue;
		dial->trunks[i]->dial = NULL;
		link_close(dial->trunks[i]->link, "another link was quicker");
		dial->trunks[i] = NULL;
	}
}

static void arm(struct dial *dial, double after_s)
{
	struct ev_loop *loop = dial->gateway->loop;

	ev_timer_stop(loop, &dial->timer);
	ev_now_update(loop);
	ev_timer_set(&dial->timer, after_s, 0.0);
	ev_timer_start(loop, &dial->timer);
}

/* From the loop, so that nobody is called back before dial_start() has returned. */
static void finish(struct dial *dial)
{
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

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct dial *dial = timer->data;

	(void)loop;
	(void)events;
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

struct dial *dial_start(struct gateway *gateway, const struct roster_addresses *addresses,
			const uint8_t key[IDENTITY_KEY_SIZE], bool is_tls_first,
			dial_done_fn *done, void *userdata)
{
	struct dial *dial = calloc(1, sizeof *dial);

	if (!dial)
		return NULL;
	dial->gateway = gateway;
	dial->addresses = *addresses;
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
		(void)cell_fail(&dial->why, CELL_UNAVAILABLE, "no address of it is known");
	dial_go_on(dial);
	return dial;
}

void dial_stop(struct dial *dial)
{
	if (!dial)
		return;
	ev_timer_stop(dial->gateway->loop, &dial->timer);
	give_up_trunks(dial);
	free(dial);
}

void dial_won(struct dial *dial, struct trunk *trunk)
{
	for (unsigned i = 0; i < 2; i++)
		if (dial->trunks[i] == trunk)
			dial->trunks[i] = NULL;
	ev_timer_stop(dial->gateway->loop, &dial->timer);
	give_up_trunks(dial);
	dial->done(dial->userdata, trunk, NULL);
	free(dial);
}

void dial_lost(struct dial *dial, struct trunk *trunk, const struct cell_error *why)
{
	unsigned left = 0;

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
