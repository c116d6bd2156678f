/*
 * Ports 80 and 443, for the front door. A cell has no capabilities, so it cannot bind them.
 * We only bind the socket and hand it over: we never listen, and keep no copy.
 */
#pragma once

#include "../cellcore/rpc.h"

int order_bind_port(struct order_call *call);
