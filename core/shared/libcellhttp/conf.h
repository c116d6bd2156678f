/* The settings of http.conf, as cell-http(8) describes them. Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/endpoint.h>

#define CONF_LISTEN_MAX      16
#define CONF_LISTEN_VARIABLE "CELL_HTTP_LISTEN"

struct conf_listen {
	struct endpoint at; /* port 0: a free one, which is kept */
	bool is_tls, is_from_variable;
};

struct conf_network {
	struct endpoint at;
	unsigned bits; /* of the 128 */
};

struct http_conf {
	struct conf_listen *listen;
	const char **origins;
	struct conf_network *proxies;
	size_t n_listen, n_origins, n_proxies;
	bool has_access_log;
	uint64_t body_max, connections_max, client_timeout_s, idle_timeout_s;
};

/* Parse the LEN bytes of TEXT; the lists live in ARENA. 0, or an error that names the line.
 */
int http_conf_parse(struct http_conf *ret_conf, const char *path, const char *text,
		    size_t len, struct cell_arena *arena, struct cell_error *err);

/* Add TEXT, the value of CONF_LISTEN_VARIABLE, if it is new. Returns 0 or an error. */
int http_conf_add_listen(struct http_conf *conf, const char *text, struct cell_arena *arena,
			 struct cell_error *err);

bool http_conf_is_proxy(const struct http_conf *conf, const struct endpoint *at);

/* The LEN bytes at TEXT as an IP address, with or without a port. */
bool http_ip_parse(struct endpoint *ret_at, const char *text, size_t len);
