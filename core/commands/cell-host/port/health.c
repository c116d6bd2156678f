/* Whether the program is ready, and stays so. */
#include "port.h"

#include "../../../runtime/libcell/call/callstate.h"
#include "../../../runtime/libcell/call/deployed.h"
#include "../../../runtime/libcell/call/loop.h"
#include "../host.h"

#include <cell/cell.h>
#include <cell/extend.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

/* At the start the pause between two questions doubles. */
#define PAUSE_FIRST_MS 10
#define PAUSE_LAST_MS  250

#define ANSWER_WITHIN_MS 10000
#define ASK_EVERY_MS     5000
/* A busy program may miss one question. */
#define FAILURES_MAX 2

/* We say why the program is not ready so long before cellcore gives up without a reason. */
#define REASON_AHEAD_MS 500

static int status_await(struct upstream *upstream, struct cell_call *call,
			const struct codec_head *head)
{
	struct codec *codec = upstream->codec;
	struct cell_error *err = cell_error_slot(call);
	int r = codec->ops->begin(codec, head, err)
			?: codec->ops->end(codec, (struct cell_bytes){ 0 }, err);

	/* Read it all, or the program would log a broken connection. */
	while (r == 0 && !codec->reply.is_complete) {
		(void)upstream_flush(upstream);
		buffer_clear(&codec->reply.body);
		r = upstream_read(upstream, err);
		if (r == -EAGAIN && (r = cell_event_wait(call, &upstream->socket.news)) < 0)
			return cell_refuse(call, r, "it gave no answer in time");
	}
	codec->is_reusable = false;
	return r;
}

static int status_ask(struct port *port, struct cell_call *call, const char *method,
		      const char *target, unsigned *ret_status)
{
	cell_cleanup(buffer_clear) struct buffer headers = { 0 };
	struct codec_head head = { .method = method, .target = target, .host = port->site };
	struct upstream *upstream;
	int r = upstream_take(&port->upstreams, call, false, &upstream);

	if (r < 0)
		return r;
	port_header_add(&headers, "user-agent", "cell-health");
	port_header_add(&headers, "x-forwarded-proto",
			port->is_site_https ? "https" : "http");
	head.headers = port_bytes_of(&headers);
	r = status_await(upstream, call, &head);
	*ret_status = upstream->codec->reply.status;
	port_hear(port, &upstream->codec->reply);
	upstream_give(&port->upstreams, upstream);
	if (r < 0)
		return cell_wrap(cell_error_slot(call), r, "%s %s", method, target);
	return 0;
}

void health_greet(struct port *port, struct cell_call *call)
{
	(void)status_ask(port, call, "OPTIONS", "/", &(unsigned){ 0 });
}

static int path_ask(struct port *port, struct cell_call *call)
{
	unsigned status = 0;
	const int r = status_ask(port, call, "GET", port->health, &status);

	if (r < 0)
		return r;
	if (status >= 400)
		return cell_refuse(call, CELL_UNAVAILABLE,
				   "GET %s with the host %s answered %u", port->health,
				   port->site, status);
	return 0;
}

/* Returns 0, or an error with the reason in CALL. */
static int probe(struct port *port, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_call *briefly = cell_within_ms(call, ANSWER_WITHIN_MS);
	int r;

	if (port->health) {
		r = path_ask(port, briefly);
	} else {
		r = socket_connect(briefly, port->number);
		if (r >= 0)
			r = close(r) < 0 ? -errno : 0;
	}
	cell_rewind(call, mark);
	if (r == -ECONNREFUSED)
		return cell_refuse(
			call, r,
			"nothing listens on 127.0.0.1:%u; the program must take its "
			"port from $PORT",
			port->number);
	return r;
}

int health_await(struct host *host)
{
	const uint64_t limit_ms = strtoull(getenv("CELL_PORT_READY_MS") ?: "", NULL, 10);
	struct cell_call *call =
		cell_within_ms(host->call, limit_ms - MIN(REASON_AHEAD_MS, limit_ms / 2));
	struct cell_error why = { 0 };

	for (uint64_t pause_ms = PAUSE_FIRST_MS;;
	     pause_ms = MIN(2 * pause_ms, PAUSE_LAST_MS)) {
		const int r = probe(&host->port, call);

		if (host->is_stopped || host->child.has_ended)
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "the program did not get ready");
		if (r == 0)
			return 0;
		if (!why.code || cell_call_left_ns(call))
			why = *cell_error(call);
		if (!cell_call_left_ns(call))
			return cell_refuse(call, CELL_UNAVAILABLE,
					   "not ready within its ready-timeout: %s",
					   why.text);
		(void)cell_event_wait(cell_within_ms(call, pause_ms), &host->news);
	}
}

/*
 * A request may rightly wait for long. So a program without a health path counts as hung only
 * if it also ignores a request that changes nothing. Any answer to that will do.
 */
static int silence_probe(struct port *port, struct cell_call *call)
{
	const struct cell_arena_mark mark = cell_mark(call);
	struct cell_call *briefly;
	bool is_hung;

	if (port->silence == PORT_ANSWERED)
		return 0;
	if (port->silence == PORT_ASKED) {
		port->silence = PORT_OVERDUE;
		return 0;
	}
	briefly = cell_within_ms(call, ANSWER_WITHIN_MS);
	is_hung = status_ask(port, briefly, "OPTIONS", "/", &(unsigned){ 0 }) < 0 &&
		  !cell_call_left_ns(briefly) && port->silence == PORT_OVERDUE;
	cell_rewind(call, mark);
	if (is_hung)
		return cell_refuse(call, CELL_UNAVAILABLE, "the program answers no request");
	port->silence = PORT_ANSWERED;
	return 0;
}

/* A client that keeps its connection would not look for another instance. */
static void clients_shed(struct runtime *rt)
{
	struct connection *conn;

	if (!rt->deployed || !rt->deployed->shed_ns)
		return;
	list_walk(conn, &rt->connections, struct connection, all) {
		if (conn->role != CONNECTION_SERVER || !conn->is_movable || conn->goaway_end)
			continue;
		runtime_say_unanswered(rt, conn);
		/* This id is not that of a drain, so streams go on. */
		connection_say_goaway(conn, UINT64_MAX - 1);
	}
}

static void illness_tell(struct cell_call *call)
{
	const char *cell = call->root->rt->cell;
	char text[CELL_ERROR_TEXT_MAX + 256];

	(void)snprintf(text, sizeof text,
		       "%s; if it is deployed, run: cell restart %s; if not: cell retire %s",
		       cell_error(call)->text, cell, cell);
	cell_set_health(call, text);
	clients_shed(call->root->rt);
}

static void watch(struct cell_call *call, void *userdata)
{
	struct port *port = userdata;
	unsigned n_failures = 0;

	cell_idle_begin(call);
	while (cell_sleep_ms(call, ASK_EVERY_MS) == 0) {
		const int r = port->health ? probe(port, call) : silence_probe(port, call);

		if (r < 0) {
			if (++n_failures >= FAILURES_MAX)
				illness_tell(call);
			continue;
		}
		n_failures = 0;
		cell_set_health(call, NULL);
		if (!port->health && port->silence == PORT_ANSWERED)
			(void)cell_event_wait(call, &port->asked);
	}
	cell_idle_end(call);
}

/* Only an instance that sheds its connections has others that could take them. */
void health_report(struct cell_call *call)
{
	struct runtime *rt = call->root->rt;

	if (rt->health[0] && rt->deployed && rt->deployed->shed_ns)
		runtime_say_unanswered(rt, list_entry(call->root, struct served, root)->conn);
}

int health_watch(struct port *port, struct cell_call *call)
{
	if (port->protocol == CELL_PORT_TCP)
		return 0;
	return cell_spawn_task(call, watch, port);
}
