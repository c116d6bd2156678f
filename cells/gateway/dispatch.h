/*
 * Hands each event to the file whose job it is: the events of a trunk's link and mux, its
 * timer, and the clients of this node. None of those files calls this one.
 */
#pragma once

#include "gateway.h"

/* Call this before the first trunk is made. */
void dispatch_start(struct gateway *gateway);
/* Send pings, and end links that are silent or spare. A timer does so every MUX_TICK_NS. */
void dispatch_tick(struct gateway *gateway);
/* A client of this node wants a cell of another: for cell_on_carry(). */
cell_carry_fn dispatch_client;
