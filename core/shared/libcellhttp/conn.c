/* One client's socket: reading, writing, closing, and the limits of its patience. */
#include "inside.h"
#include "tls.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#define LINGER_S 5
/* Bytes of a file for each turn, so that others get theirs. */
#define FILE_TURN_MAX (1u << 20)

static bool has_output(const struct conn *conn)
{
	return buffer_len(&conn->out) || conn->file_left;
}

static void watch(struct conn *conn, int events)
{
	if ((conn->io.events & (EV_READ | EV_WRITE)) == events)
		return;
	ev_io_stop(conn->server->loop, &conn->io);
	ev_io_modify(&conn->io, events);
	if (events)
		ev_io_start(conn->server->loop, &conn->io);
}

/* ---- input ---- */

static size_t offer(struct conn *conn, const uint8_t *bytes, size_t len)
{
	size_t taken = 0, n = 1;

	while (n && taken < len && !conn->is_closing && !conn->is_broken) {
		n = conn->protocol->take(conn, bytes + taken, len - taken);
		taken += n;
	}
	return conn->is_closing ? len : taken;
}

static_assert(QUEUE_MAX >= 4 * TLS_RECORD_MAX, "tls_recv() keeps nothing back");

static void receive(struct conn *conn)
{
	static uint8_t bytes[QUEUE_MAX];
	ssize_t n = conn->tls && !conn->is_lingering
			    ? tls_recv(conn->tls, bytes, sizeof bytes)
			    : recv(conn->io.fd, bytes, sizeof bytes, 0);
	size_t taken;

	if (n <= 0) {
		conn->is_broken |= n == 0 || errno != EAGAIN;
		return;
	}
	taken = buffer_len(&conn->in) ? 0 : offer(conn, bytes, (size_t)n);
	buffer_add(&conn->in, bytes + taken, (size_t)n - taken);
}

static void shake(struct conn *conn)
{
	int r = tls_shake(conn->tls);

	conn->is_shaking = r == TLS_WANTS_READ || r == TLS_WANTS_WRITE;
	conn->is_blocked = r == TLS_WANTS_WRITE;
	conn->is_broken |= r < 0;
	if (r == TLS_IS_HTTP2)
		http2_open(conn, false);
}

/*
 * The loop wakes writers, and not the flush that makes room. Otherwise one quick client
 * could keep the loop from all other sockets.
 */
static void writers_wake(struct conn *conn)
{
	struct request *request;

	if (!conn->has_writers)
		return;
	conn->has_writers = false;
	list_walk(request, &conn->requests, struct request, in_conn)
		cell_event_set(&request->can_write);
}

static void on_ready(struct ev_loop *, ev_io *io, int events)
{
	struct conn *conn = list_entry(io, struct conn, io);

	conn_touch(conn);
	if (conn->is_shaking) {
		shake(conn);
		return;
	}
	if (events & EV_READ)
		receive(conn);
	if (events & EV_WRITE)
		writers_wake(conn);
}

/* ---- output ---- */

static ssize_t send_some(struct conn *conn)
{
	size_t len = buffer_len(&conn->out);
	off_t offset = (off_t)conn->file_offset;
	ssize_t n;

	if (len) {
		n = conn->tls ? tls_send(conn->tls, buffer_front(&conn->out), len)
			      : send(conn->io.fd, buffer_front(&conn->out), len,
				     conn->file_left ? MSG_MORE : 0);
		buffer_drop(&conn->out, n > 0 ? (size_t)n : 0);
		return n;
	}
	n = sendfile(conn->io.fd, conn->file_fd, &offset,
		     conn->file_left < FILE_TURN_MAX ? conn->file_left : FILE_TURN_MAX);
	conn->file_left -= (uint64_t)offset - conn->file_offset;
	conn->file_offset = (uint64_t)offset;
	conn->is_blocked = conn->file_left;
	return n;
}

void conn_send(struct conn *conn)
{
	conn->is_blocked = false;
	while (!conn->is_blocked && !conn->is_broken) {
		ssize_t n;

		if (conn->protocol->fill)
			conn->protocol->fill(conn);
		conn->is_broken |= conn->in.failed || conn->out.failed;
		if (conn->is_broken || !has_output(conn))
			return;
		n = send_some(conn);
		if (n > 0)
			conn->stalled_s = 0;
		else if (n < 0 && errno == EAGAIN)
			conn->is_blocked = true;
		else
			conn->is_broken = true;
	}
}

static void linger(struct conn *conn)
{
	if (conn->tls && !conn->is_shaking)
		tls_say_bye(conn->tls);
	(void)shutdown(conn->io.fd, SHUT_WR);
	conn->is_lingering = true;
	conn->is_shaking = false;
	conn->idle_s = 0;
}

void conn_flush(struct conn *conn)
{
	bool is_full;

	if (!conn->is_shaking)
		conn_send(conn);
	list_unlink(&conn->in_dirty);
	if (buffer_len(&conn->in))
		buffer_drop(&conn->in,
			    offer(conn, buffer_front(&conn->in), buffer_len(&conn->in)));
	if (conn->is_broken) {
		conn_close(conn);
		return;
	}
	if (conn->is_closing && !conn->is_lingering && !has_output(conn))
		linger(conn);
	/* A client that does not read cannot make us answer more. */
	is_full = buffer_len(&conn->in) >= QUEUE_MAX || buffer_len(&conn->out) >= QUEUE_MAX;
	watch(conn, (is_full && !conn->is_closing ? 0 : EV_READ) |
			    (conn->is_blocked || conn->has_writers ? EV_WRITE : 0));
}

/* ---- time limits ---- */

/* Fail a slow body or stream. True if the headers are late: that ends the connection. */
static bool request_tick(struct request *request, uint64_t limit_s)
{
	request->owed += request->is_starved && !request->exchange.may_idle ? RATE_MIN : 0;
	if (request->owed > limit_s * RATE_MIN) {
		request->exchange.read_status = 408;
		cell_event_set(&request->can_read);
	}
	if (!request->is_started)
		return ++request->waited_s > limit_s;
	/* HTTP/2: the client gives the reply no window, or does not end its request. */
	if ((buffer_len(&request->out) || !request->has_task) && !request->conn->is_blocked &&
	    ++request->waited_s > limit_s)
		request->conn->protocol->abort(request);
	return false;
}

void conn_tick(struct conn *conn)
{
	const struct http_conf *conf = &conn->server->conf;
	uint64_t limit_s = conf->client_timeout_s;
	struct request *request;
	bool is_over = false;

	list_walk(request, &conn->requests, struct request, in_conn)
		is_over |= request_tick(request, limit_s);
	if (conn->is_blocked || conn->has_writers) {
		is_over |= ++conn->stalled_s > limit_s;
		/* epoll tells of room only when there is much of it. So try anyway. */
		writers_wake(conn);
		conn_touch(conn);
	} else if (conn->is_lingering) {
		is_over |= ++conn->idle_s > (conn->server->is_draining ? 0 : LINGER_S);
	} else if (list_is_empty(&conn->requests) &&
		   ++conn->idle_s > (conn->has_served ? conf->idle_timeout_s : limit_s)) {
		conn->protocol->dismiss(conn, true);
		conn_touch(conn);
	}
	/* Otherwise the kernel would keep what the client does not read. */
	if (is_over && conn->is_blocked)
		(void)setsockopt(conn->io.fd, SOL_SOCKET, SO_LINGER,
				 &(struct linger){ .l_onoff = 1 }, sizeof(struct linger));
	if (is_over)
		conn_close(conn);
}

/* ---- life ---- */

void http_ip_print(char out[HTTP_IP_SIZE], const struct endpoint *at)
{
	bool is_v4 = endpoint_is_v4(at);

	(void)inet_ntop(is_v4 ? AF_INET : AF_INET6, at->ip + (is_v4 ? 12 : 0), out,
			HTTP_IP_SIZE);
}

void conn_open(struct http_server *server, int fd, const struct endpoint *peer,
	       const struct listener *listener)
{
	const bool is_tls = listener->is_tls;
	struct conn *conn = malloc(sizeof *conn);
	struct tls_session *tls = conn && is_tls ? tls_session_new(server->tls, fd) : NULL;

	if (!conn || (is_tls && !tls)) {
		free(conn);
		(void)close(fd);
		return;
	}
	*conn = (struct conn){ .server = server,
			       .protocol = &http1_protocol,
			       .tls = tls,
			       .is_shaking = is_tls,
			       .is_on_site_port = listener->is_for_sites,
			       .is_proxy = http_conf_is_proxy(&server->conf, peer) };
	http_ip_print(conn->client, peer);
	list_init(&conn->requests);
	list_append(&server->conns, &conn->in_server);
	server->n_conns++;
	ev_io_init(&conn->io, on_ready, fd, EV_READ);
	ev_io_start(server->loop, &conn->io);
}

void conn_close(struct conn *conn)
{
	struct http_server *server = conn->server;
	struct request *request;

	if (conn->protocol->close)
		conn->protocol->close(conn);
	while ((request = list_first(&conn->requests, struct request, in_conn)))
		request_detach(request);
	ev_io_stop(server->loop, &conn->io);
	tls_session_free(conn->tls);
	(void)close(conn->io.fd);
	buffer_clear(&conn->in);
	buffer_clear(&conn->out);
	list_unlink(&conn->in_server);
	list_unlink(&conn->in_dirty);
	free(conn);
	if (--server->n_conns == 0)
		cell_event_set(&server->is_empty);
}
