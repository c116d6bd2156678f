#include "deployed.h"

#include "../base/clock.h"
#include "load.h"
#include "loop.h"

#include <cell/internal/hash.h>
#include <core.cell.h>
#include <stdlib.h>

#define MS UINT64_C(1000000)
/* At most 200 connections a second are shed. */
#define SHED_APART_NS (5 * MS)
/* Looking for requests that wait takes at most one part in so many of the time. */
#define LOOK_PARTS  50
#define LOOK_MIN_NS MS

/* ---- shedding ------------------------------------------------------------------------- */

/* Between a half and one and a half of SHED_NS, so that clients do not move together. */
static uint64_t lifetime_ns(const struct connection *conn, uint64_t shed_ns)
{
	return shed_ns / 2 + hash_bytes(conn->fresh_ns, &conn->id, sizeof conn->id) % shed_ns;
}

/*
 * Only a call sheds its connection. So idle connections stay, and no timer is needed.
 * A client closes after its last answer, which one-way calls never get: they could be lost.
 * Each of them makes the connection fresh again.
 */
static void shed(struct deployed *deployed, const struct served *served)
{
	struct connection *conn = served->conn;
	uint64_t now_ns = served->started_ns;

	if (served->is_one_way)
		conn->fresh_ns = now_ns;
	if (!conn->is_movable || conn->goaway_end ||
	    (served->channel != CELL_CHANNEL_APP && served->channel != CELL_CHANNEL_HTTP &&
	     served->channel != CELL_CHANNEL_DELIVER) ||
	    !deployed->shed_ns || now_ns < deployed->next_shed_ns ||
	    now_ns <= conn->fresh_ns + deployed->shed_ns / 2 ||
	    now_ns < conn->fresh_ns + lifetime_ns(conn, deployed->shed_ns))
		return;
	deployed->next_shed_ns = now_ns + SHED_APART_NS;
	/* `http` ends its streams at the id of a drain, and here they may go on. */
	connection_say_goaway(conn, UINT64_MAX - (served->channel == CELL_CHANNEL_HTTP));
}

/* ---- the wait before a handler -------------------------------------------------------- */

/*
 * A request does not say when it was sent. So a busy instance now and then looks which
 * requests are there unread, and notes that they wait since ARRIVED_NS.
 */
static void note_waiting(struct runtime *rt, uint64_t arrived_ns)
{
	struct connection *conn;

	list_walk(conn, &rt->connections, struct connection, all) {
		if (conn->role != CONNECTION_SERVER ||
		    conn->waiting_id > conn->last_request_id)
			continue;
		if (carrier_count_requests(&conn->carrier, conn->last_request_id,
					   &conn->waiting_id) == 0)
			continue;
		conn->waiting_ns = arrived_ns;
		/* The loop looks at bells only every 64 frames, which is long with slow
		 * handlers. */
		carrier_has_news(&conn->carrier);
		runtime_make_hot(rt, conn);
	}
}

/* HAS_BLOCKED: the handler kept the thread, so on average requests came half-way through. */
static void measure(struct deployed *deployed, const struct served *served,
		    uint64_t waited_ns, bool has_blocked)
{
	uint64_t now_ns = clock_fast_ns(), took_ns = now_ns - served->started_ns;
	uint64_t began_ns, most_ns = 2 * deployed->look_every_ns;
	struct runtime *rt = served->root.rt;

	latency_add(&deployed->response, waited_ns + took_ns);
	deployed->handled_ns += took_ns;
	if (deployed->handled_ns < deployed->look_every_ns ||
	    now_ns - deployed->looked_ns < deployed->look_every_ns)
		return;
	/* Answers that waited for the end of a long turn would be in no figure. */
	if (!rt->batch.fn)
		runtime_flush(rt);
	began_ns = clock_fast_ns();
	note_waiting(rt, has_blocked ? now_ns - took_ns / 2 : now_ns);
	deployed->handled_ns = 0;
	deployed->looked_ns = clock_fast_ns();
	deployed->look_every_ns = LOOK_MIN_NS + LOOK_PARTS * (deployed->looked_ns - began_ns);
	/* Another process may have had the CPU meanwhile. */
	if (deployed->look_every_ns > most_ns)
		deployed->look_every_ns = most_ns;
}

static int invoke(const void *handlers, struct cell_call *call, void *self, const void *in,
		  void *out)
{
	struct served *served = list_entry(call->root, struct served, root);
	const struct connection *conn = served->conn;
	struct runtime *rt = served->root.rt;
	uint64_t waited_ns = 0, epoch = rt->epoch;
	int r;

	if (served->id <= conn->waiting_id && served->started_ns > conn->waiting_ns)
		waited_ns = served->started_ns - conn->waiting_ns;
	shed(rt->deployed, served);
	r = served->entry->plain_invoke(handlers, call, self, in, out);
	if (!served->stream || served->entry->is_timed)
		measure(rt->deployed, served, waited_ns, rt->epoch == epoch);
	return r;
}

static int deployed_begin(struct runtime *rt)
{
	rt->deployed = calloc(1, sizeof *rt->deployed);
	if (!rt->deployed)
		return -ENOMEM;
	rt->deployed->look_every_ns = LOOK_MIN_NS;
	load_add_handler_time(rt, &rt->deployed->response);
	for (unsigned i = 0; i < rt->methods_size; i++) {
		if (!method_is_load(rt->methods[i]))
			continue;
		rt->methods[i]->plain_invoke = rt->methods[i]->invoke;
		rt->methods[i]->invoke = invoke;
	}
	return 0;
}

int deployed_note(struct cell_call *call, void *self, const struct core_deployed_note *in)
{
	struct runtime *rt = self;

	if (!rt->deployed && deployed_begin(rt) < 0)
		return call_refuse(call, -ENOMEM, "no memory to measure calls");
	rt->deployed->shed_ns = in->shed_ms * MS;
	return 0;
}
