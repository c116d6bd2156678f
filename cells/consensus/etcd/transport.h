/* A TCP connection to a server, with or without TLS. The only file that sees GnuTLS. */
#pragma once

#include <cell/call.h>
#include <sys/types.h>

#include "../conf.h"

struct transport_trust {
	struct gnutls_certificate_credentials_st *credentials; /* NULL = no TLS */
};

struct transport {
	int fd; /* -1 = closed */
	struct gnutls_session_int *tls;
};

/* Read the certificates that CONF names. CELL_INVALID_ARGUMENT names the bad file. */
int transport_trust_load(struct transport_trust *ret_trust, const struct conf *conf,
			 struct cell_error *err);

/*
 * Connect, and wait for it until CALL's deadline. ENDPOINT must outlive the connection.
 * CELL_UNAUTHENTICATED: one side refused the other's certificate.
 */
int transport_open(struct cell_call *call, const struct conf_endpoint *endpoint,
		   const struct transport_trust *trust, struct transport *ret_transport);
void transport_close(struct transport *transport);

/*
 * Both return a count of bytes, 0 if they would block, CELL_UNAVAILABLE or
 * CELL_UNAUTHENTICATED. After a write that returned 0, write the same bytes again. Reads of
 * TRANSPORT_READ_BYTES leave nothing in the TLS buffer, so the descriptor tells if there is
 * more.
 */
#define TRANSPORT_READ_BYTES 16384
ssize_t transport_read(struct transport *transport, void *bytes, size_t len,
		       struct cell_error *err);
ssize_t transport_write(struct transport *transport, const void *bytes, size_t len,
			struct cell_error *err);
