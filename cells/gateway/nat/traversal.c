#include "traversal.h"

#include "nat.h"
#include "punch.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <stdlib.h>
#include <string.h>

/* By one rendezvous. */
struct attempt {
	struct punch punch;
	struct bridge bridge; /* it holds a reference to its socket */
	bool owns_socket;
};

struct traversal {
	struct gateway *gateway;
	struct list link; /* in the traversals of gateway->nat */
	struct attempt attempts[ROSTER_ADDRESSES_MAX];
	size_t n_attempts;
	struct cell_error why; /* of a rendezvous that has no attempt */
	bool may_relay;
	ev_timer timer;
	traversal_done_fn *done;
	void *userdata;
};

void traversal_stop(struct traversal *traversal)
{
	if (!traversal)
		return;
	for (size_t i = 0; i < traversal->n_attempts; i++) {
		struct attempt *attempt = &traversal->attempts[i];

		if (attempt->owns_socket)
			quic_port_watch(attempt->bridge.port, NULL, NULL);
		quic_port_unref(attempt->bridge.port);
	}
	ev_timer_stop(traversal->gateway->loop, &traversal->timer);
	list_unlink(&traversal->link);
	free(traversal);
}

/* ---- the outcome ------------------------------------------------------------------- */

static struct attempt *attempt_in(struct traversal *traversal, enum punch_state state)
{
	for (size_t i = 0; i < traversal->n_attempts; i++)
		if (traversal->attempts[i].punch.state == state)
			return &traversal->attempts[i];
	return NULL;
}

static void succeed(struct traversal *traversal, const struct attempt *attempt,
		    enum link_path path)
{
	char address[ADDRESS_TEXT_SIZE], from[ADDRESS_TEXT_SIZE];
	const struct link_route route = {
		.transport = LINK_QUIC,
		.address = address,
		.from = from,
		.port = attempt->bridge.port,
		.path = path,
		.circuit = path == LINK_RELAYED ? attempt->punch.id : 0,
	};

	endpoint_print(address, &attempt->punch.pair.remote);
	endpoint_print(from, &attempt->punch.pair.local);
	traversal->done(traversal->userdata, &route, NULL);
	traversal_stop(traversal);
}

static void why_tell(struct cell_error *why, const struct punch *punch)
{
	const char *text = punch->state == PUNCH_REFUSED
				   ? datagram_refusal_text(punch->refusal)
				   : "does not answer";
	char rendezvous[ADDRESS_TEXT_SIZE], observed[ADDRESS_TEXT_SIZE];

	endpoint_print(rendezvous, &punch->rendezvous);
	endpoint_print(observed, &punch->observed);
	if (punch->observed.port)
		(void)cell_fail(why, CELL_UNAVAILABLE,
				"hole punching to %s failed, and rendezvous %s %s", observed,
				rendezvous, text);
	else
		(void)cell_fail(why, CELL_UNAVAILABLE, "rendezvous %s %s", rendezvous, text);
}

/* An attempt that has learned where the node is tells the most. */
static void fail(struct traversal *traversal)
{
	for (size_t i = 0; i < traversal->n_attempts; i++)
		if (i == 0 || traversal->attempts[i].punch.observed.port)
			why_tell(&traversal->why, &traversal->attempts[i].punch);
	traversal->done(traversal->userdata, NULL, &traversal->why);
	traversal_stop(traversal);
}

/* True if it has found a route, and is gone. */
static bool route_report(struct traversal *traversal)
{
	static const struct {
		enum punch_state state;
		enum link_path path;
	} best_first[] = {
		{ PUNCH_LOCAL, LINK_DIRECT },
		{ PUNCH_OPEN, LINK_PUNCHED },
		{ PUNCH_RELAYED, LINK_RELAYED },
	};

	for (size_t i = 0; i < sizeof best_first / sizeof *best_first; i++) {
		const struct attempt *attempt = attempt_in(traversal, best_first[i].state);

		if (attempt) {
			succeed(traversal, attempt, best_first[i].path);
			return true;
		}
	}
	return false;
}

/* ---- steps ------------------------------------------------------------------------- */

/* UINT64_MAX if no attempt is busy. */
static uint64_t due_of(const struct traversal *traversal)
{
	uint64_t due_ns = UINT64_MAX;

	for (size_t i = 0; i < traversal->n_attempts; i++) {
		const struct punch *punch = &traversal->attempts[i].punch;

		if (punch_is_busy(punch) && punch->due_ns < due_ns)
			due_ns = punch->due_ns;
	}
	return due_ns;
}

/* Relays are asked one at a time, and only when no attempt may still find a hole. */
static void on_timer(struct ev_loop *loop, ev_timer *timer, int)
{
	struct traversal *traversal = timer->data;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	struct attempt *no_hole;

	if (route_report(traversal))
		return;
	for (size_t i = 0; i < traversal->n_attempts; i++)
		punch_tick(&traversal->attempts[i].punch, now_ns);
	if (due_of(traversal) == UINT64_MAX) {
		no_hole = attempt_in(traversal, PUNCH_NO_HOLE);
		if (!no_hole) {
			fail(traversal);
			return;
		}
		if (traversal->may_relay)
			punch_relay(&no_hole->punch, now_ns);
	}
	timer_start_at(loop, timer, due_of(traversal));
}

/* From the loop, so that no link is made while its socket is being read. */
static void step_soon(struct traversal *traversal)
{
	timer_start_at(traversal->gateway->loop, &traversal->timer, 0);
}

void traversal_allow_relay(struct traversal *traversal)
{
	traversal->may_relay = true;
	step_soon(traversal);
}

static bool traversal_take(struct traversal *traversal, const struct endpoint_pair *pair,
			   const struct datagram *datagram)
{
	for (size_t i = 0; i < traversal->n_attempts; i++) {
		if (punch_take(&traversal->attempts[i].punch, pair, datagram)) {
			step_soon(traversal);
			return true;
		}
	}
	return false;
}

bool traversals_take(struct list *traversals, const struct endpoint_pair *pair,
		     const struct datagram *datagram)
{
	struct traversal *traversal;

	list_walk(traversal, traversals, struct traversal, link) {
		if (traversal_take(traversal, pair, datagram))
			return true;
	}
	return false;
}

/* ---- the start --------------------------------------------------------------------- */

static bool on_datagram(void *userdata, const struct quic_path *path,
			const struct datagram *datagram)
{
	const struct endpoint_pair pair = bridge_pair(path);

	return traversal_take(userdata, &pair, datagram);
}

static const struct quic_port_events port_events = { .on_datagram = on_datagram };

/* A node that listens on loopback only can still call: from a socket for this one link. */
static int socket_choose(struct traversal *traversal, struct attempt *attempt,
			 const union address *to)
{
	const struct gateway *gateway = traversal->gateway;
	struct quic_port *port = gateway->nat ? gateway->nat->bridge.port : NULL;
	int r;

	attempt->owns_socket = !port || !quic_port_can_send(port, to);
	if (attempt->owns_socket) {
		r = quic_port_open(&port, gateway->loop, to->any.sa_family,
				   &gateway->identity, &traversal->why);
		if (r < 0)
			return r;
		quic_port_watch(port, &port_events, traversal);
	} else {
		(void)quic_port_ref(port);
	}
	bridge_init(&attempt->bridge, port, gateway->from);
	return 0;
}

static void attempt_add(struct traversal *traversal, const char *rendezvous,
			const uint8_t key[IDENTITY_KEY_SIZE])
{
	struct attempt *attempt = &traversal->attempts[traversal->n_attempts];
	union address to;

	if (address_parse(&to, rendezvous, &traversal->why) < 0 ||
	    socket_choose(traversal, attempt, &to) < 0)
		return;
	attempt->punch = (struct punch){
		.identity = &traversal->gateway->identity,
		.sender = bridge_sender(&attempt->bridge),
		.rendezvous = endpoint_of_address(&to),
		.id = bridge_new_id(),
	};
	memcpy(attempt->punch.key, key, IDENTITY_KEY_SIZE);
	traversal->n_attempts++;
}

struct traversal *traversal_start(struct gateway *gateway,
				  const struct roster_addresses *rendezvous,
				  const uint8_t key[IDENTITY_KEY_SIZE], double delay_s,
				  traversal_done_fn *done, void *userdata)
{
	struct traversal *traversal = calloc(1, sizeof *traversal);

	if (!traversal)
		return NULL;
	traversal->gateway = gateway;
	traversal->done = done;
	traversal->userdata = userdata;
	for (size_t i = 0; i < rendezvous->n; i++)
		attempt_add(traversal, rendezvous->at[i], key);
	if (gateway->nat)
		list_append(&gateway->nat->traversals, &traversal->link);
	ev_init(&traversal->timer, on_timer);
	traversal->timer.data = traversal;
	timer_start_at(gateway->loop, &traversal->timer,
		       clock_ns(CLOCK_MONOTONIC) + (uint64_t)(delay_s * 1e9));
	return traversal;
}
