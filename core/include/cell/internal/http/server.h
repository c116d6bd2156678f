/* The HTTP server: it listens, speaks the protocols, and gives each request to a handler. */
#pragma once

#include <cell/internal/http/exchange.h>

struct endpoint;
struct http_server;

/*
 * Read http.conf and the certificates in the state folder FOLDER, which must last, and
 * listen. Call it before cell_loop_run(), with the root call. The server takes
 * cell_on_batch() and cell_before_drain(), and drains by itself. Returns 0, or a status with
 * its text in CALL.
 */
int http_server_open(struct http_server **ret_server, struct cell_call *call,
		     const char *folder, exchange_handler *handler, void *userdata);

/*
 * The same, but plain HTTP on AT alone, with the default limits and no files. Port 0 takes
 * any free one. No other socket shares the port: -EADDRINUSE, and then CALL may try again.
 */
int http_server_open_at(struct http_server **ret_server, struct cell_call *call,
			const struct endpoint *at, exchange_handler *handler, void *userdata);

/* Learns of a request that has ended, as the access log does. It must not wait. */
typedef void http_observer(const struct exchange *exchange, unsigned status, uint64_t took_ns,
			   void *userdata);

/* Call OBSERVER from now on, with the handler's USERDATA. NULL ends that. */
void http_server_observe(struct http_server *server, http_observer *observer);

/* Whether the handler wants this preflight of CORS for the method METHOD. It must not wait. */
typedef bool http_preflight_filter(const struct exchange *exchange, const char *method,
				   void *userdata);

/* Without a FILTER, the server answers all preflights itself. It gets the handler's USERDATA. */
void http_server_filter_preflights(struct http_server *server, http_preflight_filter *filter);

/* Stop listening for good, and wait until all clients are served, or CALL ends. */
void http_server_drain(struct http_server *server, struct cell_call *call);

/* After cell_loop_run(), and before cell_close(). Waits for the handlers. Accepts NULL. */
void http_server_close(struct http_server *server);

/* Where it listens, such as "http://127.0.0.1:24817". There is at least one. */
const char *const *http_server_urls(const struct http_server *server, size_t *ret_n);

/* 0; or the limit that turns clients away now, or why they cannot use HTTPS. */
int http_server_check(struct http_server *server, struct cell_error *err);

struct http_certificate {
	const char *folder, *name; /* its files are in FOLDER/NAME */
	int64_t not_before_s, not_after_s;
};

/* The certificate number I; false after the last. It lasts until the next call or wait. */
bool http_server_certificate(struct http_server *server, size_t i,
			     struct http_certificate *ret);

/* ---- sites, for a server with a folder ---- */

/*
 * Also listen on ports 80 and 443 of all addresses, unless the settings have an address for
 * HTTPS. Waits. After an error some may be open; call it again for the others.
 */
int http_server_open_site_ports(struct http_server *server, struct cell_call *call);
void http_server_close_site_ports(struct http_server *server);

/* The first port for HTTPS, or 0. */
uint16_t http_server_tls_port(const struct http_server *server);

struct http_pem {
	const char *chain, *key;
};

/* Read the times of PEM, in seconds since 1970. Fails unless it can serve HOST. */
int http_pem_check(const struct http_pem *pem, const char *host, int64_t *ret_not_before_s,
		   int64_t *ret_not_after_s, struct cell_error *err);

/* Prefer copies of these N to the folder's certificates. They replace those set before. */
int http_server_set_certificates(struct http_server *server, const struct http_pem *all,
				 size_t n, struct cell_error *err);
