/*
 * The state of cell-host: the program, the stream to it, and the calls on their way.
 */
#pragma once

#include "admission.h"
#include "assist/assist.h"
#include "child.h"
#include "folder.h"
#include "loan.h"
#include "output.h"
#include "port/port.h"
#include "relay.h"
#include "validation.h"

#include <cell/server.h>

struct host {
	struct cell_call *call; /* main()'s */
	struct runtime *rt;
	struct socket_folder folder;
	struct child child;
	struct assist *assist;
	struct output output;
	struct users users;
	struct relays relays;
	struct admission admission;
	struct loans loans;
	struct validation validation;
	struct port port;
	ev_io signals;
	ev_io listener; /* until the program has connected */

	struct connection *program; /* the host stream; NULL until then */
	struct cell_error breach;   /* set if the program broke the protocol */
	struct cell_event news;     /* wakes main() */
	struct cell_event told;     /* the program has answered the notice of the drain */
	bool is_registered;         /* the program has told its schema */
	bool is_stopped;            /* a signal asked for the end before that */
};

/* Start the program ARGV. host_deinit() must follow, also after a failure. */
int host_start(struct host *host, struct cell_call *call, char *const *argv);

/* Wait for the program to connect, and serve what its schema says. */
int host_register(struct host *host);

/* Close the host stream, which tells the program to exit. */
void host_hang_up(struct host *host);

/* Before cell_close(), which cancels the handlers that are left. HOST must outlive that. */
void host_deinit(struct host *host);
