/* HTTP/1.1 on llhttp. A connection has one request at a time; the next waits unparsed. */
#include "inside.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#if __has_include(<llhttp.h>)
#include <llhttp.h>
#else
#include </usr/share/include/llhttp/llhttp.h>
#endif

#define VERB_MAX 32

/* It lasts for one request. */
struct session {
	llhttp_t parser;
	struct request *request;
	const char *checked; /* the input before this has passed lines_check() */
	char last;           /* the byte before that */
	size_t framing;      /* bytes since the last one of the body */
	char verb[VERB_MAX + 1]; /* if llhttp was told another; or "" */
	bool has_verb, has_head, has_end, has_failed, keeps_alive, is_chunked;
};

static struct session *session_of(llhttp_t *parser)
{
	return list_entry(parser, struct session, parser);
}

/* ---- the request ---- */

/*
 * Check the input up to END, which is no part of the body. llhttp 8 takes a bare CR or LF for
 * the end of a line, and joins folded lines. A proxy may read those differently.
 */
static bool lines_check(struct session *session, const char *end)
{
	const char *at = session->checked;

	session->framing += (size_t)(end - at);
	for (session->checked = end; at < end; session->last = at[-1]) {
		const char *cr;

		if (session->last == '\r' && *at++ != '\n')
			return false;
		if (session->last == '\r')
			continue;
		if (session->last == '\n' && (*at == ' ' || *at == '\t'))
			return false;
		cr = memchr(at, '\r', (size_t)(end - at));
		if (memchr(at, '\n', (size_t)((cr ?: end) - at)))
			return false;
		at = cr ? cr + 1 : end;
	}
	return true;
}

static struct buffer *fields_of(llhttp_t *parser)
{
	struct session *session = session_of(parser);

	return session->has_head ? &session->request->trailers : &session->request->head;
}

static int on_text(llhttp_t *parser, const char *at, size_t len)
{
	buffer_add(fields_of(parser), at, len);
	return 0;
}

static int on_name(llhttp_t *parser, const char *at, size_t len)
{
	struct buffer *head = fields_of(parser);
	uint8_t *room = buffer_room(head, len);

	for (size_t i = 0; room && i < len; i++)
		room[i] = (uint8_t)(at[i] >= 'A' && at[i] <= 'Z' ? at[i] + 'a' - 'A' : at[i]);
	head->end += room ? len : 0;
	return 0;
}

/* llhttp 8 accepts an empty name. */
static int on_name_end(llhttp_t *parser)
{
	const struct buffer *head = fields_of(parser);

	if (!session_of(parser)->has_head && head->end && !head->bytes[head->end - 1])
		return -1;
	return on_text(parser, "", 1);
}

static int on_value_end(llhttp_t *parser)
{
	struct request *request = session_of(parser)->request;
	struct buffer *head = fields_of(parser);

	while (head->end &&
	       (head->bytes[head->end - 1] == ' ' || head->bytes[head->end - 1] == '\t'))
		head->end--;
	request->n_head += !session_of(parser)->has_head;
	return on_text(parser, "", 1);
}

static int on_head_end(llhttp_t *parser)
{
	struct session *session = session_of(parser);
	struct exchange *exchange = &session->request->exchange;

	session->has_head = true;
	session->keeps_alive = parser->http_minor && llhttp_should_keep_alive(parser);
	exchange->method = *session->verb ? session->verb : llhttp_method_name(parser->method);
	exchange->body_len = parser->flags & F_CHUNKED ? EXCHANGE_UNKNOWN : 0;
	exchange->wants_websocket = parser->upgrade;
	session->request->may_lack_host = !parser->http_minor;
	return parser->http_major == 1 && parser->method != HTTP_CONNECT ? 0 : -1;
}

static int on_body(llhttp_t *parser, const char *at, size_t len)
{
	struct session *session = session_of(parser);

	if (!len)
		return 0;
	if (!lines_check(session, at) || session->framing > HEAD_MAX)
		return -1;
	session->checked = at + len;
	session->last = '\0';
	session->framing = 0;
	body_add(session->request, at, len);
	return 0;
}

static int on_end(llhttp_t *parser)
{
	session_of(parser)->has_end = true;
	return HPE_PAUSED;
}

static struct session *session_open(struct conn *conn)
{
	static const llhttp_settings_t settings = {
		.on_url = on_text,
		.on_url_complete = on_value_end,
		.on_header_field = on_name,
		.on_header_field_complete = on_name_end,
		.on_header_value = on_text,
		.on_header_value_complete = on_value_end,
		.on_headers_complete = on_head_end,
		.on_body = on_body,
		.on_message_complete = on_end,
	};
	struct request *request = request_new(conn);
	struct session *session =
		request ? cell_arena_calloc(&request->arena, 1, sizeof *session) : NULL;

	conn->is_broken |= !session;
	if (!session)
		return NULL;
	llhttp_init(&session->parser, HTTP_REQUEST, &settings);
	session->request = request;
	buffer_add(&request->head, ":path", sizeof ":path");
	return conn->session = session;
}

static void session_fail(struct conn *conn, struct session *session, llhttp_errno_t why)
{
	struct request *request = session->request;

	conn->is_closing = !request->is_started;
	session->has_failed = true;
	session->keeps_alive = false;
	if (request->is_started) {
		request->exchange.read_status = 400;
		cell_event_set(&request->can_read);
	} else if (why == HPE_INVALID_METHOD) {
		/* The client may not speak HTTP/1.1 at all, so it gets no answer. */
	} else if (session->framing > HEAD_MAX) {
		request->is_too_large = true;
		request_start(request);
	} else if (why == HPE_INVALID_URL) {
		request_refuse(request, 400,
			       "the URL is not valid; write each byte that is not printable "
			       "ASCII as %XX");
	} else {
		request_refuse(request, 400, "the request is not valid HTTP/1.1");
	}
}

static bool names_http1(const char *text, size_t len)
{
	return memmem(text, len, " HTTP/1.", strlen(" HTTP/1.")) != NULL;
}

static size_t parse(struct conn *conn, struct session *session, const char *text, size_t len)
{
	struct request *request = session->request;
	llhttp_errno_t why;
	bool is_valid;

	session->checked = text;
	why = llhttp_execute(&session->parser, text, len);
	if (why == HPE_PAUSED || why == HPE_PAUSED_H2_UPGRADE)
		len = (size_t)(llhttp_get_error_pos(&session->parser) - text);
	if (why == HPE_PAUSED_H2_UPGRADE && !conn->has_served && !conn->tls) {
		request_detach(request);
		http2_open(conn, true);
		return len;
	}
	/* A client whose method is in lower case can still read a 400. */
	if (why == HPE_INVALID_METHOD && names_http1(text, len))
		why = HPE_USER;
	/* The first word of another protocol has passed for a method. */
	if (why == HPE_INVALID_URL && *session->verb && !names_http1(text, len))
		why = HPE_INVALID_METHOD;
	is_valid = lines_check(session, text + len) && session->framing <= HEAD_MAX;
	if (!is_valid || (why != HPE_OK && why != HPE_PAUSED)) {
		session_fail(conn, session, why);
		return len;
	}
	request->is_complete = session->has_end;
	cell_event_set(&request->can_read);
	if (session->has_head && !request->is_started)
		request_start(request);
	return len;
}

static bool is_verb_byte(char c)
{
	return (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
}

/*
 * llhttp knows only a list of methods. So it gets PUT in place of each method that it need not
 * tell from that one. The method waits unparsed until it is whole.
 */
static size_t verb_take(struct conn *conn, struct session *session, const char *text, size_t len)
{
	static const char *const special[] = { "GET ", "POST ", "PRI ", "CONNECT " };
	size_t n = 0;

	while (n < len && n < VERB_MAX && is_verb_byte(text[n]))
		n++;
	if (n == len)
		return 0;
	session->has_verb = true;
	if (n == 0 || text[n] != ' ')
		return parse(conn, session, text, len);
	for (size_t i = 0; i < sizeof special / sizeof *special; i++)
		if (strncmp(text, special[i], n + 1) == 0)
			return parse(conn, session, text, len);
	memcpy(session->verb, text, n);
	(void)parse(conn, session, "PUT", 3);
	return n;
}

static size_t take(struct conn *conn, const uint8_t *bytes, size_t len)
{
	struct session *session = conn->session;

	if (!session &&
	    (buffer_len(&conn->out) >= QUEUE_MAX || !(session = session_open(conn))))
		return 0;
	if (session->has_failed)
		return len;
	if (buffer_len(&session->request->in) >= QUEUE_MAX)
		return 0;
	if (!session->has_verb)
		return verb_take(conn, session, (const char *)bytes, len);
	if (!session->has_end)
		return parse(conn, session, (const char *)bytes, len);
	if (!session->request->is_switched)
		return 0;
	body_add(session->request, bytes, len);
	return len;
}

static void consume(struct request *request, size_t)
{
	conn_touch(request->conn);
}

/* ---- the reply ---- */

static void put(struct conn *conn, const char *text)
{
	buffer_add(&conn->out, text, strlen(text));
}

/* Names have no case, but Python's gql finds the subprotocol only in this spelling. */
static void handshake_spell(struct exchange_header *fields, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (strcmp(fields[i].name, "sec-websocket-protocol") == 0)
			fields[i].name = "Sec-WebSocket-Protocol";
}

static void fields_put(struct conn *conn, const struct exchange_header *fields, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		size_t name_len = strlen(fields[i].name), len = strlen(fields[i].value);
		uint8_t *at = buffer_room(&conn->out, name_len + len + 4);

		if (!at)
			return;
		at = mempcpy(mempcpy(at, fields[i].name, name_len), ": ", 2);
		memcpy(mempcpy(at, fields[i].value, len), "\r\n", 2);
		conn->out.end += name_len + len + 4;
	}
	put(conn, "\r\n");
	conn_touch(conn);
}

static void begin(struct request *request, unsigned status, bool has_body)
{
	struct conn *conn = request->conn;
	struct session *session = conn->session;
	char line[] = "HTTP/1.1 000 ", digits[DECIMAL_SIZE];

	if (status == 100 && !session->parser.http_minor)
		return;
	memcpy(line + 9, reply_decimal(digits, status), 3);
	put(conn, line);
	put(conn, reply_title(status));
	put(conn, "\r\n");
	if (status >= 200) {
		/* What is left of a body would be taken for the next request. */
		session->keeps_alive &= session->has_end && !conn->server->is_draining;
		session->is_chunked = has_body && request->reply_len == EXCHANGE_UNKNOWN &&
				      session->parser.http_minor;
		if (!session->keeps_alive)
			put(conn, "connection: close\r\n");
		if (session->is_chunked)
			put(conn, "transfer-encoding: chunked\r\n");
	}
	if (status == 101)
		handshake_spell(request->fields, request->n_fields);
	fields_put(conn, request->fields, status == 100 ? 0 : request->n_fields);
}

static void write_body(struct request *request, const void *bytes, size_t len)
{
	struct conn *conn = request->conn;
	const struct session *session = conn->session;
	char size[24];

	if (session->is_chunked)
		buffer_add(&conn->out, size, (size_t)sprintf(size, "%zx\r\n", len));
	buffer_add(&conn->out, bytes, len);
	if (session->is_chunked)
		put(conn, "\r\n");
	conn_touch(conn);
}

static void end(struct request *request)
{
	const struct session *session = request->conn->session;

	if (session->is_chunked) {
		put(request->conn, "0\r\n");
		fields_put(request->conn, request->fields, request->n_fields);
	}
}

static void abort_reply(struct request *request)
{
	request->conn->file_left = 0;
	request->conn->is_closing = true;
	conn_touch(request->conn);
}

static void finish(struct request *request)
{
	struct conn *conn = request->conn;
	const struct session *session = conn->session;

	conn->is_closing |= !session->keeps_alive || request->is_switched;
	conn->session = NULL;
	conn_touch(conn);
	request_detach(request);
}

static void dismiss(struct conn *conn, bool is_final)
{
	if (is_final && !conn->session && !buffer_len(&conn->in))
		conn->is_closing = true;
}

const struct protocol http1_protocol = {
	.take = take,
	.dismiss = dismiss,
	.begin = begin,
	.write = write_body,
	.end = end,
	.abort = abort_reply,
	.consume = consume,
	.finish = finish,
};
