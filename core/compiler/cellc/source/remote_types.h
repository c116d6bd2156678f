/*
 * The structs that cell::remote makes are messages, but have no attribute that says so. This
 * supplies cell::message(name = ".FULL.NAME") for them. The first dot tells providers that
 * the client has the codec.
 */
#pragma once

#include "unit.h"

/*
 * Supply it where DECLARATION needs a message: in the parameters of a handler or a job, and
 * in the members of a message. Any other request has to stay as locks have it.
 */
void remote_types_mark(struct declaration *declaration, const struct scan *scan,
		       struct cell_arena *arena);
