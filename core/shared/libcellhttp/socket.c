#include <cell/internal/http/socket.h>

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/list.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* On the loopback a connection is mostly made at once, and the second connect() says so. */
int socket_connect(struct cell_call *call, uint16_t port)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(port),
					.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	cell_cleanup(fd_close) int fd =
		socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int r = fd < 0 ? -errno : 0;

	while (r == 0 && connect(fd, (const struct sockaddr *)&to, sizeof to) < 0) {
		if (errno == EALREADY)
			r = cell_wait_writable(call, fd);
		else if (errno != EINPROGRESS)
			r = -errno;
	}
	if (r < 0)
		return cell_refuse(call, r, "connecting to port %u: %s", port,
				   r > CELL_CANCELLED ? strerror(-r) : cell_status_name(r));
	r = fd;
	fd = -1;
	return r;
}

/* Stopping a watcher costs a system call later, so it goes on while the task keeps up. */
static void on_readable(struct ev_loop *loop, ev_io *io, int)
{
	struct socket *socket = list_entry(io, struct socket, reader);

	if (socket->is_readable)
		ev_io_stop(loop, io);
	socket->is_readable = true;
	cell_event_set(&socket->news);
}

static void on_writable(struct ev_loop *loop, ev_io *io, int)
{
	ev_io_stop(loop, io);
	cell_event_set(&list_entry(io, struct socket, writer)->news);
}

void socket_open(struct socket *socket, struct cell_call *call, int fd)
{
	*socket = (struct socket){ .loop = cell_loop_ev(call) };
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	ev_io_init(&socket->reader, on_readable, fd, EV_READ);
	ev_io_init(&socket->writer, on_writable, fd, EV_WRITE);
	ev_io_start(socket->loop, &socket->reader);
}

void socket_close(struct socket *socket)
{
	ev_io_stop(socket->loop, &socket->reader);
	ev_io_stop(socket->loop, &socket->writer);
	(void)close(socket->reader.fd);
	buffer_clear(&socket->out);
}

ssize_t socket_read(struct socket *socket, const uint8_t **ret_bytes)
{
	static _Thread_local uint8_t bytes[SOCKET_PIECE_MAX];
	ssize_t n;

	if (!socket->is_readable)
		return -EAGAIN;
	/* One read for each turn of the loop, so that a quick peer does not starve the
	 * others. */
	socket->is_readable = false;
	ev_io_start(socket->loop, &socket->reader);
	n = recv(socket->reader.fd, bytes, sizeof bytes, 0);
	*ret_bytes = bytes;
	return n < 0 ? -errno : n;
}

int socket_flush(struct socket *socket)
{
	struct buffer *out = &socket->out;
	ssize_t n;

	if (out->failed)
		return -ENOMEM;
	if (!buffer_len(out) || ev_is_active(&socket->writer))
		return 0;
	n = send(socket->writer.fd, buffer_front(out), buffer_len(out), MSG_NOSIGNAL);
	if (n < 0 && errno != EAGAIN)
		return -errno;
	if (n > 0)
		buffer_drop(out, (size_t)n);
	if (buffer_len(out))
		ev_io_start(socket->loop, &socket->writer);
	return 0;
}
