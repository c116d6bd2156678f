/* A gRPC connection on the event loop: moves bytes between grpc.h and transport.h. */
#pragma once

#include <ev.h>

#include "grpc.h"
#include "transport.h"

/* A zeroed one is closed. It closes itself when the connection fails. */
struct channel {
	struct grpc grpc;
	struct cell_error failure; /* why it closed last */

	struct transport transport;
	struct ev_loop *loop;
	ev_io reader, writer;
	/* The frames of one turn of the loop leave in one write. */
	uint8_t batch[16384];
	size_t batch_len;
	const uint8_t *rest; /* of a frame that did not fit */
	size_t rest_len;
};

/* As transport_open(). NAME is HOST:PORT, and must outlive the connection. */
int channel_open(struct cell_call *call, struct channel *channel, const char *name,
		 const struct conf_endpoint *endpoint, const struct transport_trust *trust);
void channel_close(struct channel *channel, const struct cell_error *why);

static inline bool channel_is_open(const struct channel *channel)
{
	return channel->grpc.session;
}
