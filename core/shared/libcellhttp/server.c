#include "inside.h"
#include "tls.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <cell/internal/address.h>
#include <cell/internal/fd.h>
#include <cell/internal/memory.h>
#include <cell/internal/node.h>
#include <cell/internal/path.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>

#define CONF_MAX         (1u << 20)
#define ACCEPTS_PER_TURN 64
/* While draining, a busy client has so long to send the request that it was about to send. */
#define GRACE_MS 1000

/* ---- accepting ---- */

void http_server_warn_full(struct http_server *server, const char *reason)
{
	if (!server->has_warned)
		cell_log(CELL_LOG_WARN, "listen", "full", "connections=%zu reason=\"%s\"",
			 server->n_conns, reason);
	server->has_warned = true;
}

/* False if no connection waits, or none can be taken. */
static bool accept_one(struct http_server *server, struct listener *listener)
{
	union address address;
	socklen_t size = sizeof address;
	int fd = accept4(listener->io.fd, &address.any, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct endpoint peer;

	if (fd < 0 && (errno == EAGAIN || errno == ECONNABORTED))
		return errno != EAGAIN;
	ev_timer_start(server->loop, &server->tick);
	if (fd < 0) {
		http_server_warn_full(server, strerror(errno));
		ev_io_stop(server->loop, &listener->io); /* until the next tick */
		return false;
	}
	if (server->n_conns >= server->conf.connections_max) {
		http_server_warn_full(server, "max-connections of http.conf is reached");
		(void)close(fd);
		return true;
	}
	peer = endpoint_of_address(&address);
	conn_open(server, fd, &peer, listener);
	return true;
}

static void on_connection(struct ev_loop *, ev_io *io, int)
{
	for (unsigned i = 0; i < ACCEPTS_PER_TURN; i++)
		if (!accept_one(io->data, list_entry(io, struct listener, io)))
			break;
}

static void listeners_start(struct http_server *server)
{
	for (size_t i = 0; i < server->n_listeners && !server->is_draining; i++) {
		server->listeners[i].io.data = server;
		ev_set_cb(&server->listeners[i].io, on_connection);
		ev_io_start(server->loop, &server->listeners[i].io);
	}
}

static void listener_close(struct http_server *server, struct listener *listener)
{
	ev_io_stop(server->loop, &listener->io);
	fd_close(&listener->io.fd);
}

static void listeners_close(struct http_server *server)
{
	for (size_t i = 0; i < server->n_listeners; i++)
		listener_close(server, &server->listeners[i]);
	fd_close(&server->ports_fd);
	fd_close(&server->site_ports_fd);
}

/* ---- the loop ---- */

/* One timer serves all time limits, so a request sets none. */
static void on_tick(struct ev_loop *loop, ev_timer *tick, int)
{
	struct http_server *server = list_entry(tick, struct http_server, tick);
	struct conn *conn;

	list_walk(conn, &server->conns, struct conn, in_server)
		conn_tick(conn);
	server->has_warned = false;
	listeners_start(server);
	if (!server->n_conns) {
		ev_timer_stop(loop, tick);
		ev_timer_set(tick, 1., 1.);
	}
}

static bool on_batch(void *userdata)
{
	struct http_server *server = userdata;
	struct conn *conn;

	while ((conn = list_first(&server->dirty, struct conn, in_dirty)))
		conn_flush(conn);
	return false;
}

static void dismiss_all(struct http_server *server, bool is_final)
{
	struct request *request;
	struct conn *conn;

	list_walk(conn, &server->conns, struct conn, in_server) {
		list_walk(request, &conn->requests, struct request, in_conn)
			if (is_final && request->is_endless && request->call) {
				websocket_close(&request->exchange, 1001, "");
				exchange_end(&request->exchange);
				cell_task_cancel(request->call);
			}
		conn->protocol->dismiss(conn, is_final);
		conn_touch(conn);
	}
}

static void listeners_drain(struct http_server *server)
{
	for (size_t i = 0; i < server->n_listeners; i++) {
		if (server->listeners[i].is_inherited)
			continue; /* its queue waits for the next instance */
		listener_seal(&server->listeners[i]);
		while (accept_one(server, &server->listeners[i]))
			;
	}
	listeners_close(server);
}

void http_server_drain(struct http_server *server, struct cell_call *call)
{
	if (!server->is_draining) {
		server->is_draining = true;
		listeners_drain(server);
	}
	if (task_lock_take(&server->emptying, call) < 0)
		return;
	for (bool is_final = false; server->n_conns && !cell_call_is_cancelled(call);
	     is_final = true) {
		dismiss_all(server, is_final);
		server->is_empty.has_happened = false;
		(void)cell_event_wait(cell_within_ms(call, GRACE_MS), &server->is_empty);
	}
	task_lock_release(&server->emptying);
}

/* cellcore ends the wait after the manifest's drain-timeout. */
static void drain(struct cell_call *call, void *userdata)
{
	http_server_drain(userdata, call);
}

/* ---- sites ---- */

/* The files of certificates count only if the settings have an address for them. */
static int tls_begin(struct http_server *server, struct cell_error *err)
{
	return server->tls ? 0 : tls_open(&server->tls, NULL, err);
}

int http_server_open_site_ports(struct http_server *server, struct cell_call *call)
{
	int r;

	if (server->is_draining)
		return 0;
	r = tls_begin(server, cell_error_slot(call));
	if (r < 0)
		return r;
	r = listeners_open_for_sites(server, call);
	/* That has waited. */
	if (server->is_draining)
		listeners_close(server);
	listeners_start(server);
	return r;
}

void http_server_close_site_ports(struct http_server *server)
{
	while (server->listeners[server->n_listeners - 1].is_for_sites)
		listener_close(server, &server->listeners[--server->n_listeners]);
	fd_close(&server->site_ports_fd);
	server->site_sockets = 0;
}

int http_server_set_certificates(struct http_server *server, const struct http_pem *all,
				 size_t n, struct cell_error *err)
{
	return tls_begin(server, err) ?: tls_set(server->tls, all, n, err);
}

uint16_t http_server_tls_port(const struct http_server *server)
{
	for (size_t i = 0; i < server->n_listeners; i++)
		if (server->listeners[i].is_tls)
			return server->listeners[i].port;
	return 0;
}

/* ---- life ---- */

static int configure_from(struct http_server *server, const char *folder,
			  struct cell_error *err)
{
	const char *path = cell_arena_printf(&server->arena, "%s/http.conf", folder);
	const char *certificates = cell_arena_printf(&server->arena, "%s/tls", folder);
	const char *address = getenv(CONF_LISTEN_VARIABLE);
	char *text = NULL;
	size_t len = 0;
	int r = 0;

	if (!path || !certificates)
		return no_memory(err, "a path");
	if (path_exists(path))
		r = path_read(path, CONF_MAX, &server->arena, &text, &len, err);
	if (r == 0)
		r = http_conf_parse(&server->conf, path, text ?: "", len, &server->arena,
				    err);
	if (r == 0 && address && *address)
		r = http_conf_add_listen(&server->conf, address, &server->arena, err);
	if (r == 0)
		r = listeners_open(server, folder, err);
	for (size_t i = 0; i < server->n_listeners && r == 0; i++) {
		cell_log(CELL_LOG_INFO, "listen", "listening", "url=%s", server->urls[i]);
		if (server->listeners[i].is_tls && !server->tls)
			r = tls_open(&server->tls, certificates, err);
	}
	return r;
}

static int configure_at(struct http_server *server, const struct endpoint *at,
			struct cell_error *err)
{
	int r = http_conf_parse(&server->conf, "", "", 0, &server->arena, err);

	return r < 0 ? r : listeners_open_at(server, at, err);
}

/* It takes its settings from FOLDER, or else listens on AT. */
static int server_open(struct http_server **ret_server, struct cell_call *call,
		       const char *folder, const struct endpoint *at,
		       exchange_handler *handler, void *userdata)
{
	struct ev_loop *loop = cell_loop_ev(call);
	struct http_server *server = loop ? malloc(sizeof *server) : NULL;
	int r;

	if (!server)
		return loop ? no_memory(cell_error_slot(call), "a server")
			    : cell_error(call)->code;
	*server = (struct http_server){ .call = call,
					.loop = loop,
					.handler = handler,
					.userdata = userdata,
					.folder = folder,
					.ports_fd = -1,
					.site_ports_fd = -1 };
	cell_arena_init(&server->arena, 0);
	list_init(&server->conns);
	list_init(&server->dirty);
	ev_timer_init(&server->tick, on_tick, 1., 1.);
	r = folder ? configure_from(server, folder, cell_error_slot(call))
		   : configure_at(server, at, cell_error_slot(call));
	if (r < 0) {
		http_server_close(server);
		return r;
	}
	(void)signal(SIGPIPE, SIG_IGN); /* sendfile() has no MSG_NOSIGNAL */
	/* Each batch frees what the next one needs. Giving that back costs page faults. */
	(void)mallopt(M_TRIM_THRESHOLD, 4 << 20);
	(void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
	listeners_start(server);
	cell_on_batch(call, on_batch, server);
	cell_before_drain(call, drain, server);
	*ret_server = server;
	return 0;
}

int http_server_open(struct http_server **ret_server, struct cell_call *call,
		     const char *folder, exchange_handler *handler, void *userdata)
{
	return server_open(ret_server, call, folder, NULL, handler, userdata);
}

int http_server_open_at(struct http_server **ret_server, struct cell_call *call,
			const struct endpoint *at, exchange_handler *handler, void *userdata)
{
	return server_open(ret_server, call, NULL, at, handler, userdata);
}

void http_server_close(struct http_server *server)
{
	struct conn *conn;

	if (!server)
		return;
	server->is_draining = true;
	listeners_close(server);
	while ((conn = list_first(&server->conns, struct conn, in_server)))
		conn_close(conn);
	ev_timer_stop(server->loop, &server->tick);
	cell_on_batch(server->call, NULL, NULL);
	cell_before_drain(server->call, NULL, NULL);
	while (server->n_tasks)
		if (cell_event_wait(server->call, &server->is_empty) < 0)
			return; /* they still use it */
	tls_close(server->tls);
	cell_arena_deinit(&server->arena);
	free(server);
}

const char *const *http_server_urls(const struct http_server *server, size_t *ret_n)
{
	*ret_n = server->n_listeners;
	return server->urls;
}

static int full_fail(struct cell_error *err, size_t n, const char *what)
{
	return cell_fail(
		err, CELL_RESOURCE_EXHAUSTED,
		"it has %zu %s, and refuses more; add an instance: cell run --new http", n,
		what);
}

bool http_server_certificate(struct http_server *server, size_t i,
			     struct http_certificate *ret)
{
	return server->tls && tls_certificate(server->tls, i, ret);
}

int http_server_check(struct http_server *server, struct cell_error *err)
{
	if (server->n_tasks >= REQUESTS_MAX)
		return full_fail(err, server->n_tasks, "requests");
	if (server->n_lasting >= LASTING_MAX)
		return full_fail(err, server->n_lasting, "streams");
	if (server->n_conns >= server->conf.connections_max)
		return full_fail(err, server->n_conns, "connections");
	if (buffers_bytes > BUFFERS_MAX)
		return full_fail(err, buffers_bytes, "bytes in buffers");
	return server->tls ? tls_check(server->tls, err) : 0;
}
