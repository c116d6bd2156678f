/* A request's life: from its headers to the end of its handler. */
#include "inside.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/strbuf.h>
#include <cell/internal/text.h>
#include <inttypes.h>
#include <strings.h>

/* Ended requests, with their arenas and fields. */
static struct request *spares[256];
static size_t n_spares;

struct request *request_new(struct conn *conn)
{
	struct request *request = n_spares ? spares[--n_spares] : calloc(1, sizeof *request);

	if (!request)
		return NULL;
	*request = (struct request){
		.exchange = { .method = "",
			      .scheme = conn->tls ? "https" : "http",
			      .path = "",
			      .query = "",
			      .body_max = conn->server->conf.body_max,
			      .is_http2 = conn->is_http2,
			      .is_on_site_port = conn->is_on_site_port },
		.server = conn->server,
		.conn = conn,
		.arena = request->arena,
		.fields = request->fields,
		.fields_room = request->fields_room,
		.started_at = ev_now(conn->server->loop),
	};
	memcpy(request->client, conn->client, sizeof request->client);
	request->exchange.client = request->client;
	cell_arena_reset(&request->arena);
	list_append(&conn->requests, &request->in_conn);
	return request;
}

static void request_free(struct request *request)
{
	websocket_free(request->websocket);
	body_free(request);
	buffer_clear(&request->head);
	buffer_clear(&request->trailers);
	buffer_clear(&request->out);
	if (n_spares < sizeof spares / sizeof *spares &&
	    request->arena.held_bytes <= CELL_ARENA_CHUNK) {
		spares[n_spares++] = request;
		return;
	}
	free(request->fields);
	cell_arena_deinit(&request->arena);
	free(request);
}

void request_detach(struct request *request)
{
	request->conn->idle_s = 0;
	request->conn->has_served = true;
	request->conn = NULL;
	list_unlink(&request->in_conn);
	if (!request->has_task) {
		request_free(request);
		return;
	}
	if (request->call && (!request->is_ended || request->is_aborted))
		cell_task_cancel(request->call);
	cell_event_set(&request->can_read);
	cell_event_set(&request->can_write);
}

/* The query is left out, since it often holds secrets. 499 is nginx's "client has gone". */
static void request_log(const struct request *request)
{
	const struct exchange *exchange = &request->exchange;
	char method[32], host[128], path[512];

	cell_log(CELL_LOG_INFO, "access", "request",
		 "client=%s method=\"%s\" host=\"%s\" path=\"%s\" status=%u bytes=%" PRIu64
		 " ms=%.0f",
		 exchange->client,
		 cell_log_quote(method, sizeof method,
				exchange->is_head ? "HEAD" : exchange->method),
		 cell_log_quote(host, sizeof host, exchange->host ?: ""),
		 cell_log_quote(path, sizeof path, exchange->path), request->status ?: 499,
		 request->written, 1e3 * (ev_time() - request->started_at));
}

void http_server_observe(struct http_server *server, http_observer *observer)
{
	server->observer = observer;
}

static void request_observe(const struct request *request)
{
	const struct http_server *server = request->server;
	double took_s = ev_time() - request->started_at;

	/* The wall clock may have been set back. */
	if (took_s < 0)
		took_s = 0;
	server->observer(&request->exchange, request->status ?: 499, (uint64_t)(took_s * 1e9),
			 server->userdata);
}

static void request_finish(struct request *request)
{
	struct exchange *exchange = &request->exchange;
	unsigned status = exchange->read_status ?: 500;

	if (!request->status && request->conn) {
		exchange_clear_headers(exchange);
		exchange_refuse(NULL, exchange, status, "%s", reply_title(status));
	}
	if (!request->is_ended)
		exchange_abort(exchange);
	if (request->server->conf.has_access_log)
		request_log(request);
	if (request->server->observer)
		request_observe(request);
	request->has_task = false;
	request->call = NULL;
	if (request->conn)
		request->conn->protocol->finish(request);
	else
		request_free(request);
}

void request_refuse(struct request *request, unsigned status, const char *why)
{
	request->is_started = true;
	exchange_refuse(NULL, &request->exchange, status, "%s", why);
	request_finish(request);
}

int exchange_admit_stream(struct cell_call *call, struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (request->server->n_lasting >= LASTING_MAX) {
		http_server_warn_full(request->server, "too many streams");
		return cell_refuse(call, CELL_UNAVAILABLE, "the server has too many streams");
	}
	request->n_lasting++;
	request->server->n_lasting++;
	return 0;
}

void exchange_release_stream(struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	request->n_lasting--;
	request->server->n_lasting--;
}

static void request_run(struct cell_call *call, void *userdata)
{
	struct request *request = userdata;
	struct http_server *server = request->server;

	request->call = call;
	if (request->conn)
		server->handler(call, &request->exchange, server->userdata);
	server->n_lasting -= request->n_lasting;
	request_finish(request);
	if (--server->n_tasks == 0 && !server->n_conns)
		cell_event_set(&server->is_empty);
}

/* A proxy may send "http://HOST/PATH". That host then replaces the header's. */
static bool target_read(struct request *request, char *target)
{
	struct exchange *exchange = &request->exchange;
	char *mark = strchr(target, '?');
	const char *host;

	if (mark) {
		*mark = '\0';
		exchange->query = mark + 1;
		request->has_query = true;
	}
	exchange->path = target;
	if (*target == '/')
		return true;
	host = text_after(target, "http://") ?: text_after(target, "https://");
	if (!host)
		return false;
	exchange->path = strchr(host, '/') ?: "/";
	exchange->host = cell_arena_strndup(&request->arena, host, strcspn(host, "/"));
	return exchange->host;
}

const char *exchange_target(struct exchange *exchange)
{
	struct request *request = request_of(exchange);

	if (!request->has_query)
		return exchange->path;
	return cell_arena_printf(&request->arena, "%s?%s", exchange->path, exchange->query);
}

/* HTTP/2 may send each cookie as a header of its own. */
static bool cookies_join(struct request *request, struct exchange_header *headers)
{
	struct strbuf all = strbuf_new(&request->arena);
	size_t n = 0;

	for (size_t i = 0; i < request->exchange.n_headers; i++)
		if (strcmp(headers[i].name, "cookie") == 0)
			strbuf_put(&all, "%s%s", all.len ? "; " : "", headers[i].value);
		else
			headers[n++] = headers[i];
	headers[n] = (struct exchange_header){ "cookie", all.text };
	request->exchange.n_headers = n + 1;
	return !all.failed;
}

/* Make the header Host agree with the exchange. HEADERS has room, as it lacks ":path". */
static void host_header_set(struct exchange *exchange, struct exchange_header *headers)
{
	size_t i = 0;

	while (i < exchange->n_headers && strcmp(headers[i].name, "host") != 0)
		i++;
	if (i == exchange->n_headers)
		exchange->n_headers++;
	headers[i] = (struct exchange_header){ .name = "host", .value = exchange->host };
}

#define IS(text) (len == sizeof(text) - 1 && memcmp(name, text, len) == 0)

/* Fill the exchange from the head. Returns what is wrong with it, or NULL. */
static const char *head_read(struct request *request, struct exchange_header *headers)
{
	struct exchange *exchange = &request->exchange;
	char *at = (char *)buffer_front(&request->head), *target = NULL;
	unsigned n_hosts = 0, n_cookies = 0;

	exchange->headers = headers;
	for (size_t i = 0; i < request->n_head; i++) {
		size_t len = strlen(at);
		char *name = at, *value = name + len + 1;

		at = value + strlen(value) + 1;
		if (IS(":path"))
			target = value;
		else if (IS(":method"))
			exchange->method = value;
		else if (IS(":authority") || (IS("host") && !n_hosts++ && !exchange->host))
			exchange->host = value;
		else if (IS("expect"))
			request->expects_continue = strcasecmp(value, "100-continue") == 0;
		else if (IS("content-length"))
			exchange->body_len = strtoull(value, NULL, 10);
		n_cookies += IS("cookie");
		/* Anybody could write these, so no handler sees them. */
		if (!request->conn->is_proxy &&
		    (IS("forwarded") || IS("x-real-ip") ||
		     (*name == 'x' && starts_with(name, "x-forwarded-"))))
			continue;
		if (*name != ':')
			headers[exchange->n_headers++] =
				(struct exchange_header){ name, value };
	}
	exchange->is_head = strcmp(exchange->method, "HEAD") == 0;
	exchange->method = exchange->is_head ? "GET" : exchange->method;
	exchange->wants_websocket =
		exchange->wants_websocket && request->is_complete && !exchange->is_head &&
		!exchange->body_len &&
		strcasestr(exchange_header(exchange, "upgrade") ?: "", "websocket");
	if (!exchange->host && request->may_lack_host)
		exchange->host = "";
	if (n_hosts > 1 || !exchange->host)
		return "a request must have one Host header";
	if (!target || !target_read(request, target))
		return "the path must start with /";
	if (*exchange->host)
		host_header_set(exchange, headers);
	return n_cookies > 1 && !cookies_join(request, headers) ? "too many cookies" : NULL;
}

void request_start(struct request *request)
{
	struct http_server *server = request->server;
	struct exchange_header *headers;
	const char *wrong;

	request->is_started = true;
	request->waited_s = 0;
	if (request->is_too_large || request->n_head > HEADERS_MAX) {
		request_refuse(request, 431, "a request may have 128 headers, and 32 KiB");
		return;
	}
	headers = cell_arena_alloc(&request->arena, request->n_head * sizeof *headers);
	if (!headers || request->head.failed) {
		request_refuse(request, 503, "the server has no memory");
		return;
	}
	wrong = head_read(request, headers);
	if (wrong) {
		request_refuse(request, 400, wrong);
		return;
	}
	if (request->conn->is_proxy)
		origin_find_client(request, headers);
	if ((server->conf.n_origins || strcmp(request->exchange.method, "OPTIONS") == 0) &&
	    origin_check(request)) {
		request_finish(request);
	} else if (server->n_tasks >= REQUESTS_MAX || buffers_bytes > BUFFERS_MAX ||
		   cell_spawn_task(server->call, request_run, request) < 0) {
		http_server_warn_full(server, "too many requests");
		request_refuse(request, 503, "the server has too many requests");
	} else {
		request->has_task = true;
		server->n_tasks++;
	}
}
