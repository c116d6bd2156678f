/* TLS for a library that only knows plain sockets. The hiredis of Debian 12 is one. */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>

struct tunnel;

struct tunnel_settings {
	const char *host;              /* which the server's certificate must name */
	struct cell_bytes authorities; /* PEM; empty: those of the machine */
	struct cell_bytes certificate; /* PEM, with its key; may be empty */
	/* The connection has failed or ended. It must free the tunnel. */
	void (*on_end)(void *userdata, const char *reason);
	void *userdata;
};

/*
 * Take over the TCP socket FD, which may still be connecting. FD then is a local socket,
 * whose bytes go through TLS. HOST must outlive the tunnel. 0, or the error in CALL.
 */
int tunnel_new(struct cell_call *call, int fd, const struct tunnel_settings *settings,
	       struct tunnel **ret_tunnel);
/* NULL is fine. */
void tunnel_free(struct tunnel *tunnel);
