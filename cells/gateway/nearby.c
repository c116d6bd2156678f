#include "nearby.h"

#include "discovery/multicast.h"
#include "peer_link.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#define REPORT_EVERY_S 60.0

struct nearby {
	struct gateway *gateway;
	struct multicast *multicast; /* NULL: nobody is heard, and WHY */
	struct cell_error why;
	bool has_changed; /* it is to be opened anew */
	ev_timer say;
	uint64_t said_ns; /* when, and the time it stated */
	uint64_t said_ms;
	ev_timer report; /* runs for a minute after each line about what was ignored */
	uint64_t reported;
};

/* ---- speaking -------------------------------------------------------------------- */

static void say_after(struct nearby *nearby, double after_s)
{
	timer_start_after(nearby->gateway->loop, &nearby->say, after_s);
}

/* From FROM_MS to TO_MS, in seconds: no two nodes shall speak at once forever. */
static double between_s(uint64_t from_ms, uint64_t to_ms)
{
	return (double)(from_ms + randombytes_uniform((uint32_t)(to_ms - from_ms))) / 1000;
}

static void say(struct nearby *nearby)
{
	struct gateway *gateway = nearby->gateway;
	uint8_t bytes[ANNOUNCE_SIZE_MAX];
	uint64_t now_ms = clock_ms(CLOCK_REALTIME);

	/* It must grow, though somebody has set the clock. */
	nearby->said_ms = now_ms > nearby->said_ms ? now_ms : nearby->said_ms + 1;
	nearby->said_ns = clock_ns(CLOCK_MONOTONIC);
	multicast_send(nearby->multicast, bytes,
		       announce_here(gateway->roster, &gateway->identity, nearby->said_ms,
				     bytes));
}

/* Sooner than it would anyway, but not so often that asking is a way to make us shout. */
static void answer(struct nearby *nearby)
{
	double after_s = between_s(0, NEARBY_ANSWER_MS);
	double since_s = (double)(clock_ns(CLOCK_MONOTONIC) - nearby->said_ns) / 1e9;
	double at_most_s = (double)ANNOUNCE_AT_MOST_MS / 1000;

	if (!nearby->gateway->settings.is_discoverable)
		return;
	if (after_s < at_most_s - since_s)
		after_s = at_most_s - since_s;
	if (after_s < ev_timer_remaining(nearby->gateway->loop, &nearby->say))
		say_after(nearby, after_s);
}

/* ---- hearing --------------------------------------------------------------------- */

/* Others are of interest to people only: `cell gateway discover`. */
static void on_node(struct nearby *nearby, const struct announcement *node)
{
	struct gateway *gateway = nearby->gateway;
	const struct roster_member *member = roster_find(gateway->roster, node->key);
	struct roster_addresses addresses;
	struct peer *peer;

	if (!roster_trusts(gateway->roster, node->key))
		return;
	peer = peer_of(gateway, member);
	if (peer && (heard_addresses(gateway->heard, member, &addresses) ||
		     !announce_is_agreed(gateway->roster, node)))
		peer_look_again(peer);
}

uint64_t nearby_ignored(const struct nearby *nearby)
{
	const uint64_t *faults = heard_faults(nearby->gateway->heard);
	uint64_t sum = 0;

	for (size_t i = 0; i < ANNOUNCE_FAULTS; i++)
		sum += faults[i];
	return sum;
}

static void report(struct nearby *nearby)
{
	const uint64_t *faults = heard_faults(nearby->gateway->heard);
	uint64_t ignored = nearby_ignored(nearby);

	if (ignored == nearby->reported)
		return;
	nearby->reported = ignored;
	cell_log(CELL_LOG_WARN, "nearby", "ignored",
		 "forged=%" PRIu64 " old=%" PRIu64 " nonsense=%" PRIu64 " flood=%" PRIu64,
		 faults[ANNOUNCE_FORGED], faults[ANNOUNCE_OLD], faults[ANNOUNCE_NONSENSE],
		 faults[ANNOUNCE_FLOOD]);
	ev_timer_set(&nearby->report, REPORT_EVERY_S, 0.0);
	ev_timer_start(nearby->gateway->loop, &nearby->report);
}

static void on_report(struct ev_loop *, ev_timer *timer, int)
{
	report(timer->data);
}

static void on_datagram(void *userdata, const uint8_t *bytes, size_t len)
{
	struct nearby *nearby = userdata;
	const struct announcement *node;

	switch (heard_take(nearby->gateway->heard, bytes, len, clock_ms(CLOCK_MONOTONIC),
			   clock_ms(CLOCK_REALTIME), &node)) {
	case HEARD_NODE: on_node(nearby, node); break;
	case HEARD_QUESTION: answer(nearby); break;
	case HEARD_FAULT:
		if (!ev_is_active(&nearby->report))
			report(nearby);
	}
}

/* ---- when ------------------------------------------------------------------------ */

static void ask(struct nearby *nearby)
{
	uint8_t bytes[ANNOUNCE_SIZE_MAX];

	multicast_send(nearby->multicast, bytes, announce_ask(bytes));
}

static void open_anew(struct nearby *nearby)
{
	struct gateway *gateway = nearby->gateway;

	multicast_close(nearby->multicast);
	nearby->multicast = NULL;
	if (multicast_open(&nearby->multicast, gateway->loop, gateway->settings.listen,
			   on_datagram, nearby, &nearby->why) < 0)
		cell_log(gateway->settings.is_discoverable ? CELL_LOG_WARN : CELL_LOG_DEBUG,
			 "nearby", "deaf", "reason=\"%s\"", nearby->why.text);
	nearby->has_changed = false;
	/* Who is discoverable wants to know at once, too. */
	if (gateway->settings.is_discoverable && nearby->multicast)
		ask(nearby);
}

int nearby_ask(struct nearby *nearby, struct cell_error *err)
{
	/* Who asks as soon as we are there shall not have to ask again. */
	if (nearby->has_changed)
		open_anew(nearby);
	if (!nearby->multicast)
		return cell_fail(err, CELL_UNAVAILABLE, "cannot hear other nodes: %s",
				 nearby->why.text);
	ask(nearby);
	return 0;
}

static void on_say(struct ev_loop *, ev_timer *timer, int)
{
	struct nearby *nearby = timer->data;

	if (nearby->has_changed)
		open_anew(nearby);
	if (!nearby->gateway->settings.is_discoverable || !nearby->multicast)
		return;
	say(nearby);
	say_after(nearby, between_s(ANNOUNCE_EVERY_MS * 3 / 4, ANNOUNCE_EVERY_MS * 5 / 4));
}

void nearby_changed(struct nearby *nearby)
{
	nearby->has_changed = true;
	say_after(nearby, 0.0);
}

struct nearby *nearby_new(struct gateway *gateway)
{
	struct nearby *nearby = calloc(1, sizeof *nearby);

	if (!nearby)
		return NULL;
	nearby->gateway = gateway;
	gateway->heard = heard_new(gateway->roster);
	if (!gateway->heard) {
		free(nearby);
		return NULL;
	}
	ev_init(&nearby->say, on_say);
	ev_init(&nearby->report, on_report);
	nearby->say.data = nearby->report.data = nearby;
	return nearby;
}

void nearby_free(struct nearby *nearby)
{
	if (!nearby)
		return;
	ev_timer_stop(nearby->gateway->loop, &nearby->say);
	ev_timer_stop(nearby->gateway->loop, &nearby->report);
	multicast_close(nearby->multicast);
	heard_free(nearby->gateway->heard);
	free(nearby);
}
