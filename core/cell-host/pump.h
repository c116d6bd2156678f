/*
 * Copies bytes from one socket to another. It reads no more until the target has taken them.
 */
#pragma once

#include "../libcell/call/runtime.h"

enum pump_state {
	PUMP_RUNNING,
	PUMP_FINISHED, /* the source has ended, and the target has all its bytes */
	PUMP_REFUSED   /* the target takes no more */
};

struct pump {
	struct runtime *rt;
	ev_io source, target;
	enum pump_state state;
	struct cell_event *ended;
	size_t at, end; /* the bytes that are still to be written */
	uint8_t bytes[64 * 1024];
};

/* The sockets stay the caller's. ENDED is set when the state changes. */
void pump_start(struct pump *pump, struct runtime *rt, int source, int target,
		struct cell_event *ended);
void pump_stop(struct pump *pump);
