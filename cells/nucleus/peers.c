/*
 * All that is said and heard happens in tasks: one attends to the gateway, one to vivaldi,
 * and one is started when something is due. Each ends by settling: what is to be sent goes
 * out, and the timer is set to what is due next.
 */
#include "peers.h"

#include "directory/exchange.h"
#include "gossip/gossip.h"
#include "local.h"
#include "outbox.h"

#include "gateway.cell.h"
#include "vivaldi.cell.h"

#include <cell/internal/clock.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/random.h>
#include <cell/internal/timer.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

/* Changes of so long go out together. */
#define RUMOUR_DELAY_MS 20
/* Who misses something asks for it so much later, for each node that may do the same. */
#define REPAIR_DELAY_MS     20
#define REPAIR_DELAY_MAX_MS 2000
/* And again, as parcels get lost, most of all those to a node that was gone. */
#define REPAIR_AGAIN_MS 1000
/* Once one is back, all compare so much more often for a while. */
#define UNREST_TIMES 5
/* A gateway or vivaldi that ends its stream and still runs is asked again. */
#define FOLLOW_AGAIN_MS 200
/* How busy instances are goes round so often. */
#define REFRESH_MS CELL_LEASE_MS

/* A stream of another cell of this node, listened to as long as the one it NEEDS runs. */
struct follow {
	struct nucleus *nucleus;
	const char *cell, *needs;
	int (*listen)(struct cell_call *call, struct nucleus *nucleus);
	bool is_followed;
};

struct peers {
	struct gossip *gossip;
	struct outbox outbox;
	struct follow gateway, vivaldi;
	uint64_t random;
	bool is_linked;   /* the gateway takes parcels */
	bool is_measured; /* vivaldi tells round trips, better than ours */
	bool is_sending;
	bool is_ticking; /* a task does what is due */

	ev_timer timer;
	uint64_t rumour_due_ms, repair_due_ms, compare_due_ms; /* UINT64_MAX: nothing to do */
	uint64_t unrest_until_ms;
	uint64_t seen_version; /* of the directory, when the last rumour was planned */
};

/* ---- sending --------------------------------------------------------------- */

static void send(void *userdata, const char *node, const uint8_t *bytes, size_t len)
{
	const struct nucleus *nucleus = userdata;

	if (nucleus->peers->is_linked)
		outbox_add(&nucleus->peers->outbox, node, bytes, len);
}

/* Giving may wait, and more come meanwhile. */
static void send_waiting(struct nucleus *nucleus, struct cell_call *call)
{
	struct peers *peers = nucleus->peers;
	struct outbox_parcel *parcel;

	if (peers->is_sending)
		return;
	peers->is_sending = true;
	while ((parcel = outbox_take(&peers->outbox))) {
		struct cell_arena_mark mark = cell_mark(call);
		const struct gateway_parcel out = { .node = parcel->node,
						    .n_data = parcel->len,
						    .data = parcel->bytes };

		/* A gateway that is not there loses them, as the network would. */
		(void)gateway_send_post(call, &out);
		cell_rewind(call, mark);
		free(parcel);
	}
	peers->is_sending = false;
}

/* ---- what is due ----------------------------------------------------------- */

static uint64_t earliest(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static void timer_arm(struct nucleus *nucleus)
{
	struct peers *peers = nucleus->peers;
	uint64_t due = gossip_due(peers->gossip);

	due = earliest(due, earliest(peers->rumour_due_ms, peers->repair_due_ms));
	due = earliest(due, earliest(peers->compare_due_ms, nucleus->forget_due_ms));
	due = earliest(due, nucleus->lease_due_ms);
	timer_start_at_ms(cell_loop_ev(nucleus->call), &peers->timer,
			  peers->is_ticking ? UINT64_MAX : due);
}

static void settle(struct nucleus *nucleus, struct cell_call *call)
{
	nucleus->forget_due_ms = directory_tick(nucleus->directory, clock_ms(CLOCK_MONOTONIC),
						gossip_is_preserving(nucleus->peers->gossip));
	nucleus_changed(nucleus);
	send_waiting(nucleus, call);
	timer_arm(nucleus);
}

static void tell_rumour(struct nucleus *nucleus)
{
	const struct exchange_out out = { send, nucleus };
	uint8_t rumour[GOSSIP_RUMOUR_MAX];
	size_t len = exchange_rumour(nucleus->directory, clock_ms(CLOCK_MONOTONIC), rumour,
				     sizeof rumour);

	if (!len)
		return;
	exchange_tell(nucleus->directory, rumour, len, &out);
	(void)gossip_rumour(nucleus->peers->gossip, exchange_key(nucleus->directory), rumour,
			    len);
}

/* A quarter sooner or later, so that nodes that began together do not stay so. */
static uint64_t next_compare(struct peers *peers, uint64_t now)
{
	uint64_t interval =
		EXCHANGE_INTERVAL_MS / (now < peers->unrest_until_ms ? UNREST_TIMES : 1);

	return now + interval * 3 / 4 + random_below(&peers->random, interval / 2);
}

static void do_due(struct nucleus *nucleus, struct cell_call *call, uint64_t now)
{
	const struct exchange_out out = { send, nucleus };
	struct peers *peers = nucleus->peers;
	const struct gossip_member *member;

	gossip_tick(peers->gossip, now);
	if (nucleus->lease_due_ms <= now)
		local_tick(nucleus, now);
	if (peers->rumour_due_ms <= now) {
		peers->rumour_due_ms = UINT64_MAX;
		tell_rumour(nucleus);
	}
	if (peers->repair_due_ms <= now) {
		peers->repair_due_ms = exchange_repair(nucleus->directory, &out)
					       ? now + REPAIR_AGAIN_MS
					       : UINT64_MAX;
	}
	if (peers->compare_due_ms <= now) {
		peers->compare_due_ms = next_compare(peers, now);
		member = gossip_pick(peers->gossip);
		if (member)
			exchange_compare(nucleus->directory, member->name, &out);
		(void)local_refill(nucleus, call, REFRESH_MS);
	}
}

static void tick_task(struct cell_call *call, void *userdata)
{
	struct nucleus *nucleus = userdata;

	if (!cell_call_is_cancelled(call))
		do_due(nucleus, call, clock_ms(CLOCK_MONOTONIC));
	nucleus->peers->is_ticking = false;
	if (!cell_call_is_cancelled(call))
		settle(nucleus, call);
}

static void on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	struct nucleus *nucleus = timer->data;

	(void)loop;
	(void)events;
	nucleus->peers->is_ticking = cell_spawn_task(nucleus->call, tick_task, nucleus) == 0;
}

void peers_wake(struct nucleus *nucleus)
{
	if (nucleus->peers)
		timer_arm(nucleus);
}

void peers_changed(struct nucleus *nucleus)
{
	struct peers *peers = nucleus->peers;
	uint64_t version;

	if (!peers)
		return;
	version = directory_version(nucleus->directory);
	if (version == peers->seen_version)
		return;
	peers->seen_version = version;
	if (peers->rumour_due_ms == UINT64_MAX)
		peers->rumour_due_ms = clock_ms(CLOCK_MONOTONIC) + RUMOUR_DELAY_MS;
	timer_arm(nucleus);
}

/* ---- gossip ---------------------------------------------------------------- */

/*
 * It may know other things than we, and have missed ours. When half of a large mesh comes
 * back not everybody asks everybody: a few do, and the rest hears it from them.
 */
static void compare_with(struct nucleus *nucleus, const char *node)
{
	const struct exchange_out out = { send, nucleus };
	struct peers *peers = nucleus->peers;
	uint64_t now = clock_ms(CLOCK_MONOTONIC);

	if (random_below(&peers->random, directory_count_nodes(nucleus->directory)) <
	    EXCHANGE_TELL_MAX)
		exchange_compare(nucleus->directory, node, &out);
	peers->repair_due_ms = earliest(peers->repair_due_ms, now + REPAIR_AGAIN_MS);
	peers->unrest_until_ms = now + EXCHANGE_INTERVAL_MS;
	peers->compare_due_ms = earliest(peers->compare_due_ms, next_compare(peers, now));
}

static void on_member(void *userdata, const struct gossip_member *member, bool is_new)
{
	struct nucleus *nucleus = userdata;
	bool is_own = strcmp(member->name, nucleus->node) == 0;

	(void)directory_node_state(nucleus->directory, member->name,
				   (enum nucleus_node_state)member->state,
				   clock_ms(CLOCK_MONOTONIC));
	if (!is_own)
		cell_log(CELL_LOG_INFO, "peers", "node_state", "node=%s state=%d new=%d",
			 member->name, (int)member->state, is_new);
	watchers_wake(&nucleus->watchers);
	if (!is_own && member->state == GOSSIP_ALIVE)
		compare_with(nucleus, member->name);
}

static uint64_t on_rumour(void *userdata, const char *from, const uint8_t *bytes, size_t size)
{
	struct nucleus *nucleus = userdata;
	struct peers *peers = nucleus->peers;
	uint64_t delay = REPAIR_DELAY_MS * directory_count_nodes(nucleus->directory);
	bool is_behind;
	uint64_t key = exchange_hear(nucleus->directory, bytes, size, &is_behind);

	(void)from;
	if (is_behind && peers->repair_due_ms == UINT64_MAX)
		peers->repair_due_ms =
			clock_ms(CLOCK_MONOTONIC) +
			random_below(&peers->random, earliest(delay, REPAIR_DELAY_MAX_MS));
	return key;
}

static void on_preserving(void *userdata, bool is_preserving)
{
	(void)userdata;
	cell_log(CELL_LOG_WARN, "peers", is_preserving ? "preserving" : "preserving_ended",
		 is_preserving
			 ? "reason=\"most nodes vanished together: nothing is forgotten\""
			 : NULL);
}

static const struct gossip_ops gossip_ops = { .send = send,
					      .on_member = on_member,
					      .on_rumour = on_rumour,
					      .on_preserving = on_preserving };

bool peers_are_preserving(const struct nucleus *nucleus)
{
	return nucleus->peers && gossip_is_preserving(nucleus->peers->gossip);
}

/* ---- the gateway ----------------------------------------------------------- */

static void take_message(struct nucleus *nucleus, const struct gateway_notice *notice)
{
	const struct exchange_out out = { send, nucleus };
	struct cell_error err = { 0 };
	int r;

	if (notice->n_data && notice->data[0] == GOSSIP_MARK)
		r = gossip_receive(nucleus->peers->gossip, notice->node, notice->data,
				   notice->n_data, clock_ms(CLOCK_MONOTONIC));
	else
		r = exchange_take(nucleus->directory, notice->node, notice->data,
				  notice->n_data, &out, &err);
	if (r)
		cell_log(CELL_LOG_WARN, "peers", "bad_parcel", "node=%s bytes=%zu status=%s",
			 notice->node, notice->n_data, cell_status_name(r));
}

static void member_add(struct nucleus *nucleus, const char *node)
{
	struct cell_error err = { 0 };
	char quoted[CELL_ERROR_TEXT_MAX * 2];
	uint64_t now = clock_ms(CLOCK_MONOTONIC);

	if (strcmp(node, nucleus->node) == 0 || gossip_find(nucleus->peers->gossip, node))
		return;
	if (directory_node_state(nucleus->directory, node, NUCLEUS_NODE_STATE_SUSPECTED,
				 now) ||
	    gossip_add(nucleus->peers->gossip, node, now, &err))
		cell_log(CELL_LOG_ERR, "peers", "member_refused", "node=%s reason=\"%s\"",
			 node, cell_log_quote(quoted, sizeof quoted, err.text));
	if (nucleus->peers->compare_due_ms == UINT64_MAX)
		nucleus->peers->compare_due_ms = next_compare(nucleus->peers, now);
}

static void take_notice(struct nucleus *nucleus, const struct gateway_notice *notice)
{
	struct peers *peers = nucleus->peers;
	uint64_t now = clock_ms(CLOCK_MONOTONIC);

	switch (notice->kind) {
	case GATEWAY_NOTICE_KIND_MESSAGE: take_message(nucleus, notice); break;
	case GATEWAY_NOTICE_KIND_MEMBER: member_add(nucleus, notice->node); break;
	case GATEWAY_NOTICE_KIND_REMOVED:
		gossip_remove(peers->gossip, notice->node, now);
		directory_node_drop(nucleus->directory, notice->node);
		break;
	case GATEWAY_NOTICE_KIND_UP:
		gossip_reachable(peers->gossip, notice->node, true, now);
		directory_node_linked(nucleus->directory, notice->node, true);
		compare_with(nucleus, notice->node);
		break;
	case GATEWAY_NOTICE_KIND_DOWN:
		gossip_reachable(peers->gossip, notice->node, false, now);
		directory_node_linked(nucleus->directory, notice->node, false);
		break;
	case GATEWAY_NOTICE_KIND_ROUND_TRIP:
		if (!peers->is_measured)
			directory_node_measured(nucleus->directory, notice->node,
						notice->rtt_us);
		break;
	case GATEWAY_NOTICE_KIND_SERVERS: nucleus->events->on_servers(nucleus); break;
	case GATEWAY_NOTICE_KIND_TOLD:
		directory_partial(nucleus->directory, false);
		watchers_wake(&nucleus->watchers);
		break;
	}
}

static int listen_gateway(struct cell_call *call, struct nucleus *nucleus)
{
	struct gateway_attend_cursor notices = gateway_attend(call);
	const struct gateway_notice *notice;

	nucleus->peers->is_linked = true;
	while ((notice = gateway_attend_next(&notices))) {
		take_notice(nucleus, notice);
		settle(nucleus, call);
	}
	nucleus->peers->is_linked = false;
	return gateway_attend_end(&notices);
}

/* ---- vivaldi --------------------------------------------------------------- */

/* This node's: another one's knows other distances. The call starts it. */
static int listen_vivaldi(struct cell_call *call, struct nucleus *nucleus)
{
	const char *name = cell_arena_printf(cell_arena(call), "vivaldi@%s", nucleus->node);
	struct vivaldi_watch_cursor estimates =
		vivaldi_watch(cell_to(call, name ? name : "vivaldi", 0));
	const struct vivaldi_estimate *estimate;

	while ((estimate = vivaldi_watch_next(&estimates))) {
		if (!estimate->rtt_us)
			continue;
		nucleus->peers->is_measured = true;
		directory_node_rtt(nucleus->directory, estimate->node, estimate->rtt_us);
	}
	nucleus->peers->is_measured = false;
	return vivaldi_watch_end(&estimates);
}

/* ---- both ------------------------------------------------------------------ */

static void follow_task(struct cell_call *call, void *userdata)
{
	struct follow *follow = userdata;

	cell_idle_begin(call);
	while (!cell_call_is_cancelled(call) && local_ready(follow->nucleus, follow->needs)) {
		struct cell_arena_mark mark = cell_mark(call);
		int err = follow->listen(call, follow->nucleus);

		cell_log(CELL_LOG_INFO, "peers", "stream_ended", "cell=%s status=%s",
			 follow->cell, cell_status_name(err));
		cell_rewind(call, mark);
		if (err == CELL_NOT_FOUND || cell_sleep_ms(call, FOLLOW_AGAIN_MS))
			break;
	}
	follow->is_followed = false;
	cell_idle_end(call);
}

static void follow_ready(struct follow *follow, const char *cell)
{
	if (!follow->is_followed &&
	    (strcmp(cell, follow->needs) == 0 || strcmp(cell, follow->cell) == 0))
		follow->is_followed =
			cell_spawn_task(follow->nucleus->call, follow_task, follow) == 0;
}

void peers_ready(struct nucleus *nucleus, const char *cell)
{
	if (!nucleus->peers)
		return;
	follow_ready(&nucleus->peers->gateway, cell);
	follow_ready(&nucleus->peers->vivaldi, cell);
}

int peers_start(struct nucleus *nucleus, struct cell_call *call)
{
	struct peers *peers = calloc(1, sizeof *peers);
	struct gossip_config config = { .name = nucleus->node,
					.started_ms = nucleus->incarnation,
					.ops = &gossip_ops,
					.userdata = nucleus };
	int err;

	if (!peers)
		return no_memory(cell_error_slot(call), "other nodes");
	nucleus->peers = peers;
	*peers = (struct peers){
		.gateway = { nucleus, "gateway", "gateway", listen_gateway, false },
		.vivaldi = { nucleus, "vivaldi", "gateway", listen_vivaldi, false },
		.rumour_due_ms = UINT64_MAX,
		.repair_due_ms = UINT64_MAX,
		.compare_due_ms = UINT64_MAX,
	};
	if (getrandom(&peers->random, sizeof peers->random, 0) != sizeof peers->random)
		return cell_refuse(call, -errno, "getrandom: %s", strerror(errno));
	config.seed = random_next(&peers->random);
	err = gossip_new(&peers->gossip, &config, clock_ms(CLOCK_MONOTONIC),
			 cell_error_slot(call));
	ev_timer_init(&peers->timer, on_timer, 0., 0.);
	peers->timer.data = nucleus;
	return err;
}

void peers_leave(struct nucleus *nucleus)
{
	if (!nucleus->peers || !nucleus->peers->gossip)
		return;
	ev_timer_stop(cell_loop_ev(nucleus->call), &nucleus->peers->timer);
	gossip_leave(nucleus->peers->gossip, clock_ms(CLOCK_MONOTONIC));
	send_waiting(nucleus, nucleus->call);
}

void peers_free(struct nucleus *nucleus)
{
	if (!nucleus->peers)
		return;
	gossip_free(nucleus->peers->gossip);
	outbox_deinit(&nucleus->peers->outbox);
	free(nucleus->peers);
	nucleus->peers = NULL;
}
