/* Writing a reply. The server's own replies pass no call; nothing waits for them. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/array.h>
#include <cell/internal/memory.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

const char *reply_title(unsigned status)
{
	/* clang-format off */
	static const struct { unsigned status; const char *title; } all[] = {
		{ 200, "OK" }, { 100, "Continue" }, { 101, "Switching Protocols" },
		{ 201, "Created" }, { 202, "Accepted" }, { 204, "No Content" },
		{ 206, "Partial Content" }, { 301, "Moved Permanently" }, { 302, "Found" },
		{ 303, "See Other" }, { 304, "Not Modified" }, { 307, "Temporary Redirect" },
		{ 308, "Permanent Redirect" }, { 400, "Bad Request" }, { 401, "Unauthorized" },
		{ 403, "Forbidden" }, { 404, "Not Found" }, { 405, "Method Not Allowed" },
		{ 406, "Not Acceptable" }, { 408, "Request Timeout" }, { 409, "Conflict" },
		{ 410, "Gone" }, { 411, "Length Required" },
		{ 412, "Precondition Failed" }, { 413, "Content Too Large" },
		{ 415, "Unsupported Media Type" }, { 416, "Range Not Satisfiable" },
		{ 422, "Unprocessable Content" }, { 426, "Upgrade Required" },
		{ 429, "Too Many Requests" }, { 431, "Request Header Fields Too Large" },
		{ 500, "Internal Server Error" }, { 501, "Not Implemented" },
		{ 502, "Bad Gateway" }, { 503, "Service Unavailable" },
		{ 504, "Gateway Timeout" }, { 507, "Insufficient Storage" },
	};
	/* clang-format on */

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (all[i].status == status)
			return all[i].title;
	return "";
}

const char *reply_decimal(char out[DECIMAL_SIZE], uint64_t n)
{
	char *at = out + DECIMAL_SIZE - 1;

	*at = '\0';
	do
		*--at = (char)('0' + n % 10);
	while (n /= 10);
	return at;
}

/* ---- headers ---- */

void exchange_add_header(struct exchange *exchange, const char *name, const char *value)
{
	struct request *request = request_of(exchange);

	if (array_reserve(request->fields, request->fields_room, request->n_fields + 1))
		request->fields[request->n_fields++] =
			(struct exchange_header){ name, value };
	else
		exchange_abort(exchange);
}

static bool is_header_value(const char *text)
{
	for (; *text; text++)
		if (((uint8_t)*text < ' ' && *text != '\t') || *text == 0x7f)
			return false;
	return true;
}

/* Put NAME into lower case. False if it is no token, or belongs to the server. */
static bool name_take(char *name)
{
	if (name[token_len(name)])
		return false;
	for (char *at = name; *at; at++)
		if (*at >= 'A' && *at <= 'Z')
			*at += 'a' - 'A';
	return *name && !exchange_owns_header(name);
}

int exchange_set_header(struct cell_call *call, struct exchange *exchange, const char *name,
			const char *value)
{
	struct request *request = request_of(exchange);
	char *lower = cell_arena_strdup(&request->arena, name), *copy;
	size_t len;

	/* HTTP/2 forbids blanks around a value. */
	value += strspn(value, " \t");
	for (len = strlen(value); len && (value[len - 1] == ' ' || value[len - 1] == '\t');)
		len--;
	copy = cell_arena_strndup(&request->arena, value, len);
	if (!lower || !copy)
		return no_memory(cell_error_slot(call), "a header");
	if (!name_take(lower))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "a reply cannot set a header of that name");
	if (!is_header_value(copy))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the header '%.60s' has a control character", lower);
	exchange_add_header(exchange, lower, copy);
	return 0;
}

void exchange_clear_headers(struct exchange *exchange)
{
	request_of(exchange)->n_fields = 0;
}

static const char *date_at(time_t now)
{
	static char text[32];
	static time_t made;
	struct tm parts;

	if (now != made && gmtime_r(&now, &parts))
		(void)strftime(text, sizeof text, "%a, %d %b %Y %H:%M:%S GMT", &parts);
	made = now;
	return text;
}

/* ---- the reply ---- */

static int reply_fail(struct cell_call *call, struct exchange *exchange, int code,
		      const char *why)
{
	if (code != CELL_CANCELLED)
		exchange_abort(exchange);
	return call ? cell_refuse(call, code, "%s", why) : code;
}

static int reply_check(struct cell_call *call, struct request *request)
{
	if (request->conn && !request->is_ended)
		return 0;
	return reply_fail(call, &request->exchange, CELL_CANCELLED, "the request has ended");
}

int exchange_begin(struct cell_call *call, struct exchange *exchange, unsigned status,
		   const char *type, uint64_t len)
{
	struct request *request = request_of(exchange);
	bool is_empty = status == 204 || status == 304;
	char digits[DECIMAL_SIZE];
	int r = reply_check(call, request);

	if (r < 0)
		return r;
	if (request->status)
		return reply_fail(call, exchange, CELL_INTERNAL,
				  "the reply has begun already");
	if (status < (request->is_switched ? 101 : 200) || status > 999 ||
	    (type && !is_header_value(type)))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the reply's status or Content-Type is invalid");
	if (request->server->conf.n_origins && !exchange->has_own_cors)
		origin_add_headers(request);
	if (type)
		exchange_add_header(exchange, "content-type", type);
	if (len != EXCHANGE_UNKNOWN && !is_empty)
		exchange_add_header(exchange, "content-length", reply_decimal(digits, len));
	exchange_add_header(exchange, "date", date_at((time_t)ev_now(request->server->loop)));
	if ((r = reply_check(call, request)) < 0)
		return r;
	request->status = status;
	request->reply_len = len;
	request->is_bodiless = exchange->is_head || is_empty || !len;
	request->is_endless = len == EXCHANGE_UNKNOWN &&
			      (status == 101 || starts_with(type ?: "", "text/event-stream"));
	request->conn->protocol->begin(request, status, !request->is_bodiless);
	request->is_ended |= request->is_bodiless;
	request->n_fields = 0;
	if (request->is_bodiless && request->is_endless)
		cell_task_cancel(request->call);
	return 0;
}

int exchange_switch(struct cell_call *call, struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (!exchange->wants_websocket)
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "the client wants no WebSocket");
	request->is_switched = exchange->may_idle = true;
	request->is_complete = false;
	exchange_add_header(exchange, "connection", "upgrade");
	exchange_add_header(exchange, "upgrade", "websocket");
	return exchange_begin(call, exchange, 101, NULL, EXCHANGE_UNKNOWN);
}

void exchange_set_endless(struct exchange *exchange)
{
	request_of(exchange)->is_endless = true;
}

bool exchange_should_end(const struct exchange *exchange)
{
	const struct conn *conn = ((const struct request *)(const void *)exchange)->conn;

	return !conn || conn->server->is_draining;
}

bool exchange_has_begun(const struct exchange *exchange)
{
	return ((const struct request *)(const void *)exchange)->status;
}

/* Clients that do not read must not fill the memory with large replies. */
static bool has_memory_for(size_t len)
{
	return len <= QUEUE_MAX || buffers_bytes <= BUFFERS_MAX;
}

unsigned exchange_status(const struct exchange *exchange)
{
	return ((const struct request *)(const void *)exchange)->status;
}

/* Count LEN more bytes of the body. */
static int reply_count(struct cell_call *call, struct request *request, uint64_t len)
{
	int r = reply_check(call, request);

	if (r == 0 && (!request->status || len > request->reply_len - request->written))
		return reply_fail(call, &request->exchange, CELL_INTERNAL,
				  "the reply is longer than announced");
	request->written += r == 0 ? len : 0;
	return r;
}

int reply_wait(struct cell_call *call, struct request *request)
{
	struct conn *conn;
	int r = 0;

	while (r == 0 && (r = reply_check(call, request)) == 0) {
		conn = request->conn;
		if (request->exchange.is_http2
			    ? buffer_len(&request->out) < QUEUE_MAX
			    : buffer_len(&conn->out) < QUEUE_MAX && !conn->file_left)
			break;
		conn->has_writers |= !request->exchange.is_http2;
		conn_touch(conn);
		r = cell_event_wait(call, &request->can_write);
	}
	return r;
}

int exchange_write(struct cell_call *call, struct exchange *exchange, const void *bytes,
		   size_t len)
{
	struct request *request = request_of(exchange);
	int r;

	if (request->is_bodiless)
		return 0;
	r = reply_wait(call, request);
	if (r == 0 && !has_memory_for(len))
		r = reply_fail(call, exchange, CELL_UNAVAILABLE, "the server has no memory");
	if (r == 0)
		r = reply_count(call, request, len);
	if (r == 0 && len)
		request->conn->protocol->write(request, bytes, len);
	return r;
}

/* The kernel sends the file by itself. */
static int file_send(struct cell_call *call, struct request *request, int fd, uint64_t offset,
		     uint64_t len)
{
	int r = reply_count(call, request, len);

	if (r < 0)
		return r;
	request->conn->file_fd = fd;
	request->conn->file_offset = offset;
	request->conn->file_left = len;
	conn_send(request->conn);
	conn_touch(request->conn);
	r = reply_wait(call, request);
	if (r < 0)
		exchange_abort(&request->exchange);
	return r;
}

int exchange_write_file(struct cell_call *call, struct exchange *exchange, int fd,
			uint64_t offset, uint64_t len)
{
	struct request *request = request_of(exchange);
	static uint8_t bytes[QUEUE_MAX];
	int r = 0;

	if (request->is_bodiless)
		return 0;
	if (request->conn && !request->conn->tls && !exchange->is_http2 &&
	    request->reply_len != EXCHANGE_UNKNOWN)
		return file_send(call, request, fd, offset, len);
	/* After this wait exchange_write() does not wait, so all tasks can share BYTES. */
	while (r == 0 && len && (r = reply_wait(call, request)) == 0) {
		ssize_t n =
			pread(fd, bytes, len < QUEUE_MAX ? len : QUEUE_MAX, (off_t)offset);

		if (n <= 0)
			return reply_fail(call, exchange, CELL_DATA_LOSS,
					  "cannot read the file");
		r = exchange_write(call, exchange, bytes, (size_t)n);
		offset += (uint64_t)n;
		len -= (uint64_t)n;
	}
	return r;
}

void exchange_end(struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (!request->conn || request->is_ended || !request->status)
		return;
	if (request->reply_len != EXCHANGE_UNKNOWN && request->written < request->reply_len) {
		exchange_abort(exchange);
		return;
	}
	request->is_ended = true;
	request->conn->protocol->end(request);
}

void exchange_abort(struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (request->is_ended)
		return;
	request->is_ended = request->is_aborted = true;
	cell_event_set(&request->can_read);
	cell_event_set(&request->can_write);
	if (request->conn)
		request->conn->protocol->abort(request);
}

int exchange_reply(struct cell_call *call, struct exchange *exchange, unsigned status,
		   const char *type, const void *body, size_t len)
{
	struct request *request = request_of(exchange);
	int r;

	if (!has_memory_for(len)) {
		exchange_clear_headers(exchange);
		return exchange_begin(call, exchange, 503, NULL, 0);
	}
	r = exchange_begin(call, exchange, status, type, len);
	if (r < 0 || request->is_ended)
		return r;
	request->written = len;
	request->conn->protocol->write(request, body, len);
	exchange_end(exchange);
	return 0;
}

void exchange_refuse(struct cell_call *call, struct exchange *exchange, unsigned status,
		     const char *format, ...)
{
	struct strbuf json = strbuf_new(&request_of(exchange)->arena);
	char detail[CELL_ERROR_TEXT_MAX];
	va_list args;

	va_start(args, format);
	(void)vsnprintf(detail, sizeof detail, format, args);
	va_end(args);
	strbuf_put(&json, "{\"title\":\"%s\",\"status\":%u,\"detail\":\"",
		   reply_title(status), status);
	for (size_t at = 0, len = strlen(detail), n; at < len; at += n ?: 1) {
		n = utf8_read(detail + at, len - at, NULL);
		if (detail[at] == '"' || detail[at] == '\\')
			strbuf_add(&json, "\\", 1);
		if (n && (uint8_t)detail[at] >= ' ')
			strbuf_add(&json, detail + at, n);
		else
			strbuf_add(&json, "?", 1);
	}
	strbuf_add(&json, "\"}", 2);
	(void)exchange_reply(call, exchange, status, "application/problem+json", json.text,
			     json.failed ? 0 : json.len);
}
