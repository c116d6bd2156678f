/*
 * Two ends of a link at random: sessions that open, stream both ways, are refused or cut off;
 * readers that are quick, slow, or do not read at all; a link of any speed, whose lanes do not
 * wait for each other and cut bytes anywhere.
 *
 * Every byte arrives once and in order; nobody holds more than the windows allow; who does not
 * read stops only its own session; and whoever reads gets everything.
 *
 *	SIM_SEEDS=N    how many runs (default 25)
 *	SIM_SEED=N     only this one
 *	SIM_FLOWS=N    sessions of each (default 40)
 *
 * A run that fails prints its seed, step and the claim that did not hold.
 */
#include "gateway/mux/mux.h"
#include "sim.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#define MS      UINT64_C(1000000)
#define SECOND  (1000 * MS)
#define FLOWS_MAX 4000
#define PARCEL_MAX 3000

struct wire {
	uint8_t *waiting; /* handed over, not sent yet */
	size_t n_waiting, size;
	uint64_t last_due;
};

struct side {
	struct mux *mux;
	struct wire wires[MUX_LANES]; /* to the other side */
	size_t queued;
	size_t untaken, untaken_most;
	unsigned greetings, round_trips;
	uint64_t parcels_seen;
};

enum reader { QUICK, SLOW, STALLED };

struct end {
	struct side *side;
	struct mux_session *session; /* NULL = not yet, or closed */
	size_t total, sent, got, untaken;
	enum reader reader;
	bool is_over;
};

struct flow {
	struct end ends[2]; /* [0] opened it */
	bool is_refused, is_cut;
	bool was_accepted;
};

static struct side sides[2];
static struct flow flows[FLOWS_MAX];
static size_t n_flows, n_opened;
static uint64_t delay, per_step, queue_max;

/* ---- what is sent: each byte says where it belongs ------------------------------------ */

static uint8_t byte_at(size_t flow, unsigned from, size_t offset)
{
	return (uint8_t)(offset * (2 * flow + 1) ^ offset >> 8 ^ from * 85);
}

static struct flow *flow_of(const struct end *end)
{
	return &flows[((size_t)((const char *)end - (const char *)flows)) / sizeof *flows];
}

static unsigned index_of(const struct end *end)
{
	return end == &flow_of(end)->ends[1];
}

/* ---- the link ---------------------------------------------------------------------------- */

static void on_send(void *userdata, unsigned lane, const struct iovec *parts, size_t n_parts)
{
	struct side *side = userdata;
	struct wire *wire = &side->wires[lane];

	for (size_t i = 0; i < n_parts; i++) {
		if (wire->n_waiting + parts[i].iov_len > wire->size) {
			wire->size = (wire->n_waiting + parts[i].iov_len) * 2;
			wire->waiting = realloc(wire->waiting, wire->size);
			claim(wire->waiting);
		}
		memcpy(wire->waiting + wire->n_waiting, parts[i].iov_base, parts[i].iov_len);
		wire->n_waiting += parts[i].iov_len;
		side->queued += parts[i].iov_len;
	}
}

static size_t on_room(void *userdata)
{
	const struct side *side = userdata;

	return side->queued < queue_max ? queue_max - side->queued : 0;
}

static void depart(struct side *side, unsigned lane, size_t len)
{
	struct wire *wire = &side->wires[lane];
	uint64_t due = sim.now + delay + draw(delay / 2 + 1);

	/* A lane keeps its order. */
	wire->last_due = due > wire->last_due ? due : wire->last_due;
	sim_post_copy(wire->last_due, lane, side == &sides[0], wire->waiting, len);
	wire->n_waiting -= len;
	side->queued -= len;
	memmove(wire->waiting, wire->waiting + len, wire->n_waiting);
}

static void transmit(struct side *side)
{
	size_t left = per_step;
	unsigned first = (unsigned)draw(MUX_LANES);

	for (unsigned i = 0; i < MUX_LANES && left > 0; i++) {
		unsigned lane = (first + i) % MUX_LANES;
		size_t len = side->wires[lane].n_waiting;

		if (len == 0)
			continue;
		len = len < left ? len : left;
		if (draw_percent(30))
			len = 1 + draw(len);
		depart(side, lane, len);
		left -= len;
	}
}

/* PARCEL comes from a lane, and goes to a side. */
static void arrive(const struct sim_event *parcel)
{
	for (size_t at = 0, n; at < parcel->len; at += n) {
		struct cell_error err = { .text = "" };
		int r;

		n = draw_percent(50) ? parcel->len - at : 1 + draw(parcel->len - at);
		r = mux_take(sides[parcel->to].mux, parcel->from,
			     (uint8_t *)parcel->data + at, n, &n, sim.now, &err);
		claim(r >= 0, "mux_take: %s", err.text);
	}
}

/* ---- the owners -------------------------------------------------------------------------- */

static void on_hello(void *userdata, const char *node, uint64_t capabilities)
{
	struct side *side = userdata;

	claim(strcmp(node, side == &sides[0] ? "b" : "a") == 0);
	claim(capabilities == 7);
	side->greetings++;
}

static void begin(struct end *end)
{
	if (end->sent < end->total)
		mux_ready(end->side->mux, end->session, sim.now);
}

static void on_open(void *userdata, struct mux_session *session, const struct mux_request *request)
{
	struct flow *flow = &flows[request->instance];
	struct end *end = &flow->ends[1];

	claim(strcmp(request->cell, "greeter") == 0 && strcmp(request->as_cell, "shop") == 0);
	claim(request->channels[3] == request->instance);
	claim(end->side == userdata && !end->session && !session->is_ours);
	if (flow->is_refused) {
		mux_close(end->side->mux, session, -1007, "it does not serve you");
		return;
	}
	end->session = session;
	session->owner = end;
	if (draw_percent(50)) /* before or after it is accepted */
		begin(end);
	mux_accept(end->side->mux, session);
	begin(end);
}

static void on_accepted(void *userdata, struct mux_session *session)
{
	struct end *end = session->owner;

	(void)userdata;
	claim(!flow_of(end)->is_refused && session->is_ours);
	flow_of(end)->was_accepted = true;
}

static void take(struct end *end, size_t len)
{
	end->untaken -= len;
	end->side->untaken -= len;
	if (end->session)
		mux_taken(end->side->mux, end->session, len);
}

static void on_data(void *userdata, struct mux_session *session, const uint8_t *bytes, size_t len)
{
	struct end *end = session->owner;
	size_t flow = (size_t)(flow_of(end) - flows);

	(void)userdata;
	claim(end->session == session && len > 0 && len <= MUX_CHUNK_MAX);
	for (size_t i = 0; i < len; i++)
		claim(bytes[i] == byte_at(flow, !index_of(end), end->got + i));
	end->got += len;
	end->untaken += len;
	end->side->untaken += len;
	if (end->side->untaken > end->side->untaken_most)
		end->side->untaken_most = end->side->untaken;
	claim(end->untaken <= MUX_WINDOW_MAX);
	if (end->reader == QUICK)
		take(end, len);
}

static void on_end(void *userdata, struct mux_session *session, bool was_accepted,
		   const struct cell_error *why)
{
	struct end *end = session->owner;
	struct flow *flow = flow_of(end);
	struct side *side = userdata;

	claim(was_accepted == !flow->is_refused);
	claim(strcmp(why->text, flow->is_refused ? "it does not serve you" : "done") == 0);
	claim(why->code == (flow->is_refused ? -1007 : 0));
	end->session = NULL;
	end->is_over = true;
	side->untaken -= end->untaken;
	end->untaken = 0;
	mux_close(side->mux, session, 0, NULL);
}

static void on_parcel(void *userdata, const char *topic, const uint8_t *bytes, size_t len)
{
	struct side *side = userdata;

	claim(strcmp(topic, "nucleus") == 0 && len > 0 && len <= PARCEL_MAX);
	for (size_t i = 0; i < len; i++)
		claim(bytes[i] == (uint8_t)len);
	side->parcels_seen++;
}

static void on_mesh(void *userdata, const uint8_t *bytes, size_t len)
{
	(void)userdata;
	(void)bytes;
	(void)len;
	claim(!"nobody sent a mesh record");
}

static void on_round_trip(void *userdata, uint64_t rtt_ns)
{
	struct side *side = userdata;

	claim(rtt_ns >= 2 * delay);
	side->round_trips++;
}

static const struct mux_events events = {
	.send = on_send, .room = on_room, .on_hello = on_hello, .on_open = on_open,
	.on_accepted = on_accepted, .on_data = on_data, .on_end = on_end,
	.on_parcel = on_parcel, .on_mesh = on_mesh, .on_round_trip = on_round_trip,
};

static void open_flow(void)
{
	size_t i = n_opened++;
	struct end *end = &flows[i].ends[0];
	struct mux_request request = { .cell = "greeter", .as_cell = "shop", .instance = i,
				       .channels = { 0, 0, 0, i } };
	struct cell_error err;

	if (mux_open(end->side->mux, &request, end, sim.now, &end->session, &err) < 0) {
		claim(err.code == -1008); /* too many at once: later */
		n_opened--;
		return;
	}
	begin(end);
}

static void send_some(struct side *side)
{
	uint8_t buffer[MUX_CHUNK_MAX];
	struct mux_turn turn;

	while (mux_next(side->mux, sim.now, &turn)) {
		struct end *end = turn.session->owner;
		size_t flow = (size_t)(flow_of(end) - flows), n = end->total - end->sent;

		claim(turn.max >= 4096 && turn.max <= MUX_CHUNK_MAX && end->side == side);
		claim(mux_is_waiting(turn.session) && end->sent < end->total);
		n = n < turn.max ? n : turn.max;
		if (draw_percent(20))
			n = draw(n + 1);
		for (size_t i = 0; i < n; i++)
			buffer[i] = byte_at(flow, index_of(end), end->sent + i);
		end->sent += n;
		mux_send(side->mux, turn.session, buffer, n, end->sent < end->total);
	}
}

static void send_parcel(struct side *side)
{
	uint8_t bytes[PARCEL_MAX];
	size_t len = 1 + draw(PARCEL_MAX);

	memset(bytes, (int)(len & 0xff), len);
	(void)mux_send_parcel(side->mux, "nucleus", bytes, len);
}

static bool has_all(const struct flow *flow)
{
	return flow->ends[0].got == flow->ends[1].total && flow->ends[1].got == flow->ends[0].total;
}

static void close_end(struct end *end)
{
	struct mux_session *session = end->session;

	end->session = NULL;
	end->is_over = true;
	end->side->untaken -= end->untaken;
	end->untaken = 0;
	mux_close(end->side->mux, session, 0, "done");
}

/* Slow readers read, and who has said and heard all it has to closes. */
static void live(struct flow *flow)
{
	for (unsigned i = 0; i < 2; i++) {
		struct end *end = &flow->ends[i];

		if (end->reader == SLOW && end->untaken > 0 && draw_percent(30))
			take(end, 1 + draw(end->untaken));
	}
	if (flow->was_accepted && (has_all(flow) || (flow->is_cut && draw_percent(2)))) {
		struct end *end = &flow->ends[draw(2)];

		if (end->session && !flow->ends[0].is_over && !flow->ends[1].is_over)
			close_end(end);
	}
}

/* ---- a run ------------------------------------------------------------------------------- */

static void world_new(size_t n)
{
	static const size_t totals[] = { 0, 100, 5000, 100000, 1500000 };

	memset(sides, 0, sizeof sides);
	memset(flows, 0, sizeof flows);
	n_flows = n;
	n_opened = 0;
	sim.now = 5 * SECOND;
	delay = (uint64_t[]){ 20000, 200000, 5 * MS, 80 * MS }[draw(4)];
	per_step = 500 + draw(200000);
	queue_max = 1000 + draw(1000000);
	for (size_t i = 0; i < n; i++) {
		struct flow *flow = &flows[i];
		unsigned opener = (unsigned)draw(2);

		flow->is_refused = draw_percent(10);
		flow->is_cut = draw_percent(10);
		for (unsigned k = 0; k < 2; k++)
			flow->ends[k] = (struct end){
				.side = &sides[k == opener],
				.total = draw(totals[draw(5)] + 1),
				.reader = draw_percent(10) ? STALLED : (enum reader)draw(2),
			};
	}
	sides[0].mux = mux_new("a", 7, true, &events, &sides[0], sim.now);
	sides[1].mux = mux_new("b", 7, false, &events, &sides[1], sim.now);
	claim(sides[0].mux && sides[1].mux);
}

static void world_free(void)
{
	struct cell_error why = { .code = -1014, .text = "done" };

	for (unsigned i = 0; i < 2; i++) {
		struct side *side = &sides[i];

		claim(mux_stats(side->mux)->sessions == 0);
		mux_break(side->mux, &why);
		mux_free(side->mux);
		for (unsigned lane = 0; lane < MUX_LANES; lane++)
			free(side->wires[lane].waiting);
	}
}

/* Whether FLOW has come as far as its readers let it. */
static bool is_done(const struct flow *flow)
{
	if (flow->ends[0].is_over && (flow->ends[1].is_over || flow->is_refused))
		return true;
	for (unsigned i = 0; i < 2; i++)
		if (flow->ends[i].reader != STALLED && flow->ends[i].got < flow->ends[!i].total)
			return false;
	return flow->was_accepted && !has_all(flow);
}

static bool all_done(void)
{
	for (size_t i = 0; i < n_flows; i++)
		if (!is_done(&flows[i]))
			return false;
	return n_opened == n_flows;
}

static void world_step(void)
{
	static uint64_t ticked_at;
	struct cell_error err;

	sim.now += delay / 4 + 1000;
	sim.step++;
	for (unsigned i = 0; i < 2; i++)
		transmit(&sides[i]);
	for (struct sim_event parcel; sim_next(sim.now, &parcel); free(parcel.data))
		arrive(&parcel);
	if (sim.now - ticked_at >= MUX_TICK_NS || sim.now < ticked_at) {
		ticked_at = sim.now;
		for (unsigned i = 0; i < 2; i++)
			claim(mux_tick(sides[i].mux, sim.now, &err) == 0);
	}
	if (n_opened < n_flows && draw_percent(20))
		open_flow();
	if (draw_percent(5))
		send_parcel(&sides[draw(2)]);
	for (size_t i = 0; i < n_opened; i++)
		live(&flows[i]);
	for (unsigned i = 0; i < 2; i++)
		send_some(&sides[i]);
}

/* As long as it takes for everybody who reads to have everything. */
static void run_until_done(void)
{
	uint64_t last = sim.step + 2000000;

	while (!all_done()) {
		claim(sim.step < last);
		world_step();
	}
}

/* Who did not read held up nobody else; now it reads, too. */
static void wake_readers(void)
{
	for (size_t i = 0; i < n_flows; i++)
		for (unsigned k = 0; k < 2; k++) {
			struct end *end = &flows[i].ends[k];

			if (end->reader != STALLED)
				continue;
			end->reader = QUICK;
			if (end->untaken > 0)
				take(end, end->untaken);
		}
}

static void check_end(void)
{
	size_t bound = MUX_POOL_BYTES + n_flows * MUX_WINDOW_MIN;

	for (size_t i = 0; i < n_flows; i++)
		claim(flows[i].is_refused || flows[i].is_cut || has_all(&flows[i]));
	for (unsigned i = 0; i < 2; i++) {
		claim(sides[i].greetings == 1 && sides[i].round_trips > 0);
		claim(sides[i].untaken == 0 && sides[i].untaken_most <= bound);
		claim(sides[i].parcels_seen <= mux_stats(sides[!i].mux)->parcels_out);
	}
}

int main(void)
{
	uint64_t n_sessions = sim_setting("SIM_FLOWS", 40), bytes = 0, n = 0;

	sim_each_seed(seed, 25)
	{
		n++;
		sim_begin(seed);
		world_new(n_sessions < FLOWS_MAX ? n_sessions : FLOWS_MAX);
		run_until_done();
		wake_readers();
		run_until_done();
		check_end();
		bytes += mux_stats(sides[0].mux)->bytes_in + mux_stats(sides[1].mux)->bytes_in;
		world_free();
	}
	printf("gateway_mux: %" PRIu64 " seeds of %" PRIu64 " sessions, %" PRIu64
	       " MB, every claim held\n", n, n_sessions, bytes / 1000000);
	return 0;
}
