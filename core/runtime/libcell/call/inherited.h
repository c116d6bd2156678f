/*
 * The control socket that a cell inherits from cellcore, and how its threads share it.
 *
 * A runtime of the main thread takes the socket itself. Every other runtime gets a socket of
 * its own, whose far end it sends to cellcore through the inherited one (Attach of
 * proto/core.proto). That needs no help from the main thread, which may be blocked.
 * All functions are thread-safe.
 */
#pragma once

#include <cell/error.h>
#include <stdbool.h>

struct connection;

/* Whether cellcore started this process. */
bool inherited_exists(void);

/* A control socket for one runtime; the caller closes it. Returns 0 or an error. */
int inherited_open(int *ret_fd, struct cell_error *err);

/* One more such socket, by way of the one that is open as THROUGH. */
int inherited_attach(int through, int *ret_fd, struct cell_error *err);

/* The same for a socket that exists already. The caller still owns FAR_END. */
int inherited_hand_over(int through, int far_end, struct cell_error *err);

/* CONTROL was made of such a socket. Once it breaks, no thread attaches through it. */
void inherited_watch(struct connection *control);

/* CONTROL has said Ready, so it lives as long as the instance: threads attach through it. */
void inherited_move(struct connection *control);
