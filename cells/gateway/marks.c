#include "marks.h"

#include "peer.h"
#include "trunk.h"

#include <cell/bytes.h>
#include <cell/internal/clock.h>
#include <sodium.h>

/* After a crash, a copy that is younger than two rounds may pass. */
#define ROUND_MS 10000
/* Higher marks would leave no room to count. */
#define MARK_MAX (UINT64_C(1) << 62)

/* A parcel has its kind and a mark: the receiver's, or the sender's own. */
enum parcel_kind { PARCEL_SEEN = 1, PARCEL_OWN };
#define PARCEL_BYTES (1 + 8)

static void parcel_send(struct trunk *trunk, enum parcel_kind kind, uint64_t mark)
{
	uint8_t bytes[PARCEL_BYTES] = { (uint8_t)kind };

	cell_store_u64(bytes + 1, mark);
	(void)mux_send_parcel(trunk->mux, MARKS_TOPIC, bytes, sizeof bytes);
}

void marks_ask(struct trunk *trunk)
{
	const struct gateway *gateway = trunk->gateway;

	if (gateway->marks.is_on && !trunk->marks.has_told)
		parcel_send(trunk, PARCEL_SEEN, history_seen(&gateway->history, trunk->key));
}

/* ---- rounds ---- */

/* The time keeps a run above those of a lost state, which no linked member may know. */
static void run_begin(struct gateway *gateway)
{
	uint64_t floor = clock_us(CLOCK_REALTIME);

	if (gateway->marks.floor > floor)
		floor = gateway->marks.floor;
	history_begin_run(&gateway->history, floor, randombytes_uniform(HISTORY_GAP));
	gateway->marks.has_run = true;
}

static bool has_checked_link(const struct gateway *gateway)
{
	for (const struct trunk *at = gateway->trunks; at; at = at->next)
		if (at->marks.is_checked)
			return true;
	return false;
}

/* 0 if there is none to tell. Starts without a link thus push no run out of the history. */
static uint64_t mark_make(struct gateway *gateway)
{
	struct history *history = &gateway->history;

	if (!has_checked_link(gateway))
		return 0;
	if (!gateway->marks.has_run)
		run_begin(gateway);
	return ++history->runs[history->n_runs - 1].last;
}

static void mark_tell(struct gateway *gateway, uint64_t mark)
{
	if (!mark)
		return;
	for (struct trunk *at = gateway->trunks; at; at = at->next)
		if (at->marks.is_checked)
			parcel_send(at, PARCEL_OWN, mark);
}

int marks_renew(struct gateway *gateway, struct cell_call *call)
{
	const uint64_t lost_mark = gateway->history.lost_mark;
	const uint64_t mark = mark_make(gateway);
	const int r = store_write_history(gateway->store, call, &gateway->history,
					  cell_error_slot(call));

	if (r < 0 || cell_call_is_cancelled(call))
		return r;
	/* A new mark replaces the members' proof, so the alarm must be on the disk first. */
	if (gateway->marks.is_on && lost_mark == gateway->history.lost_mark)
		mark_tell(gateway, mark);
	return 0;
}

static void round_task(struct cell_call *call, void *userdata)
{
	struct gateway *gateway = userdata;
	int r;

	if (cell_call_is_cancelled(call))
		return;
	r = marks_renew(gateway, call);
	if (cell_call_is_cancelled(call))
		return;
	gateway->marks.has_task = false;
	if (r < 0)
		cell_log(CELL_LOG_WARN, "marks", "not_stored", "reason=\"%s\"",
			 cell_error(call)->text);
}

void marks_tick(struct gateway *gateway)
{
	struct marks *marks = &gateway->marks;
	const uint64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	if (!marks->is_on || marks->has_task || now_ms < marks->due_ms)
		return;
	marks->due_ms = now_ms + ROUND_MS;
	for (struct trunk *at = gateway->trunks; at; at = at->next)
		if (at->peer)
			marks_ask(at);
	if (!has_checked_link(gateway) && !marks->has_news)
		return;
	marks->has_news = false;
	marks->has_task = true;
	if (cell_spawn_task(gateway->call, round_task, gateway) < 0)
		marks->has_task = false;
}

void marks_stop(struct gateway *gateway)
{
	uint64_t mark;

	if (!gateway->marks.is_on)
		return;
	gateway->marks.is_on = false;
	mark = mark_make(gateway);
	if (!mark && !gateway->marks.has_news)
		return;
	if (store_write_history_now(gateway->store, &gateway->history) == 0)
		mark_tell(gateway, mark);
}

void marks_accept(struct gateway *gateway)
{
	struct history *history = &gateway->history;

	if (history->lost_mark > gateway->marks.floor)
		gateway->marks.floor = history->lost_mark;
	run_begin(gateway);
	/* A member that is down still has a mark of the lost state. It must pass. */
	history->runs[0] = history->runs[history->n_runs - 1];
	history->n_runs = 1;
	history->lost_mark = 0;
	gateway->marks.due_ms = 0;
}

/* ---- what members say ---- */

static void round_hasten(struct marks *marks)
{
	marks->has_news = true;
	marks->due_ms = 0;
}

static void seen_take(struct trunk *trunk, uint64_t mark)
{
	struct gateway *gateway = trunk->gateway;
	struct history *history = &gateway->history;

	if (trunk->marks.is_checked)
		return;
	trunk->marks.is_checked = true;
	/* During a join, the other end may have dropped our first parcel. */
	marks_ask(trunk);
	round_hasten(&gateway->marks);
	if (mark > gateway->marks.floor)
		gateway->marks.floor = mark;
	if (!history_lacks(history, mark) || mark <= history->lost_mark)
		return;
	history->lost_mark = mark;
	cell_log(CELL_LOG_ERR, "marks", "older_state", "seen_by=%s", trunk->peer->name);
	marks_tick(gateway);
}

static void own_take(struct trunk *trunk, uint64_t mark)
{
	struct gateway *gateway = trunk->gateway;

	history_see(&gateway->history, gateway->roster, trunk->key, mark);
	gateway->marks.has_news = true;
	if (!trunk->marks.has_told)
		round_hasten(&gateway->marks);
	trunk->marks.has_told = true;
}

void marks_take(struct trunk *trunk, const uint8_t *bytes, size_t len)
{
	uint64_t mark;

	if (len < PARCEL_BYTES)
		return;
	mark = cell_load_u64(bytes + 1);
	if (mark > MARK_MAX)
		return;
	if (bytes[0] == PARCEL_SEEN)
		seen_take(trunk, mark);
	else if (bytes[0] == PARCEL_OWN)
		own_take(trunk, mark);
}
