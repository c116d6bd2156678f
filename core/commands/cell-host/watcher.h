/*
 * A watcher that owns its descriptor for as long as it is active.
 */
#pragma once

#include "../../runtime/libcell/call/runtime.h"

#include <unistd.h>

/* Accepts a watcher that is zeroed or closed already. */
static inline void watcher_close(struct runtime *rt, ev_io *io)
{
	if (!ev_is_active(io))
		return;
	ev_io_stop(rt->ev, io);
	(void)close(io->fd);
}
