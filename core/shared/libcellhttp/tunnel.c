#include <cell/internal/http/tunnel.h>

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/list.h>
#include <cell/internal/stream_poll.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>

#include <port.cell.h>

/* A listener rests so long when the process has no descriptor left. */
#define PAUSE_S 0.1

enum { TUNNEL_WAIT = 1, TUNNEL_OVER };

/* ---- one connection ---- */

static int socket_fail(struct cell_call *call, int error)
{
	return cell_refuse(call, CELL_UNAVAILABLE, "the connection broke: %s",
			   strerror(-error));
}

static void reset_at_close(int fd)
{
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 },
			 sizeof(struct linger));
}

static int move_from_socket(struct tunnel *tunnel, struct cell_call *call,
			    struct cell_stream *stream)
{
	const uint8_t *bytes;
	const ssize_t n = socket_read(&tunnel->socket, &bytes);
	struct buffer copy = { 0 };
	int r;

	if (n == -EAGAIN)
		return TUNNEL_WAIT;
	if (n < 0)
		return socket_fail(call, (int)n);
	tunnel->has_read_all = n == 0;
	tunnel->has_moved = true;
	tunnel->awaits_answer = false;
	/* The send may wait, and another task may read meanwhile. */
	buffer_add(&copy, bytes, (size_t)n);
	if (copy.failed)
		return socket_fail(call, -ENOMEM);
	r = cell_stream_send(stream, &(struct port_bytes){ .n_data = (size_t)n,
							   .data = buffer_front(&copy) });
	buffer_clear(&copy);
	return r;
}

/* The socket's queue is empty, so the end cannot overtake a byte. */
static int move_from_stream(struct tunnel *tunnel, struct cell_call *call,
			    struct cell_stream *stream)
{
	const struct port_bytes *item = cell_stream_recv(stream);

	if (!item)
		return cell_error(call)->code ?: CELL_INTERNAL;
	tunnel->has_moved = tunnel->awaits_answer = true;
	buffer_add(&tunnel->socket.out, item->data, item->n_data);
	if (item->n_data == 0) {
		tunnel->has_written_all = true;
		(void)shutdown(tunnel->socket.writer.fd, SHUT_WR);
	}
	return 0;
}

static int step(struct tunnel *tunnel, struct cell_call *call, struct cell_stream *stream)
{
	const unsigned state = stream_poll(stream);
	int r = socket_flush(&tunnel->socket);
	const bool is_flushed = !buffer_len(&tunnel->socket.out);

	if (r < 0)
		return socket_fail(call, r);
	if (tunnel->must_end)
		return TUNNEL_OVER;
	if ((state & STREAM_WRITABLE) && !tunnel->has_read_all) {
		r = move_from_socket(tunnel, call, stream);
		if (r != TUNNEL_WAIT)
			return r;
	}
	if (!is_flushed)
		return TUNNEL_WAIT;
	if (state & STREAM_READABLE)
		return move_from_stream(tunnel, call, stream);
	if ((state & STREAM_AT_END) || (tunnel->has_read_all && tunnel->has_written_all))
		return TUNNEL_OVER;
	return TUNNEL_WAIT;
}

int tunnel_run(struct tunnel *tunnel, struct cell_call *call, struct cell_stream *stream,
	       int fd)
{
	int r = 0;

	socket_open(&tunnel->socket, call, fd);
	while (r == 0) {
		r = step(tunnel, call, stream);
		if (r == TUNNEL_WAIT)
			r = cell_event_wait(call, &tunnel->socket.news);
	}
	/* A plain close would say that all bytes have come. */
	if (r < 0 || !tunnel->has_written_all)
		reset_at_close(fd);
	socket_close(&tunnel->socket);
	return r < 0 ? r : 0;
}

/* ---- listening ---- */

struct accepted {
	const struct tunnel_listener *listener;
	int fd;
};

static void carry(struct cell_call *call, void *userdata)
{
	const struct accepted accepted = *(struct accepted *)userdata;
	const struct tunnel_listener *listener = accepted.listener;
	char quoted[2 * CELL_ERROR_TEXT_MAX];
	struct tunnel tunnel = { 0 };
	struct cell_stream *stream;
	int r;

	free(userdata);
	cell_idle_begin(call);
	stream = listener->open(call, listener->userdata, accepted.fd);
	if (!stream) {
		reset_at_close(accepted.fd);
		(void)close(accepted.fd);
		cell_idle_end(call);
		return;
	}
	r = tunnel_run(&tunnel, call, stream, accepted.fd);
	/* The other side may still have our last bytes to write. An early end would cancel
	 * that. */
	while (r == 0 && cell_stream_recv(stream))
		continue;
	if (r == 0 && cell_stream_end(stream, NULL) < 0 && !cell_call_is_cancelled(call))
		cell_log(CELL_LOG_WARN, "tunnel", "connection_failed", "to=%s reason=\"%s\"",
			 listener->name,
			 cell_log_quote(quoted, sizeof quoted, cell_error(call)->text));
	cell_idle_end(call);
}

static void on_rested(struct ev_loop *loop, ev_timer *timer, int)
{
	ev_io_start(loop, &list_entry(timer, struct tunnel_listener, pause)->io);
}

static void on_connection(struct ev_loop *loop, ev_io *io, int)
{
	struct tunnel_listener *listener = list_entry(io, struct tunnel_listener, io);
	const int fd = accept4(io->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct accepted *accepted;

	if (fd < 0) {
		if (errno == EAGAIN || errno == ECONNABORTED)
			return;
		ev_io_stop(loop, io);
		ev_timer_init(&listener->pause, on_rested, PAUSE_S, 0);
		ev_timer_start(loop, &listener->pause);
		return;
	}
	accepted = malloc(sizeof *accepted);
	if (accepted)
		*accepted = (struct accepted){ .listener = listener, .fd = fd };
	if (!accepted || cell_spawn_task(listener->call, carry, accepted) < 0) {
		free(accepted);
		(void)close(fd);
	}
}

void tunnel_adopt(struct tunnel_listener *listener, struct cell_call *call, int fd)
{
	listener->call = call;
	ev_io_init(&listener->io, on_connection, fd, EV_READ);
	ev_io_start(cell_loop_ev(call), &listener->io);
}
