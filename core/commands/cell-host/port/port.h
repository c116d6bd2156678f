/*
 * The port mode: the program is an ordinary server, and knows nothing of Cell. The host
 * serves proto/http_port.proto or proto/port.proto, and speaks to the program's port.
 * cell-sandbox tells it the manifest in variables: see sandbox/loopback.c.
 */
#pragma once

#include "upstream.h"

#include <cell/internal/manifest.h>
#include <http_port.cell.h>

struct child;
struct host;

/* Whether a whole request has come since the program's last reply, and for how long. */
enum port_silence { PORT_ANSWERED, PORT_ASKED, PORT_OVERDUE };

struct port {
	enum cell_port protocol; /* CELL_PORT_NONE: the program speaks to the host itself */
	uint16_t number;
	const char *health; /* or NULL */
	const char *site;   /* the host name for the health path */
	bool is_site_https;
	const char *const *command;
	size_t n_listed_duplex; /* the first of the mark's: the manifest names them */
	bool knows_server;      /* by a reply or the manifest */
	bool needs_length;      /* see length.h */
	struct http_port_mark mark;
	struct cell_service service; /* has the mark */
	struct upstreams upstreams;
	const struct child *program;
	enum port_silence silence;
	struct cell_event asked; /* it is no longer PORT_ANSWERED */
	struct list tunnels;     /* of tcp.c */
};

/* ---- port.c ---- */

/*
 * Read the variables. In the port mode, choose $PORT, and put it into the words of *ARGV.
 * Returns 0, or an error with its text in CALL.
 */
int port_open(struct port *port, struct cell_call *call, char *const **argv);

/* Wait until the program is ready, and serve it. */
int port_register(struct host *host);

/* Learn from the program's first REPLY which server it is. */
void port_hear(struct port *port, const struct codec_reply *reply);

/* ---- pass.c ---- */

/* Serve cell.http.v1.Port, with PORT's mark. */
int pass_serve(struct port *port, struct cell_call *call);

/* ---- tcp.c ---- */

/* Serve cell.port.v1.Tcp. */
int tcp_serve(struct port *port, struct cell_call *call);

/* ---- health.c ---- */

/* Wait until the program takes connections, and its health path answers well. */
int health_await(struct host *host);

/* CALL serves a request. If the program is ill, ask the node to prefer other instances. */
void health_report(struct cell_call *call);

/* Ask the program something that changes nothing, for port_hear(). It may not answer. */
void health_greet(struct port *port, struct cell_call *call);

/* Keep asking the health path, or else a program that is silent. Tell OPS the result. */
int health_watch(struct port *port, struct cell_call *call);
