#include "channel.h"

#include <cell/cell.h>
#include <string.h>

/* Reads or writes in one callback, so that callers get their turn. */
#define SHARE 16

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct channel *channel = cell_container_of(io, struct channel, reader);
	uint8_t bytes[TRANSPORT_READ_BYTES];
	struct cell_error err;
	ssize_t n = 1;

	for (int i = 0; n > 0 && i < SHARE; i++) {
		n = transport_read(&channel->transport, bytes, sizeof bytes, &err);
		if (n > 0 && grpc_input(&channel->grpc, bytes, (size_t)n, &err) < 0)
			n = -1;
	}
	if (n < 0)
		channel_close(channel, &err);
}

static int batch_fill(struct channel *channel, struct cell_error *err)
{
	while (channel->batch_len < sizeof channel->batch) {
		size_t len = sizeof channel->batch - channel->batch_len;

		if (!channel->rest_len) {
			ssize_t n = grpc_output(&channel->grpc, &channel->rest, err);

			if (n <= 0)
				return (int)n;
			channel->rest_len = (size_t)n;
		}
		if (len > channel->rest_len)
			len = channel->rest_len;
		memcpy(channel->batch + channel->batch_len, channel->rest, len);
		channel->batch_len += len;
		channel->rest += len;
		channel->rest_len -= len;
	}
	return 0;
}

/* Returns how many bytes have left, or an error. */
static ssize_t batch_write(struct channel *channel, struct cell_error *err)
{
	ssize_t n = channel->batch_len ? 0 : batch_fill(channel, err);

	if (n < 0 || !channel->batch_len) {
		ev_io_stop(channel->loop, &channel->writer);
		return n;
	}
	n = transport_write(&channel->transport, channel->batch, channel->batch_len, err);
	if (n > 0) {
		channel->batch_len -= (size_t)n;
		memmove(channel->batch, channel->batch + n, channel->batch_len);
	}
	return n;
}

static void on_writable(struct ev_loop *loop, ev_io *io, int events)
{
	struct channel *channel = cell_container_of(io, struct channel, writer);
	struct cell_error err;
	ssize_t n = 1;

	for (int i = 0; n > 0 && i < SHARE; i++)
		n = batch_write(channel, &err);
	if (n >= 0)
		return;
	/* The server may have said why it closed, in a TLS alert. */
	on_readable(loop, &channel->reader, events);
	channel_close(channel, &err);
}

static void on_output(struct grpc *grpc)
{
	struct channel *channel = cell_container_of(grpc, struct channel, grpc);

	ev_io_start(channel->loop, &channel->writer);
}

int channel_open(struct cell_call *call, struct channel *channel, const char *name,
		 const struct conf_endpoint *endpoint, const struct transport_trust *trust)
{
	int r = transport_open(call, endpoint, trust, &channel->transport);

	if (r < 0)
		return r;
	channel->grpc = (struct grpc){ .scheme = trust->credentials ? "https" : "http",
				       .authority = name,
				       .on_output = on_output };
	r = grpc_open(&channel->grpc, cell_error_slot(call));
	if (r < 0) {
		transport_close(&channel->transport);
		return r;
	}
	channel->loop = cell_loop_ev(call);
	channel->batch_len = channel->rest_len = 0;
	ev_io_init(&channel->reader, on_readable, channel->transport.fd, EV_READ);
	ev_io_init(&channel->writer, on_writable, channel->transport.fd, EV_WRITE);
	ev_io_start(channel->loop, &channel->reader);
	return 0;
}

void channel_close(struct channel *channel, const struct cell_error *why)
{
	if (!channel_is_open(channel))
		return;
	channel->failure = *why;
	grpc_close(&channel->grpc, why->text);
	ev_io_stop(channel->loop, &channel->reader);
	ev_io_stop(channel->loop, &channel->writer);
	transport_close(&channel->transport);
}
