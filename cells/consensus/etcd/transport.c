#include "transport.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <cell/internal/lookup.h>
#include <gnutls/gnutls.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

/* ---- Certificates ---- */

static int file_find(char path[PATH_MAX], const struct conf *conf, const char *key,
		     const char *name, struct cell_error *err)
{
	(void)snprintf(path, PATH_MAX, "%s/%s", *name == '/' ? "" : conf->dir, name);
	if (access(path, R_OK) == 0)
		return 0;
	return cell_fail(err, CELL_INVALID_ARGUMENT,
			 "%s '%.100s': %s; put it into the cell's state folder", key, name,
			 strerror(errno));
}

static int authorities_load(gnutls_certificate_credentials_t credentials,
			    const struct conf *conf, struct cell_error *err)
{
	const char *name = conf->etcd.ca_file;
	char path[PATH_MAX];
	int r;

	if (!*name) {
		if (gnutls_certificate_set_x509_system_trust(credentials) > 0)
			return 0;
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "this machine trusts no certificates: set ca-file");
	}
	r = file_find(path, conf, "ca-file", name, err);
	if (!r && gnutls_certificate_set_x509_trust_file(credentials, path,
							 GNUTLS_X509_FMT_PEM) <= 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "ca-file '%.100s' has no PEM certificate", name);
	return r;
}

static int identity_load(gnutls_certificate_credentials_t credentials,
			 const struct conf *conf, struct cell_error *err)
{
	char cert[PATH_MAX], key[PATH_MAX];
	int r = file_find(cert, conf, "cert-file", conf->etcd.cert_file, err);

	r = r ? r : file_find(key, conf, "key-file", conf->etcd.key_file, err);
	if (r < 0)
		return r;
	r = gnutls_certificate_set_x509_key_file(credentials, cert, key, GNUTLS_X509_FMT_PEM);
	if (r < 0)
		return cell_fail(err, CELL_INVALID_ARGUMENT, "cert-file and key-file: %s",
				 gnutls_strerror(r));
	return 0;
}

int transport_trust_load(struct transport_trust *ret_trust, const struct conf *conf,
			 struct cell_error *err)
{
	gnutls_certificate_credentials_t credentials;
	int r;

	if (gnutls_certificate_allocate_credentials(&credentials) < 0)
		return cell_fail(err, -ENOMEM, "no memory for certificates");
	r = authorities_load(credentials, conf, err);
	if (!r && *conf->etcd.cert_file)
		r = identity_load(credentials, conf, err);
	if (r < 0) {
		gnutls_certificate_free_credentials(credentials);
		return cell_wrap(err, r, CONF_FILE);
	}
	ret_trust->credentials = credentials;
	return 0;
}

/* ---- TLS ---- */

static int certificate_fail(gnutls_session_t tls, struct cell_error *err)
{
	gnutls_datum_t why = { 0 };

	(void)gnutls_certificate_verification_status_print(
		gnutls_session_get_verify_cert_status(tls), GNUTLS_CRT_X509, &why, 0);
	(void)cell_fail(err, CELL_UNAUTHENTICATED, "TLS: %s(check ca-file and the host name)",
			why.data ? (const char *)why.data : "");
	gnutls_free(why.data);
	return CELL_UNAUTHENTICATED;
}

static int tls_fail(gnutls_session_t tls, int code, struct cell_error *err)
{
	if (code == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR)
		return certificate_fail(tls, err);
	if (code == GNUTLS_E_FATAL_ALERT_RECEIVED) {
		const char *alert = gnutls_alert_get_name(gnutls_alert_get(tls));

		return cell_fail(err, CELL_UNAUTHENTICATED,
				 "TLS: the server refuses us: %s (check cert-file)",
				 alert ? alert : "unknown alert");
	}
	return cell_fail(err, CELL_UNAVAILABLE, "TLS: %s", gnutls_strerror(code));
}

static int tls_prepare(struct transport *transport, const char *host,
		       const struct transport_trust *trust)
{
	unsigned char h2[] = "h2";
	gnutls_session_t tls;
	int r = gnutls_init(&tls, GNUTLS_CLIENT | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL);

	if (r < 0)
		return r;
	transport->tls = tls;
	gnutls_transport_set_int(tls, transport->fd);
	gnutls_session_set_verify_cert(tls, host, 0);
	r = gnutls_set_default_priority_append(tls, "-VERS-TLS1.0:-VERS-TLS1.1", NULL, 0);
	r = r ? r : gnutls_credentials_set(tls, GNUTLS_CRD_CERTIFICATE, trust->credentials);
	r = r ? r : gnutls_alpn_set_protocols(tls, &(gnutls_datum_t){ h2, 2 }, 1, 0);
	if (!r && lookup_is_name(host))
		r = gnutls_server_name_set(tls, GNUTLS_NAME_DNS, host, strlen(host));
	return r;
}

static int tls_start(struct cell_call *call, struct transport *transport, const char *host,
		     const struct transport_trust *trust)
{
	int r = tls_prepare(transport, host, trust);

	while (!r && (r = gnutls_handshake(transport->tls)) < 0 &&
	       !gnutls_error_is_fatal(r)) {
		r = gnutls_record_get_direction(transport->tls)
			    ? cell_wait_writable(call, transport->fd)
			    : cell_wait_readable(call, transport->fd);
		if (r < 0)
			return r;
	}
	return r < 0 ? tls_fail(transport->tls, r, cell_error_slot(call)) : 0;
}

/* ---- TCP ---- */

static int socket_connect(struct cell_call *call, const struct addrinfo *to, int *ret_fd)
{
	cell_cleanup(fd_close) int fd =
		socket(to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int error = 0, r;

	if (fd < 0 || (connect(fd, to->ai_addr, to->ai_addrlen) < 0 && errno != EINPROGRESS))
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", strerror(errno));
	r = cell_wait_writable(call, fd);
	if (r < 0)
		return r;
	(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof error });
	if (error)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", strerror(error));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	*ret_fd = fd;
	fd = -1;
	return 0;
}

static int address_connect(struct cell_call *call, const char *address, uint16_t port,
			   int *ret_fd)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
					.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV };
	struct addrinfo *to;
	char service[8];
	int r;

	(void)snprintf(service, sizeof service, "%u", port);
	r = getaddrinfo(address, service, &hints, &to);
	if (r)
		return cell_refuse(call, CELL_UNAVAILABLE, "%s", gai_strerror(r));
	r = socket_connect(call, to, ret_fd);
	freeaddrinfo(to);
	return r;
}

/* Each address of the name gets its share of the time. */
static int name_connect(struct cell_call *call, const struct conf_endpoint *endpoint,
			int *ret_fd)
{
	struct addresses found = { 0 };
	int r = lookup(call, endpoint->host, &found);

	for (size_t i = 0; i < found.n; i++) {
		uint64_t share_ms = cell_call_left_ns(call) / 1000000 / (found.n - i);

		r = address_connect(cell_within_ms(call, share_ms), found.text[i],
				    endpoint->port, ret_fd);
		if (r == 0)
			break;
	}
	return r;
}

int transport_open(struct cell_call *call, const struct conf_endpoint *endpoint,
		   const struct transport_trust *trust, struct transport *ret_transport)
{
	struct transport transport = { .fd = -1 };
	int r = lookup_is_name(endpoint->host)
			? name_connect(call, endpoint, &transport.fd)
			: address_connect(call, endpoint->host, endpoint->port,
					  &transport.fd);

	if (!r && trust->credentials)
		r = tls_start(call, &transport, endpoint->host, trust);
	if (r < 0)
		transport_close(&transport);
	else
		*ret_transport = transport;
	return r;
}

void transport_close(struct transport *transport)
{
	if (transport->tls)
		gnutls_deinit(cell_steal(&transport->tls));
	fd_close(&transport->fd);
}

static ssize_t result_of(struct transport *transport, ssize_t n, struct cell_error *err)
{
	if (n > 0)
		return n;
	if (n == 0)
		return cell_fail(err, CELL_UNAVAILABLE, "the server closed the connection");
	if (transport->tls)
		return gnutls_error_is_fatal((int)n) ? tls_fail(transport->tls, (int)n, err)
						     : 0;
	if (errno == EAGAIN || errno == EINTR)
		return 0;
	return cell_fail(err, CELL_UNAVAILABLE, "%s", strerror(errno));
}

ssize_t transport_read(struct transport *transport, void *bytes, size_t len,
		       struct cell_error *err)
{
	ssize_t n = transport->tls ? gnutls_record_recv(transport->tls, bytes, len)
				   : recv(transport->fd, bytes, len, 0);

	return result_of(transport, n, err);
}

ssize_t transport_write(struct transport *transport, const void *bytes, size_t len,
			struct cell_error *err)
{
	ssize_t n = transport->tls ? gnutls_record_send(transport->tls, bytes, len)
				   : send(transport->fd, bytes, len, MSG_NOSIGNAL);

	return result_of(transport, n, err);
}
