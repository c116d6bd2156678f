/* The requests that the door answers itself, before any route. */
#pragma once

#include <cell/call.h>

struct door;
struct exchange;

/* A CA's challenge, or readiness: both are below /.well-known. False for others. May wait. */
bool front_serve(struct cell_call *call, struct exchange *exchange, struct door *door);

/* Send the client to HTTPS, if its host has that and it does not use it. False if not. */
bool front_redirect(struct cell_call *call, struct exchange *exchange,
		    const struct door *door);
