#include "loan_ring.h"

#include "../../runtime/libcell/call/server.h"

void ring_park(struct parked_ring *parked, struct connection *conn)
{
	struct ring *ring = &conn->carrier.ring;

	*parked = (struct parked_ring){ .real = *ring, .is_parked = true };
	ring->own->last_id = conn->last_request_id;
	*ring = (struct ring){
		.own = &parked->sides[0],
		.peer = &parked->sides[1],
		.tx = ring->tx,
		.rx = ring->rx,
		.page = ring->page,
		.tx_tail = RING_SIZE,
		.tx_published = RING_SIZE,
	};
	connection_hold(conn);
	runtime_unwatch(conn->rt, conn);
	ev_io_stop(conn->rt->ev, &conn->lifeline_io);
}

static void drop(struct connection *conn)
{
	conn->rt->stats.broken_peers++;
	connection_break(conn, CELL_UNAVAILABLE, "the peer broke its ring");
}

/* The indices outlast a crash of the program. But the client can write them, too. */
static bool catch_up(struct ring *ring)
{
	const uint64_t tail = ring->own->tail, head = ring->own->head;

	if (tail < ring->tx_tail || head < ring->rx_head || (tail | head) % FRAME_ALIGN)
		return false;
	ring->tx_tail = ring->tx_published = tail;
	ring->rx_head = ring->rx_released = ring->rx_tail_seen = head;
	return ring_refresh_head(ring) && tail - ring->tx_head_seen <= RING_SIZE;
}

void ring_unpark(struct parked_ring *parked, struct connection *conn)
{
	struct ring *ring = &conn->carrier.ring;
	struct cell_error err;

	if (!parked->is_parked || conn->is_broken)
		return;
	parked->is_parked = false;
	parked->real.rx_paused = ring->rx_paused;
	*ring = parked->real;
	parked->last_id = ring->own->last_id;
	if (!catch_up(ring))
		drop(conn);
	else if (runtime_watch(conn->rt, conn, &err) < 0)
		connection_break(conn, CELL_UNAVAILABLE, err.text);
}

void ring_replay(struct connection *conn, const struct frame *request)
{
	struct cell_error err;

	if (conn->is_broken)
		return;
	conn->rt->stats.frames_in++;
	conn->rt->batch_ns = 0;
	/* server_frame() steps over the frame before the client can see this. */
	conn->carrier.ring.rx_head -= FRAME_HEADER_SIZE;
	if (server_frame(conn, request, (const uint8_t *)"", &err) < 0)
		connection_break(conn, CELL_UNAVAILABLE, err.text);
}
