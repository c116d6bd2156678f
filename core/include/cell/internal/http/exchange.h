/*
 * One request and its reply, the same for HTTP/1.1 and HTTP/2.
 *
 * The server runs the handler in a task of its own, as soon as the request's headers are
 * there. The task's call is cancelled when the client goes. The exchange and its strings
 * last until the handler returns.
 *
 * The server sees to HEAD, "Expect: 100-continue", Date, Content-Length, CORS and the log.
 *
 * Functions that take a call may wait. They return 0, or a status with its text in the call:
 * CELL_CANCELLED if the client has gone, and CELL_DEADLINE_EXCEEDED at the call's deadline.
 */
#pragma once

#include <cell/call.h>
#include <cell/codec.h>
#include <string.h>

struct exchange_header {
	const char *name;  /* in lower case */
	const char *value; /* without CR, LF, NUL and outer blanks; not always UTF-8 */
};

struct exchange {
	const char *method; /* "GET" for HEAD, too */
	const char *scheme; /* "http" or "https", as the client or a listed proxy has it */
	const char *host;   /* as sent, with the port if it has one; may be "" */
	const char *path;   /* not decoded; starts with '/' */
	const char *query;  /* not decoded, without the '?'; "" if there is none */
	const char *client; /* its IP address, also behind a listed proxy */
	/* In the order of arrival. A name may repeat, but "cookie" is joined into one. */
	const struct exchange_header *headers;
	size_t n_headers;
	uint64_t body_len; /* as announced; 0 if there is no body; or EXCHANGE_UNKNOWN */
	size_t body_max;   /* the setting max-body: for a whole body, and for one message */
	bool is_head;      /* the server drops the reply's body */
	bool is_http2;
	bool wants_websocket;
	bool is_on_site_port; /* one of http_server_open_site_ports() */

	/* The handler may set these before it reads. */
	bool keeps_encoding; /* give the body as it was sent, even if that is gzip */
	bool may_idle;       /* the body is a stream of messages, which may pause */
	bool has_own_cors;   /* the server adds no header of CORS to the reply */

	/* After a read has failed: the status to answer with (400, 408, 413, 415). Or 0. */
	unsigned read_status;
};

#define EXCHANGE_UNKNOWN UINT64_MAX

/*
 * If it returns without a reply, the client gets read_status, or else 500. A reply that was
 * begun and not ended is aborted. The body need not be read.
 */
typedef void exchange_handler(struct cell_call *call, struct exchange *exchange,
			      void *userdata);

/* Whether the server waits for this request, to stop; or the client has gone. */
bool exchange_should_end(const struct exchange *exchange);

/*
 * Call this before serving each stream that may stay open and idle. Such streams get only
 * a part of the server's tasks. Returns 0, or CELL_UNAVAILABLE: then refuse the request.
 */
int exchange_admit_stream(struct cell_call *call, struct exchange *exchange);
/* Such a stream has ended, and the request goes on. */
void exchange_release_stream(struct exchange *exchange);

/* ---- the request ---- */

/* The first header called NAME, which is in lower case; or NULL. */
const char *exchange_header(const struct exchange *exchange, const char *name);

/* The path and the query, as they were sent. NULL without memory. */
const char *exchange_target(struct exchange *exchange);

/* After the body's end: the trailers' names and values in turn, each with a NUL. */
struct cell_bytes exchange_trailers(struct exchange *exchange);

/* The page that made a browser send the request. */
enum page {
	PAGE_TRUSTED, /* of this origin or a listed one; or there is no page */
	PAGE_READER,  /* another, and `origins` has "*" */
	PAGE_FOREIGN
};

enum page exchange_page(const struct exchange *exchange);

/*
 * The next piece of the body; *ret_len is 0 at its end. The piece lasts until the next read.
 * A body in gzip is unpacked, to body_max at most. Other bodies have no limit here.
 * Further failures: CELL_RESOURCE_EXHAUSTED (413), CELL_UNIMPLEMENTED (415: its encoding),
 * CELL_INVALID_ARGUMENT (400), CELL_DEADLINE_EXCEEDED (408: the client is too slow).
 */
int exchange_read(struct cell_call *call, struct exchange *exchange,
		  const uint8_t **ret_bytes, size_t *ret_len);

/* The same, but it never waits: -EAGAIN. For a task that also waits for a cell's stream. */
int exchange_read_now(struct cell_call *call, struct exchange *exchange,
		      const uint8_t **ret_bytes, size_t *ret_len);

/* After -EAGAIN: wait until more has come, or until anything else wakes CALL. */
int exchange_wait(struct cell_call *call, struct exchange *exchange);

/* All of it, at most body_max bytes, and a NUL. It lasts as long as the exchange. */
int exchange_read_all(struct cell_call *call, struct exchange *exchange,
		      const uint8_t **ret_bytes, size_t *ret_len);

/* ---- the reply ---- */

/* Whether only the server may set the header NAME, which is in lower case. */
static inline bool exchange_owns_header(const char *name)
{
	static const char *const ours[] = { "connection", "content-length",
					    "date",       "te",
					    "keep-alive", "proxy-connection",
					    "upgrade",    "transfer-encoding" };

	for (size_t i = 0; i < sizeof ours / sizeof *ours; i++)
		if (*ours[i] == *name && strcmp(ours[i], name) == 0)
			return true;
	return false;
}

/*
 * Add a header; once the reply has begun, a trailer. Both strings are copied, and NAME may
 * have any case. Returns 0, -ENOMEM, or CELL_INVALID_ARGUMENT: NAME is no token or belongs
 * to the server (content-length, connection, ...), or VALUE has a control character.
 */
int exchange_set_header(struct cell_call *call, struct exchange *exchange, const char *name,
			const char *value);
/* The same without checks or copies. NAME is in lower case. Both last until they are sent. */
void exchange_add_header(struct exchange *exchange, const char *name, const char *value);

/* Forget the headers that were set, to answer with an error instead. */
void exchange_clear_headers(struct exchange *exchange);

/*
 * A whole reply. TYPE is the Content-Type, or NULL. BODY is copied. Without a body HTTP/2
 * sends one HEADERS frame, which is gRPC's "trailers only".
 */
int exchange_reply(struct cell_call *call, struct exchange *exchange, unsigned status,
		   const char *type, const void *body, size_t len);

/* "Not Found"; "" if STATUS has no name here. */
const char *reply_title(unsigned status);

/* A whole reply that is a problem of RFC 9457. FORMAT gives its "detail". */
void exchange_refuse(struct cell_call *call, struct exchange *exchange, unsigned status,
		     const char *format, ...) __attribute__((format(printf, 4, 5)));

/*
 * A reply in parts, of LEN bytes or EXCHANGE_UNKNOWN. Nothing needs a flush: what was
 * written leaves as soon as the task waits or ends, so small writes are cheap.
 */
int exchange_begin(struct cell_call *call, struct exchange *exchange, unsigned status,
		   const char *type, uint64_t len);
bool exchange_has_begun(const struct exchange *exchange);
/* The status of a reply that has begun; else 0. */
unsigned exchange_status(const struct exchange *exchange);

/* BYTES are copied. Waits while 64 KiB have not left. A client that stalls is dropped. */
int exchange_write(struct cell_call *call, struct exchange *exchange, const void *bytes,
		   size_t len);

/* The same for LEN bytes of the file FD, from OFFSET. The caller closes FD afterwards. */
int exchange_write_file(struct cell_call *call, struct exchange *exchange, int fd,
			uint64_t offset, uint64_t len);

/* The reply that has begun has no end of its own. So a drain cancels it, and does not wait. */
void exchange_set_endless(struct exchange *exchange);

/* End the reply, with its trailers. HTTP/1.1 has trailers only if LEN was unknown. */
void exchange_end(struct exchange *exchange);

/* Show the client that the reply is not whole. Later reads and writes fail. */
void exchange_abort(struct exchange *exchange);

/* ---- WebSocket, on HTTP/1.1 ---- */

/*
 * Answer a request that wants_websocket with 101 and the headers that were set, for a handler
 * that passes the frames on. From then on, the two bodies are the connection's bytes.
 */
int exchange_switch(struct cell_call *call, struct exchange *exchange);

/*
 * Answer a request that wants_websocket with 101 and the headers that were set. If its
 * handshake is wrong, or a page of an unlisted origin sent it, this answers 4xx and fails.
 */
int websocket_accept(struct cell_call *call, struct exchange *exchange);

/* From now on, a message that is broken or too large closes the socket with CODE. */
void websocket_set_fault_code(struct exchange *exchange, unsigned code);

struct websocket_message {
	const uint8_t *bytes; /* until the next read; at most body_max */
	size_t len;
	bool is_text; /* then it is UTF-8 */
};

#define WEBSOCKET_CLOSED 1

/*
 * The next message, or -EAGAIN: then call exchange_wait(). Pings are answered here. Returns
 * WEBSOCKET_CLOSED once either side has closed, or the client broke the protocol.
 */
int websocket_read_now(struct cell_call *call, struct exchange *exchange,
		       struct websocket_message *ret_message);

int websocket_write(struct cell_call *call, struct exchange *exchange,
		    const struct websocket_message *message);

/* Send CODE (1000 = normal) and REASON, which is cut to fit. */
void websocket_close(struct exchange *exchange, unsigned code, const char *reason);
