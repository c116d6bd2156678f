#include "upgrade.h"

#include "../transport/bell.h"

#include <cell/internal/fd.h>
#include <string.h>

/* The code of the second hello. */
enum { STAYS, MOVES };

bool upgrade_is_offered(const struct connection *conn)
{
	return conn->role == CONNECTION_SERVER && conn->carrier.kind == CARRIER_STREAM &&
	       strcmp(conn->peer_node, conn->rt->node) == 0;
}

/* RINGS has no lifeline yet. */
static int rings_open(struct carrier *rings)
{
	int memfd, r = ring_create(&memfd, NULL);

	if (r < 0)
		return r;
	r = carrier_open_ring(rings, memfd, 1, -1, -1, -1, NULL);
	rings->memfd = memfd;
	rings->bell = bell_create();
	rings->peer_bell = bell_create();
	if (r == 0 && (rings->bell < 0 || rings->peer_bell < 0))
		r = -EMFILE;
	if (r < 0)
		carrier_close(rings);
	return r;
}

/* Whether the client got new rings. */
static bool rings_give(struct carrier *stream, struct carrier *rings)
{
	uint8_t bytes[FRAME_HEADER_SIZE];
	const struct iovec part = { .iov_base = bytes, .iov_len = sizeof bytes };

	if (carrier_flush(stream) < 0 || stream->tx_blocked || rings_open(rings) < 0)
		return false;
	frame_encode(&(struct frame){ .kind = FRAME_HELLO, .code = MOVES }, bytes);
	if (sock_send(stream->fd, &part, 1,
		      (int[]){ rings->memfd, rings->peer_bell, rings->bell }, 3, NULL) == 0)
		return true;
	carrier_close(rings);
	return false;
}

int upgrade_answer(struct connection *conn, struct cell_error *err)
{
	struct frame stays = { .kind = FRAME_HELLO, .code = STAYS };
	struct carrier *stream = &conn->carrier, rings;

	/* The client takes a goaway for the answer. */
	if (conn->goaway_end)
		return 0;
	if (stream->rx_at != stream->rx_end)
		return cell_fail(err, -EPROTO,
				 "a frame before the answer to an offer of rings");
	if (conn->theirs.payload_max || !rings_give(stream, &rings))
		return connection_send_bytes(conn, &stays, NULL, 0, err);
	if (!conn->rt->keeps_memfds)
		fd_close(&rings.memfd);
	carrier_prepare_bell(&rings);
	runtime_unwatch(conn->rt, conn);
	rings.fd = stream->fd;
	stream->fd = -1;
	carrier_close(stream);
	conn->carrier = rings;
	runtime_io_start(conn->rt, &conn->lifeline_io);
	return runtime_watch(conn->rt, conn, err);
}
