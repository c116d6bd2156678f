/*
 * libcurl under libev. Its callbacks cannot wait, so they pause the transfer and wake the
 * handler, which moves the bytes. We speak HTTP/1.1 only: a paused HTTP/2 stream makes
 * libcurl buffer up to 32 MiB. We follow redirects ourselves, to check each one.
 */
#include "web.h"

#include <arpa/inet.h>
#include <cell/cell.h>
#include <cell/internal/address.h>
#include <cell/internal/lookup.h>
#include <cell/internal/memory.h>
#include <cell/internal/state.h>
#include <cell/internal/text.h>
#include <cell/internal/timer.h>
#include <ctype.h>
#include <curl/curl.h>
#include <locale.h>
#include <stdio.h>
#include <unistd.h>

#define PIECE_BYTES   (64 << 10)
#define HEADERS_BYTES (64 << 10)
#define REDIRECTS_MAX 10

struct web {
	CURLM *multi;
	struct ev_loop *loop;
	ev_timer timer;
	const char *trusted, *authorities; /* the machine's file, and our folder */
	struct cell_error proxy_error;
};

struct transfer {
	struct exchange *exchange;
	CURLU *url;
	const char *host; /* as a manifest would list it */
	struct host_rule server;
	uint8_t *piece; /* of the reply: PIECE_BYTES */
	bool has_left;  /* a redirect has led to another server */
	struct cell_event news;
	bool is_proxied;
	const char *proxy_password;
	struct hop {
		CURL *easy;
		struct curl_slist *headers, *connect_to;
		char denied[INET6_ADDRSTRLEN]; /* an address */
		bool has_socket, is_sent, has_head, wants_body, is_body_whole, is_done;
		bool is_proxy_broken;
		uint64_t sent_bytes, head_bytes, body_bytes;
		size_t piece_len;
		CURLcode result;
		char why[CURL_ERROR_SIZE];
	} hop;
};

/* ---- the loop ---- */

static void act(struct web *web, curl_socket_t fd, int events)
{
	struct transfer *transfer;
	CURLMsg *message;

	(void)curl_multi_socket_action(web->multi, fd, events, &(int){ 0 });
	while ((message = curl_multi_info_read(web->multi, &(int){ 0 }))) {
		(void)curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
		transfer->hop.is_done = true;
		transfer->hop.result = message->data.result;
		cell_event_set(&transfer->news);
	}
}

static void on_ready(struct ev_loop *, ev_io *io, int events)
{
	act(io->data, io->fd,
	    (events & EV_READ ? CURL_CSELECT_IN : 0) |
		    (events & EV_WRITE ? CURL_CSELECT_OUT : 0));
}

static void on_timeout(struct ev_loop *, ev_timer *timer, int)
{
	act(cell_container_of(timer, struct web, timer), CURL_SOCKET_TIMEOUT, 0);
}

static int on_watch(CURL *, curl_socket_t fd, int what, void *userdata, void *watcher)
{
	struct web *web = userdata;
	ev_io *io = watcher;

	if (io)
		ev_io_stop(web->loop, io);
	if (what == CURL_POLL_REMOVE) {
		free(io);
		return 0;
	}
	io = io ?: malloc(sizeof *io);
	if (!io)
		return -1;
	ev_io_init(io, on_ready, fd,
		   (what & CURL_POLL_IN ? EV_READ : 0) |
			   (what & CURL_POLL_OUT ? EV_WRITE : 0));
	io->data = web;
	ev_io_start(web->loop, io);
	(void)curl_multi_assign(web->multi, fd, io);
	return 0;
}

static int on_timer(CURLM *, long ms, void *userdata)
{
	struct web *web = userdata;

	if (ms < 0)
		ev_timer_stop(web->loop, &web->timer);
	else
		timer_start_after(web->loop, &web->timer, (double)ms / 1000);
	return 0;
}

int web_open(struct web **ret_web, struct cell_call *call)
{
	struct web *web = cell_arena_calloc(cell_arena(call), 1, sizeof *web);

	if (!web || curl_global_init(CURL_GLOBAL_DEFAULT) ||
	    !(web->multi = curl_multi_init()))
		return cell_refuse(call, CELL_INTERNAL, "libcurl does not start");
	/* libcurl reads international host names in this encoding. */
	(void)setlocale(LC_CTYPE, "C.UTF-8");
	web->loop = cell_loop_ev(call);
	/* Debian 12's libcurl knows only a folder, which ours would replace. */
	web->trusted = curl_version_info(CURLVERSION_NOW)->cainfo
			       ?: "/etc/ssl/certs/ca-certificates.crt";
	web->authorities = cell_arena_printf(cell_arena(call), "%s/authorities",
					     cell_state_folder() ?: "");
	ev_init(&web->timer, on_timeout);
	(void)curl_multi_setopt(web->multi, CURLMOPT_SOCKETFUNCTION, on_watch);
	(void)curl_multi_setopt(web->multi, CURLMOPT_SOCKETDATA, web);
	(void)curl_multi_setopt(web->multi, CURLMOPT_TIMERFUNCTION, on_timer);
	(void)curl_multi_setopt(web->multi, CURLMOPT_TIMERDATA, web);
	(void)curl_multi_setopt(web->multi, CURLMOPT_MAXCONNECTS, 256L);
	*ret_web = web;
	return 0;
}

void web_close(struct web *web)
{
	if (!web)
		return;
	(void)curl_multi_cleanup(web->multi);
	ev_timer_stop(web->loop, &web->timer);
}

const char *web_proxy_trouble(const struct web *web)
{
	return web->proxy_error.code ? web->proxy_error.text : NULL;
}

/* ---- the callbacks of a transfer ---- */

static bool may_connect(struct transfer *transfer, const char *ip)
{
	uint8_t address[16];

	if (host_address_parse(address, ip) &&
	    rules_allow_address(&transfer->exchange->rules, &transfer->server, address))
		return true;
	/* The error names one address, and IPv4 if there is a choice. */
	if (!strchr(transfer->hop.denied, '.'))
		(void)snprintf(transfer->hop.denied, sizeof transfer->hop.denied, "%s", ip);
	return false;
}

static curl_socket_t on_socket(void *userdata, curlsocktype, struct curl_sockaddr *to)
{
	struct transfer *transfer = userdata;
	const union address *address = (const void *)&to->addr;
	char ip[INET6_ADDRSTRLEN] = "";

	(void)inet_ntop(to->family,
			to->family == AF_INET ? (const void *)&address->v4.sin_addr
					      : (const void *)&address->v6.sin6_addr,
			ip, sizeof ip);
	if (!transfer->is_proxied && !may_connect(transfer, ip))
		return CURL_SOCKET_BAD;
	transfer->hop.has_socket = true;
	return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
}

/*
 * Another cell, with other rules, may have opened a connection of the pool. And if one
 * breaks, libcurl sends the request again, which is safe only for some methods.
 */
static int on_connected(void *userdata, char *ip, char *, int, int)
{
	static const char *const repeatable[] = { "GET", "HEAD", "PUT", "DELETE", "OPTIONS" };
	struct transfer *transfer = userdata;
	struct hop *hop = &transfer->hop;

	hop->has_socket = transfer->is_proxied || may_connect(transfer, ip);
	if (!hop->has_socket ||
	    (hop->is_sent &&
	     !strings_have(repeatable, 5, transfer->exchange->request.method)))
		return CURL_PREREQFUNC_ABORT;
	hop->is_sent = true;
	return CURL_PREREQFUNC_OK;
}

static size_t on_header(char *line, size_t, size_t len, void *userdata)
{
	struct transfer *transfer = userdata;
	long status = 0;

	(void)curl_easy_getinfo(transfer->hop.easy, CURLINFO_RESPONSE_CODE, &status);
	if (status >= 200 && (*line == '\r' || *line == '\n')) {
		transfer->hop.has_head = true;
		cell_event_set(&transfer->news);
	}
	transfer->hop.head_bytes += len;
	return transfer->hop.head_bytes > HEADERS_BYTES ? CURL_WRITEFUNC_ERROR : len;
}

static size_t on_body(char *bytes, size_t, size_t len, void *userdata)
{
	struct transfer *transfer = userdata;
	struct hop *hop = &transfer->hop;

	cell_event_set(&transfer->news);
	if (len > PIECE_BYTES - hop->piece_len)
		return CURL_WRITEFUNC_PAUSE;
	memcpy(transfer->piece + hop->piece_len, bytes, len);
	hop->piece_len += len;
	return len;
}

static size_t on_upload(char *bytes, size_t, size_t room, void *userdata)
{
	struct transfer *transfer = userdata;
	struct egress_request *request = &transfer->exchange->request;
	size_t len = request->n_body < room ? request->n_body : room;

	if (!len) {
		transfer->hop.wants_body = !transfer->hop.is_body_whole;
		cell_event_set(&transfer->news);
		return transfer->hop.wants_body ? CURL_READFUNC_PAUSE : 0;
	}
	memcpy(bytes, request->body, len);
	request->body += len;
	request->n_body -= len;
	return len;
}

/* ---- one hop ---- */

/* Add the detail to the call's error CODE. */
static int because(struct transfer *transfer, enum egress_reason reason, int code)
{
	(void)cell_error_add_detail(transfer->exchange->call, &egress_failure_type,
				    &(struct egress_failure){ reason, transfer->host });
	return code;
}

static const char *url_part(struct transfer *transfer, CURLUPart part, unsigned flags)
{
	const char *copy = NULL;
	char *text = NULL;

	if (curl_url_get(transfer->url, part, &text, flags) == CURLUE_OK)
		copy = cell_arena_strdup(cell_arena(transfer->exchange->call), text);
	curl_free(text);
	return copy ?: "";
}

/* Make URL, which may be relative, the target. No message shows a path: it may have secrets.
 */
static int aim(struct transfer *transfer, const char *url)
{
	struct exchange *exchange = transfer->exchange;
	const char *before = transfer->host, *port, *wrong;
	CURLUcode code =
		curl_url_set(transfer->url, CURLUPART_URL, url,
			     CURLU_DISALLOW_USER |
				     (before ? CURLU_ALLOW_SPACE | CURLU_URLENCODE : 0));
	const char *scheme = url_part(transfer, CURLUPART_SCHEME, 0);
	bool is_tls = strcmp(scheme, "https") == 0;

	port = url_part(transfer, CURLUPART_PORT, CURLU_NO_DEFAULT_PORT);
	transfer->host = cell_arena_printf(cell_arena(exchange->call), "%s%s%s%s%s",
					   is_tls ? "" : scheme, is_tls ? "" : "://",
					   url_part(transfer, CURLUPART_HOST, CURLU_PUNYCODE),
					   *port ? ":" : "", port);
	if (!transfer->host)
		return no_memory(cell_error_slot(exchange->call), "a URL");
	wrong = code ? curl_url_strerror(code)
		     : host_rule_parse(&transfer->server, transfer->host);
	if (wrong && before)
		return because(transfer, EGRESS_REASON_REDIRECT,
			       cell_refuse(exchange->call, CELL_PERMISSION_DENIED,
					   "%s redirects to a bad URL: %s", before, wrong));
	if (wrong)
		return cell_refuse(exchange->call, CELL_INVALID_ARGUMENT,
				   "the URL must look like https://example.org/a%%20b: %s",
				   wrong);
	transfer->has_left |= before && strcmp(before, transfer->host) != 0;
	if (rules_access(&exchange->rules, &transfer->server) != ACCESS_DENIED)
		return 0;
	return because(
		transfer, before ? EGRESS_REASON_REDIRECT : EGRESS_REASON_HOST,
		cell_refuse(
			exchange->call, CELL_PERMISSION_DENIED,
			"%s%s%s.cell does not list the host; add \"hosts = %s\" under [sandbox]",
			before ?: "", before ? " redirects, and " : "", exchange->cell,
			transfer->host));
}

static bool header_add(struct hop *hop, const char *line)
{
	struct curl_slist *list = line ? curl_slist_append(hop->headers, line) : NULL;

	hop->headers = list ?: hop->headers;
	return list;
}

static bool headers_add(struct transfer *transfer)
{
	const struct egress_request *request = &transfer->exchange->request;
	bool ok = true;

	for (size_t i = 0; ok && i < request->n_headers; i++) {
		const struct egress_header *header = &request->headers[i];
		const char *value = header->value + strspn(header->value, " \t");

		/* To libcurl "name;" is an empty header, and "name:" is none. */
		if (!transfer->has_left || header_is_harmless(header->name))
			ok = header_add(&transfer->hop,
					cell_arena_printf(cell_arena(
								  transfer->exchange->call),
							  "%s%s%s", header->name,
							  *value ? ": " : ";", value));
	}
	return ok && header_add(&transfer->hop, "Content-Type:") &&
	       header_add(&transfer->hop, "Expect:");
}

#define SET(option, value) (curl_easy_setopt(easy, CURLOPT_##option, value) == CURLE_OK)

static const char *if_present(const char *path)
{
	return access(path, F_OK) ? NULL : path;
}

/* With an IP, the proxy gets that and not the name. The pool keeps such tunnels apart. */
static bool tunnel_set(struct web *web, struct transfer *transfer, const char *ip)
{
	const struct proxy *proxy = &transfer->exchange->proxy;
	struct hop *hop = &transfer->hop;
	CURL *easy = hop->easy;

	if (ip) {
		char line[ADDRESS_MAX + sizeof "::[]:"];

		(void)snprintf(line, sizeof line, strchr(ip, ':') ? "::[%s]:" : "::%s:", ip);
		hop->connect_to = curl_slist_append(NULL, line);
		if (!hop->connect_to)
			return false;
	}
	return SET(PROXY, proxy->url) && SET(NOPROXY, "") && SET(HTTPPROXYTUNNEL, 1L) &&
	       SET(SUPPRESS_CONNECT_HEADERS, 1L) && SET(CONNECT_TO, hop->connect_to) &&
	       SET(PROXYUSERNAME, proxy->user) &&
	       SET(PROXYPASSWORD, transfer->proxy_password) &&
	       SET(PROXY_CAINFO, if_present(web->trusted)) &&
	       SET(PROXY_CAPATH, if_present(web->authorities));
}

static bool hop_start(struct web *web, struct transfer *transfer, const char *ip)
{
	const struct egress_request *request = &transfer->exchange->request;
	CURL *easy = transfer->hop.easy = curl_easy_init();
	bool has_body = request->n_body || *request->method == 'P'; /* POST, PUT, PATCH */
	bool ok = easy && headers_add(transfer) && SET(HTTPHEADER, transfer->hop.headers) &&
		  SET(CURLU, transfer->url) && SET(CUSTOMREQUEST, request->method) &&
		  SET(PROTOCOLS_STR, "http,https") && SET(PROXY, "") && SET(NOSIGNAL, 1L) &&
		  SET(HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) && SET(TCP_KEEPALIVE, 1L) &&
		  SET(SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2) &&
		  SET(USERAGENT, "cell-egress") && SET(CAINFO, if_present(web->trusted)) &&
		  SET(CAPATH, if_present(web->authorities)) && SET(CONNECTTIMEOUT, 30L) &&
		  SET(ERRORBUFFER, transfer->hop.why) &&
		  SET(QUICK_EXIT, 1L) && /* else giving up waits for the lookup's thread */
		  SET(PRIVATE, transfer) && SET(OPENSOCKETFUNCTION, on_socket) &&
		  SET(OPENSOCKETDATA, transfer) && SET(PREREQFUNCTION, on_connected) &&
		  SET(PREREQDATA, transfer) && SET(HEADERFUNCTION, on_header) &&
		  SET(HEADERDATA, transfer) && SET(WRITEFUNCTION, on_body) &&
		  SET(WRITEDATA, transfer);

	if (transfer->is_proxied)
		ok = ok && tunnel_set(web, transfer, ip);
	if (strcmp(request->method, "HEAD") == 0)
		ok = ok && SET(NOBODY, 1L);
	else if (transfer->exchange->source)
		ok = ok && SET(UPLOAD, 1L) && SET(READFUNCTION, on_upload) &&
		     SET(READDATA, transfer) &&
		     SET(INFILESIZE_LARGE, (curl_off_t)request->upload_bytes ?: -1);
	else if (has_body)
		ok = ok && SET(POSTFIELDSIZE_LARGE, (curl_off_t)request->n_body) &&
		     SET(POSTFIELDS, request->n_body ? (const char *)request->body : "");
	return ok && curl_multi_add_handle(web->multi, easy) == CURLM_OK;
}

static int address_fail(struct transfer *transfer)
{
	const struct exchange *exchange = transfer->exchange;
	const char *ip = transfer->hop.denied;

	/* A visitor may have chosen the name, and must not learn its address. */
	if (rules_access(&exchange->rules, &transfer->server) == ACCESS_IF_PUBLIC)
		(void)cell_refuse(exchange->call, CELL_PERMISSION_DENIED,
				  "the address of %s is not public", transfer->host);
	else
		(void)cell_refuse(
			exchange->call, CELL_PERMISSION_DENIED,
			"the address of %s is not public; add \"hosts = %s/%d\" under [sandbox] of %s.cell",
			transfer->host, ip, strchr(ip, ':') ? 128 : 32, exchange->cell);
	return because(transfer, EGRESS_REASON_ADDRESS, CELL_PERMISSION_DENIED);
}

/* The proxy's answer to CONNECT, or 0. */
static long tunnel_status(const struct hop *hop)
{
	long status = 0;

	(void)curl_easy_getinfo(hop->easy, CURLINFO_HTTP_CONNECTCODE, &status);
	return status;
}

static int tunnel_fail(struct transfer *transfer, const char *why)
{
	struct cell_call *call = transfer->exchange->call;
	const char *url = transfer->exchange->proxy.url;
	const long status = tunnel_status(&transfer->hop);

	/* These may be the host's fault, so they do not count for the health. */
	if ((status && status != 407) || transfer->hop.result == CURLE_OPERATION_TIMEDOUT)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "the proxy %s opens no tunnel to %s: %s", url,
				   transfer->host, why);
	transfer->hop.is_proxy_broken = true;
	if (status)
		why = "it wants another user or password-secret";
	return cell_refuse(call, CELL_UNAVAILABLE, "the proxy %s of %s/egress.conf: %s", url,
			   cell_state_folder() ?: "", why);
}

/* The error for a hop that has ended badly. */
static int hop_fail(struct transfer *transfer)
{
	struct cell_call *call = transfer->exchange->call;
	const struct hop *hop = &transfer->hop;
	const char *why = *hop->why ? hop->why : curl_easy_strerror(hop->result);

	if (*hop->denied && !hop->has_socket)
		return address_fail(transfer);
	if (transfer->is_proxied && !hop->is_sent && tunnel_status(hop) / 100 != 2)
		return because(transfer, EGRESS_REASON_NOT_SENT, tunnel_fail(transfer, why));
	if (hop->head_bytes > HEADERS_BYTES)
		return because(transfer, EGRESS_REASON_TOO_LARGE,
			       cell_refuse(call, CELL_RESOURCE_EXHAUSTED,
					   "%s sends more than %d bytes of headers",
					   transfer->host, HEADERS_BYTES));
	if (hop->result == CURLE_PEER_FAILED_VERIFICATION)
		return because(
			transfer, EGRESS_REASON_CERTIFICATE,
			cell_refuse(call, CELL_FAILED_PRECONDITION,
				    "%s has a wrong certificate, or its authority is not in "
				    "%s/authorities: %s",
				    transfer->host, cell_state_folder() ?: "", why));
	if (hop->result == CURLE_ABORTED_BY_CALLBACK)
		why = "the connection broke before the reply";
	return because(transfer, hop->is_sent ? EGRESS_REASON_BROKEN : EGRESS_REASON_NOT_SENT,
		       cell_refuse(call, CELL_UNAVAILABLE, "%s: %s", transfer->host, why));
}

/* A copy of TEXT that is UTF-8. Other bytes are read as Latin-1. */
static const char *text_keep(struct cell_arena *arena, const char *text, bool to_lower)
{
	char *copy = cell_arena_calloc(arena, strlen(text) + 1, 2), *at = copy;

	for (size_t n; copy && *text; text += n ?: 1) {
		uint32_t code = to_lower ? (uint32_t)tolower((uint8_t)*text) : (uint8_t)*text;

		n = code < 0x80 ? 0 : utf8_read(text, strnlen(text, 4), &code);
		at += utf8_put(at, code);
	}
	return copy ?: "";
}

/* Set the exchange's reply. Returns the URL of a redirect that is to be followed, or NULL. */
static const char *head_read(struct transfer *transfer)
{
	struct exchange *exchange = transfer->exchange;
	struct cell_arena *arena = cell_arena(exchange->call);
	struct egress_reply *reply = &exchange->reply;
	const char *location = NULL;
	struct egress_header *headers;
	struct curl_header *at = NULL;
	CURL *easy = transfer->hop.easy;
	long status = 0;
	size_t n = 0;

	(void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
	while ((at = curl_easy_nextheader(easy, CURLH_HEADER, -1, at)))
		n++;
	headers = cell_arena_calloc(arena, n, sizeof *headers);
	*reply = (struct egress_reply){
		.status = (uint32_t)status,
		.url = text_keep(arena, url_part(transfer, CURLUPART_URL, 0), false),
		.headers = headers,
	};
	while (headers && (at = curl_easy_nextheader(easy, CURLH_HEADER, -1, at))) {
		struct egress_header *header = &headers[reply->n_headers++];

		header->name = text_keep(arena, at->name, true);
		header->value = text_keep(arena, at->value, false);
		if (!location && strcmp(header->name, "location") == 0)
			location = header->value;
	}
	if (exchange->source ||
	    !((status >= 301 && status <= 303) || status == 307 || status == 308))
		return NULL;
	return location;
}

/* Count the piece of an upload that the request has now. */
static int upload_count(struct transfer *transfer)
{
	const struct egress_request *request = &transfer->exchange->request;
	struct hop *hop = &transfer->hop;

	hop->sent_bytes += request->n_body;
	if (request->upload_bytes &&
	    (hop->sent_bytes > request->upload_bytes ||
	     (hop->is_body_whole && hop->sent_bytes < request->upload_bytes)))
		return cell_refuse(transfer->exchange->call, CELL_INVALID_ARGUMENT,
				   "upload_bytes is %" PRIu64 ", but the body has %" PRIu64,
				   request->upload_bytes, hop->sent_bytes);
	return 0;
}

static int upload_more(struct transfer *transfer)
{
	struct exchange *exchange = transfer->exchange;
	const struct egress_request *next = egress_request_recv(exchange->source);

	/* The server must not take a broken upload for a whole one. */
	if (!next &&
	    (cell_error(exchange->call)->code || cell_call_is_cancelled(exchange->call)))
		return cell_refuse(exchange->call, CELL_CANCELLED, "the upload was given up");
	exchange->request.body = next ? next->body : NULL;
	exchange->request.n_body = next ? next->n_body : 0;
	if (next && !next->n_body) {
		exchange->request.body = next->hidden_body;
		exchange->request.n_body = next->n_hidden_body;
	}
	transfer->hop.is_body_whole = !next;
	transfer->hop.wants_body = false;
	return upload_count(transfer);
}

static int piece_pass(struct transfer *transfer)
{
	struct exchange *exchange = transfer->exchange;
	struct hop *hop = &transfer->hop;
	size_t len = hop->piece_len;
	int err;

	hop->body_bytes += len;
	if (hop->body_bytes > exchange->request.limit_bytes)
		return because(transfer, EGRESS_REASON_TOO_LARGE,
			       cell_refuse(exchange->call, CELL_RESOURCE_EXHAUSTED,
					   "%s sends more than the limit_bytes of %" PRIu64,
					   transfer->host, exchange->request.limit_bytes));
	err = exchange->take(exchange, transfer->piece, len);
	/* More may have come while that waited. */
	hop->piece_len -= len;
	memmove(transfer->piece, transfer->piece + len, hop->piece_len);
	return err;
}

static int hop_run(struct transfer *transfer, const char **ret_location)
{
	struct exchange *exchange = transfer->exchange;
	struct hop *hop = &transfer->hop;
	bool has_reply = false;
	int err = exchange->source ? upload_count(transfer) : 0;

	while (!err) {
		if (hop->has_head && !has_reply) {
			has_reply = true;
			*ret_location = head_read(transfer);
			if (*ret_location)
				return 0;
			err = exchange->take(exchange, NULL, 0);
		} else if (hop->piece_len || (hop->wants_body && !hop->is_done)) {
			err = hop->piece_len ? piece_pass(transfer) : upload_more(transfer);
			if (!err && !hop->is_done)
				hop->result = curl_easy_pause(hop->easy, CURLPAUSE_CONT);
			hop->is_done |= hop->result != CURLE_OK;
		} else if (hop->is_done) {
			return hop->result || !has_reply ? hop_fail(transfer) : 0;
		} else if ((err = cell_event_wait(exchange->call, &transfer->news))) {
			return cell_refuse(exchange->call, err,
					   "no whole reply from %s in time", transfer->host);
		}
	}
	return err;
}

/* Send the request once. IP is for the proxy, or NULL. */
static int hop_try(struct web *web, struct transfer *transfer, const char *ip,
		   const char **ret_location)
{
	struct cell_call *call = transfer->exchange->call;
	struct hop *hop = &transfer->hop;
	int err;

	*hop = (struct hop){ 0 };
	if (hop_start(web, transfer, ip))
		err = hop_run(transfer, ret_location);
	else
		err = cell_refuse(call, CELL_INTERNAL, "libcurl refuses the request");
	if (hop->is_proxy_broken)
		web->proxy_error = *cell_error(call);
	else if (transfer->is_proxied && hop->is_sent)
		web->proxy_error.code = 0;
	(void)curl_multi_remove_handle(web->multi, hop->easy);
	curl_easy_cleanup(hop->easy);
	curl_slist_free_all(hop->headers);
	curl_slist_free_all(hop->connect_to);
	return err;
}

/* The proxy's own look-up could give another address, so it gets those that we have checked.
 */
static int hop_try_addresses(struct web *web, struct transfer *transfer,
			     const char **ret_location)
{
	struct cell_call *call = transfer->exchange->call;
	const char *name = transfer->server.name;
	struct addresses found = { .n = 1 };
	int err = 0;

	if (transfer->server.kind == HOST_RULE_ADDRESS)
		(void)snprintf(found.text[0], ADDRESS_MAX, "%.63s",
			       text_after(name, "[") ?: name);
	else
		err = lookup(call, name, &found);
	if (err)
		return because(transfer, EGRESS_REASON_NOT_SENT, err);
	for (size_t i = 0; i < found.n; i++) {
		if (!may_connect(transfer, found.text[i]))
			continue;
		*cell_error_slot(call) = (struct cell_error){ 0 };
		err = hop_try(web, transfer, found.text[i], ret_location);
		if (err != CELL_UNAVAILABLE || transfer->hop.is_sent)
			return err;
	}
	return err ?: address_fail(transfer);
}

static int hop_send(struct web *web, struct transfer *transfer, const char **ret_location)
{
	const struct exchange *exchange = transfer->exchange;
	const struct proxy *proxy = &exchange->proxy;
	int err;

	transfer->is_proxied =
		proxy->url &&
		!server_is_direct(&transfer->server, proxy->direct, proxy->n_direct);
	if (!transfer->is_proxied)
		return hop_try(web, transfer, NULL, ret_location);
	err = proxy_password(exchange->call, proxy, &transfer->proxy_password);
	if (err)
		return err;
	if (rules_access(&exchange->rules, &transfer->server) == ACCESS_LISTED)
		return hop_try(web, transfer, NULL, ret_location);
	return hop_try_addresses(web, transfer, ret_location);
}

int web_run(struct web *web, struct exchange *exchange)
{
	struct egress_request *request = &exchange->request;
	struct cell_arena *arena = cell_arena(exchange->call);
	struct transfer transfer = { exchange, curl_url(),
				     .piece = cell_arena_alloc(arena, PIECE_BYTES) };
	const char *url = cell_arena_printf(arena, "%s%s", request->url, request->path);
	int err = transfer.url && transfer.piece && url
			  ? 0
			  : no_memory(cell_error_slot(exchange->call), "a request");

	for (unsigned n = 0; !err && url; n++) {
		if (n > REDIRECTS_MAX)
			err = because(&transfer, EGRESS_REASON_TOO_LARGE,
				      cell_refuse(exchange->call, CELL_RESOURCE_EXHAUSTED,
						  "more than %d redirects, the last from %s",
						  REDIRECTS_MAX, transfer.host));
		err = err ?: aim(&transfer, cell_steal(&url));
		err = err ?: hop_send(web, &transfer, &url);
		if (redirect_drops_body(exchange->reply.status, request->method)) {
			request->method = "GET";
			request->n_body = 0;
		}
	}
	curl_url_cleanup(transfer.url);
	return err;
}
