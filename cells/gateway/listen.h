/*
 * Where this node listens, and what others are told about that.
 */
#pragma once

#include "gateway.h"

/*
 * Listen where the environment says, or where it did before. If that address is not there
 * yet, or in use, this succeeds all the same: gateway->deaf says why nobody can connect,
 * until it is.
 */
int listen_start(struct gateway *gateway, struct cell_error *err);
/* Store the port that was found, in a task: other nodes know this one by it. */
int listen_remember(struct gateway *gateway);
void listen_stop(struct gateway *gateway);

/*
 * Listen at ADDRESS from now on, and tell the members. It may be "" for the default, or have a
 * DNS name, for which this waits. What listened before goes on if this fails. 0 or an error in
 * CALL that names it.
 */
int listen_change(struct gateway *gateway, struct cell_call *call, const char *address);

/* The same without a DNS name, and without a change of the owner's settings. */
int listen_bind(struct gateway *gateway, const char *address, struct cell_error *err);

/* Tell the members and each rendezvous where this node is now. 0 or CELL_INVALID_ARGUMENT. */
int listen_advertise(struct gateway *gateway, struct cell_error *err);
