/* `port = tcp`, and `NAME = tcp:PORT` under [uses]: the two ends of a tunnel. */
#include "port.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/extend.h>
#include <cell/internal/host_rule.h>
#include <cell/internal/http/tunnel.h>
#include <cell/internal/memory.h>
#include <stdlib.h>

#include <port.cell.h>

/* A drain closes a connection that has been quiet so long, unless the program owes it bytes. */
#define QUIET_MS 250

/* ---- serving ---- */

struct served_tunnel {
	struct list in_port;
	struct tunnel tunnel;
};

static int on_connect(struct cell_call *call, void *self, struct port_bytes_source *in,
		      struct port_bytes_sink *)
{
	struct served_tunnel served = { .tunnel.has_moved = true };
	struct port *port = self;
	int r = socket_connect(call, port->number);

	if (r < 0)
		return cell_wrap(cell_error_slot(call), CELL_UNAVAILABLE, "the program");
	list_append(&port->tunnels, &served.in_port);
	r = tunnel_run(&served.tunnel, call, (struct cell_stream *)in, r);
	list_unlink(&served.in_port);
	return r;
}

/* Clients keep connections in pools, so a drain would always wait for its timeout. */
static void drain(struct cell_call *call, void *userdata)
{
	struct port *port = userdata;
	struct served_tunnel *served;

	cell_idle_begin(call);
	for (int r = cell_drain_wait(call); r == 0; r = cell_sleep_ms(call, QUIET_MS)) {
		list_walk(served, &port->tunnels, struct served_tunnel, in_port) {
			struct tunnel *tunnel = &served->tunnel;

			tunnel->must_end = !tunnel->has_moved && !tunnel->awaits_answer;
			tunnel->has_moved = false;
			cell_event_set(&tunnel->socket.news);
		}
	}
	cell_idle_end(call);
}

int tcp_serve(struct port *port, struct cell_call *call)
{
	static const struct port_tcp_handlers handlers = { .connect = on_connect };

	return cell_serve(call, &port_tcp_service, &handlers, port)
		       ?: cell_spawn_task(call, drain, port);
}

/* ---- calling ---- */

struct use {
	struct tunnel_listener listener;
	struct cell_ref ref;
};

static struct cell_stream *stream_open(struct cell_call *call, void *userdata, int)
{
	struct use *use = userdata;

	return cell_stream_open(call, &use->ref, &port_tcp_methods[0], NULL);
}

/* WORD is "CELL=ADDRESS:PORT". */
static int use_listen(struct cell_call *call, char *word)
{
	struct use *use = cell_arena_calloc(cell_arena(call), 1, sizeof *use);
	const char *cell = strsep(&word, "="), *address = strsep(&word, ":");
	struct sockaddr_in at = { .sin_family = AF_INET };
	uint8_t ip[16];

	if (!use)
		return no_memory(cell_error_slot(call), "a listener");
	if (!word || !host_address_parse(ip, address))
		return cell_refuse(call, CELL_INVALID_ARGUMENT, "CELL_TCP_USES is malformed");
	memcpy(&at.sin_addr, ip + 12, sizeof at.sin_addr);
	at.sin_port = htons((uint16_t)strtoul(word, NULL, 10));
	use->ref.cell = cell;
	use->listener = (struct tunnel_listener){ .name = cell, .open = stream_open, .userdata = use };
	return tunnel_listen(&use->listener, call, &at);
}

int tcp_listen(struct cell_call *call)
{
	char *all = cell_arena_strdup(cell_arena(call), getenv("CELL_TCP_USES") ?: "");
	int r = 0;

	if (!all)
		return no_memory(cell_error_slot(call), "the listeners");
	for (char *rest, *word = strtok_r(all, " ", &rest); r == 0 && word;
	     word = strtok_r(NULL, " ", &rest))
		r = use_listen(call, word);
	return r;
}
