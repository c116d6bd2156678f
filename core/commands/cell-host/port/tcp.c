/* `port = tcp`: the far end of the tunnels that launch/uses.c opens. */
#include "port.h"

#include <cell/cell.h>
#include <cell/drain.h>
#include <cell/extend.h>
#include <cell/internal/http/tunnel.h>

#include <port.cell.h>

/* A drain closes a connection that has been quiet so long, unless the program owes it bytes.
 */
#define QUIET_MS 250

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
