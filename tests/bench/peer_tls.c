/*
 * TLS 1.3 over TCP as one writes it with GnuTLS and blocking sockets, on the loopback device:
 * what a link costs beyond that. Pipelined, 128 requests are one record.
 */
#include "bench.h"
#include "frames.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/socket.h>

/* A shared key, so that there is no certificate to make; what follows is the same. */
#define PRIORITY "NORMAL:-VERS-ALL:+VERS-TLS1.3:-CIPHER-ALL:+AES-128-GCM:-KX-ALL:+ECDHE-PSK"

struct tls_peer {
	struct frames frames;
	int listener;
	struct sockaddr_in address;
	gnutls_session_t session;
};

static const gnutls_datum_t key = { (uint8_t *)"0123456789abcdef", 16 };

static void check(int r, const char *what)
{
	if (r < 0)
		bench_die("%s: %s", what, gnutls_strerror(r));
}

static void tls_prepare(struct bench_pair *pair)
{
	struct tls_peer *peer = calloc(1, sizeof *peer);
	socklen_t size = sizeof peer->address;

	if (!peer)
		bench_die("no memory");
	peer->address = (struct sockaddr_in){ .sin_family = AF_INET,
					      .sin_addr = { htonl(INADDR_LOOPBACK) } };
	peer->listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (bind(peer->listener, (struct sockaddr *)&peer->address, size) < 0 ||
	    listen(peer->listener, 1) < 0 ||
	    getsockname(peer->listener, (struct sockaddr *)&peer->address, &size) < 0)
		bench_die("listening: %s", strerror(errno));
	frames_init(&peer->frames);
	pair->state = peer;
}

static void session_start(struct tls_peer *peer, int fd, unsigned role)
{
	int one = 1;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
	check(gnutls_init(&peer->session, role | GNUTLS_NO_TICKETS), "a session");
	check(gnutls_priority_set_direct(peer->session, PRIORITY, NULL), "priorities");
	gnutls_transport_set_int(peer->session, fd);
}

size_t stream_write(struct frames *frames, const uint8_t *bytes, size_t len)
{
	ssize_t n = gnutls_record_send(((struct tls_peer *)frames)->session, bytes, len);

	check((int)n, "sending");
	return (size_t)n;
}

size_t stream_read(struct frames *frames, uint8_t *bytes, size_t len)
{
	ssize_t n = gnutls_record_recv(((struct tls_peer *)frames)->session, bytes, len);

	if (n <= 0)
		bench_die("receiving: %s", gnutls_strerror((int)n));
	return (size_t)n;
}

/* ---- Server ------------------------------------------------------------------------ */

static int on_psk(gnutls_session_t session, const char *name, gnutls_datum_t *ret_key)
{
	(void)session, (void)name;
	ret_key->data = gnutls_malloc(key.size);
	ret_key->size = key.size;
	memcpy(ret_key->data, key.data, key.size);
	return 0;
}

static void tls_serve(struct bench_pair *pair)
{
	struct tls_peer *peer = pair->state;
	gnutls_psk_server_credentials_t credentials;

	bench_ready(pair);
	session_start(peer, accept(peer->listener, NULL, NULL), GNUTLS_SERVER);
	check(gnutls_psk_allocate_server_credentials(&credentials), "a key");
	gnutls_psk_set_server_credentials_function(credentials, on_psk);
	check(gnutls_credentials_set(peer->session, GNUTLS_CRD_PSK, credentials), "a key");
	check(gnutls_handshake(peer->session), "the handshake");
	frames_serve(&peer->frames);
}

/* ---- Client ------------------------------------------------------------------------ */

static void tls_connect(struct bench_pair *pair)
{
	struct tls_peer *peer = pair->state;
	gnutls_psk_client_credentials_t credentials;
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (connect(fd, (struct sockaddr *)&peer->address, sizeof peer->address) < 0)
		bench_die("connecting: %s", strerror(errno));
	session_start(peer, fd, GNUTLS_CLIENT);
	check(gnutls_psk_allocate_client_credentials(&credentials), "a key");
	check(gnutls_psk_set_client_credentials(credentials, "bench", &key,
						GNUTLS_PSK_KEY_RAW),
	      "a key");
	check(gnutls_credentials_set(peer->session, GNUTLS_CRD_PSK, credentials), "a key");
	check(gnutls_handshake(peer->session), "the handshake");
}

static const struct bench_variant variants[] = {
	{ .name = "tls",
	  .prepare = tls_prepare,
	  .serve = tls_serve,
	  .connect = tls_connect,
	  .call = frames_call,
	  .pipeline = frames_pipeline,
	  .store = frames_store },
};

BENCH_MAIN(variants)
