#include "clocks.h"

#include "clocks.cell.h"
#include "peer.h"
#include "skew.h"
#include "trunk.h"

#include <cell/bytes.h>
#include <cell/extend.h>
#include <cell/internal/clock.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/timerfd.h>
#include <unistd.h>

#define ASK_INTERVAL_US (10 * CELL_TIME_SECOND)
/* Watchers do not hear of smaller changes. */
#define STEP_US (CELL_TIME_SECOND / 4)

/* A parcel has its kind, the asker's time since boot, and its sender's wall time. */
enum parcel_kind { PARCEL_QUESTION = 1, PARCEL_ANSWER };
#define PARCEL_BYTES (1 + 8 + 8)

static int64_t boot_us(void)
{
	return (int64_t)clock_us(CLOCK_BOOTTIME);
}

static int64_t own_offset_us(void)
{
	return (int64_t)clock_us(CLOCK_REALTIME) - boot_us();
}

/* ---- comparing ---- */

static bool has_other_members(const struct roster *roster)
{
	for (size_t i = 0; i < roster_count(roster); i++) {
		const struct roster_member *member = roster_at(roster, i);

		if (member != roster_self(roster) && !member->statement.is_removed)
			return true;
	}
	return false;
}

static void time_publish(struct clocks *clocks, bool is_known, int64_t offset_us)
{
	if (is_known == clocks->is_known && llabs(offset_us - clocks->offset_us) < STEP_US)
		return;
	clocks->is_known = is_known;
	clocks->offset_us = offset_us;
	clocks->revision++;
	condition_wake(&clocks->changed);
}

static void fault_report(struct gateway *gateway, const struct cell_error *fault)
{
	if (!fault->code && !gateway->clocks.fault.code)
		return;
	if (!gateway->clocks.fault.code)
		cell_log(CELL_LOG_WARN, "clocks", "clock_differs", "reason=\"%s\"",
			 fault->text);
	gateway->clocks.fault = *fault;
	gateway_tell_health(gateway);
}

/* A member that hears no other does not know the mesh's time. It compares when it hears one.
 */
static void jump_find(struct gateway *gateway, const struct skew_clock *all, size_t n,
		      int64_t median_us)
{
	if (2 * skew_count_agreeing(all, n, median_us) <= n)
		return;
	if (n == 1 && has_other_members(gateway->roster))
		return;
	if (clock_jump_note(&gateway->clocks.jump, median_us))
		gateway_tell_health(gateway);
}

void clocks_review(struct gateway *gateway)
{
	static struct skew_clock all[ROSTER_MAX];
	struct cell_error fault;
	bool has_mute = false;
	int64_t median_us;
	size_t n = 0;

	all[n++] = (struct skew_clock){ .node = gateway->node, .offset_us = own_offset_us() };
	for (struct peer *peer = gateway->peers; peer; peer = peer->next) {
		if (!peer->best)
			peer->clock = (struct clock_reading){ 0 };
		has_mute |= peer->clock.is_mute;
		if (peer->clock.offset_us && n < ROSTER_MAX)
			all[n++] = (struct skew_clock){ .node = peer->name,
							.offset_us = peer->clock.offset_us };
	}
	median_us = skew_judge(all, n, &fault);
	if (n > 1)
		time_publish(&gateway->clocks, true, median_us);
	else
		time_publish(&gateway->clocks,
			     has_mute || !has_other_members(gateway->roster), 0);
	jump_find(gateway, all, n, median_us);
	fault_report(gateway, &fault);
}

/* ---- this machine's clock ---- */

/* The timer ends in the year 2255. It becomes readable when the clock is set. */
static int timer_arm(int fd)
{
	const struct itimerspec never = { .it_value.tv_sec = INT64_C(9000000000) };

	return timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET, &never, NULL);
}

static void on_clock_set(struct ev_loop *, ev_io *watcher, int)
{
	uint64_t count;

	(void)!read(watcher->fd, &count, sizeof count);
	(void)timer_arm(watcher->fd);
	clocks_review(watcher->data);
}

int clocks_start(struct gateway *gateway, struct cell_error *err)
{
	struct clocks *clocks = &gateway->clocks;
	/* It stays open until the process ends. */
	const int fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC | TFD_NONBLOCK);

	if (fd < 0 || timer_arm(fd) < 0)
		return cell_fail(err, -errno, "watching the clock: %s", strerror(errno));
	ev_io_init(&clocks->clock_set, on_clock_set, fd, EV_READ);
	clocks->clock_set.data = gateway;
	ev_io_start(gateway->loop, &clocks->clock_set);
	clock_jump_load(&clocks->jump);
	if (clocks->jump.step_us)
		gateway_tell_health(gateway);
	clocks_review(gateway);
	return 0;
}

/* ---- other nodes ---- */

static bool parcel_send(struct trunk *trunk, enum parcel_kind kind, int64_t asked_us)
{
	uint8_t bytes[PARCEL_BYTES] = { (uint8_t)kind };

	cell_store_u64(bytes + 1, (uint64_t)asked_us);
	cell_store_u64(bytes + 9, clock_us(CLOCK_REALTIME));
	return mux_send_parcel(trunk->mux, CLOCKS_TOPIC, bytes, sizeof bytes);
}

void clocks_ask(struct trunk *trunk)
{
	const int64_t now_us = boot_us();

	if (parcel_send(trunk, PARCEL_QUESTION, now_us))
		trunk->peer->clock.asked_us = now_us;
}

void clocks_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	struct clock_reading *reading = &trunk->peer->clock;
	int64_t asked_us, time_us;
	bool is_first;

	if (len < PARCEL_BYTES)
		return;
	asked_us = (int64_t)cell_load_u64(bytes + 1);
	time_us = (int64_t)cell_load_u64(bytes + 9);
	if (bytes[0] == PARCEL_QUESTION)
		(void)parcel_send(trunk, PARCEL_ANSWER, asked_us);
	if (bytes[0] != PARCEL_ANSWER || asked_us <= 0 || asked_us > reading->asked_us ||
	    time_us < 0 || time_us > CELL_TIME_MAX)
		return;
	is_first = !reading->offset_us;
	reading->offset_us = skew_offset(time_us, asked_us, boot_us(), own_offset_us());
	/* The time must be known before this node wins an election over the new link. */
	if (is_first)
		clocks_review(trunk->gateway);
}

void clocks_tick(struct gateway *gateway)
{
	const int64_t now_us = boot_us();

	for (struct peer *peer = gateway->peers; peer; peer = peer->next) {
		if (!peer->best || now_us - peer->clock.asked_us < ASK_INTERVAL_US)
			continue;
		peer->clock.is_mute = peer->clock.asked_us && !peer->clock.offset_us;
		clocks_ask(peer->best);
	}
	clocks_review(gateway);
}

/* ---- this node's cells ---- */

static int watch(struct cell_call *call, void *self, struct clocks_mesh_time_sink *out)
{
	struct gateway *gateway = self;
	struct clocks *clocks = &gateway->clocks;
	int err = 0;

	clocks_review(gateway);
	cell_idle_begin(call);
	while (!err) {
		const struct clocks_mesh_time time = { .is_known = clocks->is_known,
						       .offset_us = clocks->offset_us };
		const uint64_t revision = clocks->revision;

		err = clocks_mesh_time_send(out, &time);
		if (!err && revision == clocks->revision)
			err = condition_wait(&clocks->changed, call);
	}
	cell_idle_end(call);
	return err;
}

const struct clocks_handlers gateway_clocks_handlers = { .watch = watch };
