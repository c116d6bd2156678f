/*
 * A link over TCP: TLS 1.3, in which every record belongs to one lane. Its first byte says to
 * which, or that it is the server's welcome, or the reason for the end.
 *
 * GnuTLS sees memory only: what arrives is read in large pieces and decrypted until nothing
 * is left, what leaves is encrypted into OUT and written in as few calls as possible.
 *
 * In TLS 1.3 the client is done before the server has seen the client's certificate. Only the
 * welcome tells it that it is welcome.
 */
#include "credential.h"
#include "inside.h"

#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* What a record is, if not of a lane. */
#define RECORD_WELCOME 0xfe
#define RECORD_CLOSE   0xff

#define IN_SIZE     (64 * 1024)
#define OUT_SIZE    (160 * 1024)
#define RECORD_ROOM (LANE_RECORD_MAX + 1 + 256) /* encrypted */
/* A callback's share: then others have their turn. */
#define READS_MAX  4
#define WRITES_MAX 8

struct tls {
	struct link link;
	int fd;
	ev_io readable, writable;
	gnutls_session_t session;
	bool is_connected;
	bool is_agreed; /* the handshake is over, as far as we can see */
	bool is_lost;   /* nobody hears us */
	bool is_closed; /* the reason for the end has been encrypted */
	size_t in_at, in_len, out_at, out_len;
	uint8_t in[IN_SIZE], out[OUT_SIZE];
};

static struct tls *tls_of(struct link *link)
{
	return cell_container_of(link, struct tls, link);
}

/* ---- what GnuTLS sees -------------------------------------------------------------- */

static ssize_t on_pull(gnutls_transport_ptr_t pointer, void *bytes, size_t len)
{
	struct tls *tls = pointer;
	size_t n = tls->in_len - tls->in_at;

	if (n == 0) {
		gnutls_transport_set_errno(tls->session, EAGAIN);
		return -1;
	}
	n = n < len ? n : len;
	memcpy(bytes, tls->in + tls->in_at, n);
	tls->in_at += n;
	return (ssize_t)n;
}

static int on_pull_timeout(gnutls_transport_ptr_t pointer, unsigned)
{
	const struct tls *tls = pointer;

	return tls->in_len > tls->in_at;
}

/* There is always room for a record: who encrypts has seen to it. */
static ssize_t on_push(gnutls_transport_ptr_t pointer, const void *bytes, size_t len)
{
	struct tls *tls = pointer;

	if (len > OUT_SIZE - tls->out_len) {
		gnutls_transport_set_errno(tls->session, EAGAIN);
		return -1;
	}
	memcpy(tls->out + tls->out_len, bytes, len);
	tls->out_len += len;
	return (ssize_t)len;
}

static int on_verify(gnutls_session_t session)
{
	struct tls *tls = gnutls_session_get_ptr(session);

	return credential_judge(session, &tls->link);
}

/* ---- sending ----------------------------------------------------------------------- */

static void lose(struct tls *tls, int error)
{
	tls->is_lost = true;
	link_end(&tls->link, CELL_UNAVAILABLE, "%s",
		 error ? strerror(error) : "the connection was lost");
}

/* Write what is encrypted. False if the socket takes no more now, or never. */
static bool out_write(struct tls *tls)
{
	while (tls->out_at < tls->out_len) {
		ssize_t n = send(tls->fd, tls->out + tls->out_at, tls->out_len - tls->out_at,
				 MSG_NOSIGNAL);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			if (errno == EAGAIN)
				ev_io_start(tls->link.loop, &tls->writable);
			else
				lose(tls, errno);
			return false;
		}
		tls->out_at += (size_t)n;
		tls->link.bytes_out += (size_t)n;
	}
	tls->out_at = tls->out_len = 0;
	return true;
}

static bool record_encrypt(struct tls *tls, const uint8_t *bytes, size_t len)
{
	if (gnutls_record_send(tls->session, bytes, len) == (ssize_t)len)
		return true;
	link_end(&tls->link, CELL_UNAVAILABLE, "it does not take records of %zu bytes", len);
	return false;
}

/* As many records as OUT has room for. */
static void lanes_encrypt(struct tls *tls)
{
	while (OUT_SIZE - tls->out_len >= RECORD_ROOM) {
		unsigned lane = link_lane_next(&tls->link, 0);
		uint8_t *bytes;
		size_t n;

		if (lane == LINK_LANES)
			return;
		n = lane_record(&tls->link.lanes[lane], &bytes);
		bytes[-1] = (uint8_t)lane;
		if (!record_encrypt(tls, bytes - 1, n + 1))
			return;
		lane_sent(&tls->link.lanes[lane], n);
		link_lane_done(&tls->link, lane, n);
	}
}

static void tls_flush(struct link *link)
{
	struct tls *tls = tls_of(link);

	if (link->state != LINK_UP || ev_is_active(&tls->writable))
		return;
	for (int i = 0; i < WRITES_MAX; i++) {
		lanes_encrypt(tls);
		if (tls->out_len == 0 || !out_write(tls))
			return;
	}
	ev_io_start(link->loop, &tls->writable);
}

static void special_send(struct tls *tls, uint8_t kind, const char *text)
{
	uint8_t record[1 + CELL_ERROR_TEXT_MAX];
	size_t len = strlen(text);

	record[0] = kind;
	memcpy(record + 1, text, len);
	(void)record_encrypt(tls, record, 1 + len);
}

/* ---- receiving --------------------------------------------------------------------- */

static void record_take(struct tls *tls, const uint8_t *bytes, size_t len)
{
	struct link *link = &tls->link;

	if (len > 0 && bytes[0] < LINK_LANES && link->state == LINK_UP)
		link_take(link, bytes[0], bytes + 1, len - 1);
	else if (len == 1 && bytes[0] == RECORD_WELCOME && link->is_outgoing)
		link_is_up(link);
	else if (len > 0 && bytes[0] == RECORD_CLOSE)
		link_end_by_peer(link, bytes + 1, len - 1);
	else
		link_end(link, CELL_UNAVAILABLE, "a record of %zu bytes is invalid", len);
}

/* There may be a record. Asking GnuTLS in vain costs a third of decrypting one. */
static bool has_more(const struct tls *tls)
{
	return tls->in_at < tls->in_len || gnutls_record_check_pending(tls->session) > 0;
}

static void records_take(struct tls *tls)
{
	while (!link_has_ended(&tls->link) && !link_must_wait(&tls->link) && has_more(tls)) {
		gnutls_packet_t packet = NULL;
		ssize_t n = gnutls_record_recv_packet(tls->session, &packet);
		gnutls_datum_t record;

		if (n == GNUTLS_E_AGAIN)
			return;
		if (n == GNUTLS_E_INTERRUPTED)
			continue;
		if (n > 0) {
			gnutls_packet_get(packet, &record, NULL);
			record_take(tls, record.data, record.size);
			gnutls_packet_deinit(packet);
		} else if (n == 0) {
			lose(tls, 0);
		} else {
			credential_failed(&tls->link, tls->session, (int)n);
		}
	}
}

static void handshake_failed(struct tls *tls, int error)
{
	bool is_refused = error == GNUTLS_E_CERTIFICATE_ERROR;

	credential_failed(&tls->link, tls->session, error);
	if (is_refused)
		(void)gnutls_alert_send(tls->session, GNUTLS_AL_FATAL,
					GNUTLS_A_ACCESS_DENIED);
	else if (error != GNUTLS_E_FATAL_ALERT_RECEIVED)
		(void)gnutls_alert_send_appropriate(tls->session, error);
}

static void handshake_go_on(struct tls *tls)
{
	int r;

	do
		r = gnutls_handshake(tls->session);
	while (r < 0 && r != GNUTLS_E_AGAIN && !gnutls_error_is_fatal(r));
	if (r == 0) {
		tls->is_agreed = true;
		if (!tls->link.is_outgoing) {
			special_send(tls, RECORD_WELCOME, "");
			link_is_up(&tls->link);
		}
	} else if (r != GNUTLS_E_AGAIN) {
		handshake_failed(tls, r);
	}
	if (!ev_is_active(&tls->writable))
		(void)out_write(tls);
}

/* Fill IN. False if there is nothing now, or nothing will come. */
static bool in_read(struct tls *tls)
{
	ssize_t n = recv(tls->fd, tls->in, sizeof tls->in, 0);

	if (n <= 0) {
		if (n == 0 || (errno != EAGAIN && errno != EINTR))
			lose(tls, n == 0 ? 0 : errno);
		return false;
	}
	tls->link.bytes_in += (size_t)n;
	tls->in_at = 0;
	tls->in_len = (size_t)n;
	return true;
}

/* ---- the end ----------------------------------------------------------------------- */

/*
 * What was sent before link_close() still goes, then its reason. Then the other end has to
 * close first: bytes that we had not read would make the kernel send a reset, which may reach
 * it before it has read ours.
 */
static void part_go_on(struct tls *tls)
{
	for (;;) {
		if (tls->is_agreed && tls->link.by_us && !tls->is_closed) {
			lanes_encrypt(tls);
			if (link_lane_next(&tls->link, 0) == LINK_LANES &&
			    OUT_SIZE - tls->out_len >= RECORD_ROOM) {
				special_send(tls, RECORD_CLOSE, tls->link.close_text);
				tls->is_closed = true;
			}
		}
		if (tls->out_len == 0)
			break;
		if (!out_write(tls))
			return;
	}
	ev_io_stop(tls->link.loop, &tls->writable);
	(void)shutdown(tls->fd, SHUT_WR);
}

static void tls_part(struct link *link)
{
	struct tls *tls = tls_of(link);

	if (tls->is_connected && !tls->is_lost)
		part_go_on(tls);
	if (!tls->is_connected || tls->is_lost)
		link_free(link);
}

static void tls_deinit(struct link *link)
{
	struct tls *tls = tls_of(link);

	ev_io_stop(link->loop, &tls->readable);
	ev_io_stop(link->loop, &tls->writable);
	if (tls->session)
		gnutls_deinit(tls->session);
	if (tls->fd >= 0)
		(void)close(tls->fd);
}

/* ---- the socket -------------------------------------------------------------------- */

static void on_readable(struct ev_loop *loop, ev_io *io, int)
{
	struct tls *tls = cell_container_of(io, struct tls, readable);

	if (link_must_wait(&tls->link))
		ev_io_stop(loop, io);
	for (int i = 0; i < READS_MAX && !link_must_wait(&tls->link) && in_read(tls); i++) {
		if (!tls->is_agreed && !link_has_ended(&tls->link))
			handshake_go_on(tls);
		if (tls->is_agreed)
			records_take(tls);
		if (tls->in_len < sizeof tls->in)
			break;
	}
	if (tls->is_lost && tls->link.state == LINK_PARTING)
		link_free(&tls->link);
}

static bool connect_finish(struct tls *tls)
{
	int error = 0;
	socklen_t size = sizeof error;

	(void)getsockopt(tls->fd, SOL_SOCKET, SO_ERROR, &error, &size);
	if (error) {
		lose(tls, error);
		return false;
	}
	tls->is_connected = true;
	ev_io_start(tls->link.loop, &tls->readable);
	handshake_go_on(tls);
	return true;
}

static void on_writable(struct ev_loop *loop, ev_io *io, int)
{
	struct tls *tls = cell_container_of(io, struct tls, writable);

	ev_io_stop(loop, io);
	if (tls->link.state == LINK_PARTING) {
		tls_part(&tls->link);
		return;
	}
	if (!tls->is_connected && !connect_finish(tls))
		return;
	if (!ev_is_active(io) && out_write(tls) && tls->link.state == LINK_UP)
		tls_flush(&tls->link);
}

static void tls_go_on(struct link *link)
{
	struct tls *tls = tls_of(link);

	records_take(tls);
	ev_io_start(link->loop, &tls->readable);
}

static uint32_t tls_rtt_us(const struct link *link)
{
	const struct tls *tls = cell_container_of(link, const struct tls, link);
	struct tcp_info info = { 0 };
	socklen_t size = sizeof info;

	if (getsockopt(tls->fd, IPPROTO_TCP, TCP_INFO, &info, &size) < 0)
		return 0;
	return info.tcpi_rtt;
}

static const struct link_carrier tls_carrier = {
	.transport = LINK_TLS,
	.flush = tls_flush,
	.part = tls_part,
	.deinit = tls_deinit,
	.rtt_us = tls_rtt_us,
	.go_on = tls_go_on,
};

/* ---- making one -------------------------------------------------------------------- */

/* A host that has vanished is noticed, though nothing is sent: after 5 + 3 * 2 s. */
static void socket_prepare(int fd)
{
	static const struct {
		int level, option, value;
	} options[] = {
		{ IPPROTO_TCP, TCP_NODELAY, 1 },  { SOL_SOCKET, SO_KEEPALIVE, 1 },
		{ IPPROTO_TCP, TCP_KEEPIDLE, 5 }, { IPPROTO_TCP, TCP_KEEPINTVL, 2 },
		{ IPPROTO_TCP, TCP_KEEPCNT, 3 },  { IPPROTO_TCP, TCP_USER_TIMEOUT, 11000 },
	};

	for (size_t i = 0; i < sizeof options / sizeof options[0]; i++)
		(void)setsockopt(fd, options[i].level, options[i].option, &options[i].value,
				 sizeof options[i].value);
}

static int session_make(struct tls *tls, unsigned role)
{
	int r = gnutls_init(&tls->session, role | GNUTLS_NONBLOCK | GNUTLS_NO_TICKETS);

	if (r < 0)
		return r;
	gnutls_session_set_ptr(tls->session, tls);
	gnutls_session_set_verify_function(tls->session, on_verify);
	gnutls_transport_set_ptr(tls->session, tls);
	gnutls_transport_set_pull_function(tls->session, on_pull);
	gnutls_transport_set_pull_timeout_function(tls->session, on_pull_timeout);
	gnutls_transport_set_push_function(tls->session, on_push);
	return credential_use(tls->link.credential, tls->session);
}

/* FD is the link's own, on failure too. */
static int tls_new(struct tls **ret_tls, struct ev_loop *loop, int fd, unsigned role,
		   const union address *address, struct credential *credential,
		   struct cell_error *err)
{
	struct tls *tls = calloc(1, sizeof *tls);
	int r;

	if (!tls) {
		(void)close(fd);
		return no_memory(err, "a link");
	}
	tls->link.carrier = &tls_carrier;
	tls->fd = fd;
	ev_io_init(&tls->readable, on_readable, fd, EV_READ);
	ev_io_init(&tls->writable, on_writable, fd, EV_WRITE);
	link_init(&tls->link, loop, credential, address);
	socket_prepare(fd);
	r = session_make(tls, role);
	if (r < 0) {
		link_free(&tls->link);
		return cell_fail(err, CELL_INTERNAL, "TLS: %s", gnutls_strerror(r));
	}
	*ret_tls = tls;
	return 0;
}

int tls_connect(struct link **ret_link, struct ev_loop *loop, const union address *address,
		const union address *from, struct credential *credential,
		struct cell_error *err)
{
	int fd =
		socket(address->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct tls *tls;
	int r;

	if (fd < 0)
		return cell_fail(err, -errno, "a TCP socket: %s", strerror(errno));
	r = tls_new(&tls, loop, fd, GNUTLS_CLIENT, address, credential, err);
	if (r < 0)
		return r;
	/* Whatever comes of it, the loop will tell. */
	if (address_leave(fd, from, address) < 0 ||
	    (connect(fd, &address->any, address_size(address)) < 0 && errno != EINPROGRESS))
		lose(tls, errno);
	else
		ev_io_start(loop, &tls->writable);
	*ret_link = &tls->link;
	return 0;
}

void tls_accept(struct link_listener *listener, struct ev_loop *loop, int fd,
		const union address *address, struct credential *credential)
{
	struct tls *tls;

	if (tls_new(&tls, loop, fd, GNUTLS_SERVER, address, credential, NULL) < 0)
		return;
	tls->is_connected = true;
	if (link_stranger_join(listener, &tls->link))
		ev_io_start(loop, &tls->readable);
	else
		link_free(&tls->link);
}
