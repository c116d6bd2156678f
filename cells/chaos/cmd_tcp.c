/*
 * Streams. A connection has two pipes, one for each direction; what waits in a pipe are
 * pieces: bytes, but also its opening and its end, so that all of them take the time that the
 * path says, and none passes while it is cut.
 */
#include "cmd_chaos.h"

#include <cell/internal/clock.h>
#include <cell/internal/timer.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONNECTIONS_MAX 1024
#define READ_SIZE       65536
/* On their way in one pipe, at most. */
#define PIPE_BYTES_MAX (16u << 20)

#define container(pointer, type, member) ((type *)((char *)(pointer)-offsetof(type, member)))

enum piece_kind { PIECE_BYTES, PIECE_OPEN, PIECE_END, PIECE_RESET };

struct piece {
	struct piece *next;
	enum piece_kind kind;
	uint64_t leaves_ns;
	size_t len, sent;
	uint8_t bytes[];
};

/* From one socket to the other. */
struct pipe {
	struct connection *connection;
	bool is_in;
	int from, to;
	ev_io readable, writable;
	ev_timer timer;
	struct piece *first, **last;
	size_t held;
	bool has_ended; /* nothing more will come */
	bool is_done;   /* and the other side knows */
	uint32_t position;
};

struct connection {
	struct tcp *tcp;
	struct connection *next;
	union address client;
	char host[FAULTS_ADDRESS_MAX];
	struct pipe pipes[2]; /* out, in */
	bool is_connecting;
	bool is_connected;
	bool is_over;
};

struct tcp {
	struct chaos *chaos;
	ev_io io;
	ev_prepare sweep; /* frees what is over, when no callback is in it */
	struct connection *connections;
	size_t n;
	uint8_t buffer[READ_SIZE];
};

static void pipe_run(struct pipe *pipe);

/* ---- the end of a connection ----------------------------------------------------------- */

static void pipe_deinit(struct pipe *pipe)
{
	struct ev_loop *loop = pipe->connection->tcp->chaos->loop;

	ev_io_stop(loop, &pipe->readable);
	ev_io_stop(loop, &pipe->writable);
	ev_timer_stop(loop, &pipe->timer);
	for (struct piece *piece; (piece = pipe->first);) {
		pipe->first = piece->next;
		free(piece);
	}
}

static void connection_end(struct connection *connection, bool is_reset)
{
	const struct linger now = { .l_onoff = 1 };

	if (connection->is_over)
		return;
	connection->is_over = true;
	for (int i = 0; i < 2; i++) {
		int fd = connection->pipes[i].from;

		pipe_deinit(&connection->pipes[i]);
		if (is_reset)
			(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &now, sizeof now);
		(void)close(fd);
	}
}

static void on_sweep(struct ev_loop *, ev_prepare *prepare, int)
{
	struct tcp *tcp = container(prepare, struct tcp, sweep);

	for (struct connection **at = &tcp->connections, *connection; (connection = *at);) {
		if (!connection->is_over) {
			at = &connection->next;
			continue;
		}
		*at = connection->next;
		tcp->n--;
		free(connection);
	}
}

/* ---- pieces ---------------------------------------------------------------------------- */

static void piece_add(struct pipe *pipe, enum piece_kind kind, uint64_t leaves_ns,
		      const uint8_t *bytes, size_t len)
{
	struct piece *piece = malloc(sizeof *piece + len);

	/* A stream with a hole is worse than none. */
	if (!piece) {
		connection_end(pipe->connection, true);
		return;
	}
	*piece = (struct piece){ .kind = kind, .leaves_ns = leaves_ns, .len = len };
	if (len > 0)
		memcpy(piece->bytes, bytes, len);
	*pipe->last = piece;
	pipe->last = &piece->next;
	pipe->held += len;
}

static void piece_drop(struct pipe *pipe)
{
	struct piece *piece = pipe->first;

	pipe->first = piece->next;
	if (!pipe->first)
		pipe->last = &pipe->first;
	pipe->held -= piece->len;
	free(piece);
}

/* How much of BYTES the other side took; an error resets the connection. */
static size_t pipe_write(struct pipe *pipe, const uint8_t *bytes, size_t len)
{
	ssize_t n = send(pipe->to, bytes, len, MSG_NOSIGNAL);

	if (n >= 0)
		return (size_t)n;
	if (errno != EAGAIN)
		connection_end(pipe->connection, true);
	return 0;
}

static void target_connect(struct connection *connection)
{
	const union address *to = &connection->tcp->chaos->to;

	connection->is_connecting = true;
	if (connect(connection->pipes[1].to, &to->any, address_size(to)) < 0 &&
	    errno != EINPROGRESS)
		connection_end(connection, true);
}

/* True once the first piece has left. */
static bool piece_pass(struct pipe *pipe)
{
	struct piece *piece = pipe->first;

	switch (piece->kind) {
	case PIECE_OPEN: target_connect(pipe->connection); break;
	case PIECE_RESET: connection_end(pipe->connection, true); break;
	case PIECE_END:
		(void)shutdown(pipe->to, SHUT_WR);
		pipe->is_done = true;
		if (pipe->connection->pipes[!pipe->is_in].is_done)
			connection_end(pipe->connection, false);
		break;
	case PIECE_BYTES:
		piece->sent += pipe_write(pipe, piece->bytes + piece->sent,
					  piece->len - piece->sent);
		if (!pipe->connection->is_over && piece->sent < piece->len)
			return false;
		break;
	}
	if (!pipe->connection->is_over)
		piece_drop(pipe);
	return true;
}

/* ---- a pipe ---------------------------------------------------------------------------- */

static struct path *pipe_path(const struct pipe *pipe)
{
	struct connection *connection = pipe->connection;

	return faults_path(&connection->tcp->chaos->faults, connection->host, FAULTS_TCP,
			   pipe->is_in);
}

static void watch(struct ev_loop *loop, ev_io *io, bool is_wanted)
{
	if (is_wanted)
		ev_io_start(loop, io);
	else
		ev_io_stop(loop, io);
}

/* Pass on what is due, then wait for whatever is to happen next. */
static void pipe_run(struct pipe *pipe)
{
	struct connection *connection = pipe->connection;
	struct ev_loop *loop = connection->tcp->chaos->loop;
	const struct path *path = pipe_path(pipe);
	bool is_cut = path->settings.is_cut,
	     is_blocked = connection->is_connecting && pipe->is_in;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC), wake_ns = UINT64_MAX, full_ns;

	while (!connection->is_over && !is_cut && !is_blocked && pipe->first &&
	       pipe->first->leaves_ns <= now_ns) {
		is_blocked = !piece_pass(pipe);
		is_blocked |= connection->is_connecting && pipe->is_in;
	}
	if (connection->is_over)
		return;
	full_ns = path_full_until(path, now_ns);
	if (!is_cut && !is_blocked && pipe->first)
		wake_ns = pipe->first->leaves_ns;
	if (!is_cut && full_ns && full_ns < wake_ns)
		wake_ns = full_ns;
	timer_start_at(loop, &pipe->timer, wake_ns);
	watch(loop, &pipe->writable, is_blocked && !is_cut);
	watch(loop, &pipe->readable,
	      !is_cut && !full_ns && !pipe->has_ended && pipe->held < PIPE_BYTES_MAX &&
		      (pipe->is_in || connection->is_connected));
}

static void on_time(struct ev_loop *, ev_timer *timer, int)
{
	pipe_run(container(timer, struct pipe, timer));
}

/* The first time, the target has answered; from then on it has room again. */
static void on_writable(struct ev_loop *, ev_io *io, int)
{
	struct pipe *pipe = container(io, struct pipe, writable);
	struct connection *connection = pipe->connection;
	socklen_t size = sizeof(int);
	int error = 0;

	if (connection->is_connecting && pipe->is_in) {
		(void)getsockopt(pipe->to, SOL_SOCKET, SO_ERROR, &error, &size);
		if (error) {
			connection_end(connection, true);
			return;
		}
		connection->is_connecting = false;
		connection->is_connected = true;
		pipe_run(&connection->pipes[0]);
	}
	if (!connection->is_over)
		pipe_run(pipe);
}

static void bytes_came(struct pipe *pipe, size_t len)
{
	struct connection *connection = pipe->connection;
	struct tcp *tcp = connection->tcp;
	uint64_t now_ns = clock_ns(CLOCK_MONOTONIC);
	uint64_t leaves_ns = path_stream(pipe_path(pipe), len, now_ns);
	const union address *to = &tcp->chaos->to;
	size_t sent = 0;

	if (tcp->chaos->record)
		record_write(tcp->chaos->record, pipe->is_in ? &connection->client : to,
			     pipe->is_in ? to : &connection->client, &pipe->position,
			     tcp->buffer, len);
	if (leaves_ns <= now_ns && !pipe->first && connection->is_connected)
		sent = pipe_write(pipe, tcp->buffer, len);
	if (!connection->is_over && sent < len)
		piece_add(pipe, PIECE_BYTES, leaves_ns, tcp->buffer + sent, len - sent);
}

static void on_readable(struct ev_loop *, ev_io *io, int)
{
	struct pipe *pipe = container(io, struct pipe, readable);
	struct path *path = pipe_path(pipe);
	ssize_t n = recv(pipe->from, pipe->connection->tcp->buffer,
			 path_chunk(path, READ_SIZE), 0);

	if (n < 0 && errno == EAGAIN)
		return;
	if (n > 0) {
		bytes_came(pipe, (size_t)n);
	} else {
		pipe->has_ended = true;
		piece_add(pipe, n < 0 ? PIECE_RESET : PIECE_END,
			  path_stream(path, 0, clock_ns(CLOCK_MONOTONIC)), NULL, 0);
	}
	if (!pipe->connection->is_over)
		pipe_run(pipe);
}

/* ---- a new one ------------------------------------------------------------------------- */

static void pipe_init(struct pipe *pipe, struct connection *connection, bool is_in, int from,
		      int to)
{
	const int yes = 1;

	*pipe = (struct pipe){
		.connection = connection, .is_in = is_in, .from = from, .to = to
	};
	pipe->last = &pipe->first;
	(void)setsockopt(from, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
	ev_io_init(&pipe->readable, on_readable, from, EV_READ);
	ev_io_init(&pipe->writable, on_writable, to, EV_WRITE);
	ev_init(&pipe->timer, on_time);
}

static void connection_new(struct tcp *tcp, int client, const union address *address)
{
	struct connection *connection =
		tcp->n < CONNECTIONS_MAX ? calloc(1, sizeof *connection) : NULL;
	int target = socket(tcp->chaos->to.any.sa_family,
			    SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct pipe *in;

	if (!connection || target < 0) {
		(void)close(client);
		if (target >= 0)
			(void)close(target);
		free(connection);
		return;
	}
	connection->tcp = tcp;
	connection->client = *address;
	address_host(address, connection->host);
	connection->next = tcp->connections;
	tcp->connections = connection;
	tcp->n++;
	in = &connection->pipes[1];
	pipe_init(&connection->pipes[0], connection, false, target, client);
	pipe_init(in, connection, true, client, target);
	piece_add(in, PIECE_OPEN, path_stream(pipe_path(in), 0, clock_ns(CLOCK_MONOTONIC)),
		  NULL, 0);
	if (!connection->is_over)
		pipe_run(in);
}

static void on_client(struct ev_loop *, ev_io *io, int)
{
	struct tcp *tcp = container(io, struct tcp, io);
	union address address = {};
	socklen_t size = sizeof address;
	int fd = accept4(io->fd, &address.any, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);

	if (fd >= 0)
		connection_new(tcp, fd, &address);
}

/* ---- all of them ----------------------------------------------------------------------- */

int tcp_open(struct chaos *chaos, struct cell_error *err)
{
	int fd = socket(chaos->listen.any.sa_family,
			SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct tcp *tcp = calloc(1, sizeof *tcp);
	socklen_t size = sizeof chaos->listen;
	const int yes = 1;

	if (fd >= 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
	if (!tcp || fd < 0 ||
	    bind(fd, &chaos->listen.any, address_size(&chaos->listen)) < 0 ||
	    listen(fd, SOMAXCONN) < 0 || getsockname(fd, &chaos->listen.any, &size) < 0) {
		int r = tcp ? -errno : -ENOMEM;

		if (fd >= 0)
			(void)close(fd);
		free(tcp);
		return cell_fail(err, r, "listening for connections: %s", strerror(-r));
	}
	tcp->chaos = chaos;
	ev_io_init(&tcp->io, on_client, fd, EV_READ);
	ev_io_start(chaos->loop, &tcp->io);
	ev_prepare_init(&tcp->sweep, on_sweep);
	ev_prepare_start(chaos->loop, &tcp->sweep);
	chaos->tcp = tcp;
	return 0;
}

void tcp_changed(struct tcp *tcp)
{
	for (struct connection *at = tcp->connections; at; at = at->next)
		for (int i = 0; i < 2 && !at->is_over; i++)
			pipe_run(&at->pipes[i]);
}

void tcp_reset(struct tcp *tcp)
{
	for (struct connection *at = tcp->connections; at; at = at->next)
		connection_end(at, true);
}

void tcp_close(struct tcp *tcp)
{
	if (!tcp)
		return;
	tcp_reset(tcp);
	on_sweep(tcp->chaos->loop, &tcp->sweep, 0);
	ev_prepare_stop(tcp->chaos->loop, &tcp->sweep);
	ev_io_stop(tcp->chaos->loop, &tcp->io);
	(void)close(tcp->io.fd);
	free(tcp);
}
