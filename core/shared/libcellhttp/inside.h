/*
 * The server's inner types and functions.
 *
 * The loop's callbacks read sockets and parse. Tasks only fill and empty buffers, and mark
 * their connection as dirty. At the end of a batch each dirty connection is flushed with one
 * write. Only the loop closes a connection, so nobody loses it between two waits.
 */
#pragma once

#include <cell/internal/http/buffer.h>
#include "conf.h"
#include <cell/internal/http/server.h>

#include <cell/internal/condition.h>
#include <cell/internal/list.h>
#include <cell/server.h>
#include <ev.h>

/* cell-http(8) states these limits. */
#define HEAD_MAX     (32u << 10) /* a request's first line and headers */
#define HEADERS_MAX  128
#define STREAMS_MAX  128         /* of one connection */
#define REQUESTS_MAX 4000        /* a process may have 4096 tasks that wait */
#define LASTING_MAX  3500        /* of those, streams that may stay open and idle */
#define QUEUE_MAX    (64u << 10) /* a queue that is so long stops whoever fills it */
#define RATE_MIN     256         /* bytes of a body in a second */

#define HTTP_IP_SIZE 46

/* Ports 80 and 443, for IPv4 and IPv6. */
#define SITE_SOCKETS 4
/* Those of systemd and of the settings. Those for sites come last. */
#define LISTENERS_MAX (2 * CONF_LISTEN_MAX + SITE_SOCKETS)

struct conn;
struct request;

struct listener {
	ev_io io;
	bool is_tls, is_inherited, is_for_sites;
	uint16_t port;
};

struct http_server {
	struct cell_call *call;
	struct ev_loop *loop;
	struct cell_arena arena;
	struct http_conf conf;
	exchange_handler *handler;
	http_observer *observer; /* or NULL */
	http_preflight_filter *wants_preflight; /* or NULL */
	void *userdata;
	const char *folder; /* NULL if it has none */
	struct listener listeners[LISTENERS_MAX];
	const char *urls[LISTENERS_MAX];
	size_t n_listeners;
	int ports_fd, site_ports_fd;
	unsigned site_sockets; /* a bit for each that is open, or that the machine lacks */
	struct tls *tls;
	struct list conns, dirty;
	size_t n_conns, n_tasks, n_lasting;
	ev_timer tick; /* each second, while there are connections */
	bool is_draining, has_warned;
	struct cell_event is_empty;
	struct task_lock emptying; /* only one may wait for that event */
};

struct protocol {
	/* Parse the LEN BYTES. Returns how many it has taken; the rest is offered again. */
	size_t (*take)(struct conn *conn, const uint8_t *bytes, size_t len);
	/* Move what waits into the connection's output. This and close may be NULL. */
	void (*fill)(struct conn *conn);
	/* Take no further request; IS_FINAL follows when the client has had time to hear it.
	 */
	void (*dismiss)(struct conn *conn, bool is_final);
	void (*close)(struct conn *conn);

	/* Send the status and the headers; 100 has none. */
	void (*begin)(struct request *request, unsigned status, bool has_body);
	void (*write)(struct request *request, const void *bytes, size_t len);
	void (*end)(struct request *request);
	void (*abort)(struct request *request);
	/* The handler has read LEN bytes of the body. */
	void (*consume)(struct request *request, size_t len);
	/* The handler has returned. */
	void (*finish)(struct request *request);
};

extern const struct protocol http1_protocol;

/* Speak HTTP/2 from now on. HAS_PREFACE: the client's first 24 bytes are read already. */
void http2_open(struct conn *conn, bool has_preface);

struct conn {
	struct http_server *server;
	struct list in_server, in_dirty, requests;
	ev_io io;
	const struct protocol *protocol;
	void *session; /* the protocol's */
	struct tls_session *tls;
	struct buffer in, out;
	int file_fd; /* file_left bytes of it follow OUT */
	uint64_t file_offset, file_left;
	char client[HTTP_IP_SIZE];
	unsigned idle_s, stalled_s;
	bool has_served, is_proxy, is_shaking, is_http2, is_dismissed, is_on_site_port;
	bool is_blocked;   /* the socket is full */
	bool has_writers;  /* tasks wait for room */
	bool is_closing;   /* once all is sent */
	bool is_lingering; /* all is sent; drop what still comes, or a reset would lose it */
	bool is_broken;
};

/* It is freed when it has neither a connection nor a task. */
struct request {
	struct exchange exchange;
	struct http_server *server;
	struct conn *conn; /* NULL: the client has gone, or the stream is closed */
	struct list in_conn;
	struct cell_call *call; /* NULL: its task is not running */
	struct cell_arena arena;
	struct cell_event can_read, can_write;
	bool is_started, has_task;
	uint16_t n_lasting; /* of exchange_admit_stream() */
	int32_t stream_id;
	double started_at;

	/* Names and values, each with a NUL. Both protocols call the target ":path". */
	struct buffer head;
	size_t n_head;
	struct buffer trailers; /* in the same form */
	bool is_too_large, may_lack_host, has_query;
	char client[HTTP_IP_SIZE];
	const char *origin; /* NULL, unless CORS allows it */

	struct buffer in, piece, whole; /* the body: unread, last read, read as a whole */
	struct z_stream_s *gzip;
	bool is_complete, is_reading, is_starved, is_unpacked, expects_continue;
	unsigned waited_s;
	uint64_t unpacked_bytes;
	uint64_t owed; /* bytes that a slow client is behind */

	struct exchange_header *fields; /* the reply's headers, then its trailers */
	size_t n_fields, fields_room;
	struct buffer out; /* HTTP/2 only */
	unsigned status;   /* 0: the reply has not begun */
	uint64_t reply_len, written;
	bool is_ended, is_aborted, is_bodiless;
	bool is_endless; /* draining does not wait for it */
	bool is_switched; /* the reply was 101 */
	struct websocket *websocket;
};

static inline struct request *request_of(struct exchange *exchange)
{
	return list_entry(exchange, struct request, exchange);
}

static inline void conn_touch(struct conn *conn)
{
	if (list_is_empty(&conn->in_dirty))
		list_append(&conn->server->dirty, &conn->in_dirty);
}

/* server.c: log that a limit turns clients away, at most once a second. */
void http_server_warn_full(struct http_server *server, const char *reason);

/* listen.c: fills the listeners, without starting them, and the URLs. */
int listeners_open(struct http_server *server, const char *folder, struct cell_error *err);
int listeners_open_at(struct http_server *server, const struct endpoint *at,
		      struct cell_error *err);
/* Add the sockets for sites that are missing. Waits. Returns the first error. */
int listeners_open_for_sites(struct http_server *server, struct cell_call *call);
/* Let no new connection begin on LISTENER, which must not be inherited. */
void listener_seal(const struct listener *listener);

/* conn.c. conn_open() takes FD. */
void conn_open(struct http_server *server, int fd, const struct endpoint *peer,
	       const struct listener *listener);
void http_ip_print(char out[HTTP_IP_SIZE], const struct endpoint *at);
void conn_send(struct conn *conn);
void conn_flush(struct conn *conn);
void conn_tick(struct conn *conn);
void conn_close(struct conn *conn);

/* request.c. Starting and refusing may free the request. */
struct request *request_new(struct conn *conn);
void request_start(struct request *request);
void request_refuse(struct request *request, unsigned status, const char *why);
void request_detach(struct request *request);

/* origin.c */
void origin_find_client(struct request *request, struct exchange_header *headers);
/* True if it was a preflight of CORS, and is answered. */
bool origin_check(struct request *request);
void origin_add_headers(struct request *request);

/* body.c */
void body_add(struct request *request, const void *bytes, size_t len);
void body_free(struct request *request);

/* reply.c: wait until there is room for more of the reply. */
int reply_wait(struct cell_call *call, struct request *request);
/* N as text, at the end of OUT. */
#define DECIMAL_SIZE 21
const char *reply_decimal(char out[DECIMAL_SIZE], uint64_t n);

/* websocket.c */
void websocket_free(struct websocket *websocket);
