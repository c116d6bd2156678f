/*
 * Socket activation: RUNDIR/cells/NAME.sock, for programs in any language.
 *
 * SO_PEERCRED identifies the client. Its socket goes to an instance, which is started if
 * there is none. From then on the two exchange frames without us.
 */
#pragma once

#include "launch.h"

struct activation;

/*
 * Listen for CELL, at LISTENER unless that is negative. CELL NULL is connect.sock (dialer.h).
 * A failure is logged and returns NULL; the cell works without the socket.
 */
struct activation *activate_open(struct launch *launch, struct kernel_cell *cell, int listener);
/* The manifest has changed, and perhaps the users that it serves. */
void activate_update(struct activation *activation);
/* Stop, and remove the socket. Clients that were accepted are still served. */
void activate_close(struct activation *activation);

/* The listening socket of CELL's activation; -1: there is none. */
int activate_listener(const struct launch *launch, const struct kernel_cell *cell);
