#include "tunnel.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/lookup.h>
#include <cell/internal/memory.h>
#include <ev.h>
#include <fcntl.h>
#include <gnutls/gnutls.h>
#include <sys/socket.h>

#define RECORD_BYTES 16384

/* Bytes that one side gave, and the other has not taken yet. */
struct buffer {
	size_t at, len;
	uint8_t bytes[RECORD_BYTES];
};

struct tunnel {
	struct tunnel_settings settings;
	struct ev_loop *loop;
	gnutls_certificate_credentials_t credentials;
	gnutls_session_t session;
	int server_fd, local_fd;
	ev_io server, local;
	bool is_established;
	struct buffer up, down;
};

static bool is_empty(const struct buffer *buffer)
{
	return buffer->at == buffer->len;
}

/* These two move bytes until a side would block. They return 0, or an error of GnuTLS. */
static int move_up(struct tunnel *tunnel)
{
	struct buffer *up = &tunnel->up;
	ssize_t n;

	for (;;) {
		if (is_empty(up)) {
			n = read(tunnel->local_fd, up->bytes, sizeof up->bytes);
			if (n < 0 && errno == EAGAIN)
				return 0;
			if (n <= 0)
				return GNUTLS_E_SESSION_EOF;
			up->at = 0;
			up->len = (size_t)n;
		}
		n = gnutls_record_send(tunnel->session, up->bytes + up->at, up->len - up->at);
		if (n < 0)
			return gnutls_error_is_fatal((int)n) ? (int)n : 0;
		up->at += (size_t)n;
	}
}

static int move_down(struct tunnel *tunnel)
{
	struct buffer *down = &tunnel->down;
	ssize_t n;

	for (;;) {
		if (is_empty(down)) {
			n = gnutls_record_recv(tunnel->session, down->bytes,
					       sizeof down->bytes);
			if (n == 0)
				return GNUTLS_E_SESSION_EOF;
			if (n < 0)
				return gnutls_error_is_fatal((int)n) ? (int)n : 0;
			down->at = 0;
			down->len = (size_t)n;
		}
		n = send(tunnel->local_fd, down->bytes + down->at, down->len - down->at,
			 MSG_NOSIGNAL);
		if (n < 0)
			return errno == EAGAIN ? 0 : GNUTLS_E_SESSION_EOF;
		down->at += (size_t)n;
	}
}

static void watch(struct tunnel *tunnel, ev_io *io, bool reads, bool writes)
{
	ev_io_stop(tunnel->loop, io);
	ev_io_modify(io, (reads ? EV_READ : 0) | (writes ? EV_WRITE : 0));
	if (reads || writes)
		ev_io_start(tunnel->loop, io);
}

static int advance(struct tunnel *tunnel)
{
	int r = tunnel->is_established ? 0 : gnutls_handshake(tunnel->session);

	if (gnutls_error_is_fatal(r))
		return r;
	if (r < 0) {
		const bool writes = gnutls_record_get_direction(tunnel->session);

		watch(tunnel, &tunnel->server, !writes, writes);
		return 0;
	}
	tunnel->is_established = true;
	r = move_up(tunnel);
	/* After a failed write, an alert of the server may still tell why. */
	r = move_down(tunnel) ?: r;
	if (r < 0)
		return r;
	watch(tunnel, &tunnel->server, is_empty(&tunnel->down), !is_empty(&tunnel->up));
	watch(tunnel, &tunnel->local, is_empty(&tunnel->up), !is_empty(&tunnel->down));
	return 0;
}

static const char *reason_of(gnutls_session_t session, int error)
{
	const unsigned status = gnutls_session_get_verify_cert_status(session);

	switch (error) {
	case GNUTLS_E_PULL_ERROR:
	case GNUTLS_E_PUSH_ERROR: return strerror(errno);
	case GNUTLS_E_SESSION_EOF:
	case GNUTLS_E_PREMATURE_TERMINATION: return "the connection has ended";
	case GNUTLS_E_FATAL_ALERT_RECEIVED:
		return gnutls_alert_get_name(gnutls_alert_get(session)) ?: "a TLS alert";
	case GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR: break;
	default: return gnutls_strerror(error);
	}
	if (status & GNUTLS_CERT_UNEXPECTED_OWNER)
		return "its certificate is for another host";
	if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
		return "its certificate is not valid at this time";
	return "its certificate is not trusted";
}

static void on_ready(struct ev_loop *, ev_io *io, int)
{
	struct tunnel *tunnel = io->data;
	int r = advance(tunnel);

	if (r < 0)
		tunnel->settings.on_end(tunnel->settings.userdata,
					reason_of(tunnel->session, r));
}

static gnutls_datum_t datum_of(struct cell_bytes bytes)
{
	return (gnutls_datum_t){ .data = (uint8_t *)bytes.at, .size = (unsigned)bytes.len };
}

static int credentials_load(struct tunnel *tunnel, struct cell_call *call)
{
	const gnutls_datum_t authorities = datum_of(tunnel->settings.authorities);
	const gnutls_datum_t own = datum_of(tunnel->settings.certificate);

	if (gnutls_certificate_allocate_credentials(&tunnel->credentials) < 0)
		return no_memory(cell_error_slot(call), "TLS");
	if (!authorities.size &&
	    gnutls_certificate_set_x509_system_trust(tunnel->credentials) <= 0)
		return cell_refuse(
			call, CELL_FAILED_PRECONDITION,
			"this machine trusts no authority; install ca-certificates");
	if (authorities.size &&
	    gnutls_certificate_set_x509_trust_mem(tunnel->credentials, &authorities,
						  GNUTLS_X509_FMT_PEM) <= 0)
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "--ca-secret needs certificates as PEM");
	if (own.size && gnutls_certificate_set_x509_key_mem(tunnel->credentials, &own, &own,
							    GNUTLS_X509_FMT_PEM) < 0)
		return cell_refuse(
			call, CELL_INVALID_ARGUMENT,
			"--certificate-secret needs a certificate and its key as PEM, "
			"without a passphrase");
	return 0;
}

static int sockets_exchange(struct tunnel *tunnel, struct cell_call *call, int fd)
{
	int pair[2] = { -1, -1 };
	int r = 0;

	tunnel->server_fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	if (tunnel->server_fd < 0 ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0 ||
	    dup3(pair[1], fd, O_CLOEXEC) < 0)
		r = cell_refuse(call, -errno, "a socket for TLS: %s", strerror(errno));
	tunnel->local_fd = pair[0];
	fd_close(&pair[1]);
	return r;
}

static int session_begin(struct tunnel *tunnel, struct cell_call *call)
{
	const char *host = tunnel->settings.host;
	gnutls_session_t session;
	int r = gnutls_init(&session, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL |
					      GNUTLS_FORCE_CLIENT_CERT);

	if (r < 0)
		return no_memory(cell_error_slot(call), "TLS");
	tunnel->session = session;
	r = gnutls_set_default_priority_append(session, "-VERS-TLS1.0:-VERS-TLS1.1", NULL, 0);
	if (r == 0)
		r = gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE,
					   tunnel->credentials);
	if (r == 0 && lookup_is_name(host))
		r = gnutls_server_name_set(session, GNUTLS_NAME_DNS, host, strlen(host));
	if (r < 0)
		return cell_refuse(call, CELL_UNAVAILABLE, "TLS: %s", gnutls_strerror(r));
	gnutls_session_set_verify_cert(session, host, 0);
	gnutls_transport_set_int(session, tunnel->server_fd);
	return 0;
}

int tunnel_new(struct cell_call *call, int fd, const struct tunnel_settings *settings,
	       struct tunnel **ret_tunnel)
{
	struct tunnel *tunnel = calloc(1, sizeof *tunnel);
	int r;

	if (!tunnel)
		return no_memory(cell_error_slot(call), "TLS");
	tunnel->settings = *settings;
	tunnel->loop = cell_loop_ev(call);
	r = sockets_exchange(tunnel, call, fd);
	if (r == 0)
		r = credentials_load(tunnel, call);
	if (r == 0)
		r = session_begin(tunnel, call);
	if (r < 0) {
		tunnel_free(tunnel);
		return r;
	}
	ev_io_init(&tunnel->server, on_ready, tunnel->server_fd, EV_WRITE);
	ev_io_init(&tunnel->local, on_ready, tunnel->local_fd, EV_READ);
	tunnel->server.data = tunnel->local.data = tunnel;
	ev_io_start(tunnel->loop, &tunnel->server);
	*ret_tunnel = tunnel;
	return 0;
}

void tunnel_free(struct tunnel *tunnel)
{
	if (!tunnel)
		return;
	ev_io_stop(tunnel->loop, &tunnel->server);
	ev_io_stop(tunnel->loop, &tunnel->local);
	if (tunnel->session)
		gnutls_deinit(tunnel->session);
	if (tunnel->credentials)
		gnutls_certificate_free_credentials(tunnel->credentials);
	fd_close(&tunnel->server_fd);
	fd_close(&tunnel->local_fd);
	free(tunnel);
}
