/*
 * The bench's call over Unix sockets, to a server of one thread with epoll. It shows what the
 * kernel and the processor's caches make of many processes, without Cell.
 */
#pragma once

#include "scale.h"

/* Start the server, which ends with this process. Returns its pid. */
pid_t socket_serve(const struct scale_side *side);

/* One call, checked. The first call of a process connects. */
void socket_ask(const struct scale_side *side);
